import { byteString, prefixEnd } from '../../../../src/base/bytes.js'
import { hasSet, NEEDED_SETS } from '../../../../src/base/command-set.js'
import { decodeDeadRules } from '../../../../src/kv/rules/queue-dead-rows.js'
import { decodeExtras, decodeLimits, decodeNotes } from '../../../../src/kv/rules/queue-extras.js'
import { decodeLink } from '../../../../src/kv/rules/queue-link-rows.js'
import { decodeCounters, queueKeys, sequenceOf } from '../../../../src/kv/rules/queue-rows.js'
import { NodeOracle } from '../oracle.js'
import type { OracleWorld } from '../oracle.js'
import type { LogReplay, Step } from '../replay.js'
import type { KvCommand } from '../../../../src/kv/commands/kv-types.js'
import type { ItemTable } from '../../../../src/kv/commands/queue-codec.js'
import type { QueueKeys } from '../../../../src/kv/rules/queue-rows.js'

interface Item {
  readonly table: ItemTable, readonly lease: number, readonly priority: number, readonly key: string | undefined, readonly pendingId: string | undefined
}
type Items = ReadonlyMap<number, Item>

const TABLES: readonly ItemTable[] = ['ready', 'delayed', 'taken', 'dead']

/**
 * Checks after each command that no item of a queue is lost or in two places, that items are taken in order and within the limits, that
 * only their holder acknowledges them, that the items of a key go one at a time, and that a pending id is in use until its item is taken.
 */
export class QueueOrder extends NodeOracle {
  readonly name = 'a queue keeps its items'
  private readonly keys: QueueKeys
  /** The items after the last command that changed the queue, for each group. */
  private readonly known = new Map<LogReplay, Items>()
  /** The items that hold a key or wait for it, in the order in which they began to, for each group. */
  private readonly keyed = new Map<LogReplay, readonly number[]>()
  /** The items whose take under set 16 has freed a pending id, for each group. */
  private readonly recurring = new Map<LogReplay, Set<number>>()

  constructor (world: OracleWorld, private readonly queue: string) {
    super(world)
    this.keys = queueKeys(queue)
  }

  override executed (replay: LogReplay, step: Step): void {
    const { command, revision } = step
    if (command === undefined || !this.concerns(command, step)) return
    const before: Items = this.known.get(replay) ?? new Map()
    const after = this.itemsOf(replay)
    this.known.set(replay, after)
    const at = `in queue ${this.queue} at revision ${revision} (${command.type})`
    this.count(replay, after, at)
    // Dead letters beyond the setting `keepDead` may go, as long as that many stay.
    const { count: keptDead } = decodeDeadRules(replay.state.row(this.keys.deadRules)?.value)
    const mayPrune = keptDead > 0 && [...after.values()].filter(({ table }) => table === 'dead').length >= keptDead
    for (const [sequence, item] of before) {
      const now = after.get(sequence)
      const isPruned = mayPrune && (item.table === 'dead' || (item.table === 'taken' && command.type !== 'queue-ack'))
      if (now === undefined && !isPruned && !mayDelete(command, sequence, item)) this.fail(`item ${sequence}, which was ${item.table} under lease ${item.lease}, is gone ${at}`)
      if (now !== undefined && now.priority !== item.priority) this.fail(`the priority of item ${sequence} changes from ${item.priority} to ${now.priority} ${at}`)
    }
    for (const [sequence, { table, lease }] of after) {
      if (table === 'taken' && !replay.state.leases().has(lease)) this.fail(`item ${sequence} is taken under lease ${lease}, which is not there, ${at}`)
    }
    this.checkPendingIds(step, before, after, at)
    this.checkTakes(replay, command, before, after, at)
    this.checkPushes(replay, step, after, this.checkKeys(replay, before, after, at), at)
  }

