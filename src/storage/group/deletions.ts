import { setMaxListeners } from 'node:events'
import { TaskLimit } from '../../scheduling/task-limit.js'
import { concat, hex, prefixRange } from '../../base/bytes.js'
import { ClosedError, messageOf } from '../../errors.js'
import { firstKey } from '../delete-range.js'
import { KeyLayout, nodeKey } from '../keys.js'
import { eraseSlot } from './set-aside-data.js'
import { Slots } from './slots.js'
import type { Log } from '../../base/log.js'
import type { OrderedStore, StoreOp } from '../types.js'

const EMPTY = new Uint8Array(0)
const ERASING = 'erasing'
const MAX_RECENT = 4_096

/** The time for which a deleted name rests. `at`: wall-clock time of the deletion. Both are in ms. */
export interface Rest { readonly at: number, readonly leaseMs: number }

const NO_REST: Rest = { at: 0, leaseMs: 0 }
const decodeRest = (value: Uint8Array): Rest => value.length === 0 ? NO_REST : JSON.parse(new TextDecoder().decode(value)) as Rest
/** Returns the remaining time of a rest, in ms. It is at most `leaseMs`, even if the clock was set back. */
const timeLeft = ({ at, leaseMs }: Rest, now: number): number => Math.max(0, Math.ceil(leaseMs - Math.max(0, now - at)))

/**
 * The marker of a deleted group has two keys: one to find it by its namespace, and one to find it by its cluster id. Their value is the
 * {@link Rest} in JSON, or empty if there is none.
 */
const byName = (namespace: string): Uint8Array => nodeKey(`deleted${namespace}\0`)
const byId = (clusterId: Uint8Array): Uint8Array => nodeKey(`deleted-id/${hex(clusterId)}`)
const erasingKey = (namespace: string): Uint8Array => nodeKey(`${ERASING}${namespace}`)

/**
 * Erases the data of namespaces from a node's store, and keeps the markers of deleted groups.
 *
 * One synced batch takes all slots of a namespace out of use, and notes that they must be erased. So a crash leaves either the whole data
 * or none that can be opened, and the next start erases the rest. The namespace must be closed on this node for that batch. It may be
 * opened again while the old slots are erased, because it then uses a new one.
 */
export class Deletions {
  /** The last erasure of each namespace that is under way. */
  readonly #erasures = new Map<string, Promise<void>>()
  /** The last change of each namespace's records of slots that is under way. These are short, and a namespace opens only between them. */
  readonly #edits = new Map<string, Promise<void>>()
  readonly #open = new Set<string>()
  /** Recent deletions, by cluster id. They stand in for a marker that is not stored yet, or that a pool has dropped. */
  readonly #recent = new Map<string, Rest>()
  /** Erasures take turns, so that many deletions leave the disk to the other groups. */
  readonly #turns = new TaskLimit(1)
  readonly #stopping = new AbortController()
  #started: Promise<void> = Promise.resolve()

