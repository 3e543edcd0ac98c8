import { MAX_KEY_TTL } from './kv-types.js'
import { isQueueOp, isQueueOpTag, readQueueOp, writeQueueOp } from './queue-codec.js'
import type { Input, Output } from './kv-bytes.js'
import type { Compare, KvOp, TxnCommand, TxnOp } from './kv-types.js'

/**
 * Operations of a batch:
 *
 *   put           1, key length, key, value length, value
 *   delete        2, key length, key
 *   put           4, lease, key length, key, value length, value: a put with a lease
 *   put           9, ttl, key length, key, value length, value: a put with a ttl
 *
 * Operations that only a transaction can have:
 *
 *   get           5, key length, key
 *   delete-range  6, flags (1: with `to`, 2: with `limit`), from length, from, to length, to, limit
 *   append        7, lease or 0, prefix length, prefix, value length, value
 *   get           8, key length, key: a get without the value
 *   increment     10, key length, key, 1 if negative or else 0, amount, 1 with a ttl or else 0, ttl
 *   scan          11, 1 without values or else 0, then like delete-range. It always has a limit
 *   count         12, then like delete-range
 *   queues        from 32 on, see queue-codec.ts
 *
 * A transaction: number of comparisons, comparisons, number of operations if they all hold, operations, number of operations otherwise,
 * operations. A comparison: target and relation in one byte, key length, key, then a number, or length and value.
 */
const PUT = 1
const DELETE = 2
const PUT_LEASED = 4
const GET = 5
const DELETE_RANGE = 6
const APPEND = 7
const GET_WITHOUT_VALUE = 8
const PUT_EXPIRING = 9
const INCREMENT = 10
const SCAN = 11
const COUNT = 12

const LEAST_OP = 3
const LEAST_COMPARE = 4

/** Maximum length of each list of a transaction. An appended key has the position of its operation in two bytes. */
export const MAX_TXN_OPS = 0x1_0000

const TARGETS = ['version', 'create', 'mod', 'lease', 'value'] as const
const RELATIONS = ['=', '!=', '<', '>'] as const

export function writeOp (out: Output, op: KvOp): void {
  if (op.type === 'delete') out.byte(DELETE).bytes(op.key)
  else if (op.ttl !== undefined) out.byte(PUT_EXPIRING).number(op.ttl).bytes(op.key).bytes(op.value)
  else if ((op.lease ?? 0) === 0) out.byte(PUT).bytes(op.key).bytes(op.value)
  else out.byte(PUT_LEASED).number(op.lease ?? 0).bytes(op.key).bytes(op.value)
}

export function readOp (input: Input): KvOp {
  return readPutOrDelete(input, input.byte())
}

export function readTtl (input: Input): number {
  const ttl = input.number()
  if (ttl === 0 || ttl > MAX_KEY_TTL) throw input.fail(`the ttl of a key is ${ttl}`)
  return ttl
}

export function writeTxn (out: Output, txn: TxnCommand): Output {
  const write = (op: TxnOp): void => { writeTxnOp(out, op) }
  return out.list(txn.compare, compare => { writeCompare(out, compare) }).list(txn.then, write).list(txn.else, write)
}

export function readTxn (input: Input): TxnCommand {
  const ops = (): TxnOp[] => input.list(LEAST_OP, () => readTxnOp(input), MAX_TXN_OPS)
  return { type: 'txn', compare: input.list(LEAST_COMPARE, () => readCompare(input), MAX_TXN_OPS), then: ops(), else: ops() }
}