  /** Returns the items that have another one with their key before them. */
  private checkKeys (replay: LogReplay, before: Items, items: Items, at: string): Set<number> {
    const [recurring, hasRule] = [this.recurring.getOrInsert(replay, new Set()), hasSet(replay, NEEDED_SETS.heldKeys)]
    for (const [sequence, { pendingId }] of before) {
      if (hasRule && pendingId !== undefined && items.get(sequence)?.table === 'taken') recurring.add(sequence)
    }
    const holdsKey = (sequence: number): boolean => hasRule && !recurring.has(sequence) && this.keyed.get(replay)?.includes(sequence) === true
    const living = [...items].filter(([sequence, { key, table }]) => key !== undefined && (table !== 'dead' || holdsKey(sequence)))
      .map(([sequence]) => sequence)
    const order = [...new Set([...this.keyed.get(replay) ?? [], ...living.sort((a, b) => a - b)])].filter(sequence => living.includes(sequence))
    this.keyed.set(replay, order)
    const blocked = new Set<number>()
    for (const sequence of order) {
      const { key, table } = items.get(sequence) as Item
      const first = order.find(other => items.get(other)?.key === key)
      if (first === sequence) continue
      if (table !== 'delayed') this.fail(`item ${sequence} is ${table}, and item ${first} is before it with the key ${key}, ${at}`)
      blocked.add(sequence)
    }
    return blocked
  }

  private checkPendingIds ({ command, result }: Step, before: Items, after: Items, at: string): void {
    const holders = new Map<string | undefined, number>()
    for (const [sequence, { pendingId }] of before) {
      const now = after.get(sequence)
      if (now !== undefined && now.pendingId !== (now.table === 'taken' ? undefined : pendingId)) {
        this.fail(`item ${sequence} had the pending id ${pendingId}, and is ${now.table} with ${now.pendingId} ${at}`)
      }
      if (pendingId !== undefined) holders.set(pendingId, sequence)
    }
    if (command?.type !== 'txn' || !result.ok || result.type !== 'txn') return
    for (const [i, operation] of (result.succeeded ? command.then : command.else).entries()) {
      const done = result.results[i]
      if (operation.type !== 'push' || done.type !== 'push' || operation.pendingId === undefined) continue
      const name = nameOf(operation.pendingId)
      const holder = holders.get(name)
      if (holder !== (done.fresh ? undefined : done.sequence) || after.get(done.sequence)?.pendingId !== name) {
        this.fail(`the pending id ${name} belongs to item ${holder}, and its push returns ${JSON.stringify(done)} ${at}`)
      }
      holders.set(name, done.sequence)
    }
  }

  /** The end of a lease must return the items that were taken with it. */
  private concerns (command: KvCommand, { changes }: Step): boolean {
    const prefix = byteString(this.keys.prefix)
    return command.type === 'revoke' || ('queue' in command && command.queue === this.queue) ||
      changes.some(event => byteString(event.type === 'put' ? event.row.key : event.key).startsWith(prefix))
  }

  private checkTakes (replay: LogReplay, command: KvCommand, before: Items, after: Items, at: string): void {
    const held = [...after].filter(([, { table }]) => table === 'taken')
    const { paused, concurrency } = decodeLimits(replay.state.row(this.keys.limits)?.value)
    for (const [sequence, { lease, priority }] of held) {
      const was = before.get(sequence)
      if (was?.lease === lease) continue
      if (was?.table !== 'ready' || command.type !== 'queue-take') this.fail(`item ${sequence}, which was ${was?.table ?? 'not there'}, is taken ${at}`)
      if (paused === 1) this.fail(`item ${sequence} is taken during a pause ${at}`)
      if (concurrency > 0 && held.length > concurrency) this.fail(`${held.length} items are taken, and the limit is ${concurrency}, ${at}`)
      for (const [other, item] of after) {
        const isAhead = item.priority === priority ? other < sequence : item.priority > priority
        if (item.table === 'ready' && isAhead) this.fail(`item ${sequence} is handed out before item ${other} ${at}`)
      }
    }
  }

