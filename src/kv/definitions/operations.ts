import { NEEDED_SETS } from '../../base/command-set.js'
import { isBytes } from '../../base/realms.js'
import { MAX_RANGE_DELETE, MAX_TIME } from '../commands/kv-types.js'
import { readName } from '../commands/queue-codec.js'
import { readResult, resultTakesSpace, writeResult } from '../commands/result-codec.js'
import { LEAST_ROW, readLease, readRange, readRow, readTtl, writeRange, writeRow } from '../commands/txn-codec.js'
import { hasBounds, increment } from '../rules/increment.js'
import { hasTies, readTies, writeTies } from '../rules/queue-link-rows.js'
import { replace } from '../rules/replace.js'
import { touch } from '../rules/touch.js'
import { runDelete } from '../rules/write-row.js'
import { ITEM_WORK, RANGE_WORK } from './definition.js'
import type { Input } from '../commands/kv-bytes.js'
import type { OpOf, TxnOp, TxnOpResult } from '../commands/kv-types.js'
import type { Codec, OperationDefinition } from './definition.js'

type Result<T> = Extract<TxnOpResult, { type: T extends 'delete-range' ? 'delete' : T }>

const NO_ID = new Uint8Array(0)
/** Work of the deletion of a range without a limit. A few of these can take a second, so many must not share a log entry. */
const DELETION_WORK = 1_024

const DELETED: Codec<Result<'delete'>> = {
  write: (out, { deleted }) => out.byte(1).number(deleted),
  read: { 1: input => ({ type: 'delete', deleted: input.number() }) }
}

