import { concat, hex, prefixRange } from '../../base/bytes.js'
import { StoreCorruptError, StoreIdentityError } from '../../errors.js'
import { CodecError, Reader, readU32, withChecksum, u32, verifyChecksum, Writer } from '../../base/codec.js'
import { decodeStored } from '../damage.js'
import { firstKey } from '../delete-range.js'
import { KeyLayout, nodeKey } from '../keys.js'
import type { OrderedStore, SetAside, StoreOp } from '../types.js'

/** Continues the numbers of records.ts and epochs.ts. */
const CURRENT = 11
const SET_ASIDE = 12
/** In the place of the record of the current slot. So versions that know no migration refuse the namespace, too. */
const UNMIGRATED = 20

/** Number of memberships whose data a namespace keeps after they have ended. Empty ones never displace those with data. */
const KEPT = 2

/** The slot that a namespace uses, and the group that it belongs to if it has no identity yet. */
export interface CurrentSlot { readonly slot: number, readonly rejoin?: Uint8Array }

/** A slot that is not in use any more. Its data is kept, or is being deleted. */
export interface OldSlot extends SetAside { readonly slot: number, readonly isDropped: boolean }

/**
 * The node's records of where a namespace's data is. They are not in the slots themselves. So one synced batch of a few small records ends
 * one membership and prepares the next, however much data there is.
 */
export class Slots {
  constructor (private readonly store: OrderedStore, private readonly namespace: string) {}

