/** Describes schemas as data, builds them with zod and valibot, and draws values for them. */
import * as fc from 'fast-check'
import * as v from 'valibot'
import { z } from 'zod'
import type { StandardSchema } from '../../../src/index.js'

// oxlint-disable-next-line typescript/no-explicit-any -- The type of a value follows from a shape that is drawn.
export type Value = any
export type Schema = StandardSchema<Value, Value>

/** `trimmed` and `tags` have transforms that settle, and `cents` has one that does not. `day` is text that a transform makes a Date. */
const LEAVES = ['number', 'text', 'trimmed', 'cents', 'date', 'day', 'tags'] as const
export type Leaf = typeof LEAVES[number]
/** The last two are defaults that differ each time. */
export type Field = { readonly shape: Shape, readonly presence: 'required' | 'optional' | 'default' } | 'randomId' | 'now'
export interface ObjectShape {
  readonly type: 'object'
  readonly mode: 'strip' | 'strict' | 'loose'
  readonly fields: Readonly<Record<string, Field>>
  /** A transform adds the field `due`. */
  readonly hasDue: boolean
}
export type Shape = Leaf | ObjectShape | { readonly type: 'array', readonly of: Shape }
  | { readonly type: 'union', readonly variants: readonly [ObjectShape, ObjectShape] }

/** The field that no schema knows. */
export const UNKNOWN = 'isAdmin'

const leaves = fc.constantFrom<Shape>('number', 'text', ...LEAVES)

function objects (depth: number, names: readonly string[]): fc.Arbitrary<ObjectShape> {
  const given = fc.record({ shape: parts(depth - 1), presence: fc.constantFrom('required', 'required', 'optional', 'default') })
  const field = fc.oneof({ weight: 5, arbitrary: given }, { weight: 1, arbitrary: fc.constantFrom('randomId', 'now') })
  return fc.record({
    type: fc.constant('object'),
    mode: fc.constantFrom('strip', 'strip', 'strip', 'strict', 'loose'),
    fields: fc.dictionary(fc.constantFrom(...names), field, { minKeys: 1, maxKeys: 3 }),
    hasDue: fc.constantFrom(false, false, false, true)
  })
}

function containers (depth: number): fc.Arbitrary<Shape> {
  const plain = objects(depth, ['id', 'name', 'sku', 'n'])
  const variant = (...names: string[]): fc.Arbitrary<ObjectShape> => objects(depth, names).map(shape => ({ ...shape, hasDue: false }))
  const union = fc.record({ type: fc.constant('union'), variants: fc.tuple(variant('a', 'b', 'c'), variant('x', 'y', 'z')) })
  return fc.oneof(plain, plain, union, fc.record({ type: fc.constant('array'), of: fc.oneof(plain, plain, union, leaves) }))
}

function parts (depth: number): fc.Arbitrary<Shape> { return depth === 0 ? leaves : fc.oneof(leaves, leaves, containers(depth)) }

export const shapes = containers(2)

/** Makes the choices inside a step. A drawn seed fixes them. */
export class Dice {
  constructor (private state: number) {}

  below (count: number): number {
    this.state = (Math.imul(this.state, 1_664_525) + 1_013_904_223) >>> 0
    return Math.floor(this.state / 2 ** 32 * count)
  }

  pick<T> (all: readonly T[]): T { return all[this.below(all.length)] }
}

export const variantOf = (shape: Extract<Shape, { type: 'union' }>, value: Value): ObjectShape => shape.variants[value.kind]

/**
 * Returns an input. A `whole` one has every default, as a stored value has. With `unknown`, objects get a field that the schema lacks.
 * A `read` one has the types of an output.
 */
export function drawValue (shape: Shape, dice: Dice, how: { whole?: boolean, unknown?: boolean, read?: boolean } = {}): Value {
  const date = (): Date => new Date(Date.now() + dice.pick([-400, -1, 0, 7, 500]) * 86_400_000)
  switch (shape) {
    case 'number': case 'cents': return 1 + dice.below(9)
    case 'text': return `u${dice.below(4)}`
    case 'trimmed': return dice.pick(['a', ' a', 'b ', 'c'])
    case 'date': case 'day': return how.read === true ? date() : date().toJSON()
    case 'tags': return Array.from({ length: dice.below(4) }, () => dice.pick(['a', 'b', 'c']))
  }
  if (shape.type === 'array') return Array.from({ length: dice.pick([0, 1, 2, 3, 3, 12]) }, () => drawValue(shape.of, dice, how))
  if (shape.type === 'union') {
    const kind = dice.below(2)
    return { kind, ...drawValue(shape.variants[kind], dice, how) }
  }
  const value: Value = {}
  for (const [name, field] of Object.entries(shape.fields)) {
    const presence = typeof field === 'string' ? 'default' : field.presence
    if (presence !== 'required' && !(presence === 'default' && how.whole === true) && dice.below(2) === 0) continue
    value[name] = drawValue(shapeOf(field), dice, how)
  }
  if (how.unknown === true && shape.mode !== 'strict' && dice.below(3) > 0) value[UNKNOWN] = `secret ${dice.below(1e9)}`
  return value
}