/** The operations of a transaction. A batch can have `put` and `delete`. Operations and their results each have tags of their own. */
export const OPERATIONS: { readonly [T in TxnOp['type']]: OperationDefinition<OpOf<T>, Result<T>> } = {
  put: {
    work: ({ ttl }) => ttl === undefined ? 1 : ITEM_WORK,
    needsTime: ({ ttl }) => ttl !== undefined, takesSpace: true, attachesLease: true,
    uses: (uses, { key, value }) => { uses.writes(key); uses.value(value) },
    write: (out, { key, value, lease = 0, ttl }) => {
      return (ttl !== undefined ? out.byte(9).number(ttl) : lease !== 0 ? out.byte(4).number(lease) : out.byte(1)).bytes(key).bytes(value)
    },
    read: {
      1: input => ({ type: 'put', key: input.key(), value: input.bytes() }),
      4: input => ({ type: 'put', lease: readLease(input), key: input.key(), value: input.bytes() }),
      9: input => ({ type: 'put', ttl: readTtl(input), key: input.key(), value: input.bytes() })
    },
    result: { write: out => out.byte(0), read: { 0: () => ({ type: 'put' }) } },
    run: (txn, op) => txn.put(op)
  },
  delete: {
    needsTime: false, takesSpace: false, attachesLease: false, work: 1,
    uses: (uses, { key }) => { uses.writes(key) },
    write: (out, { key }) => out.byte(2).bytes(key),
    read: { 2: input => ({ type: 'delete', key: input.key() }) },
    result: DELETED,
    run: ({ view, context }, { key }) => ({ type: 'delete', deleted: runDelete(view, key, context) ? 1 : 0 })
  },
  get: {
    needsTime: false, takesSpace: false, attachesLease: false, work: 1,
    uses: (uses, { key }) => { uses.reads(key) },
    write: (out, { key, withoutValue }) => out.byte(withoutValue === true ? 8 : 5).bytes(key),
    read: { 5: input => ({ type: 'get', key: input.key() }), 8: input => ({ type: 'get', key: input.key(), withoutValue: true }) },
    result: {
      write: (out, { row }) => row === undefined ? out.byte(2) : writeRow(out.byte(3), row),
      read: { 2: () => ({ type: 'get', row: undefined }), 3: input => ({ type: 'get', row: readRow(input) }) }
    },
    run: (txn, op) => txn.get(op)
  },
  'delete-range': {
    needsTime: false, takesSpace: false, attachesLease: false,
    work: ({ limit = DELETION_WORK }) => Math.min(Math.max(limit, RANGE_WORK), MAX_RANGE_DELETE),
    uses: (uses, op) => { uses.deletesRange(op) },
    write: (out, op) => writeRange(out.byte(6), op),
    read: { 6: input => ({ type: 'delete-range', ...readRange(input) }) },
    result: DELETED,
    run: (txn, op) => txn.deleteRange(op)
  },
  append: {
    set: ({ ttl }) => ttl === undefined ? 1 : NEEDED_SETS.expiringAppends, work: ({ ttl }) => ttl === undefined ? 1 : ITEM_WORK,
    needsTime: ({ ttl }) => ttl !== undefined, takesSpace: true, attachesLease: true,
    uses: (uses, { prefix, value }) => { uses.appendsTo(prefix); uses.value(value) },
    write: (out, { lease = 0, prefix, value, ttl }) => out.byte(ttl === undefined ? 7 : 21).number(ttl ?? lease).bytes(prefix).bytes(value),
    read: {
      7: input => {
        const lease = input.number()
        return { type: 'append', prefix: input.key(), value: input.bytes(), ...(lease === 0 ? {} : { lease }) }
      },
      21: input => ({ type: 'append', ttl: readTtl(input), prefix: input.key(), value: input.bytes() })
    },
    result: { write: (out, { key }) => out.byte(4).bytes(key), read: { 4: input => ({ type: 'append', key: input.key() }) } },
    run: (txn, op) => txn.append(op)
  },
  increment: {
    set: op => hasBounds(op) ? NEEDED_SETS.boundedCounters : 1,
    needsTime: ({ ttl }) => ttl !== undefined, takesSpace: true, attachesLease: false, work: 1,
    uses: (uses, { key }) => { uses.writes(key) },
    write: (out, op) => {
      const { key, by, ttl, min, max } = op
      out.byte(hasBounds(op) ? 22 : 10).bytes(key).signed(by).flag(ttl !== undefined)
      if (ttl !== undefined) out.number(ttl)
      for (const bound of hasBounds(op) ? [min, max] : []) {
        out.flag(bound !== undefined)
        if (bound !== undefined) out.signed(bound)
      }
      return out
    },
    read: { 10: readIncrement, 22: readBoundedIncrement },
    result: {
      write: (out, { value, ttl }) => (ttl === undefined ? out.byte(10) : out.byte(22).number(ttl)).signed(value),
      read: {
        10: input => ({ type: 'increment', value: input.signed() }),
        22: input => ({ type: 'increment', ttl: readTtl(input), value: input.signed() })
      }
    },
    run: increment
  },
  touch: {
    // The value is of unknown size, and goes into the history again.
    set: NEEDED_SETS.touches, work: RANGE_WORK, needsTime: true, takesSpace: true, attachesLease: false,
    uses: (uses, { key }) => { uses.writes(key) },
    write: (out, { key, ttl }) => out.byte(23).number(ttl).bytes(key),
    read: { 23: input => ({ type: 'touch', ttl: readTtl(input), key: input.key() }) },
    result: { write: (out, { touched }) => out.byte(23).flag(touched), read: { 23: input => ({ type: 'touch', touched: input.flag() }) } },
    run: touch
  },
  replace: {
    set: NEEDED_SETS.keptExpiries, work: 1, needsTime: false, takesSpace: true, attachesLease: false,
    uses: (uses, { key, value }) => { uses.writes(key); uses.value(value) },
    write: (out, { key, value }) => out.byte(20).bytes(key).bytes(value),
    read: { 20: input => ({ type: 'replace', key: input.key(), value: input.bytes() }) },
    result: { write: out => out.byte(20), read: { 20: () => ({ type: 'replace' }) } },
    run: replace
  },
  scan: {
    needsTime: false, takesSpace: false, attachesLease: false, work: RANGE_WORK,
    uses: (uses, op) => { uses.readsRange(op) },
    write: (out, op) => writeRange(out.byte(11).flag(op.withoutValues === true), op),
    read: {
      11: input => {
        const values = input.flag() ? { withoutValues: true } : {}
        const { limit, ...span } = readRange(input)
        if (limit === undefined) throw input.fail('a scan has no limit')
        return { type: 'scan', ...span, limit, ...values }
      }
    },
    result: {
      write: (out, { more, rows }) => out.byte(11).flag(more).list(rows, row => { writeRow(out, row) }),
      read: { 11: input => ({ type: 'scan', more: input.flag(), rows: input.list(LEAST_ROW, () => readRow(input)) }) }
    },
    run: (txn, op) => txn.scan(op)
  },
  count: {
    needsTime: false, takesSpace: false, attachesLease: false, work: RANGE_WORK,
    uses: (uses, op) => { uses.readsRange(op) },
    write: (out, op) => writeRange(out.byte(12), op),
    read: { 12: input => ({ type: 'count', ...readRange(input) }) },
    result: { write: (out, { count }) => out.byte(12).number(count), read: { 12: input => ({ type: 'count', count: input.number() }) } },
    run: (txn, op) => txn.count(op)
  },
  push: {
    needsTime: ({ delay }) => delay > 0, takesSpace: true, attachesLease: false, work: ITEM_WORK,
    uses: (uses, { queue, id = NO_ID, key, pendingId, value }) => {
      uses.queue(queue)
      for (const name of [id, key, pendingId]) if (name !== undefined) uses.itemId(name)
      uses.value(value)
    },
    write: (out, op) => {
      const { queue, priority, at, delay, id = NO_ID, value } = op
      if (hasTies(op)) writeTies(out.byte(48), op).flag(at !== undefined)
      else out.byte(at === undefined ? 32 : 34)
      return out.text(queue).number(priority).number(at ?? delay).bytes(id).bytes(value)
    },
    read: { 32: input => readPush(input, false), 34: input => readPush(input, true), 48: readTiedPush },
    result: {
      write: (out, { sequence, fresh }) => out.byte(32).number(sequence).flag(fresh),
      read: { 32: input => ({ type: 'push', sequence: input.number(), fresh: input.flag() }) }
    },
    run: (txn, op) => txn.queues.push(op)
  },
  ack: {
    needsTime: false, takesSpace: resultTakesSpace, attachesLease: false, work: ITEM_WORK,
    uses: (uses, { queue, result }) => {
      uses.queue(queue)
      if (isBytes(result)) uses.value(result)
    },
    write: (out, { queue, lease, sequence, result }) => {
      out.byte(result === undefined ? 33 : 35).text(queue).number(lease).number(sequence)
      return result === undefined ? out : writeResult(out, result)
    },
    read: { 33: readAck, 35: input => ({ ...readAck(input), result: readResult(input) }) },
    result: { write: out => out.byte(33), read: { 33: () => ({ type: 'ack' }) } },
    run: (txn, op) => txn.queues.ack(op)
  }
}

