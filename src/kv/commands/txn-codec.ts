import { CLAIM_BYTES, MAX_KEY_TTL } from './kv-types.js'
import type { Input, Output } from './kv-bytes.js'
import type { Compare, KvRow } from './kv-types.js'

/** The fields that several commands, operations and results share. */

/** Sizes of the smallest operation (a delete of a key of one byte), comparison and row. */
export const LEAST_OP = 3
export const LEAST_COMPARE = 4
export const LEAST_ROW = 7

/** Maximum length of each list of a transaction. An appended key has the position of its operation in two bytes. */
export const MAX_TXN_OPS = 0x1_0000

const TARGETS = ['version', 'create', 'mod', 'lease', 'value', 'counter'] as const
const RELATIONS = ['=', '!=', '<', '>'] as const

export function writeClaim (out: Output, claim: Uint8Array): Output {
  if (claim.length !== CLAIM_BYTES) throw new RangeError(`a claim has ${claim.length} bytes, not ${CLAIM_BYTES}`)
  return out.raw(claim)
}

export function readLease (input: Input): number {
  const lease = input.number()
  if (lease === 0) throw input.fail('a lease is 0')
  return lease
}

export function readTtl (input: Input): number {
  const ttl = input.number()
  if (ttl === 0 || ttl > MAX_KEY_TTL) throw input.fail(`the ttl of a key is ${ttl}`)
  return ttl
}

interface Range { readonly from: Uint8Array, readonly to?: Uint8Array, readonly limit?: number }

export function writeRange (out: Output, { from, to, limit }: Range): Output {
  out.byte((to !== undefined ? 1 : 0) + (limit !== undefined ? 2 : 0)).bytes(from)
  if (to !== undefined) out.bytes(to)
  return limit === undefined ? out : out.number(limit)
}

export function readRange (input: Input): Range {
  const flags = input.byte()
  if (flags > 3) throw input.fail(`the flags of a range are ${flags}`)
  const from = input.bytes()
  const to = (flags & 1) !== 0 ? { to: input.bytes() } : {}
  const limit = (flags & 2) !== 0 ? { limit: input.number() } : {}
  return { from, ...to, ...limit }
}

export function writeCompare (out: Output, compare: Compare): void {
  out.byte(TARGETS.indexOf(compare.target) * RELATIONS.length + RELATIONS.indexOf(compare.relation)).bytes(compare.key)
  if (compare.target === 'value') out.bytes(compare.operand)
  else if (compare.target === 'counter') out.signed(compare.operand)
  else out.number(compare.operand)
}

export function readCompare (input: Input): Compare {
  const kind = input.byte()
  const target = TARGETS[Math.floor(kind / RELATIONS.length)]
  const relation = RELATIONS[kind % RELATIONS.length]
  if (target === undefined) throw input.fail(`comparison ${kind} is unknown`)
  const key = input.key()
  if (target !== 'value') return { target, key, relation, operand: target === 'counter' ? input.signed() : input.number() }
  if (relation !== '=') throw input.fail('a value can only be compared with =')
  return { target, key, relation, operand: input.bytes() }
}

/** Writes a row without its mod time. Sessions keep these bytes, so members of all versions must write the same ones. */
export function writeRow (out: Output, { key, value, createRevision, modRevision, version, lease }: KvRow): Output {
  return out.bytes(key).bytes(value).number(createRevision).number(modRevision).number(version).number(lease)
}

export function readRow (input: Input): KvRow {
  return {
    key: input.key(), value: input.bytes(), createRevision: input.number(), modRevision: input.number(), version: input.number(),
    lease: input.number()
  }
}