  /** Returns slot 0 for a namespace that never set anything aside. */
  async current (): Promise<CurrentSlot> {
    // Earlier versions wrote only the cluster id, and deleted the data in place.
    const [stored, rejoin] = await Promise.all([this.store.get(this.#current), this.store.get(this.#rejoin)])
    if (stored?.[0] === UNMIGRATED) {
      throw new StoreIdentityError(`The data of ${this.namespace} on this node has format 1, and is not migrated yet: stop the node, and ` +
        'run "raftmesh migrate" with its data directory, which shows the next steps')
    }
    if (stored !== undefined) {
      return decodeStored(this.namespace, 'the record of its current slot', () => decodeCurrent(this.#current, stored))
    }
    return { slot: 0, rejoin }
  }

  /** Returns the operations after which `current` refuses the namespace, until those of `endMigration` are written. */
  beginMigration (): StoreOp[] {
    return [{ type: 'put', key: this.#current, value: withChecksum(UNMIGRATED, this.#current, u32(1)) }, { type: 'del', key: this.#rejoin }]
  }

  /** Returns the operations that put slot 0 into use. `rejoin`: the group to join, if the slot is empty. */
  endMigration (rejoin?: Uint8Array): StoreOp[] {
    return [{ type: 'put', key: this.#current, value: encodeCurrent(this.#current, { slot: 0, rejoin }) }]
  }

  /** Newest first. */
  async old (): Promise<OldSlot[]> {
    const found: OldSlot[] = []
    for await (const page of this.store.range({ ...prefixRange(this.#old), reverse: true })) {
      found.push(
        ...page.map(([key, stored]) => decodeStored(this.namespace, 'the record of data that was set aside', () => decodeOld(key, stored))))
    }
    return found
  }

  /** Returns whether a slot has a log entry, a snapshot or a checkpoint. */
  async hasData (slot: number): Promise<boolean> {
    const { log, manifests, checkpoint } = new KeyLayout(this.namespace, slot)
    try {
      for (const prefix of [log, manifests, checkpoint]) if (await firstKey(this.store, prefixRange(prefix)) !== undefined) return true
      return false
    } catch (error) {
      // Damaged data is set aside, too.
      if (error instanceof StoreCorruptError) return true
      throw error
    }
  }

  /** Ends the use of `slot` and begins the next one, in one batch. */
  async advance (slot: number, ended: SetAside, rejoin: Uint8Array | undefined): Promise<void> {
    const surplus = await this.#surplus(slot)
    await this.store.batch([
      { type: 'put', key: this.#current, value: encodeCurrent(this.#current, { slot: slot + 1, rejoin }) },
      this.#put({ ...ended, slot, isDropped: false }),
      ...surplus.map(old => this.#put({ ...old, isDropped: true }))
    ], { sync: true })
  }

  /** Returns the operations that give `slot` to the group `rejoin`, or put the slot before it back into use if that is the group's. */
  async reuse (slot: number, rejoin: Uint8Array): Promise<StoreOp[]> {
    const before = (await this.old()).at(0)
    if (before?.slot !== slot - 1 || before.isDropped || before.clusterId !== hex(rejoin)) {
      return [{ type: 'put', key: this.#current, value: encodeCurrent(this.#current, { slot, rejoin }) }]
    }
    return [
      { type: 'put', key: this.#current, value: encodeCurrent(this.#current, { slot: before.slot }) },
      { type: 'del', key: this.#keyOf(before.slot) }
    ]
  }

  /**
   * Marks data for deletion. The caller calls `forget` when the data is deleted. Until then, the next start finds the mark and continues.
   */
  async drop (dropped: readonly OldSlot[]): Promise<void> {
    await this.store.batch(dropped.map(old => this.#put({ ...old, isDropped: true })), { sync: true })
  }

  /** Returns the operations that mark all data of the namespace for deletion, and begin an empty slot. */
  async dropAll (): Promise<StoreOp[]> {
    const [{ slot }, old] = await Promise.all([this.current(), this.old()])
    return [
      { type: 'put', key: this.#current, value: encodeCurrent(this.#current, { slot: slot + 1 }) },
      ...[...old, { slot, clusterId: '', incarnation: '', at: 0, reason: 'erased' }].map(each => this.#put({ ...each, isDropped: true }))
    ]
  }

  /** Returns the operations that remove the last records of a namespace without any data. */
  reset (): StoreOp[] { return [{ type: 'del', key: this.#current }, { type: 'del', key: this.#rejoin }] }

  /** Removes the record of a slot whose data is deleted. */
  async forget (slot: number): Promise<void> {
    await this.store.batch([{ type: 'del', key: this.#keyOf(slot) }], { sync: true })
  }

  /** Returns the slots to drop when `ending` is set aside. The newest memberships stay, and so do the newest that have data. */
  async #surplus (ending: number): Promise<OldSlot[]> {
    const kept = (await this.old()).filter(({ isDropped }) => !isDropped)
    if (kept.length < KEPT) return []
    const withData: number[] = []
    for (const slot of [ending, ...kept.map(old => old.slot)]) if (withData.length < KEPT && await this.hasData(slot)) withData.push(slot)
    return kept.slice(KEPT - 1).filter(({ slot }) => !withData.includes(slot))
  }

  get #current (): Uint8Array { return nodeKey(`slot${this.namespace}`) }
  get #old (): Uint8Array { return nodeKey(`aside${this.namespace}\0`) }
  get #rejoin (): Uint8Array { return nodeKey(`rejoin${this.namespace}`) }

  #keyOf (slot: number): Uint8Array { return concat(this.#old, u32(slot)) }

  #put (old: OldSlot): StoreOp {
    const key = this.#keyOf(old.slot)
    return { type: 'put', key, value: encodeOld(key, old) }
  }
}

function encodeCurrent (key: Uint8Array, { slot, rejoin }: CurrentSlot): Uint8Array {
  return withChecksum(CURRENT, key, new Writer().u32(slot).bytes(rejoin ?? new Uint8Array(0)).finish())
}

export function decodeCurrent (key: Uint8Array, stored: Uint8Array): CurrentSlot {
  const body = new Reader(verifyChecksum(CURRENT, key, stored))
  const slot = body.u32()
  const rejoin = new Uint8Array(body.bytes())
  body.end()
  if (rejoin.length !== 0 && rejoin.length !== 32) throw new CodecError(`a cluster id has 32 bytes, not ${rejoin.length}`)
  return { slot, ...(rejoin.length > 0 ? { rejoin } : {}) }
}

function encodeOld (key: Uint8Array, { clusterId, incarnation, at, reason, isDropped }: OldSlot): Uint8Array {
  return withChecksum(SET_ASIDE, key,
    new Writer().u8(isDropped ? 1 : 0).u64(Math.floor(at)).text(clusterId).text(incarnation).text(reason).finish())
}

function decodeOld (key: Uint8Array, stored: Uint8Array): OldSlot {
  const body = new Reader(verifyChecksum(SET_ASIDE, key, stored))
  const isDropped = body.u8() === 1
  const old = {
    slot: readU32(key, key.length - 4), isDropped, at: body.u64(), clusterId: body.text(), incarnation: body.text(), reason: body.text()
  }
  body.end()
  return old
}
