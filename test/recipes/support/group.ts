import { UNLIMITED_SHARE } from '../../../src/scheduling/scheduler.js'
import { QueueMonitor } from '../../../src/kv/leader/queue-monitor.js'
import { inSpan } from '../../../src/kv/history/history.js'
import { encodeKvCommand } from '../../../src/kv/index.js'
import { silentLog } from '../../../src/base/log.js'
import { IdleConsumers } from '../../../src/kv/leader/idle-consumers.js'
import { TicketCounter } from '../../../src/kv/local/ticket-counter.js'
import { semaphorePrefix } from '../../../src/recipes/shared/names.js'
import { MemoryKv } from '../../machine/memory-view.js'
import { withStamp } from '../../../src/kv/leader/clock-keeper.js'
import { DATES, dueOf, isEntryOf, TIMES } from '../../../src/kv/rules/clock.js'
import { PendingWrite } from '../../../src/requests/protocol/pending-write.js'
import type { KvCommand, Stamp } from '../../../src/kv/commands/kv-types.js'
import type { Clock } from '../../../src/base/async/clock.js'
import type { Answer, Query, QueryType } from '../../../src/requests/protocol/queries.js'
import type { KvObserver, KvState } from '../../../src/machine/types.js'
import type { KvChange } from '../../../src/kv/commands/kv-types.js'
import type { KeySpan } from '../../../src/machine/types.js'

/** Time in ms for which a leader keeps a lease beyond its ttl, because of clock drift and message delays. */
const GRACE_MS = 20

interface Waiter { readonly wake: () => void }

/**
 * A simulated group that never fails: the state machine, its history and the leases of its leader. It applies each command at once. The
 * simulated clients add the faults.
 */
export class SimGroup {
  readonly kv = new MemoryKv()
  private readonly deadlines = new Map<number, number>()
  private readonly waiters = new Set<Waiter>()
  /** Number of polls that a change has answered. Shows whether a change wakes too many clients. */
  wakeUps = 0

  /** How the leader treats idle consumers of queues. */
  calls: 'served' | 'declined' | 'frozen' = 'served'
  readonly consumers: IdleConsumers
  queues: QueueMonitor
  readonly tickets: TicketCounter
  private readonly observers = new Set<KvObserver>()

  constructor (private readonly clock: Clock) {
    const wait = (): { changed: Promise<void>, end: () => void } => {
      const waiter = { wake: () => {} }
      const changed = new Promise<void>(resolve => { waiter.wake = resolve })
      this.waiters.add(waiter)
      return { changed, end: () => { this.waiters.delete(waiter) } }
    }
    this.consumers = new IdleConsumers({ clock, log: silentLog, feed: { wait }, state: { rowNow: key => this.kv.row(key) } })
    this.queues = this.monitor()
    this.tickets = new TicketCounter(this.state)
  }

  private monitor (): QueueMonitor { return new QueueMonitor(this.state, this.clock, UNLIMITED_SHARE) }

  private get state (): Pick<KvState, 'rowNow' | 'rows' | 'observe'> {
    return {
      rowNow: key => this.kv.row(key),
      rows: async ({ from, to, limit }) => {
        const all = this.kv.rows({ from, to })
        return { rows: all.slice(0, limit), more: all.length > limit, revision: this.kv.revision }
      },
      observe: observer => {
        this.observers.add(observer)
        return () => { this.observers.delete(observer) }
      }
    }
  }

  apply (command: Uint8Array): { index: number, result: Uint8Array } {
    const noted = this.consumers.note(PendingWrite.of(command))
    const { revision, answer, changes, granted, ended } = this.kv.apply(withStamp(PendingWrite.of(command), () => this.stamp()), this.clock.wall())
    for (const change of changes) if (change.type === 'put') this.planTick(change.row.key)
    for (const { id, ttl } of granted) this.extend(id, ttl)
    for (const id of ended) this.deadlines.delete(id)
    if (changes.length > 0) for (const { wake } of this.waiters) wake()
    for (const observer of this.observers) observer.changed?.([{ revision, events: changes }])
    noted?.onEnd?.()
    return { index: revision, result: answer }
  }

  /** Simulates a change of leader. The new leader restarts the ttl of every lease. */
  changeLeader (): void {
    this.queues.close()
    this.queues = this.monitor()
    this.consumers.dismiss()
    for (const [id, ttl] of this.kv.leases()) this.extend(id, ttl)
  }

  async answer<K extends QueryType> (query: Query<K>, signal?: AbortSignal): Promise<Answer<K>> {
    return await this.look(query as Query, signal) as Answer<K>
  }

  /** Returns the keys as text, including internal ones. */
  keys (prefix = ''): string[] {
    return this.kv.rows().map(({ key }) => Buffer.from(key).toString('latin1')).filter(key => key.startsWith(prefix))
  }

