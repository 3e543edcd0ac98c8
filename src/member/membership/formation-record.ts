import { decodeRecord } from '../../formation/codec.js'
import { isRefusal } from '../../formation/refusal.js'
import { ClosedError, UnknownNamespaceError } from '../../errors.js'
import { UnreachableError } from '../../wire/stream/errors.js'
import type { GroupStorage, OrderedStore, StoreOp } from '../../storage/index.js'

const NAME = 'formation'

export type FormationStorage = Pick<GroupStorage, 'getStable' | 'identity' | 'putStable'>

/** The stored record of a node's formation. It is encrypted before any peer has confirmed the key, and must not refuse the right one. */
export class FormationRecordStore {
  /** Whether this handle has made the record. */
  #isNew = false
  /** Number of messages that may have told a peer the incarnation. */
  #disclosures = 0
  #saving: Promise<void> | undefined
  #isReleased = false

  constructor (private readonly store: OrderedStore) {}

  async load (storage: FormationStorage): Promise<Uint8Array | undefined> {
    const record = await storage.getStable(NAME)
    this.#isNew = record === undefined
    return record
  }

  async save (storage: FormationStorage, record: Uint8Array): Promise<void> {
    // A late message of a peer must not leave a record that no key opens.
    if (this.#isReleased) throw new ClosedError('The namespace is closing on this node: ask another')
    const ops: StoreOp[] = []
    storage.putStable(ops, NAME, record)
    await (this.#saving = this.store.batch(ops, { sync: true }))
    this.#saving = undefined
  }

  /** Call it with each exchange of views. Returns its result. */
  async disclosedBy<T> (exchange: Promise<T>): Promise<T> {
    this.#disclosures++
    try {
      return await exchange
    } catch (error) {
      if (isRefusal(error) || error instanceof UnknownNamespaceError || error instanceof UnreachableError) this.#disclosures--
      throw error
    }
  }

  /**
   * Lets the next start use any key, if this node has neither data nor a promise. Call it after the storage is closed. `mayStartAnew`: an
   * operator has chosen the group, and no member of it has contacted this node.
   *
   * @throws StoreCorruptError or FormationError if the record cannot be read. It may be a promise, so it stays
   */
  async releaseKey (storage: GroupStorage, mayStartAnew: boolean): Promise<void> {
    const { identity, namespace } = storage
    if (storage.atRest.key === undefined || !storage.isEmpty || (identity !== undefined && !mayStartAnew)) return
    this.#isReleased = true
    await this.#saving
    const record = await storage.getStable(NAME)
    // Every promise and refusal raises the floor.
    if (record !== undefined && decodeRecord(record, namespace).floor > 0) return
    if (identity !== undefined) await storage.abandon(identity.clusterId)
    // A peer may have promised a set with this incarnation, and would wait for it for ever. The incarnation is no secret.
    else if (record !== undefined) await storage.unseal(NAME, this.#isNew && this.#disclosures === 0 ? undefined : record)
  }
}