  constructor (private readonly store: OrderedStore, private readonly log: Log) {
    // Each erasure that waits for its turn adds a listener.
    setMaxListeners(0, this.#stopping.signal)
  }

  /** Continues the erasures that a stop or a crash has interrupted. */
  async start (): Promise<void> { await (this.#started = this.#resume()) }

  async stop (): Promise<void> {
    this.#stopping.abort(new ClosedError('The node has stopped before the data was erased: its next start erases the rest'))
    await Promise.allSettled([...this.#edits.values(), ...this.#erasures.values()])
  }

  /** Returns whether this node has the marker of this group. */
  async has (clusterId: Uint8Array): Promise<boolean> { return await this.restOfGroup(clusterId, 0) !== undefined }

  /** Returns how long the name of a group still rests, in ms, or undefined without its marker. `now`: wall-clock time. */
  async restOfGroup (clusterId: Uint8Array, now: number): Promise<number | undefined> {
    const stored = await this.store.get(byId(clusterId))
    const rest = stored === undefined ? this.#recent.get(hex(clusterId)) : decodeRest(stored)
    return rest === undefined ? undefined : timeLeft(rest, now)
  }

  /** Returns whether this node has the marker of any group with this name. */
  async hasName (namespace: string): Promise<boolean> { return await firstKey(this.store, prefixRange(byName(namespace))) !== undefined }

  /** Returns how long a name still rests, in ms. */
  async restOf (namespace: string, now: number): Promise<number> {
    let leftMs = 0
    for await (const page of this.store.range(prefixRange(byName(namespace)))) {
      for (const [, value] of page) leftMs = Math.max(leftMs, timeLeft(decodeRest(value), now))
    }
    return leftMs
  }

  /** Remembers a deletion in memory, so that peers learn of it before {@link record} has stored the marker. */
  note (clusterId: Uint8Array, rest: Rest): void {
    const [oldest] = this.#recent.set(hex(clusterId), rest).keys()
    if (this.#recent.size > MAX_RECENT) this.#recent.delete(oldest)
  }

  /** Replaces the data of a deleted group by its marker. Resolves when that is durable. The data is erased in the background. */
  async record (namespace: string, clusterId: Uint8Array, rest = NO_REST): Promise<void> {
    const keys = [concat(byName(namespace), clusterId), byId(clusterId)]
    const value = rest.leaseMs === 0 ? EMPTY : Buffer.from(JSON.stringify(rest))
    const marker = keys.map((key): StoreOp => ({ type: 'put', key, value }))
    await enqueue(this.#edits, namespace, async () => { await this.#abandon(namespace, marker) })
    this.#eraseLater(namespace)
  }

  /** Erases all data and markers of a namespace. */
  async drop (namespace: string): Promise<void> {
    if (await this.#abandonAll(namespace)) await this.#erase(namespace)
  }

  /** Like {@link drop}, but resolves as soon as the data can never be opened again. It is erased in the background. */
  async discard (namespace: string): Promise<void> {
    if (await this.#abandonAll(namespace)) this.#eraseLater(namespace)
  }

  /** Call it before a namespace is opened. Resolves when its current slot stays the same until {@link closed}. */
  async opening (namespace: string): Promise<void> {
    await enqueue(this.#edits, namespace, async () => {
      await this.#started
      this.#open.add(namespace)
    })
  }

  closed (namespace: string): void { this.#open.delete(namespace) }

  /** Resolves when no erasure of the namespace is under way. Call it before data is written to a namespace that is not opened. */
  async whenErased (namespace: string): Promise<void> {
    await this.#started
    while (this.#edits.has(namespace) || this.#erasures.has(namespace)) {
      // A failure is reported to the caller that has begun that work.
      await Promise.allSettled([this.#edits.get(namespace), this.#erasures.get(namespace)])
    }
  }

  /** Takes all data of a namespace out of use, and removes its markers. Returns whether there is anything to erase. */
  async #abandonAll (namespace: string): Promise<boolean> {
    let hasData = false
    await enqueue(this.#edits, namespace, async () => {
      await this.#started
      const prefix = byName(namespace)
      const ops: StoreOp[] = []
      for await (const page of this.store.range({ ...prefixRange(prefix), keysOnly: true })) {
        for (const [key] of page) ops.push({ type: 'del', key }, { type: 'del', key: byId(key.subarray(prefix.length)) })
      }
      hasData = !await this.#hasNothing(namespace)
      if (hasData) await this.#abandon(namespace, ops)
      else if (ops.length > 0) await this.store.batch(ops, { sync: true })
    })
    return hasData
  }

  async #resume (): Promise<void> {
    const prefix = nodeKey(ERASING)
    for await (const page of this.store.range({ ...prefixRange(prefix), keysOnly: true })) {
      for (const [key] of page) this.#eraseLater(new TextDecoder().decode(key.subarray(prefix.length)))
    }
  }

  async #hasNothing (namespace: string): Promise<boolean> {
    const { slot, rejoin } = await new Slots(this.store, namespace).current()
    return slot === 0 && rejoin === undefined && await firstKey(this.store, new KeyLayout(namespace).all) === undefined
  }

  async #abandon (namespace: string, ops: readonly StoreOp[]): Promise<void> {
    const slots = await new Slots(this.store, namespace).dropAll()
    await this.store.batch([...ops, ...slots, { type: 'put', key: erasingKey(namespace), value: EMPTY }], { sync: true })
  }

  #eraseLater (namespace: string): void {
    this.#erase(namespace).catch((error: unknown) => {
      if (this.#stopping.signal.aborted) return
      this.log.error('the data of %s is not erased yet, and the next start tries again: %s', namespace, messageOf(error))
    })
  }

  async #erase (namespace: string): Promise<void> {
    const { signal } = this.#stopping
    const slots = new Slots(this.store, namespace)
    await enqueue(this.#erasures, namespace, async () => {
      await this.#turns.run(async () => {
        for (const { slot, isDropped } of await slots.old()) {
          if (!isDropped) continue
          await eraseSlot(this.store, new KeyLayout(namespace, slot), signal)
          await slots.forget(slot)
        }
      }, signal)
      await enqueue(this.#edits, namespace, async () => { await this.#finish(namespace, slots) })
    })
  }

  async #finish (namespace: string, slots: Slots): Promise<void> {
    const { store } = this
    const old = await slots.old()
    // More data was dropped meanwhile, and its own erasure follows.
    if (old.some(({ isDropped }) => isDropped)) return
    // A backup may have been restored into the namespace while the node was stopped. An open namespace may write to its slot at any time.
    const { slot, rejoin } = await slots.current()
    const isUnused = !this.#open.has(namespace) && rejoin === undefined && old.length === 0 &&
      await firstKey(store, new KeyLayout(namespace, slot).all) === undefined
    await store.batch([...isUnused ? slots.reset() : [], { type: 'del', key: erasingKey(namespace) }], { sync: true })
  }
}

/** Runs `work` after the earlier work of a namespace in this queue, even if that has failed. */
async function enqueue (queue: Map<string, Promise<void>>, namespace: string, work: () => Promise<void>): Promise<void> {
  const done = (queue.get(namespace) ?? Promise.resolve()).then(work, work)
  queue.set(namespace, done)
  try {
    await done
  } finally {
    if (queue.get(namespace) === done) queue.delete(namespace)
  }
}
