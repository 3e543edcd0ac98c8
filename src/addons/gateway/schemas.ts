import { isUtf8 } from 'node:buffer'
import { z } from 'zod'
import { InvalidArgumentError } from '../../errors.js'
import { describe } from '../../base/arguments.js'
import { FORMS, parseDuration, parseNumber, parseSwitch, parseTime } from '../../base/values.js'
import type { Row } from '../../api/api.js'

/**
 * Keys and values are bytes. JSON has them as text in a field such as `value` if they are UTF-8, and otherwise as base64 in `valueBase64`.
 * Requests may use either.
 */
type BytesFields<N extends string> = { [K in N | `${N}Base64`]?: string | undefined }

/** UTF-8 cannot encode half of a surrogate pair, so two different texts would become the same key. */
const unicode = z.string().refine(text => text.isWellFormed(), 'must be valid Unicode: it contains half of a surrogate pair')

/** A time in a request, in every form that the command line accepts. */
export const timeSchema = z.string().refine(text => parseTime(text) !== undefined, `must be ${FORMS.time}`).meta({ format: 'date-time' })

export function bytesSchema<N extends string> (name: N, what: string): { [K in N | `${N}Base64`]: z.ZodOptional<z.ZodString> } {
  return {
    [name]: unicode.optional().describe(`${what}, if it is text`),
    [`${name}Base64`]: z.base64().optional().describe(`${what} as base64, if it is not text`)
  } as { [K in N | `${N}Base64`]: z.ZodOptional<z.ZodString> }
}

export function toBytesFields<N extends string> (name: N, bytes: Uint8Array): BytesFields<N> {
  const buffer = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength)
  return (isUtf8(buffer) ? { [name]: buffer.toString() } : { [`${name}Base64`]: buffer.toString('base64') }) as BytesFields<N>
}

/** Returns the bytes of `name` or `<name>Base64`, or undefined if both are absent. Throws InvalidArgumentError if both are there. */
export function optionalBytes<N extends string> (fields: BytesFields<N>, name: N): Uint8Array | undefined {
  const text = fields[name]
  const base64 = fields[`${name}Base64`]
  if (text !== undefined && base64 !== undefined) throw new InvalidArgumentError(`Give either ${name} or ${name}Base64, not both`)
  if (base64 !== undefined) return new Uint8Array(Buffer.from(base64, 'base64'))
  return text === undefined ? undefined : new TextEncoder().encode(text)
}

/** Like {@link optionalBytes}. Throws InvalidArgumentError if both are absent. */
export function requiredBytes<N extends string> (fields: BytesFields<N>, name: N): Uint8Array {
  const bytes = optionalBytes(fields, name)
  if (bytes === undefined) throw new InvalidArgumentError(`${name} is missing`)
  return bytes
}

/** Keys that begin with a zero byte hold the state of locks, queues and so on, and changing one by hand would break those. */
export function checkOpenKey (key: Uint8Array | undefined): void {
  if (key?.[0] === 0) {
    throw new InvalidArgumentError('Keys that begin with a zero byte are reserved: use the endpoints for locks, queues, cron and so on')
  }
}

/** A list that is empty by default. Its check stops at the first wrong item: the errors of thousands would cost more than the request. */
export function listOf<T extends z.ZodType> (item: T): z.ZodType<Array<z.output<T>>> {
  return z.preprocess(list => {
    const wrong = Array.isArray(list) ? list.findIndex(given => !z.validate(item, given)) : -1
    return wrong === -1 ? list : (list as unknown[]).slice(0, wrong + 1)
  }, z.array(item)).prefault([])
}

export const rowSchema = z.object({
  ...bytesSchema('key', 'The key'),
  ...bytesSchema('value', 'The value'),
  createRevision: z.int().describe('Revision of the write that created the key'),
  modRevision: z.int().describe('Revision of the last write. It is also the ETag'),
  version: z.int().describe('Rises with each write, and never repeats for this key'),
  lease: z.int().describe('Id of the lease that the key is deleted with; 0 for none'),
  ttl: z.int().optional().describe('Only with "ttls": the ms that the key has left, if it has a ttl')
})

export function toRowJson (row: Row, withValue = true): z.output<typeof rowSchema> {
  const { key, value, createRevision, modRevision, version, lease, ttl } = row
  return {
    ...toBytesFields('key', key), ...(withValue ? toBytesFields('value', value) : {}), createRevision, modRevision, version, lease,
    ...(ttl === undefined ? {} : { ttl })
  }
}

export const writtenSchema = z.object({ revision: z.int().describe('Revision at which the change took effect') })

/** Returns a step that converts text with one of the shared parsers. Other values pass unchanged. */
function fromText<T> (parse: (text: string) => T | undefined, form: string): (value: unknown, context: z.RefinementCtx) => unknown {
  return (value, context) => {
    const parsed = typeof value === 'string' ? parse(value) : value
    if (parsed === undefined) context.addIssue({ code: 'custom', message: `must be ${form}, got ${describe(value)}` })
    return parsed
  }
}

/** A duration in a query: ms, or a text such as `10s`. */
export const queryDuration = z.preprocess(fromText(parseDuration, FORMS.duration), z.number().min(0))

/** How fresh a read must be; see docs/guide/kv.md. */
export const readQuery = {
  consistency: z.enum(['linearizable', 'lease', 'bounded', 'stale']).optional().describe('How fresh the result must be'),
  maxAge: queryDuration.optional().describe('Maximum age in ms, or a duration such as 10s, for bounded reads')
}

/** A number in a query. Give it a default with `prefault`: the description of the API omits a `default` after a conversion. */
export const queryNumber = (min: number, max: number = Number.MAX_SAFE_INTEGER): z.ZodType<number> => {
  return z.preprocess(fromText(parseNumber, FORMS.number), z.int().min(min).max(max))
}
/** The bounds of an increment. */
export const boundsSchema = (integer: z.ZodType<number>): Record<'min' | 'max', z.ZodOptional<z.ZodType<number>>> => ({
  min: integer.optional().describe('Refuse a decrease whose result would be below this'),
  max: integer.optional().describe('Refuse an increase whose result would be above this')
})
/** A switch in a query, such as `true`, `yes` or `0`. */
export const queryFlag = z.string().meta({ examples: ['true', 'false'] }).transform(fromText(parseSwitch, FORMS.switch)).pipe(z.boolean())

/** A duration in a body: ms, or a text such as `10s`. `ms` checks the result. */
export function durationSchema (ms = z.int()): z.ZodType<number, number | string> {
  return z.union([ms, z.string()]).transform(fromText(parseDuration, FORMS.duration)).pipe(ms)
}

/** The ttl of a key. The client checks a text, because only its unit tells a very long time from a date. */
export const keyTtlSchema = z.union([z.int().min(1), z.string()]).optional()

/** Longest wait in one request, in ms. Proxies often end requests after a minute. */
export const MAX_WAIT = 55_000
export const waitSchema = durationSchema(z.int().min(0).max(MAX_WAIT)).prefault(0)