  private checkPushes (replay: LogReplay, { command, result }: Step, after: Items, blocked: ReadonlySet<number>, at: string): void {
    const check = (sequence: number, { priority, delay, at: date }: { priority: number, delay: number, at?: number }): void => {
      const item = after.get(sequence)
      if (item?.table !== (delay > 0 || date !== undefined || blocked.has(sequence) ? 'delayed' : 'ready') || item.priority !== priority) {
        this.fail(`what was pushed as ${sequence} with priority ${priority} and delay ${delay} is ${JSON.stringify(item)} ${at}`)
      }
    }
    if (!result.ok) return
    if (command?.type === 'queue-push' && result.type === 'pushed' && result.fresh) check(result.sequence, { priority: 0, delay: 0 })
    if (command?.type !== 'txn' || result.type !== 'txn') return
    const operations = result.succeeded ? command.then : command.else
    for (const [i, operation] of operations.entries()) {
      const done = result.results[i]
      if (operation.type === 'push' && done.type === 'push' && done.fresh) {
        // A later push with the same pending id makes the item as urgent as it is itself.
        const { pendingId } = operation
        const later = pendingId === undefined || !hasSet(replay, NEEDED_SETS.urgentPushes) ? [] : operations.slice(i + 1)
        const pushes = [operation, ...later.filter(other => other.type === 'push').filter(other => nameOf(other.pendingId) === nameOf(pendingId))]
        const soonest = pushes.find(({ delay, at }) => delay === 0 && at === undefined) ?? operation
        check(done.sequence, { ...soonest, priority: Math.max(...pushes.map(({ priority }) => priority)) })
      }
      if (operation.type === 'push' && done.type === 'push' && done.fresh && after.get(done.sequence)?.key !== nameOf(operation.key)) this.fail(`item ${done.sequence} lacks the key of its push ${at}`)
      if (operation.type === 'ack' && after.has(operation.sequence)) this.fail(`item ${operation.sequence} is acknowledged and still there ${at}`)
    }
  }

  private count (replay: LogReplay, items: Items, at: string): void {
    const { delayed } = decodeExtras(replay.state.row(this.keys.extras)?.value)
    const counters = { ...decodeCounters(replay.state.row(this.keys.counters)?.value), delayed }
    for (const table of TABLES) {
      const there = [...items.values()].filter(item => item.table === table).length
      if (counters[table] !== there) this.fail(`${there} items are ${table}, and the queue says ${counters[table]}, ${at}`)
    }
  }

  private itemsOf (replay: LogReplay): Items {
    const items = new Map<number, Item>()
    for (const table of TABLES) {
      const from = this.keys.items(table)
      for (const { key, lease } of replay.state.rows({ from, to: prefixEnd(from) })) {
        const sequence = sequenceOf(key) ?? 0
        const other = items.get(sequence)
        if (other !== undefined) this.fail(`item ${sequence} is both ${other.table} and ${table} after revision ${replay.revision}`)
        const link = decodeLink(replay.state.row(this.keys.link(sequence))?.value)
        items.set(sequence, { table, lease, key: nameOf(link?.key), pendingId: nameOf(link?.pendingId), priority: decodeNotes(replay.state.row(this.keys.notes(sequence))?.value).priority })
      }
    }
    return items
  }
}

const nameOf = (key: Uint8Array | undefined): string | undefined => key === undefined ? undefined : byteString(key)

function mayDelete (command: KvCommand, sequence: number, { table, lease }: Item): boolean {
  if (command.type === 'queue-ack') return table === 'taken' && command.lease === lease
  if (command.type === 'queue-remove') return (table === 'ready' || table === 'delayed') && command.items.includes(sequence)
  if (command.type === 'queue-purge') return table === command.table && sequence >= command.from && sequence < command.to
  return command.type === 'txn' && table === 'taken' &&
    command.then.some(operation => operation.type === 'ack' && operation.sequence === sequence && operation.lease === lease)
}
