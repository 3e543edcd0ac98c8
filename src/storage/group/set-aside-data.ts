import { LazyAbortController } from '../../base/async/lazy-abort-controller.js'
import { ClosedError } from '../../errors.js'
import { deleteRange } from '../delete-range.js'
import { KeyLayout } from '../keys.js'
import { reseal } from '../at-rest/reseal.js'
import { refuseSealed, SealedVault } from '../at-rest/sealed-vault.js'
import { plainVault } from '../vault.js'
import { forgetOldRows, hasOldRows } from './old-rows.js'
import { LazyMap } from '../../base/memory/lazy-collections.js'
import type { KeyRing } from '../../crypto/index.js'
import type { SealedVaultOptions } from '../at-rest/sealed-vault.js'
import type { OldSlot, Slots } from './slots.js'
import type { AtRest, OrderedStore, SetAside, SlotStorage } from '../types.js'
import type { Log } from '../../base/log.js'

/** Moves the rows of a slot from LevelDB into segments. */
export type MigrateRows = (slot: SlotStorage, signal: AbortSignal) => Promise<void>

export interface SetAsideDataOptions extends Omit<SealedVaultOptions, 'keys' | 'ring'> {
  readonly slots: Slots
  /** Undefined without encryption. */
  readonly ring: KeyRing | undefined
  readonly migrateRows?: MigrateRows | undefined
}

/**
 * The data of a namespace's earlier memberships. In the background, this class seals it with the key ring's current key, migrates its
 * rows, and deletes what was dropped.
 *
 * Errors are only logged, because a member must be able to start even if this data is damaged or its key is missing.
 */
export class SetAsideData {
  readonly #init: SetAsideDataOptions
  readonly #vaults = new LazyMap<number, SealedVault>()
  readonly #closing = new LazyAbortController()
  /** Memberships whose data is kept, or is still being deleted. */
  #old: readonly OldSlot[]
  #turn: Promise<void> = Promise.resolve()
  /** Why the deletion of dropped data at the start has stopped. */
  #deletionFailure: string | undefined

  private constructor (init: SetAsideDataOptions, old: readonly OldSlot[]) {
    this.#init = init
    this.#old = old
  }

