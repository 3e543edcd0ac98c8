import { prefixEnd } from '../../src/base/bytes.js'
import { encodeKvCommand, needsTime } from '../../src/kv/definitions/kv-command.js'
import { queueKeys, sequenceOf } from '../../src/kv/rules/queue-rows.js'
import { bytes } from '../storage/support.js'
import { MemoryKv } from './memory-view.js'
import type { Applied } from './memory-view.js'
import type { KvCommand, KvResult, KvRow, TakeClaim, TxnOp } from '../../src/kv/commands/kv-types.js'
import type { ItemTable } from '../../src/kv/commands/queue-codec.js'

export const queue = 'q'
export const keys = queueKeys(queue)
export const value = bytes('x')
export const txn = (...then: TxnOp[]): KvCommand => ({ type: 'txn', compare: [], then, else: [] })
export const push = (priority = 0, delay = 0, id?: string): TxnOp => ({ type: 'push', queue, value, priority, delay, ...(id === undefined ? {} : { id: bytes(id) }) })
export const fail = (lease: number, sequence: number, delay = 0, final = false): KvCommand => ({ type: 'queue-fail', queue, lease, sequence, delay, final, worker: 'w', message: 'no' })

export class Driver {
  now = 1
  constructor (readonly kv = new MemoryKv()) {}

  /** Runs a command as a leader proposes it. */
  apply (command: KvCommand): Applied {
    return this.kv.apply(needsTime(command) ? { type: 'stamped', stamp: { now: this.now, wall: 0, term: 1 }, command: encodeKvCommand(command) } : command)
  }

  run (command: KvCommand): KvResult { return this.apply(command).result }

  take (limit: number, taker?: TakeClaim): { lease: number, sequences: number[] } {
    const result = this.run({ type: 'queue-take', queue, limit, visibility: 1_000, taker })
    if (!result.ok || result.type !== 'taken') throw new Error('the take was refused')
    return { lease: result.revision, sequences: result.items.map(({ sequence }) => sequence) }
  }

  under (prefix: Uint8Array): KvRow[] { return this.kv.rows({ from: prefix, to: prefixEnd(prefix) }) }
  in (table: ItemTable): number[] { return this.under(keys.items(table)).map(({ key }) => sequenceOf(key) ?? -1) }
}

export const wakes = ({ changes }: Applied): boolean => changes.some(change => change.type === 'put' && Buffer.compare(change.row.key, keys.counters) === 0)
