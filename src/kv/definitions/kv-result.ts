import { CodecError, Reader, writeU64 } from '../../base/codec.js'
import { Input, Output } from '../commands/kv-bytes.js'
import { readersByTag, readTagged } from './definition.js'
import { operationOf, OPERATIONS } from './operations.js'
import type { KvAnswer, KvResult, QueueItem, QuotaExcess, RefusalReason, TxnOpResult } from '../commands/kv-types.js'
import type { Codec } from './definition.js'

export type { KvResult } from '../commands/kv-types.js'

/**
 * Encoded results, besides those in `RESULTS`:
 *
 *   written  0, revision (8 bytes, big-endian)
 *   refused  1, reason. For `quota-exceeded` also: 1 for keys or 0 for bytes, limit, used, needed
 *
 * Results of sessions are part of the state, so all members must encode a result to the same bytes. That is why there is no text in it, and
 * why the number of a reason never changes.
 */
const WRITTEN = 0
const REFUSED = 1
const TXN = 3
/** Flags of a taken item. */
const HAS_ID = 1
const HAS_KEY = 2

const RESULTS: { readonly [T in Exclude<KvAnswer['type'], 'written'>]: Codec<Extract<KvAnswer, { type: T }>> } = {
  counted: {
    write: (out, { revision, count }) => out.byte(2).number(revision).number(count),
    read: { 2: input => ({ ok: true, type: 'counted', revision: input.number(), count: input.number() }) }
  },
  txn: {
    write: (out, { revision, succeeded, results }) => {
      return out.byte(TXN).number(revision).flag(succeeded).list(results, one => { operationOf(one).result.write(out, one) })
    },
    read: { [TXN]: input => ({ ok: true, type: 'txn', revision: input.number(), succeeded: input.flag(), results: readOpResults(input) }) }
  },
  pushed: {
    write: (out, { revision, sequence, fresh }) => out.byte(4).number(revision).number(sequence).flag(fresh),
    read: { 4: input => ({ ok: true, type: 'pushed', revision: input.number(), sequence: input.number(), fresh: input.flag() }) }
  },
  taken: {
    write: (out, { lease, revision, items, keepsResults }) => {
      if (lease === undefined) out.byte(keepsResults === true ? 34 : 5)
      else out.byte(keepsResults === true ? 35 : 33).number(lease)
      return out.number(revision).list(items, item => { writeItem(out, item) })
    },
    read: {
      5: input => ({ ok: true, type: 'taken', revision: input.number(), items: readItems(input) }),
      33: input => ({ ok: true, type: 'taken', lease: input.number(), revision: input.number(), items: readItems(input) }),
      34: input => ({ ok: true, type: 'taken', revision: input.number(), items: readItems(input), keepsResults: true }),
      35: input => ({
        ok: true, type: 'taken', lease: input.number(), revision: input.number(), items: readItems(input), keepsResults: true
      })
    }
  },
  purged: {
    write: (out, { revision, count, next }) => out.byte(32).number(revision).number(count).number(next),
    read: { 32: input => ({ ok: true, type: 'purged', revision: input.number(), count: input.number(), next: input.number() }) }
  }
}

const READERS = readersByTag<KvAnswer>(Object.values(RESULTS))
const OP_READERS = readersByTag<TxnOpResult>(Object.values(OPERATIONS).map(({ result }) => result))

/** The numbers of the reasons, from 1. Add new ones at the end. */
const REASONS: readonly RefusalReason[] = [
  'unknown-command', 'malformed', 'no-such-lease', 'no-such-session', 'too-many-leases', 'lease-full', 'too-many-keys', 'session-full',
  'answer-forgotten', 'future-revision', 'queue-full', 'not-held', 'too-large', 'too-many-ranges', 'too-many-own-leases',
  'not-a-number', 'overflow', 'quota-exceeded', 'out-of-bounds', 'held', 'has-lease'
]

const damaged = (what: string): CodecError => new CodecError(`a result is not valid: ${what}`)