/** Returns the definition of an operation, or of the operation that has a result. */
export function operationOf ({ type }: TxnOp | TxnOpResult): OperationDefinition<TxnOp, TxnOpResult> {
  return OPERATIONS[type] as OperationDefinition<TxnOp, TxnOpResult>
}

function readIncrement (input: Input): OpOf<'increment'> {
  return { type: 'increment', key: input.key(), by: input.signed(), ...(input.flag() ? { ttl: readTtl(input) } : {}) }
}

function readBoundedIncrement (input: Input): OpOf<'increment'> {
  const op = { ...readIncrement(input), ...(input.flag() ? { min: input.signed() } : {}), ...(input.flag() ? { max: input.signed() } : {}) }
  // Without a bound, it would pass for an operation that older members know.
  if (!hasBounds(op)) throw input.fail('an increment has neither min nor max')
  return op
}

function readAck (input: Input): OpOf<'ack'> {
  return { type: 'ack', queue: readName(input), lease: input.number(), sequence: input.number() }
}

function readTiedPush (input: Input): OpOf<'push'> {
  const ties = readTies(input)
  if (!hasTies(ties)) throw input.fail('an item has neither a key nor a pending id')
  return { ...readPush(input, input.flag()), ...ties }
}

function readPush (input: Input, isDated: boolean): OpOf<'push'> {
  const [queue, priority, time, id] = [readName(input), input.number(), input.number(), input.bytes()]
  if (isDated && (time === 0 || time > MAX_TIME)) throw input.fail(`the date of an item is ${time}`)
  const wait = isDated ? { delay: 0, at: time } : { delay: time }
  return { type: 'push', queue, priority, ...wait, ...(id.length === 0 ? {} : { id }), value: input.bytes() }
}
