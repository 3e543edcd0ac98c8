/** Models the operations of keys on a map, as the manual describes them. */
import type { Comparison, Condition, KeyRange, Txn, TxnOperation } from '../../../src/index.js'

/** The times between which a key ends: its ttl after the call began, and after it has returned. */
export interface End { readonly earliest: number, readonly latest: number }

export interface Entry {
  readonly value: string
  readonly lease: number
  readonly createRevision: number
  readonly modRevision: number
  readonly end?: End | undefined
  /** Known once a read has shown it. */
  version?: number
}

export type Keys = Map<string, Entry>

/** The facts of a write that its caller learns from the result. */
export interface Write { readonly revision: number, readonly begunAt: number, readonly endedAt: number, readonly appended: string[] }

/** A refusal that the manual promises. Its message is the name of the error class. */
export class Refusal extends Error {}

const MAX_RANGE = 10_000

export function within (keys: Keys, { key, prefix = '', from = '', to }: KeyRange): string[] {
  const fits = (name: string): boolean => name.startsWith(prefix as string) && name >= from && (to === undefined || name < to)
  return [...keys.keys()].filter(name => key === undefined ? fits(name) : name === key).sort()
}

export function rowOf (keys: Keys, key: string, keysOnly = false): object | undefined {
  const entry = keys.get(key)
  if (entry === undefined) return undefined
  const { value, lease, createRevision, modRevision } = entry
  return { key, value: keysOnly ? '' : value, lease, createRevision, modRevision }
}

/** Runs a transaction on `keys`. After a Refusal, the map must be dropped. A compared `version` must be 0, or one that a read has shown. */
export function runTxn (keys: Keys, { compare = [], then = [], else: otherwise = [] }: Txn, write: Write): { succeeded: boolean, results: object[] } {
  const succeeded = compare.every(comparison => holds(keys.get(comparison.key as string), comparison))
  const budget = { left: MAX_RANGE }
  return { succeeded, results: (succeeded ? then : otherwise).map(op => ({ type: op.type, ...run(keys, op, write, budget) })) }
}

function holds (entry: Entry | undefined, { exists, version, createRevision, modRevision, lease, counter, value }: Comparison): boolean {
  return (exists === undefined || exists === (entry !== undefined)) &&
    // No key has the same version twice, so a write that no read has shown has none that the program knows.
    meets(entry === undefined ? 0 : entry.version ?? NaN, version) &&
    meets(entry?.createRevision ?? 0, createRevision) && meets(entry?.modRevision ?? 0, modRevision) && meets(entry?.lease ?? 0, lease) &&
    (counter === undefined || meets(counterOf(entry), counter)) && (value === undefined || entry?.value === value)
}

function meets (number: number, condition: Condition = {}): boolean {
  const { is, not, above, below } = typeof condition === 'number' ? { is: condition } : condition
  return (is === undefined || number === is) && number !== not && !(number <= (above ?? NaN)) && !(number >= (below ?? NaN))
}

function counterOf (entry: Entry | undefined): number {
  if (!/^-?\d+$/.test(entry?.value ?? '0')) throw new Refusal('InvalidValueError')
  return Number(entry?.value ?? 0)
}

function run (keys: Keys, op: TxnOperation, { revision, begunAt, endedAt, appended }: Write, budget: { left: number }): object {
  const before = 'key' in op ? keys.get(op.key as string) : undefined
  const endIn = (ttl: unknown): End | undefined => typeof ttl === 'number' ? { earliest: begunAt + ttl, latest: endedAt + ttl } : undefined
  const put = (key: unknown, value: unknown, lease: number | undefined, end: End | undefined): void => {
    const createRevision = before?.createRevision ?? revision
    keys.set(key as string, { value: String(value), lease: lease ?? 0, createRevision, modRevision: revision, end })
  }
  const range = (wanted: KeyRange, limit = Infinity): string[] => {
    const found = within(keys, wanted).slice(0, limit)
    if ((budget.left -= found.length) < 0) throw new Refusal('TooLargeError')
    return found
  }
  switch (op.type) {
    case 'set':
      if (op.keepTtl === true) put(op.key, op.value, before?.lease, before?.end)
      else put(op.key, op.value, op.lease, endIn(op.ttl))
      return {}
    case 'increment': {
      const { by = 1, min = -Infinity, max = Infinity } = op
      const value = counterOf(before) + by
      if ((by < 0 && value < min) || (by > 0 && value > max)) throw new Refusal('OutOfBoundsError')
      put(op.key, value, before?.lease, before?.end ?? (before?.lease ? undefined : endIn(op.ttl)))
      return { value }
    }
    case 'touch':
      if (before?.lease) throw new Refusal('InvalidArgumentError')
      if (before !== undefined) keys.set(op.key as string, { ...before, modRevision: revision, end: endIn(op.ttl) })
      return { touched: before !== undefined }
    case 'append': {
      // The group chooses the key, so the ledger can only check it.
      const key = appended.shift() ?? `${op.prefix as string}~`
      const isLast = key.startsWith(op.prefix as string) && within(keys, { prefix: op.prefix }).every(other => other < key)
      put(key, op.value, op.lease, undefined)
      return { key: isLast ? key : 'a key after all others' }
    }
    case 'get': return { row: rowOf(keys, op.key as string) }
    case 'delete': return { deleted: Number(keys.delete(op.key as string)) }
    case 'count': return { count: range(op, op.limit).length }
    case 'deleteRange': return { deleted: range(op, op.limit).filter(key => keys.delete(key)).length }
    case 'scan': {
      const found = range(op, op.limit ?? 1_000)
      return { rows: found.map(key => rowOf(keys, key, op.keysOnly)), more: within(keys, op).length > found.length }
    }
    case 'push': case 'ack': throw new TypeError('Queues are a subject of their own')
  }
}