function writeTxnOp (out: Output, op: TxnOp): void {
  if (op.type === 'get') out.byte(op.withoutValue === true ? GET_WITHOUT_VALUE : GET).bytes(op.key)
  else if (isQueueOp(op)) writeQueueOp(out, op)
  else if (op.type === 'append') out.byte(APPEND).number(op.lease ?? 0).bytes(op.prefix).bytes(op.value)
  else if (op.type === 'delete-range') writeRange(out.byte(DELETE_RANGE), op)
  else if (op.type === 'scan') writeRange(out.byte(SCAN).byte(op.withoutValues === true ? 1 : 0), op)
  else if (op.type === 'count') writeRange(out.byte(COUNT), op)
  else if (op.type === 'increment') {
    out.byte(INCREMENT).bytes(op.key).signed(op.by).byte(op.ttl === undefined ? 0 : 1)
    if (op.ttl !== undefined) out.number(op.ttl)
  } else writeOp(out, op)
}

interface Range { readonly from: Uint8Array, readonly to?: Uint8Array, readonly limit?: number }

function writeRange (out: Output, { from, to, limit }: Range): void {
  out.byte((to !== undefined ? 1 : 0) + (limit !== undefined ? 2 : 0)).bytes(from)
  if (to !== undefined) out.bytes(to)
  if (limit !== undefined) out.number(limit)
}

function readRange (input: Input): Range {
  const flags = input.byte()
  if (flags > 3) throw input.fail(`the flags of a range are ${flags}`)
  const from = input.bytes()
  const to = (flags & 1) !== 0 ? { to: input.bytes() } : {}
  const limit = (flags & 2) !== 0 ? { limit: input.number() } : {}
  return { from, ...to, ...limit }
}

function readTxnOp (input: Input): TxnOp {
  const tag = input.byte()
  switch (tag) {
    case GET: return { type: 'get', key: input.key() }
    case GET_WITHOUT_VALUE: return { type: 'get', key: input.key(), withoutValue: true }
    case APPEND: {
      const lease = input.number()
      return { type: 'append', prefix: input.key(), value: input.bytes(), ...(lease === 0 ? {} : { lease }) }
    }
    case DELETE_RANGE: return { type: 'delete-range', ...readRange(input) }
    case COUNT: return { type: 'count', ...readRange(input) }
    case SCAN: {
      const values = input.flag() ? { withoutValues: true } : {}
      const { limit, ...span } = readRange(input)
      if (limit === undefined) throw input.fail('a scan has no limit')
      return { type: 'scan', ...span, limit, ...values }
    }
    case INCREMENT: return { type: 'increment', key: input.key(), by: input.signed(), ...(input.flag() ? { ttl: readTtl(input) } : {}) }
    default: return isQueueOpTag(tag) ? readQueueOp(input, tag) : readPutOrDelete(input, tag)
  }
}

function readPutOrDelete (input: Input, tag: number): KvOp {
  switch (tag) {
    case PUT: return { type: 'put', key: input.key(), value: input.bytes() }
    case DELETE: return { type: 'delete', key: input.key() }
    case PUT_EXPIRING: return { type: 'put', ttl: readTtl(input), key: input.key(), value: input.bytes() }
    case PUT_LEASED: {
      const lease = input.number()
      if (lease === 0) throw input.fail('a lease is 0')
      return { type: 'put', key: input.key(), value: input.bytes(), lease }
    }
    default: throw input.fail(`operation ${tag} is unknown`)
  }
}

function writeCompare (out: Output, compare: Compare): void {
  out.byte(TARGETS.indexOf(compare.target) * RELATIONS.length + RELATIONS.indexOf(compare.relation)).bytes(compare.key)
  if (compare.target === 'value') out.bytes(compare.operand)
  else out.number(compare.operand)
}

function readCompare (input: Input): Compare {
  const kind = input.byte()
  const target = TARGETS[Math.floor(kind / RELATIONS.length)]
  const relation = RELATIONS[kind % RELATIONS.length]
  if (target === undefined) throw input.fail(`comparison ${kind} is unknown`)
  const key = input.key()
  if (target !== 'value') return { target, key, relation, operand: input.number() }
  if (relation !== '=') throw input.fail('a value can only be compared with =')
  return { target, key, relation, operand: input.bytes() }
}
