/** The functions that the laws pass to `update`, and what a user expects of them. */
import { drawValue, shapeOf, UNKNOWN, variantOf } from './shapes.js'
import type { Dice, ObjectShape, Shape, Value } from './shapes.js'

/** The actions of a change for which the update may be refused. */
export interface Notes {
  /** It has given a number that each read multiplies, or has built an object anew that has hidden fields somewhere inside. */
  mayRefuse: boolean
  /** It would lose a field that it cannot see, although it has not removed the object of that field. */
  mustRefuse: boolean
}

/**
 * Changes one part of a value, in place or with spreads. The same dice make the same change in the output of a schema and in the JSON
 * that is stored for it.
 */
export function change (shape: Shape, value: Value, dice: Dice, isInPlace: boolean, notes: Notes): Value {
  const draw = (part: Shape): Value => {
    const drawn = drawValue(part, dice, { whole: true, read: true })
    walk(part, drawn, at => { notes.mayRefuse ||= at === 'cents' })
    return drawn
  }
  const set = (fields: Value): Value => isInPlace ? Object.assign(value, fields) : { ...value, ...fields }
  const without = (names: readonly string[]): Value => {
    const copy = set({})
    for (const name of names) delete copy[name]
    return copy
  }
  if (shape === 'tags') return dice.below(2) === 0 ? [...value, dice.pick(['a', 'b'])] : value.filter((tag: string) => tag !== 'a')
  if (typeof shape === 'string') return draw(shape)

  const action = dice.below(6)
  if (shape.type === 'array') {
    const [list, at] = [isInPlace ? value : [...value], dice.below(value.length)]
    if (action === 0 || list.length === 0) list.splice(dice.below(2) * list.length, 0, draw(shape.of))
    else if (action === 1) list.splice(at, 1)
    else if (action === 2) list.reverse()
    else list[at] = change(shape.of, list[at], dice, isInPlace, notes)
    return list
  }
  if (action === 0) {
    const hidden = unknownOf(shape, value, 'strip')
    notes.mayRefuse ||= hidden.length > 0
    notes.mustRefuse ||= hidden.some(place => place.startsWith(':'))
    return draw(shape)
  }
  const object = shape.type === 'union' ? variantOf(shape, value) : shape
  if (shape.type === 'union' && action <= 2) {
    const kind = 1 - value.kind
    // Only a variant that strips takes the fields of the other one.
    const other = shape.variants[kind]
    const foreign = other.mode === 'strip' && object.mode === 'strip' ? [] : [...Object.keys(object.fields), UNKNOWN]
    notes.mustRefuse ||= object.mode === 'strip' && other.mode !== 'strip' && UNKNOWN in value
    return Object.assign(without(foreign), { kind }, draw(other))
  }
  const [name, field] = dice.pick(Object.entries(object.fields))
  if (value[name] === undefined) return set({ [name]: draw(shapeOf(field)) })
  if (action === 3 && typeof field !== 'string' && field.presence === 'optional') return without([name])
  return set({ [name]: change(shapeOf(field), value[name], dice, isInPlace, notes) })
}

/** Calls `visit` for a value and for each of its parts that the shape has. */
function walk (shape: Shape, value: Value, visit: (shape: Shape, value: Value, path: string) => void, path = ''): void {
  if (value === undefined) return
  if (typeof shape !== 'string' && shape.type === 'union') return walk(variantOf(shape, value), value, visit, path)
  visit(shape, value, path)
  if (typeof shape === 'string') return
  if (shape.type === 'array') for (const [i, part] of value.entries()) walk(shape.of, part, visit, `${path}/${i}`)
  else for (const [name, field] of Object.entries(shape.fields)) walk(shapeOf(field), value[name], visit, `${path}/${name}`)
}

/** Lists the unknown fields of a value with their places. With `mode`, only those of such objects. */
export function unknownOf (shape: Shape, value: Value, mode?: ObjectShape['mode']): string[] {
  const found: string[] = []
  walk(shape, value, (at, part, path) => {
    const isObject = typeof at !== 'string' && at.type === 'object'
    if (isObject && UNKNOWN in part && (mode ?? at.mode) === at.mode) found.push(`${path}: ${part[UNKNOWN]}`)
  })
  return found
}

/** Returns what a read should give for the result of a change: that result, after the transforms that settle. */
export function settled (shape: Shape, value: Value, due: Date): Value {
  if (shape === 'trimmed') return value.trim()
  if (shape === 'tags') return [...new Set(value)]
  if (typeof shape === 'string') return value
  if (shape.type === 'array') return value.map((part: Value) => settled(shape.of, part, due))
  if (shape.type === 'union') return { kind: value.kind, ...settled(variantOf(shape, value), value, due) }
  const known = Object.entries(shape.fields).filter(([name]) => value[name] !== undefined)
  return {
    ...Object.fromEntries(known.map(([name, field]) => [name, settled(shapeOf(field), value[name], due)])),
    ...shape.mode === 'loose' && UNKNOWN in value ? { [UNKNOWN]: value[UNKNOWN] } : {},
    ...shape.hasDue ? { due } : {}
  }
}