export const shapeOf = (field: Field): Shape => field === 'randomId' ? 'text' : field === 'now' ? 'date' : field.shape

const withoutRepeats = (all: string[]): string[] => [...new Set(all)]
const toDate = (text: string): Date => new Date(text)

/** The ids and times that a schema takes from outside. With fixed ones, a law can compute the result of a read. */
export interface Sources { readonly id: () => string, readonly now: () => string, readonly due: Date }

/** The default of a field. An object would have defaults of its own, which zod does not fill in. */
const defaultOf = (shape: Shape): Value => shape === 'number' ? 7 : shape === 'text' ? 'none' : undefined

export function zodOf (shape: Shape, sources: Sources, kind?: number): Value {
  switch (shape) {
    case 'number': return z.number()
    case 'text': return z.string()
    case 'trimmed': return z.string().trim()
    case 'cents': return z.number().transform(n => 100 * n)
    case 'date': return z.coerce.date()
    case 'day': return z.string().transform(toDate)
    case 'tags': return z.array(z.string()).transform(withoutRepeats)
  }
  if (shape.type === 'array') return z.array(zodOf(shape.of, sources))
  if (shape.type === 'union') return z.union(shape.variants.map((variant, i) => zodOf(variant, sources, i)))
  const fields = Object.entries(shape.fields).map(([name, field]) => {
    const own = zodOf(shapeOf(field), sources)
    if (typeof field === 'string') return [name, own.default(field === 'now' ? () => toDate(sources.now()) : sources.id)]
    const given = field.presence === 'default' ? defaultOf(field.shape) : undefined
    return [name, field.presence === 'required' ? own : given === undefined ? own.optional() : own.default(given)]
  })
  const make = { strip: z.object, strict: z.strictObject, loose: z.looseObject }[shape.mode]
  const object = make({ ...kind === undefined ? {} : { kind: z.literal(kind) }, ...Object.fromEntries(fields) })
  return shape.hasDue ? object.transform((value: object) => ({ ...value, due: new Date(sources.due) })) : object
}

export function valibotOf (shape: Shape, sources: Sources, kind?: number): Value {
  switch (shape) {
    case 'number': return v.number()
    case 'text': return v.string()
    case 'trimmed': return v.pipe(v.string(), v.trim())
    case 'cents': return v.pipe(v.number(), v.transform(n => 100 * n))
    case 'date': return v.pipe(v.union([v.string(), v.date()]), v.toDate())
    case 'day': return v.pipe(v.string(), v.transform(toDate))
    case 'tags': return v.pipe(v.array(v.string()), v.transform(withoutRepeats))
  }
  if (shape.type === 'array') return v.array(valibotOf(shape.of, sources))
  if (shape.type === 'union') return v.variant('kind', shape.variants.map((variant, i) => valibotOf(variant, sources, i)))
  const fields = Object.entries(shape.fields).map(([name, field]) => {
    const own = valibotOf(shapeOf(field), sources)
    if (typeof field === 'string') return [name, v.optional(own, field === 'now' ? sources.now : sources.id)]
    return [name, field.presence === 'required' ? own : v.optional(own, field.presence === 'default' ? defaultOf(field.shape) : undefined)]
  })
  const make: Value = { strip: v.object, strict: v.strictObject, loose: v.looseObject }[shape.mode]
  const object = make({ ...kind === undefined ? {} : { kind: v.literal(kind) }, ...Object.fromEntries(fields) })
  return shape.hasDue ? v.pipe(object, v.transform((value: object) => ({ ...value, due: new Date(sources.due) }))) : object
}

/** Returns a schema that gives the same results, after the time that `msFor` names for its input. */
export function delayed (schema: Schema, msFor: (input: Value) => number): Schema {
  const validate = async (input: unknown): Promise<Value> => {
    await new Promise(resolve => { setTimeout(resolve, msFor(input)) })
    return await schema['~standard'].validate(input)
  }
  return { '~standard': { version: 1, validate } }
}
