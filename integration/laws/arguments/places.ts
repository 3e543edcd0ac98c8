/** Lists the places in the arguments of a call, and builds arguments that are ordinary everywhere but in one place. */
import { besideOf, ordinaryOf } from './ordinary.js'
import type { Call, Field, Form } from './declared.js'
import type { Scene } from './targets.js'

export interface Place {
  /** Such as `Cluster.batch operations[set].ttl`. */
  readonly path: string
  readonly forms: readonly Form[]
  readonly isOptional: boolean
  /** Returns the outer value, with `value` in this place. */
  readonly fill: (value: unknown, scene: Scene) => unknown
}

/** The places of a call. Their `fill` returns the list of arguments. */
export function placesOf ({ type, method, parameters }: Call): Place[] {
  const pathOf = ({ name }: Field): string => `${type}.${method} ${name}`
  const needed = parameters.findLastIndex(({ isOptional }) => !isOptional)
  return parameters.flatMap((parameter, at) => placesIn(pathOf(parameter), parameter).map(place => wrap(place, (value, scene) => {
    return parameters.slice(0, Math.max(at, needed) + 1).map((each, i) => i === at ? value : ordinary(pathOf(each), usualOf(each), scene))
  })))
}

/** An item is named by its sequence, unless another form is drawn. */
const usualOf = ({ forms }: Field): Form => forms.find(({ kind }) => kind === 'number') ?? forms[0]

const wrap = (place: Place, outer: Place['fill']): Place => ({ ...place, fill: (value, scene) => outer(place.fill(value, scene), scene) })

function placesIn (path: string, { forms, isOptional }: Omit<Field, 'name'>): Place[] {
  // The compiler gives no forms for a type that depends on the call.
  if (forms.length === 0) return []
  return [{ path, forms, isOptional, fill: value => value }, ...forms.flatMap(form => {
    if (form.kind === 'array') return placesIn(`${path}[]`, { forms: form.item, isOptional: false }).map(place => wrap(place, item => [item]))
    if (form.kind !== 'object') return []
    const own = variantOf(path, form.fields)
    return form.fields.flatMap(field => placesIn(`${own}.${field.name}`, field).map(place => wrap(place, (value, scene) => {
      return { ...leastOf(own, form.fields, field.name, scene), [field.name]: value }
    })))
  })]
}

/** Names an operation in a list by its type. */
function variantOf (path: string, fields: readonly Field[]): string {
  const [type] = fields.find(({ name }) => name === 'type')?.forms ?? []
  return type?.kind === 'literal' ? path.replace(/\[\]$/, `[${type.value}]`) : path
}

/** Returns the required fields of an object, and those that the manual asks for beside the field `focus`. */
function leastOf (path: string, fields: readonly Field[], focus: string, scene: Scene): object {
  const required = fields.filter(({ isOptional }) => !isOptional)
  return {
    ...Object.fromEntries(required.map(({ name, forms }) => [name, ordinary(`${path}.${name}`, forms[0], scene)])),
    ...besideOf(`${path}.${focus}`, scene)
  }
}

/** Returns a value of one form that a program could well pass. */
export function ordinary (path: string, form: Form, scene: Scene): unknown {
  if (form.kind === 'literal') return form.value
  const known = ordinaryOf(path, form, scene)
  if (known !== undefined) return known
  if (form.kind === 'array') return [ordinary(`${path}[]`, form.item[0], scene)]
  if (form.kind === 'object') return leastOf(variantOf(path, form.fields), form.fields, '', scene)
  throw new Error(`${path} has no ordinary value: add one to ordinary.ts`)
}
