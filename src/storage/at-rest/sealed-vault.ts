import { ClosedError, EncryptionKeyError } from '../../errors.js'
import { openSealed, SealError } from '../../crypto/index.js'
import { equalBytes, hex } from '../../base/bytes.js'
import { CodecError } from '../../base/codec.js'
import { freeIfMarked, markFreeable } from '../../base/memory/free.js'
import { corruptError, decodeStored } from '../damage.js'
import { firstKey } from '../delete-range.js'
import { decodeEpochs, Epoch, isTagged, SALT_BYTES, taggedEpochs } from './epochs.js'
import { reseal } from './reseal.js'
import { decodeSealed, epochOf, isSealed } from './sealed-record.js'
import { isWeak, weakKeyError } from '../../crypto/key-ring.js'
import type { KeyRing } from '../../crypto/index.js'
import type { EpochRecord } from './epochs.js'
import type { ResealPace } from './reseal.js'
import type { KeyLayout } from '../keys.js'
import type { AtRest, OrderedStore, StoreOp, Vault } from '../types.js'
import type { Log } from '../../base/log.js'

/** Maximum number of epochs. Each start of the process adds one. Beyond the maximum, the records of older epochs are sealed again. */
const MAX_EPOCHS = 64

export interface SealedVaultOptions extends ResealPace {
  readonly store: OrderedStore
  readonly namespace: string
  readonly keys: KeyLayout
  readonly ring: KeyRing
  /** Returns 16 random hex digits. */
  readonly randomId: () => string
  readonly log: Log
}

/**
 * Encryption at rest of one group. Every record is sealed for its key in the store, so it can't be opened under another one. See `Epoch`
 * for the encryption keys. The record of epochs is written and synced before a new epoch seals anything.
 *
 * When the ring's current key changes, a new epoch begins. Records of older epochs are then sealed again in the background.
 */
export class SealedVault implements Vault {
  readonly #init: SealedVaultOptions
  /** Epochs in the record of epochs, by ascending number. */
  #epochs: Epoch[]
  /** Whether the record of epochs says that unencrypted records may be left. */
  #plain: boolean
  /**
   * Whether to read unencrypted records. It stays true until the process ends, because an older snapshot of the store may still be in use.
   */
  readonly #acceptsPlain: boolean
  /** Every epoch that was in the record while this process ran, for the same reason. */
  readonly #known = new Map<number, Epoch>()
  readonly #closing = new AbortController()
  #rewritten = 0
  #unreadable = 0
  #failure: string | undefined
  #rewriting: Promise<void> | undefined
  /** Ends with the last change of the record of epochs. Changes run one at a time. */
  #turn: Promise<void> = Promise.resolve()
  #unsubscribe = (): void => {}

  private constructor (init: SealedVaultOptions, epochs: Epoch[], plain: boolean) {
    this.#init = init
    this.#epochs = epochs
    this.#plain = this.#acceptsPlain = plain
    for (const epoch of epochs) this.#known.set(epoch.number, epoch)
  }

  /**
   * Opens the vault and begins a new epoch.
   *
   * @throws EncryptionKeyError if the ring lacks a key that the data on disk needs
   */
  static async open (init: SealedVaultOptions): Promise<SealedVault> {
    const { store, namespace, keys } = init
    const stored = await recordOf(store, namespace, keys)
    // Data without a record of epochs was written before encryption was turned on.
    const found = stored !== undefined ? openEpochs(init, stored) : { epochs: [], plain: await firstKey(store, keys.all) !== undefined }
    const { current } = init.ring
    const isChange = stored === undefined ? found.plain : !found.epochs.some(({ keyId }) => keyId === current.id)
    if (isChange && isWeak(current)) throw weakKeyError(current, `change the key of ${namespace}`)
    const vault = new SealedVault(init, found.epochs, found.plain)
    await vault.#begin()
    if (found.plain) init.log('%s: the data on this node is not encrypted yet, and is being encrypted in the background', namespace)
    return vault
  }

