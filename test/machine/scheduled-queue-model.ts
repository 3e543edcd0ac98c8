import type { ItemTable } from '../../src/kv/commands/queue-codec.js'

interface Item { state: ItemTable, attempts: number, lease: number, due: number, failures: number, readonly priority: number }

/** A simple model of a queue with priorities, delays and limits. It has one map of items, which is searched from the start. */
export class ScheduledQueueModel {
  readonly items = new Map<number, Item>()
  paused = false
  concurrency = 0
  next = 1

  constructor (readonly maxAttempts: number) {}

  push (priority: number, due: number): void {
    this.items.set(this.next++, { state: due > 0 ? 'delayed' : 'ready', attempts: 0, lease: 0, due, failures: 0, priority })
  }

  take (limit: number, lease: number): number[] {
    const free = this.paused ? 0 : this.concurrency === 0 ? limit : Math.max(0, this.concurrency - this.in('taken').length)
    const taken = this.in('ready').sort((a, b) => this.at(b).priority - this.at(a).priority || a - b).slice(0, Math.min(limit, free))
    for (const sequence of taken) Object.assign(this.at(sequence), { state: 'taken', lease, attempts: this.at(sequence).attempts + 1 })
    return taken
  }

  /** Ends an attempt without success. */
  back (sequence: number, { final = false, due = 0, noted = true } = {}): void {
    const item = this.at(sequence)
    if (noted) item.failures++
    Object.assign(item, { due, state: final || item.attempts >= this.maxAttempts ? 'dead' : due > 0 ? 'delayed' : 'ready' })
  }

  tick (now: number): void {
    for (const sequence of this.in('delayed')) if (this.at(sequence).due <= now) this.at(sequence).state = 'ready'
  }

  in (state: ItemTable): number[] { return [...this.items].filter(([, item]) => item.state === state).map(([sequence]) => sequence) }

  at (sequence: number): Item {
    const item = this.items.get(sequence)
    if (item === undefined) throw new Error(`no item ${sequence}`)
    return item
  }
}
