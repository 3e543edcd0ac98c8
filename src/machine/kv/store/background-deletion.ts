import { corruptError, decodeStored } from '../../../storage/damage.js'
import { deleteRange, firstKey, prefixEnd } from '../../../storage/index.js'
import type { KvKeys } from '../rows/kv-rows.js'
import type { LazyAbortController } from '../../../base/async/lazy-abort-controller.js'
import type { ByteRange, OrderedStore } from '../../../storage/index.js'

/** Deletes ranges of the store, one after the other, while the machine works. After a crash, the next start deletes what is left. */
export class BackgroundDeletion {
  #running: Promise<void> = Promise.resolve()

  /** @param onFailure - called if a range could not be deleted, unless the machine is stopping */
  constructor (
    private readonly store: OrderedStore, private readonly stopping: LazyAbortController, private readonly onFailure: (error: Error) => void
  ) {}

  delete (ranges: readonly ByteRange[]): void {
    if (ranges.length === 0) return
    const { store, stopping } = this
    this.#running = this.#running.then(async () => {
      for (const range of ranges) await deleteRange(store, range, { sync: false, signal: stopping.signal })
    }).catch((error: unknown) => {
      if (!stopping.aborted) this.onFailure(error as Error)
    })
  }

  /** Resolves when everything is deleted. */
  async done (): Promise<void> { await this.#running }
}

/**
 * Returns the generations that have rows in the store. It jumps from the first key of each to the next generation.
 *
 * @throws StoreCorruptError
 */
export async function findGenerations (store: OrderedStore, keys: KvKeys, namespace: string): Promise<number[]> {
  const found: number[] = []
  const { lt } = keys.all
  for (let gte = keys.all.gte; ;) {
    const key = await firstKey(store, { gte, lt })
    if (key === undefined) return found
    const generation = decodeStored(namespace, 'a key of its rows', () => keys.generationOf(key))
    // A damaged file can return a key before the range, and this loop would never end.
    if (generation <= (found.at(-1) ?? -1)) throw corruptError(namespace, 'its rows are out of order')
    found.push(generation)
    gte = prefixEnd(keys.generation(generation))
  }
}
