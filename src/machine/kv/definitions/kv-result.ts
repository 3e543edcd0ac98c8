import { CodecError, Reader, writeU64 } from '../../../base/codec.js'
import { Input, Output } from '../commands/kv-bytes.js'
import { readersByTag } from './definition.js'
import { operationOf, OPERATIONS } from './operations.js'
import type { KvResult, QueueItem, QuotaExcess, RefusalReason, TxnOpResult } from '../commands/kv-types.js'

export type { KvResult } from '../commands/kv-types.js'

/**
 * Encoded results:
 *
 *   written  0, revision (8 bytes, big-endian)
 *   refused  1, reason. For `quota-exceeded` also: 1 for keys or 0 for bytes, limit, used, needed
 *   counted  2, revision, count
 *   txn      3, revision, 1 if the comparisons held or else 0, number of results, results (see operations.ts)
 *   pushed   4, revision, sequence, 1 if fresh or else 0
 *   taken    5, revision, number of items, items
 *   purged   32, revision, count, next
 *   taken    33, lease, revision, number of items, items: the items of an earlier copy of the take
 *
 * Results of sessions are part of the state, so all members must encode a result to the same bytes. That is why there is no text in it, and
 * why the number of a reason never changes.
 */
const WRITTEN = 0
const REFUSED = 1
const COUNTED = 2
const TXN = 3
const PUSHED = 4
const TAKEN = 5
const PURGED = 32
const TAKEN_BEFORE = 33

/** The numbers of the reasons, from 1. Add new ones at the end. */
const REASONS: readonly RefusalReason[] = [
  'unknown-command', 'malformed', 'no-such-lease', 'no-such-session', 'too-many-leases', 'lease-full', 'too-many-keys', 'session-full',
  'answer-forgotten', 'future-revision', 'queue-full', 'not-held', 'too-large', 'too-many-ranges', 'too-many-own-leases',
  'not-a-number', 'overflow', 'quota-exceeded'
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
  const out = new Output()
  switch (result.type) {
    case 'counted': return out.byte(COUNTED).number(result.revision).number(result.count).finish()
    case 'txn':
      out.byte(TXN).number(result.revision).byte(result.succeeded ? 1 : 0)
      return out.list(result.results, one => { operationOf(one).result.write(out, one) }).finish()
    case 'pushed': return out.byte(PUSHED).number(result.revision).number(result.sequence).byte(result.fresh ? 1 : 0).finish()
    case 'purged': return out.byte(PURGED).number(result.revision).number(result.count).number(result.next).finish()
    case 'taken':
      if (result.lease === undefined) out.byte(TAKEN)
      else out.byte(TAKEN_BEFORE).number(result.lease)
      return out.number(result.revision).list(result.items, item => { writeItem(out, item) }).finish()
  }
}

/**
 * Decodes a result. Keys and values in it are views of `bytes`.
 *
 * @throws CodecError if `bytes` are not a result
 */
export function decodeKvResult (bytes: Uint8Array): KvResult {
  const kind = bytes[0]
  if (kind === undefined || kind === WRITTEN || kind === REFUSED) return readShort(bytes)
  const input = new Input(bytes.subarray(1), damaged)
  const result = readLong(input, kind)
  input.end()
  return result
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

function readLong (input: Input, kind: number): KvResult {
  if (kind === PURGED) return { ok: true, type: 'purged', revision: input.number(), count: input.number(), next: input.number() }
  if (kind === TAKEN_BEFORE) return { ok: true, type: 'taken', lease: input.number(), revision: input.number(), items: readItems(input) }
  if (kind > TAKEN) throw new CodecError(`a result has the unknown type ${kind}`)
  const revision = input.number()
  if (kind === COUNTED) return { ok: true, type: 'counted', revision, count: input.number() }
  if (kind === PUSHED) return { ok: true, type: 'pushed', revision, sequence: input.number(), fresh: input.flag() }
  if (kind === TAKEN) return { ok: true, type: 'taken', revision, items: readItems(input) }
  return { ok: true, type: 'txn', revision, succeeded: input.flag(), results: input.list(1, () => readOpResult(input)) }
}

const OP_RESULT_READERS = readersByTag<TxnOpResult>(Object.values(OPERATIONS).map(({ result }) => result))

function readOpResult (input: Input): TxnOpResult {
  const kind = input.byte()
  const read = OP_RESULT_READERS[kind]
  if (read === undefined) throw damaged(`the result of an operation has the unknown type ${kind}`)
  return read(input)
}

const LEAST_ITEM = 4

function writeItem (out: Output, { sequence, attempts, id, value }: QueueItem): void {
  out.number(sequence).number(attempts).byte(id === undefined ? 0 : 1)
  if (id !== undefined) out.bytes(id)
  out.bytes(value)
}

function readItems (input: Input): QueueItem[] { return input.list(LEAST_ITEM, () => readItem(input)) }

function readItem (input: Input): QueueItem {
  const [sequence, attempts] = [input.number(), input.number()]
  return { sequence, attempts, ...(input.flag() ? { id: input.bytes() } : {}), value: input.bytes() }
}
