import type { ItemTable } from '../../src/kv/commands/queue-codec.js'

export interface KeyedItem {
  readonly key: string | undefined
  readonly hadPendingId: boolean
  priority: number
  pendingId: string | undefined
  /** Time before which the item is not ready, or 0. */
  due: number
  lease: number
  attempts: number
  isDead: boolean
}

/** A queue with keys and pending ids as one list, in which each item looks at all items before it. */
export class KeyedQueueModel {
  /** In the order in which the items have joined their keys. */
  readonly items = new Map<number, KeyedItem>()
  next = 1

  constructor (readonly maxAttempts: number, readonly maxLength: number, readonly hasSet16: boolean) {}

  at (sequence: number): KeyedItem { return this.items.get(sequence) as KeyedItem }

  isBlocked (sequence: number): boolean {
    const { key, isDead } = this.at(sequence)
    return key !== undefined && !isDead && [...this.items].find(([, item]) => item.key === key && this.holdsKey(item))?.[0] !== sequence
  }

  holdsKey ({ key, isDead, hadPendingId }: KeyedItem): boolean { return key !== undefined && (!isDead || (this.hasSet16 && !hadPendingId)) }

  in (table: ItemTable): number[] {
    return [...this.items].filter(([sequence, { isDead, lease, due }]) => {
      return table === (isDead ? 'dead' : lease !== 0 ? 'taken' : due > 0 || this.isBlocked(sequence) ? 'delayed' : 'ready')
    }).map(([sequence]) => sequence).sort((a, b) => a - b)
  }

  /** Returns undefined if the queue is full. */
  push (item: Pick<KeyedItem, 'key' | 'pendingId' | 'priority' | 'due'>): { sequence: number, fresh: boolean } | undefined {
    const known = [...this.items].find(([, { pendingId }]) => pendingId !== undefined && pendingId === item.pendingId)
    if (known !== undefined && this.hasSet16) {
      Object.assign(known[1], { priority: Math.max(known[1].priority, item.priority), due: Math.min(known[1].due, item.due) })
    }
    if (known !== undefined) return { sequence: known[0], fresh: false }
    if (this.items.size >= this.maxLength) return undefined
    this.items.set(this.next, { ...item, hadPendingId: item.pendingId !== undefined, lease: 0, attempts: 0, isDead: false })
    return { sequence: this.next++, fresh: true }
  }

  take (limit: number, lease: number): number[] {
    const taken = this.in('ready').sort((a, b) => this.at(b).priority - this.at(a).priority).slice(0, limit)
    for (const item of taken.map(at => this.at(at))) Object.assign(item, { lease, attempts: item.attempts + 1, pendingId: undefined })
    return taken
  }

  giveBack (sequence: number, due = 0, final = false): void {
    const isDead = final || this.at(sequence).attempts >= this.maxAttempts
    Object.assign(this.at(sequence), { lease: 0, isDead, due: isDead ? 0 : due })
  }

  retry (sequence: number): void {
    const item = this.at(sequence)
    if (!this.holdsKey(item)) this.items.delete(sequence)
    this.items.set(sequence, { ...item, isDead: false, attempts: 0 })
  }

  tick (now: number): void { for (const item of this.items.values()) if (item.due <= now) item.due = 0 }
}