  private async look (query: Query, signal?: AbortSignal): Promise<Answer<QueryType>> {
    const freshness = { revision: this.kv.revision, age: 0 }
    switch (query.type) {
      case 'row': return { ...freshness, row: this.kv.row(query.key) }
      case 'rowsOf': return { ...freshness, rows: query.keys.map(key => this.kv.row(key)), refused: [] }
      case 'rows': {
        const { from, to } = query.span
        const all = this.kv.rows({ from, to })
        if (query.reverse) all.reverse()
        const rows = all.slice(0, query.limit).map(row => query.keysOnly ? { ...row, value: new Uint8Array(0) } : row)
        return { ...freshness, index: this.kv.revision, rows, more: all.length > rows.length }
      }
      case 'changes': return await this.changes(query, signal)
      case 'keepAlive': return query.leases.map(id => {
        const ttl = this.kv.leases().get(id) ?? 0
        if (ttl > 0) this.extend(id, ttl)
        return { id, ttl }
      })
      case 'absorbed': return { revision: 0 }
      case 'leaseStatus': return {
        ttl: this.kv.leases().get(query.lease) ?? 0, remaining: Math.max(0, (this.deadlines.get(query.lease) ?? 0) - this.clock.now()),
        keys: this.kv.rows().filter(row => row.lease === query.lease).map(({ key }) => key)
      }
      case 'leases': {
        const found = [...this.kv.leases()].map(([id, ttl]) => ({ id, ttl })).filter(({ id }) => id > query.after).sort((a, b) => a.id - b.id)
        return { leases: found.slice(0, query.limit), more: found.length > query.limit }
      }
      case 'items': {
        if (this.calls === 'frozen') return await new Promise(() => {})
        return this.calls === 'declined' ? 'declined' : await this.consumers.wait(query, signal)
      }
      case 'unattended': return await this.queues.waitsOf(query.queue)
      case 'backlogs': return await this.queues.backlogs(query.limit)
      case 'tickets': return await this.tickets.count(semaphorePrefix(query.semaphore), query.permits)
      case 'quota': case 'machine': throw new Error(`a query of the type ${query.type} is not simulated here`)
      case 'updateWaits': case 'pollWaits': throw new Error('sets of waits are not simulated here')
      case 'publish':
      case 'listen': throw new Error('live topics are not simulated here')
    }
  }

  private async changes ({ span, position, waitMs }: Query<'changes'>, signal: AbortSignal | undefined): Promise<Answer<'changes'>> {
    const until = this.clock.now() + waitMs
    for (;;) {
      if (position.revision <= this.kv.view.compacted) return { compacted: this.kv.view.compacted }
      const changes = this.since(position.revision, span)
      const next = { revision: Math.max(position.revision, this.kv.revision + 1), skip: 0 }
      if (changes.length > 0) {
        this.wakeUps++
        return { changes, next }
      }
      if (this.clock.now() >= until || signal?.aborted === true) return { changes, next }
      await this.change(until - this.clock.now(), signal)
    }
  }

  private since (revision: number, span: KeySpan): KvChange[] {
    const found: KvChange[] = []
    for (let i = this.kv.history.length - 1; i >= 0; i--) {
      const change = this.kv.history[i]
      if (change === undefined || change.revision < revision) break
      const events = change.events.filter(event => inSpan(event, span))
      if (events.length > 0) found.unshift({ ...change, events })
    }
    return found
  }

  private async change (ms: number, signal: AbortSignal | undefined): Promise<void> {
    await new Promise<void>(resolve => {
      const wake = (): void => {
        this.waiters.delete(waiter)
        timer.cancel()
        signal?.removeEventListener('abort', wake)
        resolve()
      }
      const waiter = { wake }
      const timer = this.clock.setTimer(ms, wake)
      this.waiters.add(waiter)
      signal?.addEventListener('abort', wake)
    })
  }

  private stamp (): Stamp { return { now: Math.floor(this.clock.now()), wall: Math.floor(this.clock.wall()), term: 1 } }

  private planTick (key: Uint8Array): void {
    const tick = (ms: number, command: KvCommand): void => { this.clock.setTimer(Math.max(0, ms) + 1, () => { this.apply(encodeKvCommand(command)) }) }
    if (isEntryOf(TIMES, key)) tick(dueOf(key, TIMES) - this.clock.now(), { type: 'tick' })
    if (isEntryOf(DATES, key)) tick(dueOf(key, DATES) - this.clock.wall(), { type: 'date-tick', date: dueOf(key, DATES) })
  }

  private extend (id: number, ttl: number): void {
    this.deadlines.set(id, this.clock.now() + ttl + GRACE_MS)
    this.clock.setTimer(ttl + GRACE_MS, () => {
      const deadline = this.deadlines.get(id)
      if (deadline !== undefined && deadline <= this.clock.now()) this.apply(encodeKvCommand({ type: 'revoke', leases: [id], expired: true, noted: true }))
    })
  }
}
