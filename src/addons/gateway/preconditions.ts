import { ConflictError } from '../../errors.js'
import { HttpError } from './http-errors.js'
import { discard, Reply } from './reply.js'
import type { RequestHead } from './exchange.js'

/** An ETag is the revision of a key, or the version of a configuration value. */
export const etagOf = (number: number): string => `"${number}"`

/** The numbers of the ETags in a header, or `*` for any. ETags that this gateway cannot have made are left out: they match nothing. */
type Tags = '*' | readonly number[]

/** The conditions of a request (RFC 9110, section 13). A field is undefined if the request lacks that header. */
export interface Preconditions { readonly match: Tags | undefined, readonly noneMatch: Tags | undefined }

/** The headers of a write, for the description of the API. */
export const writeConditions = {
  'If-Match': 'Write only if the key has one of these ETags. "*" means: only if it exists',
  'If-None-Match': 'Write only if the key has none of these ETags. "*" means: only if it does not exist'
}
export const readConditions = {
  'If-Match': 'ETags: if none of them is current, the response is 412',
  'If-None-Match': 'ETags: if one of them is current, the response is 304 without the value'
}
export const readAnswers = {
  304: { description: 'An ETag in If-None-Match is still current' },
  412: { description: 'No ETag in If-Match is current' }
}

/** @throws HttpError if a header is malformed. To write without its condition could destroy a value */
export function preconditionsOf ({ headers }: RequestHead): Preconditions {
  const tagsOf = (name: ConditionHeader): Tags | undefined => {
    const tags = parseTags(headers, name)
    if (tags !== 'malformed') return tags
    throw new HttpError(400, 'InvalidArgumentError', `${name} must be * or ETags with their quotes, such as "42" or "42", "43"`)
  }
  return { match: tagsOf('If-Match'), noneMatch: tagsOf('If-None-Match') }
}

/** Returns whether a write may happen. `current` is undefined if the key does not exist. */
export function allowsWrite ({ match, noneMatch }: Preconditions, current: number | undefined): boolean {
  // If-Match: "0" names a key that does not exist.
  const isMatch = match === undefined || matches(match, current) || (current === undefined && match !== '*' && match.includes(0))
  return isMatch && !matches(noneMatch, current)
}

/** Returns the error for a write whose conditions do not hold. `unit` names the number of the ETag. */
export function failedWrite (subject: string, unit: 'revision' | 'version', current: number | undefined): HttpError {
  if (current === undefined) return new HttpError(412, ConflictError.name, `${subject} does not exist: nothing was written`)
  return new HttpError(412, ConflictError.name, `${subject} is at ${unit} ${current}: nothing was written`, { ETag: etagOf(current) })
}

/**
 * Responds to a read with its ETag: with 304 or 412 if the conditions say so, otherwise with the response of `respond`. A malformed
 * condition is ignored, because a full response does no harm.
 */
export function respondToRead ({ headers }: RequestHead, current: number, respond: () => Reply): Reply {
  const etag = etagOf(current)
  const [match, noneMatch] = [parseTags(headers, 'If-Match'), parseTags(headers, 'If-None-Match')]
  if (match !== undefined && match !== 'malformed' && !matches(match, current)) {
    throw new HttpError(412, ConflictError.name, `The present ETag is ${etag}, and If-Match does not name it`, { ETag: etag })
  }
  const response = noneMatch !== 'malformed' && matches(noneMatch, current) ? new Reply(304) : respond()
  response.headers['etag'] = etag
  return response
}

/**
 * Judges the conditions of a write to a target that has no ETag. No ETag matches it, and `*` does: a write to a missing target does
 * nothing, unless it creates that.
 *
 * @param mayCreate - whether the write creates a missing target. `*` is then left to {@link checkExistence}
 * @throws HttpError
 */
export function checkWriteWithoutEtag (request: RequestHead, mayCreate = false): void {
  const { match, noneMatch } = preconditionsOf(request)
  if (match !== undefined && match !== '*') throw noEtag()
  if (noneMatch === '*' && !mayCreate) {
    const message = 'This request does not support If-None-Match: *, so nothing was changed: leave out that header'
    throw new HttpError(412, ConflictError.name, message)
  }
}

/**
 * Judges `*` in the conditions of a write that may create its target. `exists` is only called if there is such a condition.
 *
 * @returns whether the target must exist, or undefined if that does not matter
 * @throws HttpError
 */
export async function checkExistence (
  request: RequestHead, subject: string, exists: () => boolean | Promise<boolean>
): Promise<boolean | undefined> {
  const { match, noneMatch } = preconditionsOf(request)
  if (match !== '*' && noneMatch !== '*') return undefined
  const isThere = await exists()
  if (isThere ? noneMatch === '*' : match === '*') throw failedExistence(subject, isThere)
  return isThere
}

export function failedExistence (subject: string, exists: boolean): HttpError {
  return new HttpError(412, ConflictError.name, `${subject} ${exists ? 'exists already' : 'does not exist'}: nothing was changed`)
}

/** Returns the response to a read that has succeeded and has no ETag: `reply`, unless a condition fails. */
export function judgeReadWithoutEtag ({ headers }: RequestHead, reply: Reply): Reply {
  const isMismatch = Array.isArray(parseTags(headers, 'If-Match'))
  if (!isMismatch && parseTags(headers, 'If-None-Match') !== '*') return reply
  discard(reply)
  if (isMismatch) throw noEtag()
  delete reply.headers['content-type']
  return new Reply(304, reply.headers)
}

function noEtag (): HttpError {
  return new HttpError(412, ConflictError.name, 'This path has no ETag, so If-Match fails and nothing was changed: leave out that header')
}

function matches (tags: Tags | undefined, current: number | undefined): boolean {
  return tags !== undefined && current !== undefined && (tags === '*' || tags.includes(current))
}

type ConditionHeader = 'If-Match' | 'If-None-Match'

/** One element of a list. An ETag may contain commas, and a list may have empty elements. */
const ELEMENT = /[ \t]*(?:(W\/)?"([^"]*)"[ \t]*)?(?:,|$)/y

function parseTags (headers: Headers, name: ConditionHeader): Tags | 'malformed' | undefined {
  const text = headers.get(name)
  if (text === null) return undefined
  if (text === '*') return '*'
  const numbers: number[] = []
  let count = 0
  for (ELEMENT.lastIndex = 0; ELEMENT.lastIndex < text.length;) {
    const element = ELEMENT.exec(text)
    if (element === null) return 'malformed'
    const [, weak, tag] = element as Array<string | undefined>
    if (tag === undefined) continue
    count++
    // If-Match compares strongly, so a weak ETag matches nothing there.
    const isComparable = weak === undefined || name === 'If-None-Match'
    if (isComparable && /^\d{1,16}$/.test(tag) && Number.isSafeInteger(Number(tag))) numbers.push(Number(tag))
  }
  return count === 0 ? 'malformed' : numbers
}
