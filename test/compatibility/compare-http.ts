/** The parts of JSON Schema that zod writes. */
export interface Schema {
  type?: string | string[]
  const?: unknown
  enum?: unknown[]
  anyOf?: Schema[]
  oneOf?: Schema[]
  allOf?: Schema[]
  properties?: Record<string, Schema>
  required?: string[]
  additionalProperties?: Schema | boolean
  items?: Schema
  [keyword: string]: unknown
}

type Content = Record<string, { schema: Schema }>

export interface Operation {
  operationId: string
  parameters?: Array<{ name: string, in: string, required?: boolean, schema: Schema }>
  requestBody?: { required?: boolean, content: Content }
  responses: Record<string, { content?: Content }>
}

export interface OpenApi { paths: Record<string, Record<string, Operation>>, components: { schemas: Record<string, Schema> } }

type Direction = 'request' | 'response'

const LOWER_BOUNDS = ['minimum', 'exclusiveMinimum', 'minLength', 'minItems']
const UPPER_BOUNDS = ['maximum', 'exclusiveMaximum', 'maxLength', 'maxItems']

/** Compares each entry of `before` with the entry of the same name in `after`. A missing one is a break. */
export function compareEntries<T> (
  before: Readonly<Record<string, T>> | undefined, after: Readonly<Record<string, T>> | undefined, describe: (name: string) => string,
  compare: (old: T, next: T, path: string) => string[]
): string[] {
  return Object.entries(before ?? {}).flatMap(([name, old]) => {
    const next = after?.[name]
    return next === undefined ? [`${describe(name)} was removed`] : compare(old, next, describe(name))
  })
}

/** Returns the changes between two OpenAPI documents that can break a client. */
export function compareOpenApi (before: OpenApi, after: OpenApi): string[] {
  const operations = ({ paths }: OpenApi): Record<string, Operation> => Object.fromEntries(Object.entries(paths).flatMap(([path, methods]) => {
    return Object.entries(methods).map(([method, operation]) => [`${method.toUpperCase()} ${path}`, operation])
  }))
  return [
    ...compareEntries(operations(before), operations(after), route => route, compareOperations),
    ...compareEntries(before.components.schemas, after.components.schemas, name => `schema ${name}`, (old, next, path) => {
      return compareSchemas(old, next, 'response', path)
    })
  ]
}

function compareOperations (old: Operation, next: Operation, route: string): string[] {
  const compareContent = (before: Content | undefined, after: Content | undefined, direction: Direction, path: string): string[] => {
    return compareEntries(before, after, type => `${path} as ${type}`, (a, b) => compareSchemas(a.schema, b.schema, direction, path))
  }
  return [
    // Generated clients name their functions after it.
    ...old.operationId === next.operationId ? [] : [`${route} has another operationId`],
    ...compareSchemas(parametersOf(old), parametersOf(next), 'request', `${route} parameters`),
    ...next.requestBody?.required === true && old.requestBody?.required !== true ? [`${route} body is now required`] : [],
    ...compareContent(old.requestBody?.content, next.requestBody?.content, 'request', `${route} body`),
    ...compareEntries(old.responses, next.responses, status => `${route} response ${status}`, (before, after, path) => {
      return compareContent(before.content, after.content, 'response', path)
    })
  ]
}

function parametersOf ({ parameters = [] }: Operation): Schema {
  const named = parameters.map(parameter => ({ ...parameter, name: `${parameter.in}.${parameter.name}` }))
  return {
    properties: Object.fromEntries(named.map(({ name, schema }) => [name, schema])),
    required: named.filter(({ required }) => required === true).map(({ name }) => name)
  }
}

/** Splits a schema into alternatives that have at most one type and one value. */
function variantsOf ({ anyOf, oneOf, enum: values, ...schema }: Schema): Schema[] {
  const alternatives = anyOf ?? oneOf ?? values?.map(value => ({ const: value })) ?? (Array.isArray(schema.type) ? schema.type.map(type => ({ type })) : undefined)
  return alternatives?.flatMap(alternative => variantsOf({ ...schema, ...alternative })) ?? [schema]
}

function compareSchemas (old: Schema, next: Schema, direction: Direction, path: string): string[] {
  const [olds, nexts] = [variantsOf(old), variantsOf(next)]
  const includes = (wide: Schema, narrow: Schema): boolean => {
    return wide.type === undefined || wide.type === narrow.type || (wide.type === 'number' && narrow.type === 'integer')
  }
  const describe = (variant: Schema): string => 'const' in variant ? JSON.stringify(variant.const) : String(variant.type ?? 'anything')
  const breaks = olds.flatMap(variant => {
    const candidates = nexts.filter(each => (includes(each, variant) || (direction === 'response' && includes(variant, each))) &&
      (!('const' in each) || each.const === variant.const))
    const results = candidates.map(each => compareVariants(variant, each, direction, path)).sort((a, b) => a.length - b.length)
    return results[0] ?? [`${path} no longer includes ${describe(variant)}`]
  })
  const unexpected = direction === 'request' ? [] : nexts.filter(variant => !olds.some(each => includes(each, variant)))
  return [...new Set([...breaks, ...unexpected.map(variant => `${path} can now be ${describe(variant)}`)])]
}

function compareVariants (old: Schema, next: Schema, direction: Direction, path: string): string[] {
  const breaks = compareEntries(old.properties, next.properties, name => `${path}.${name}`, (a, b, inner) => compareSchemas(a, b, direction, inner))
  for (const [a, b] of [[old.items, next.items], [old.additionalProperties, next.additionalProperties]]) {
    if (typeof a === 'object' && typeof b === 'object') breaks.push(...compareSchemas(a, b, direction, `${path}[]`))
  }
  for (const [i, part] of old.allOf?.entries() ?? []) breaks.push(...compareSchemas(part, next.allOf?.[i] ?? {}, direction, path))
  if (old.$ref !== next.$ref) breaks.push(`${path} refers to another schema`)
  const requiredOnlyBy = (a: Schema, b: Schema): string[] => a.required?.filter(name => b.required?.includes(name) !== true) ?? []
  if (direction === 'response') {
    return [...breaks, ...requiredOnlyBy(old, next).filter(name => next.properties?.[name] !== undefined).map(name => `${path}.${name} can now be missing`)]
  }
  const stricter = [
    ...LOWER_BOUNDS.filter(bound => Number(next[bound] ?? -Infinity) > Number(old[bound] ?? -Infinity)),
    ...UPPER_BOUNDS.filter(bound => Number(next[bound] ?? Infinity) < Number(old[bound] ?? Infinity)),
    ...['pattern', 'format'].filter(keyword => keyword in next && next[keyword] !== old[keyword]),
    ...next.additionalProperties === false && old.additionalProperties !== false ? ['additionalProperties'] : []
  ]
  if ('default' in old && JSON.stringify(old.default) !== JSON.stringify(next.default)) breaks.push(`${path} has another default`)
  return [...breaks, ...stricter.map(keyword => `${path} has a stricter ${keyword}`), ...requiredOnlyBy(next, old).map(name => `${path}.${name} is now required`)]
}