  /** `current`: the slot in use. Nothing was ever set aside while it is the first one. */
  static async open (init: SetAsideDataOptions, current: number): Promise<SetAsideData> {
    const data = new SetAsideData(init, current === 0 ? [] : await init.slots.old())
    if (init.store.segments.isReadOnly) return data
    for (const { slot, incarnation } of data.#kept) {
      await data.#seal(slot).catch((error: unknown) => { data.#failed(`sealing the data of incarnation ${incarnation}`, error) })
    }
    data.#inTurn(async () => { await data.#deleteDropped() }).catch((error: Error) => {
      data.#deletionFailure = error.message
      data.#failed('deleting old data', error)
    })
    for (const { slot, incarnation } of data.#kept) {
      data.#inTurn(async () => { await data.#migrate(slot) }).catch((error: unknown) => {
        data.#failed(`migrating the rows of incarnation ${incarnation}`, error)
      })
    }
    return data
  }

  /** Returns an instance that looks after no data, for a storage that is set aside itself. */
  static none (init: SetAsideDataOptions): SetAsideData { return new SetAsideData(init, []) }

  /** Newest first. */
  get list (): SetAside[] { return this.#kept.map(({ clusterId, incarnation, at, reason }) => ({ clusterId, incarnation, at, reason })) }

  /** Returns the encryption state of all data: of the data in use, which is `current`, and of the data that is kept here. */
  status (current: AtRest): AtRest {
    if (this.#old.length === 0 && this.#vaults.size === 0 && this.#deletionFailure === undefined) return current
    const all = [current, ...[...this.#vaults.values()].map(({ status }) => status)]
    const failure = all.find(({ failure }) => failure !== undefined)?.failure ?? this.#deletionFailure
    return {
      ...current,
      ...(failure === undefined ? {} : { failure }),
      needs: [...new Set(all.flatMap(({ needs }) => needs))],
      plain: all.some(({ plain }) => plain) || this.#old.some(({ isDropped }) => isDropped),
      rewritten: all.reduce((sum, { rewritten }) => sum + rewritten, 0)
    }
  }

  /** Ends the use of `slot`. Its data is sealed or deleted only when the namespace is opened again. */
  async add (slot: number, ended: SetAside, rejoin: Uint8Array | undefined): Promise<void> {
    const { slots } = this.#init
    // This does not wait for a running deletion, which may take long.
    await slots.advance(slot, ended, rejoin)
    this.#old = await slots.old()
  }

  async drop (incarnation?: string): Promise<void> {
    await this.#inTurn(async () => {
      this.#closing.throwIfAborted()
      this.#old = this.#old.map(old => incarnation === undefined || old.incarnation === incarnation ? { ...old, isDropped: true } : old)
      await this.#init.slots.drop(this.#old.filter(({ isDropped }) => isDropped))
      await this.#deleteDropped()
    })
  }

  async close (): Promise<void> {
    this.#closing.abort(new ClosedError(`${this.#init.namespace} is closed on this node: join it again, or use another node`))
    await this.#turn
    for (const vault of this.#vaults.values()) await vault.close()
  }

  get #log (): Log {
    const { log } = this.#init
    return Object.assign((format: string, ...values: unknown[]) => { log(`data set aside: ${format}`, ...values) },
      { error: (format: string, ...values: unknown[]) => { log.error(`data set aside: ${format}`, ...values) } })
  }

  get #kept (): OldSlot[] { return this.#old.filter(({ isDropped }) => !isDropped) }

  async #seal (slot: number): Promise<void> {
    const { ring, namespace } = this.#init
    if (ring === undefined) return
    const vault = await SealedVault.open({ ...this.#init, ring, keys: new KeyLayout(namespace, slot), log: this.#log })
    this.#vaults.set(slot, vault)
    vault.start()
  }

  async #migrate (slot: number): Promise<void> {
    const { store, namespace, ring, migrateRows } = this.#init
    if (migrateRows === undefined || !hasOldRows(store, namespace, slot)) return
    if (ring === undefined) await refuseSealed(store, namespace, new KeyLayout(namespace, slot))
    const vault = ring === undefined ? plainVault : this.#vaults.get(slot)
    // Without a vault, its key is missing, which the log has said.
    if (vault !== undefined) await migrateRows({ store, namespace, slot, vault }, this.#closing.signal)
  }

  async #deleteDropped (): Promise<void> {
    const { store, namespace, slots } = this.#init
    for (const { slot } of this.#old.filter(({ isDropped }) => isDropped)) {
      const { signal } = this.#closing
      // An open vault could write its record of epochs again.
      await this.#vaults.get(slot)?.close()
      await eraseSlot(store, new KeyLayout(namespace, slot), signal)
      await slots.forget(slot)
      this.#vaults.delete(slot)
      this.#old = this.#old.filter(old => old.slot !== slot)
    }
  }

  #inTurn (work: () => Promise<void>): Promise<void> {
    const done = this.#turn.then(work)
    this.#turn = done.catch(() => {})
    return done
  }

  #failed (what: string, error: unknown): void {
    const { store, namespace } = this.#init
    if (this.#closing.aborted || store.failure !== undefined || error instanceof ClosedError) return
    this.#log.error('%s: %s failed, and the next start tries again: %s', namespace, what, (error as Error).message)
  }
}

/** Deletes all records of a slot, and removes them from the files of the store. */
export async function eraseSlot (store: OrderedStore, { all, namespace, slot }: KeyLayout, signal: AbortSignal): Promise<void> {
  await store.segments.deleteFiles(namespace, slot)
  const cuts = await reseal(store, all, { needsRewrite: () => false, change: () => undefined, signal })
  // Synced, because nothing looks for this data once its slot is forgotten.
  await deleteRange(store, all, { sync: true, signal })
  // Until then, LevelDB still has the deleted records in its files.
  for (let i = 1; i < cuts.length; i++) await store.compact({ gte: cuts[i - 1], lt: cuts[i] }, { signal })
  if (hasOldRows(store, namespace, slot)) await store.batch([forgetOldRows(namespace, slot)], { sync: true })
}