  get status (): AtRest {
    const needs = [...new Set(this.#epochs.map(({ keyId }) => keyId))]
    const failure = this.#failure === undefined ? {} : { failure: this.#failure }
    return { key: this.#current.keyId, needs, plain: this.#plain, rewritten: this.#rewritten, ...failure }
  }

  get epoch (): number { return this.#current.number }

  /** Starts to follow changes of the key ring, and to seal older records again. */
  start (): void {
    if (this.#init.store.segments.isReadOnly) return
    this.#unsubscribe = this.#init.ring.onChange(() => { this.#ringChanged() })
    this.#ringChanged()
  }

  put (key: Uint8Array, value: Uint8Array): StoreOp { return new SealedPut(key, value, this.#seal) }

  open (key: Uint8Array, stored: Uint8Array): Uint8Array {
    if (!isSealed(stored)) {
      if (this.#acceptsPlain) return stored
      throw new CodecError('it is not sealed, and all records of this namespace are')
    }
    const { epoch: number, nonce, box } = decodeSealed(stored)
    const epoch = this.#known.get(number)
    if (epoch === undefined) throw new CodecError(`it is sealed in the unknown epoch ${number}`)
    try {
      return openSealed(epoch.key, nonce, box, key)
    } catch (error) {
      throw error instanceof SealError ? new CodecError(error.message) : error
    }
  }

  /** Stops all background work, and resolves when it has ended. */
  async close (): Promise<void> {
    this.#unsubscribe()
    this.#closing.abort()
    await this.#turn
    await this.#rewriting
  }

  /** Resolves when no record is left to seal again, or when that was given up. */
  async settled (): Promise<void> {
    await this.#turn
    while (this.#rewriting !== undefined) {
      await this.#rewriting
      await this.#turn
    }
  }

  get #current (): Epoch { return this.#epochs[this.#epochs.length - 1] }

  readonly #seal = (key: Uint8Array, value: Uint8Array): Uint8Array => this.#current.seal(key, value)

  #ringChanged (): void {
    const { ring, namespace, log, share } = this.#init
    for (const id of this.status.needs) {
      if (ring.get(id) !== undefined) continue
      log.error('%s: key %s was dropped, but data on this node still needs it. A restart needs it, too, until that data is sealed again',
        namespace, id)
    }
    this.#inTurn(async () => {
      if (share?.isOver === true) await share.turn()
      if (this.#closing.signal.aborted) return
      if (ring.current.id !== this.#current.keyId) await this.#begin()
      this.#rewrite()
    }).catch((error: unknown) => { this.#rewriteFailed(error) })
  }

  /** Begins a new epoch with the ring's current key. */
  async #begin (): Promise<void> {
    const { store, namespace, ring } = this.#init
    const key = ring.current
    const number = (this.#epochs.at(-1)?.number ?? 0) + 1
    const epoch = new Epoch(number, key.idBytes, this.#salt(), key, namespace)
    const epochs = [...this.#epochs, epoch]
    await store.batch([this.#record(epochs, this.#plain)], { sync: true })
    this.#epochs = epochs
    this.#known.set(number, epoch)
  }

  #salt (): Uint8Array {
    return new Uint8Array(Buffer.from(Array.from({ length: SALT_BYTES / 8 }, this.#init.randomId).join(''), 'hex'))
  }

  #record (epochs: readonly Epoch[], plain: boolean): StoreOp {
    const { epochs: at } = this.#init.keys
    return { type: 'put', key: at, value: taggedEpochs(at, plain, epochs) }
  }

  #inTurn (work: () => Promise<void>): Promise<void> {
    const done = this.#turn.then(work)
    this.#turn = done.catch(() => {})
    return done
  }

  get #hasOtherKeys (): boolean { return this.#plain || this.#epochs.some(({ keyId }) => keyId !== this.#current.keyId) }

  get #needsRewrite (): boolean { return this.#hasOtherKeys || this.#epochs.length > MAX_EPOCHS }

  #rewrite (): void {
    if (this.#rewriting !== undefined || !this.#needsRewrite || this.#closing.signal.aborted) return
    this.#rewriting = this.#rewriteAll().then(
      () => {
        this.#rewriting = undefined
        // The ring may have changed since the last check.
        this.#rewrite()
      },
      (error: unknown) => {
        this.#rewriting = undefined
        this.#rewriteFailed(error)
      })
  }

  async #rewriteAll (): Promise<void> {
    const { store, keys, namespace, log, share, reseals } = this.#init
    const { signal } = this.#closing
    while (this.#needsRewrite) {
      const upTo = this.#current.number
      const erase = this.#hasOtherKeys
      this.#unreadable = 0
      this.#failure = undefined
      // The first epoch of the current key. A restart need not renew the segments that have got their keys since.
      const since = (this.#epochs.findLast(({ keyId }) => keyId !== this.#current.keyId)?.number ?? 0) + 1
      // After this wait, all operations of older epochs have landed. New ones use the current epoch.
      await store.batch([], { sync: false })
      if (erase) await this.#renewSegments(since)
      const { epochs: epochsKey, isPage } = keys
      const change = (key: Uint8Array, stored: Uint8Array): Uint8Array | undefined => this.#sealAgain(key, stored)
      const isOld = (key: Uint8Array, stored: Uint8Array): boolean => !equalBytes(key, epochsKey) && !isPage(key) && epochOf(stored) < upTo
      const bulk = await reseal(store, keys.bulk, { needsRewrite: isOld, change, signal, share, reseals })
      // The small records come last, and are all written again, because some of them are written unsynced. Otherwise a power cut could undo
      // their newest version or a compaction, and bring back a record of an older epoch.
      const small = await reseal(store, keys.small, { needsRewrite: () => true, change, signal, share, reseals })
      // The range `bulk` ends where `small` begins.
      const cuts = [...bulk.slice(0, -1), ...small]
      for (let i = 1; erase && i < cuts.length; i++) await store.compact({ gte: cuts[i - 1], lt: cuts[i] }, { signal })
      await this.#inTurn(async () => {
        signal.throwIfAborted()
        const epochs = this.#epochs.filter(({ number }) => number >= upTo)
        await store.batch([this.#record(epochs, false)], { sync: true })
        this.#epochs = epochs
        this.#plain = false
      })
    }
    if (this.#unreadable > 0) {
      log.error('%s: %d records on this node could not be opened and were left as they are. Reading one of them fails as damaged',
        namespace, this.#unreadable)
    }
    log('%s: all data on this node is now sealed with key %s, and needs no other key', namespace, this.#current.keyId)
  }

  async #renewSegments (since: number): Promise<void> {
    const { store, namespace, keys: { slot }, share } = this.#init
    const rows = await store.segments.open({ store, namespace, slot, vault: this })
    try {
      const onStored = (bytes: number): void => { this.#rewritten += bytes }
      this.#unreadable += await rows.renewKeys({ since, share, onStored, signal: this.#closing.signal })
    } finally {
      await rows.release()
    }
  }

  #sealAgain (key: Uint8Array, stored: Uint8Array): Uint8Array | undefined {
    try {
      const value = this.open(key, stored)
      this.#rewritten += stored.length
      return this.#seal(key, value)
    } catch (error) {
      if (!(error instanceof CodecError)) throw error
      // No key opens this record, so no key must be kept for it.
      this.#unreadable++
      return undefined
    }
  }

  #rewriteFailed (error: unknown): void {
    const { store, namespace, log } = this.#init
    if (this.#closing.signal.aborted || store.failure !== undefined || error instanceof ClosedError) return
    this.#failure = (error as Error).message
    log.error('%s: sealing data again with the current key failed, and the next start tries again: %s', namespace, this.#failure)
  }
}

/** A put whose value is sealed when the store accepts it. By then, the epoch in which the operation was created may have ended. */
class SealedPut {
  readonly type = 'put'
  #value: Uint8Array
  /** Undefined once the value is sealed. */
  #seal: ((key: Uint8Array, value: Uint8Array) => Uint8Array) | undefined

  constructor (readonly key: Uint8Array, value: Uint8Array, seal: (key: Uint8Array, value: Uint8Array) => Uint8Array) {
    this.#value = value
    this.#seal = seal
  }

  get value (): Uint8Array {
    if (this.#seal === undefined) return this.#value
    const sealed = this.#seal(this.key, this.#value)
    if (freeIfMarked(this.#value)) markFreeable(sealed)
    this.#seal = undefined
    return (this.#value = sealed)
  }
}

/**
 * Throws if the data is encrypted. It is called if there is no key ring.
 *
 * @throws EncryptionKeyError
 */
export async function refuseSealed (store: OrderedStore, namespace: string, keys: KeyLayout): Promise<void> {
  const stored = await recordOf(store, namespace, keys)
  if (stored === undefined) return
  const { epochs } = decodeStored(namespace, 'the record of its encryption', () => decodeEpochs(keys.epochs, stored))
  throw new EncryptionKeyError(
    `The data of ${namespace} on this node is encrypted with key ${idsOf(epochs)}, but no key was given: ` +
    'pass that key with --key-file FILE, or join with that key as encryptionKey, and with encryptAtRest')
}

async function recordOf (store: OrderedStore, namespace: string, keys: KeyLayout): Promise<Uint8Array | undefined> {
  const [stored, identity] = await Promise.all([store.get(keys.epochs), store.get(keys.identity)])
  // Nothing may be written in this case, because a copy of the record may still exist and could be restored.
  if (stored === undefined && identity !== undefined && isSealed(identity)) {
    throw corruptError(namespace, 'it is encrypted, but the record that its keys are derived from is missing')
  }
  if (stored === undefined || identity !== undefined || await hasOtherRecords(store, keys)) return stored
  // A first join with a wrong key leaves only this record. It protects nothing, and must not refuse the right key.
  await store.batch([{ type: 'del', key: keys.epochs }], { sync: true })
  return undefined
}

async function hasOtherRecords (store: OrderedStore, keys: KeyLayout): Promise<boolean> {
  const ends = await Promise.all([false, true].map(async reverse => await firstKey(store, { ...keys.all, reverse })))
  return ends.some(key => key === undefined || !equalBytes(key, keys.epochs))
}

function openEpochs (init: SealedVaultOptions, stored: Uint8Array): { epochs: Epoch[], plain: boolean } {
  const { namespace, keys, ring } = init
  const record = decodeStored(namespace, 'the record of its encryption', () => decodeEpochs(keys.epochs, stored))
  const missing = record.epochs.filter(({ idBytes }) => ring.get(hex(idBytes)) === undefined)
  if (missing.length > 0) {
    throw new EncryptionKeyError(
      `The data of ${namespace} on this node is encrypted with key ${idsOf(missing)}, but the key ring has only ${ring.ids}: ` +
      'add that key to encryptionKey (--key-file) again, after the current one. ' +
      'You can remove it when "raftmesh ready" or ready() has succeeded here')
  }
  const epochs = record.epochs.map(epoch => openEpoch(init, epoch))
  if (!isTagged(keys.epochs, record, epochs[epochs.length - 1])) {
    throw corruptError(namespace, 'the record of its encryption was not written by a holder of its key')
  }
  return { epochs, plain: record.plain }
}

function openEpoch ({ namespace, ring }: SealedVaultOptions, { number, idBytes, salt, check }: EpochRecord): Epoch {
  const key = ring.get(hex(idBytes))
  const epoch = key === undefined ? undefined : new Epoch(number, idBytes, salt, key, namespace)
  if (epoch === undefined || !equalBytes(epoch.check, check)) {
    throw new EncryptionKeyError(
      `The data of ${namespace} on this node is encrypted with another key than the one in the key ring, ` +
      `although both have the id ${hex(idBytes)}: use the key that the data was written with`)
  }
  return epoch
}

const idsOf = (epochs: readonly EpochRecord[]): string => [...new Set(epochs.map(({ idBytes }) => hex(idBytes)))].join(', ')