export function encodeKvOk (revision: number): Uint8Array {
  const out = new Uint8Array(9)
  out[0] = WRITTEN
  writeU64(out, 1, revision)
  return out
}

export const encodeKvRefused = (reason: RefusalReason): Uint8Array => Uint8Array.of(REFUSED, REASONS.indexOf(reason) + 1)

function encodeExcess ({ unit, limit, used, needed }: QuotaExcess): Uint8Array {
  const out = new Output().raw(encodeKvRefused('quota-exceeded'))
  return out.byte(unit === 'keys' ? 1 : 0).number(limit).number(used).number(needed).finish()
}

function readExcess (bytes: Uint8Array): QuotaExcess {
  const input = new Input(bytes, damaged)
  const excess = { unit: input.flag() ? 'keys' : 'bytes', limit: input.number(), used: input.number(), needed: input.number() } as const
  input.end()
  return excess
}

export function encodeKvResult (result: KvResult): Uint8Array {
  if (!result.ok) return result.excess === undefined ? encodeKvRefused(result.reason) : encodeExcess(result.excess)
  if (result.type === 'written') return encodeKvOk(result.revision)
  return (RESULTS[result.type] as Codec<KvAnswer>).write(new Output(), result).finish()
}

/**
 * Decodes a result. Keys and values in it are views of `bytes`.
 *
 * @throws CodecError if `bytes` are not a result
 */
export function decodeKvResult (bytes: Uint8Array): KvResult {
  const kind = bytes[0]
  if (kind === undefined || kind === WRITTEN || kind === REFUSED) return readShort(bytes)
  const read = READERS[kind]
  if (read === undefined) throw new CodecError(`a result has the unknown type ${kind}`)
  const input = new Input(bytes.subarray(1), damaged)
  const result = read(input)
  input.end()
  return result
}

/** Returns an encoded result without the times left of its increments, which a peer of 0.8.0 cannot decode. */
export function withoutTimesLeft (bytes: Uint8Array): Uint8Array {
  const result = bytes[0] === TXN ? decodeKvResult(bytes) : undefined
  if (result?.ok !== true || result.type !== 'txn' || !result.results.some(one => 'ttl' in one)) return bytes
  return encodeKvResult({ ...result, results: result.results.map(one => 'ttl' in one ? { ...one, ttl: undefined } : one) })
}

function readShort (bytes: Uint8Array): KvResult {
  const input = new Reader(bytes)
  if (input.u8() === WRITTEN) {
    const revision = input.u64()
    input.end()
    return { ok: true, type: 'written', revision }
  }
  const reason = REASONS[input.u8() - 1]
  if (reason === 'quota-exceeded') return { ok: false, reason, excess: readExcess(input.raw(input.left)) }
  input.end()
  if (reason === undefined) throw new CodecError('a command was refused for a reason that this version does not know')
  return { ok: false, reason }
}

function readOpResults (input: Input): TxnOpResult[] {
  return input.list(1, () => readTagged(input, OP_READERS, kind => `the result of an operation has the unknown type ${kind}`))
}

const LEAST_ITEM = 4

function writeItem (out: Output, { sequence, attempts, id, key, value }: QueueItem): void {
  out.number(sequence).number(attempts).byte((id === undefined ? 0 : HAS_ID) | (key === undefined ? 0 : HAS_KEY))
  if (id !== undefined) out.bytes(id)
  if (key !== undefined) out.bytes(key)
  out.bytes(value)
}

function readItems (input: Input): QueueItem[] { return input.list(LEAST_ITEM, () => readItem(input)) }

function readItem (input: Input): QueueItem {
  const [sequence, attempts, flags] = [input.number(), input.number(), input.byte()]
  if (flags > (HAS_ID | HAS_KEY)) throw input.fail(`the flags of an item are ${flags}`)
  const item = { sequence, attempts, ...(flags & HAS_ID) === 0 ? {} : { id: input.bytes() } }
  return { ...item, ...(flags & HAS_KEY) === 0 ? {} : { key: input.bytes() }, value: input.bytes() }
}
