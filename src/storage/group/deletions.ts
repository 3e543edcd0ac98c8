import { setMaxListeners } from 'node:events'
import { TaskLimit } from '../../base/async/task-limit.js'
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

/** The marker of a deleted group has two keys without a value: one to find it by its namespace, and one to find it by its cluster id. */
const byName = (namespace: string): Uint8Array => nodeKey(`deleted${namespace}\0`)
const byId = (clusterId: Uint8Array): Uint8Array => nodeKey(`deleted-id/${hex(clusterId)}`)
const erasingKey = (namespace: string): Uint8Array => nodeKey(`${ERASING}${namespace}`)

/**
 * Erases the data of namespaces from a node's store, and keeps the markers of deleted groups.
 *
 * One synced batch takes all slots of a namespace out of use, and notes that they must be erased. So a crash leaves either the whole data
 * or none that can be opened, and the next start erases the rest. The namespace must be closed on this node.
 */
export class Deletions {
  /** Erasures that are under way, or have failed. */
  readonly #pending = new Map<string, Promise<void>>()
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
    await Promise.allSettled(this.#pending.values())
  }

  /** Returns whether this node has the marker of this group. */
  async has (clusterId: Uint8Array): Promise<boolean> { return await this.store.get(byId(clusterId)) !== undefined }

  /** Returns whether this node has the marker of any group with this name. */
  async hasName (namespace: string): Promise<boolean> { return await firstKey(this.store, prefixRange(byName(namespace))) !== undefined }

  /** Replaces the data of a deleted group by its marker. Resolves when that is durable. The data is erased in the background. */
  async record (namespace: string, clusterId: Uint8Array): Promise<void> {
    const keys = [concat(byName(namespace), clusterId), byId(clusterId)]
    await this.#abandon(namespace, keys.map(key => ({ type: 'put', key, value: EMPTY })))
    this.#eraseLater(namespace)
  }

  /** Erases all data and markers of a namespace. */
  async drop (namespace: string): Promise<void> {
    await this.#enqueue(namespace, async () => {
      await this.#started
      const prefix = byName(namespace)
      const ops: StoreOp[] = []
      for await (const page of this.store.range({ ...prefixRange(prefix), keysOnly: true })) {
        for (const [key] of page) ops.push({ type: 'del', key }, { type: 'del', key: byId(key.subarray(prefix.length)) })
      }
      if (await this.#hasNothing(namespace)) {
        if (ops.length > 0) await this.store.batch(ops, { sync: true })
        return
      }
      await this.#abandon(namespace, ops)
      await this.#erase(namespace)
    })
  }

  /** Resolves when no data of the namespace waits to be erased. Call it before the namespace is opened. */
  async whenErased (namespace: string): Promise<void> {
    await this.#started
    await this.#pending.get(namespace)?.catch(async () => { await this.#enqueue(namespace, async () => { await this.#erase(namespace) }) })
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
    this.#enqueue(namespace, async () => { await this.#erase(namespace) }).catch((error: unknown) => {
      if (this.#stopping.signal.aborted) return
      this.log.error('the data of %s is not erased yet, and the next start tries again: %s', namespace, messageOf(error))
    })
  }

  /** Runs `work` after the earlier work for this namespace, even if that has failed. */
  async #enqueue (namespace: string, work: () => Promise<void>): Promise<void> {
    const done = (this.#pending.get(namespace) ?? Promise.resolve()).then(work, work)
    this.#pending.set(namespace, done)
    await done
    if (this.#pending.get(namespace) === done) this.#pending.delete(namespace)
  }

  async #erase (namespace: string): Promise<void> {
    const { store } = this
    const { signal } = this.#stopping
    const slots = new Slots(store, namespace)
    await this.#turns.run(async () => {
      for (const { slot, isDropped } of await slots.old()) {
        if (!isDropped) continue
        await eraseSlot(store, new KeyLayout(namespace, slot), signal)
        await slots.forget(slot)
      }
    }, signal)
    // A backup may have been restored into the namespace while the node was stopped.
    const { slot, rejoin } = await slots.current()
    const isUnused = rejoin === undefined && (await slots.old()).length === 0 &&
      await firstKey(store, new KeyLayout(namespace, slot).all) === undefined
    await store.batch([...isUnused ? slots.reset() : [], { type: 'del', key: erasingKey(namespace) }], { sync: true })
  }
}
