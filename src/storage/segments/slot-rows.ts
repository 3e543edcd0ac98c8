import { hash } from 'node:crypto'
import { concat, prefixEnd, prefixRange } from '../../base/bytes.js'
import { readU32, u32 } from '../../base/codec.js'
import { StoreCorruptError } from '../../errors.js'
import { corruptError } from '../damage.js'
import { deleteRange, firstKey } from '../delete-range.js'
import { GENERATION_PARTS, generationsPrefix } from '../keys.js'
import { Runs } from './runs.js'
import { generationOfFile, Shelf } from './shelf.js'
import type { EntryStore } from '../entry-store.js'
import type { WholeFold } from './runs.js'
import type { SharedParts, SlotParts } from './shelf.js'

/** Returns the name of a slot's folder. The name of a namespace could be too long, or differ from another only by its case. */
export const folderOfSlot = (namespace: string, slot: number): string => `${hash('sha256', namespace).slice(0, 32)}-${slot}`

/**
 * Returns the generations that have keys in LevelDB. It jumps from the first key of each to the next generation.
 *
 * @throws StoreCorruptError
 */
async function generationsIn (store: EntryStore, namespace: string, slot: number): Promise<number[]> {
  const found: number[] = []
  const prefix = generationsPrefix(namespace, slot)
  for (let { gte, lt } = prefixRange(prefix), key; (key = await firstKey(store, { gte, lt })) !== undefined;) {
    const generation = key.length < prefix.length + 4 ? -1 : readU32(key, prefix.length)
    // A damaged file can return a key before the range, and this loop would never end.
    if (generation <= (found.at(-1) ?? -1)) throw corruptError(namespace, 'its rows are out of order')
    found.push(generation)
    gte = prefixEnd(concat(prefix, u32(generation)))
  }
  return found
}

/** The rows of one slot, in all their generations. Its state machine and its vault share this object. */
export class SlotRows {
  users = 0
  readonly #generations = new Map<number, Runs>()
  #folder: string | undefined

  /** @param onUnused - closes it */
  constructor (private readonly shared: SharedParts, readonly parts: SlotParts, private readonly onUnused: () => Promise<void>) {}

  get all (): Iterable<Runs> { return this.#generations.values() }

  /** Returns the rows of a generation. They are empty until they are loaded or filled. */
  of (generation: number): Runs {
    return this.#generations.getOrInsertComputed(generation, () => {
      const prefix = concat(generationsPrefix(this.parts.namespace, this.parts.slot), u32(generation))
      return new Runs(new Shelf(this.shared, this.parts, generation, prefix, () => this.#folderName))
    })
  }

  /**
   * Returns the generations of which anything is left, in order.
   *
   * @throws StoreCorruptError
   */
  async generations (): Promise<number[]> {
    const { store, namespace, slot } = this.parts
    const inFiles = (await this.shared.files.list(this.#folderName)).flatMap(name => generationOfFile(name) ?? [])
    return [...new Set([...await generationsIn(store, namespace, slot), ...inFiles, ...this.#generations.keys()])].sort((a, b) => a - b)
  }

  /** Deletes all that a generation has. It is not atomic, so the next start must call it again after a crash. */
  async delete (generation: number, signal: AbortSignal): Promise<void> {
    const runs = this.of(generation)
    const { prefix } = runs.shelf
    await runs.delete()
    const lt = runs.shelf.isEmpty ? prefixEnd(prefix) : concat(prefix, GENERATION_PARTS.pages)
    await deleteRange(this.parts.store, { gte: prefix, lt }, { sync: false, signal })
    if (runs.shelf.isEmpty) this.#generations.delete(generation)
  }

  /**
   * Gives each segment from before an epoch a new key, and deletes the old files durably. Returns the number of generations that are
   * damaged. Their segments stay as they are, and only the record has their keys.
   */
  async renewKeys (options: WholeFold & { readonly since: number }): Promise<number> {
    let damaged = 0
    const countDamage = (error: unknown): [] => {
      if (!(error instanceof StoreCorruptError)) throw error
      damaged++
      return []
    }
    const renew = async (runs: Runs): Promise<void> => {
      runs.load()
      if (runs.version !== undefined) await runs.sweep()
      await runs.renewKeys(options)
    }
    for (const generation of await this.generations().catch(countDamage)) await renew(this.of(generation)).catch(countDamage)
    if (this.#generations.size > 0) await this.shared.files.sync(this.#folderName)
    return damaged
  }

  /** Ends one use. The last one stops the folds, and ends all views. */
  async release (): Promise<void> { if (--this.users === 0) await this.onUnused() }

  async close (): Promise<void> { await Promise.all([...this.all].map(async runs => { await runs.close() })) }

  get #folderName (): string { return this.#folder ??= folderOfSlot(this.parts.namespace, this.parts.slot) }
}
