import { pipe } from 'it-pipe'
import { ClosedError, MalformedFrameError, UnavailableError } from '../../errors.js'
import { readAhead } from '../../base/async/read-ahead.js'
import { equalBytes, prefixEnd, prefixRange } from '../../base/bytes.js'
import { checkChunk, checkManifest, ChunkTally, compressChunks, decodeChunk, decompress, encodeChunk, rechunk } from './chunks.js'
import { corruptError, decodeStored } from '../damage.js'
import { deleteRange, firstKey } from '../delete-range.js'
import { decodeCheckpoint, decodeManifest, encodeCheckpoint, encodeManifest } from './records.js'
import { LazyMap } from '../../base/memory/lazy-collections.js'
import type { KeyLayout } from '../keys.js'
import type { CompressedChunk } from './chunks.js'
import type { OrderedStore, SnapshotChunk, SnapshotManifest, SnapshotStaging, StoreOp, Vault } from '../types.js'
import type { SnapshotMeta } from '../../raft/types.js'

/** A snapshot that is being received. `finished`: all chunks are there and match the manifest. */
interface Staged { readonly manifest: SnapshotManifest, finished: boolean }

export interface SnapshotOptions {
  /** Number of snapshots to keep when another one arrives from a peer. */
  readonly retain: number
  readonly randomId: () => string
}

/**
 * The snapshots of a group. A snapshot exists from the moment when its manifest is stored. Chunks are stored under its id, whether they
 * were made here or received. So a received snapshot comes into force with one small record, without copying.
 *
 * Every chunk is a synced write of its own. An unsynced one could vanish in a power cut that the manifest survives (see LevelOrderedStore),
 * and a gigabyte of unwritten pages would delay the next sync of every group's log.
 */
export class Snapshots {
  readonly #store: OrderedStore
  readonly #keys: KeyLayout
  readonly #namespace: string
  readonly #vault: Vault
  readonly #options: SnapshotOptions
  /** Newest first. */
  #complete: SnapshotManifest[] = []
  #checkpoint: SnapshotMeta | undefined
  /** Index of the last checkpoint that was put into a batch. */
  #lastPut = 0
  #staged: Staged | undefined
  #saving = false
  /** Ids of snapshots that are being read, with the number of their readers. */
  readonly #held = new LazyMap<string, number>()
  /** Snapshots that the batch of an installation deletes. Their chunks may be gone before that batch is reported as durable. */
  #replaced: readonly SnapshotManifest[] | undefined

  private constructor (store: OrderedStore, keys: KeyLayout, namespace: string, vault: Vault, options: SnapshotOptions) {
    this.#vault = vault
    this.#store = store
    this.#keys = keys
    this.#namespace = namespace
    this.#options = options
  }

  static async load (
    store: OrderedStore, keys: KeyLayout, namespace: string, vault: Vault, options: SnapshotOptions
  ): Promise<Snapshots> {
    const snapshots = new Snapshots(store, keys, namespace, vault, options)
    await snapshots.#loadStaged()
    // Most groups are small, and never had a snapshot.
    if (snapshots.#staged === undefined && await firstKey(store, prefixRange(keys.snapshots)) === undefined) return snapshots
    for await (const page of store.range(prefixRange(keys.manifests))) {
      for (const [key, stored] of page) {
        const manifest = decodeStored(namespace, 'a snapshot manifest', () => decodeManifest(key, vault.open(key, stored)))
        if (!equalBytes(key, keys.manifest(manifest.meta.index, manifest.id))) {
          throw corruptError(namespace, `the manifest of snapshot ${manifest.id} is in the wrong place`)
        }
        snapshots.#complete.unshift(manifest)
      }
    }
    for (const manifest of snapshots.#complete) await snapshots.#checkChunks(manifest)
    await snapshots.#loadCheckpoint()
    await snapshots.#removeOrphans()
    return snapshots
  }

  list (): SnapshotManifest[] { return [...this.#complete] }

  /** The newest snapshot or the checkpoint, whichever has the higher index. */
  get base (): SnapshotMeta | undefined {
    const newest = this.#complete.at(0)?.meta
    return (this.#checkpoint?.index ?? 0) > (newest?.index ?? 0) ? this.#checkpoint : newest
  }

  get stagedIndex (): number | undefined { return this.#staged?.manifest.meta.index }

  /** Replaces the checkpoint, and deletes the snapshots before index `keepFrom`. */
  async saveCheckpoint (meta: SnapshotMeta, keepFrom: number): Promise<void> {
    // An installation has overtaken this checkpoint. The log now begins after it, so a restart would find a gap.
    if (meta.index < this.#lastPut) return
    const ops: StoreOp[] = []
    const onDurable = this.putCheckpoint(ops, meta)
    await this.#store.batch(ops, { sync: true })
    onDurable()
    await this.#prune(this.#complete.filter(({ meta: { index } }) => index >= Math.min(keepFrom, meta.index)).length)
  }

  /** Adds the operation that replaces the checkpoint. Call the returned function when it is durable. */
  putCheckpoint (ops: StoreOp[], meta: SnapshotMeta): () => void {
    const key = this.#keys.checkpoint
    ops.push(this.#vault.put(key, encodeCheckpoint(key, meta)))
    this.#lastPut = meta.index
    return () => { if (meta.index >= (this.#checkpoint?.index ?? 0)) this.#checkpoint = meta }
  }

  /** Keeps a snapshot until the returned function is called. */
  hold ({ id }: SnapshotManifest): () => void {
    this.#held.set(id, (this.#held.get(id) ?? 0) + 1)
    let isHeld = true
    return () => {
      if (!isHeld) return
      isHeld = false
      const readers = (this.#held.get(id) ?? 1) - 1
      if (readers === 0) this.#held.delete(id)
      else this.#held.set(id, readers)
    }
  }

  async save (
    meta: SnapshotMeta, source: AsyncIterable<Uint8Array>, options: { retain: number, signal?: AbortSignal }
  ): Promise<SnapshotManifest> {
    if (this.#saving) throw new Error(`A snapshot of ${this.#namespace} is being taken already: wait until it is saved`)
    if (!(options.retain >= 1)) throw new RangeError(`At least 1 snapshot must be retained, not ${options.retain}`)
    this.#saving = true
    const id = this.#options.randomId()
    try {
      const manifest = await pipe(source, rechunk, compressChunks,
        async chunks => await this.#writeChunks(id, meta, readAhead(chunks), options.signal))
      const key = this.#keys.manifest(meta.index, id)
      await this.#store.batch([this.#vault.put(key, encodeManifest(key, manifest))], { sync: true })
      this.#insert(manifest)
      await this.#prune(options.retain)
      return manifest
    } catch (error) {
      // Nobody can use half a snapshot. If the store can't write any more, the next start deletes it.
      if (this.#store.failure === undefined && !(error instanceof ClosedError) && !this.#has(id)) {
        await deleteRange(this.#store, prefixRange(this.#keys.chunksOf(id)), { sync: false })
      }
      throw error
    } finally {
      this.#saving = false
    }
  }

  async * chunks (manifest: SnapshotManifest, from: number): AsyncGenerator<SnapshotChunk> {
    for (let seq = from; seq < manifest.chunks; seq++) yield await this.#chunk(manifest, seq)
  }

  /**
   * Returns the original bytes. Checks every chunk's hash, and before the stream ends also the digest and the length.
   *
   * @throws StoreCorruptError
   */
  bytes (manifest: SnapshotManifest): AsyncGenerator<Uint8Array> {
    return readAhead(this.#decompress(manifest, this.#verify(manifest, this.chunks(manifest, 0))))
  }

  async stage (manifest: SnapshotManifest): Promise<SnapshotStaging> {
    checkManifest(manifest)
    const tally = new ChunkTally()
    if (this.#has(manifest.id)) {
      this.#assertSameManifest(this.#complete.find(({ id }) => id === manifest.id), manifest)
      return { next: manifest.chunks, write: refuseChunk, finish: async () => {} }
    }
    if (this.#staged?.manifest.id === manifest.id) {
      this.#assertSameManifest(this.#staged.manifest, manifest)
      await this.#countStaged(manifest, tally)
    } else {
      await this.discard()
      await this.#store.batch([this.#vault.put(this.#keys.staged, encodeManifest(this.#keys.staged, manifest))], { sync: true })
    }
    const staged = { manifest, finished: false }
    this.#staged = staged
    return {
      get next () { return tally.chunks },
      write: async chunk => { await this.#receive(staged, tally, chunk) },
      finish: async () => {
        this.#assertStaged(staged)
        if (!tally.matches(manifest)) {
          await this.discard()
          throw new MalformedFrameError(`The chunks of snapshot ${manifest.id} do not match its manifest: request the snapshot again`)
        }
        staged.finished = true
      }
    }
  }

  /**
   * Adds the operations that put the staged snapshot in force, and drop the oldest ones beyond `retain`. They must be in the same batch as
   * everything else that installs the snapshot. Call the returned function when that batch is durable.
   */
  promote (ops: StoreOp[], manifest: SnapshotManifest): () => void {
    if (this.#has(manifest.id)) return () => {}
    if (this.#staged?.manifest.id !== manifest.id || !this.#staged.finished) {
      throw new Error(`Snapshot ${manifest.id} of ${this.#namespace} is not completely received: finish its staging first`)
    }
    const key = this.#keys.manifest(manifest.meta.index, manifest.id)
    ops.push(this.#vault.put(key, encodeManifest(key, manifest)))
    ops.push({ type: 'del', key: this.#keys.staged })
    const dropped = this.#complete.filter((old, position) => position >= this.#options.retain - 1 || old.meta.index === manifest.meta.index)
    for (const old of dropped) {
      ops.push({ type: 'del', key: this.#keys.manifest(old.meta.index, old.id) })
      for (let seq = 0; seq < old.chunks; seq++) ops.push({ type: 'del', key: this.#keys.chunk(old.id, seq) })
    }
    this.#replaced = dropped
    return () => {
      this.#staged = this.#replaced = undefined
      this.#complete = this.#complete.filter(({ id }) => !dropped.some(old => old.id === id))
      this.#insert(manifest)
    }
  }

  async discard (): Promise<void> {
    const staged = this.#staged
    if (staged === undefined) return
    this.#staged = undefined
    // Synced. The manifest could otherwise return after a power cut, sealed with a key that is gone.
    await this.#store.batch([{ type: 'del', key: this.#keys.staged }], { sync: true })
    await deleteRange(this.#store, prefixRange(this.#keys.chunksOf(staged.manifest.id)), { sync: false })
  }

  #has (id: string): boolean { return this.#complete.some(manifest => manifest.id === id) }

  #insert (manifest: SnapshotManifest): void {
    this.#complete = [manifest, ...this.#complete].sort((a, b) => b.meta.index - a.meta.index)
  }

  /** Seals and stores the chunks, one after the other. Returns the manifest, which is not stored yet. */
  async #writeChunks (
    id: string, meta: SnapshotMeta, chunks: AsyncIterable<CompressedChunk>, signal?: AbortSignal
  ): Promise<SnapshotManifest> {
    const tally = new ChunkTally()
    let bytes = 0
    for await (const chunk of chunks) {
      signal?.throwIfAborted()
      await this.#store.batch([this.#vault.put(this.#keys.chunk(id, tally.chunks), encodeChunk(chunk))], { sync: true })
      tally.add(chunk)
      bytes += chunk.rawBytes
    }
    signal?.throwIfAborted()
    return { meta, id, chunks: tally.chunks, storedBytes: tally.storedBytes, bytes, digest: tally.digest() }
  }

  /** Passes the chunks on, and throws after the last one if they are not those of the manifest. */
  async * #verify (manifest: SnapshotManifest, chunks: AsyncIterable<SnapshotChunk>): AsyncGenerator<SnapshotChunk> {
    const tally = new ChunkTally()
    for await (const chunk of chunks) {
      tally.add(chunk)
      yield chunk
    }
    if (!tally.matches(manifest)) throw this.#mismatch(manifest)
  }

  async * #decompress (manifest: SnapshotManifest, chunks: AsyncIterable<SnapshotChunk>): AsyncGenerator<Uint8Array> {
    let bytes = 0
    for await (const { data } of chunks) {
      const raw = await decompress(data).catch((error: unknown) => {
        throw corruptError(this.#namespace, `snapshot ${manifest.id} cannot be read (${(error as Error).message})`, error)
      })
      bytes += raw.length
      yield raw
    }
    if (bytes !== manifest.bytes) throw this.#mismatch(manifest)
  }

  #mismatch (manifest: SnapshotManifest): Error {
    return corruptError(this.#namespace, `snapshot ${manifest.id} does not match its manifest`)
  }

  async #chunk (manifest: SnapshotManifest, seq: number): Promise<SnapshotChunk> {
    const key = this.#keys.chunk(manifest.id, seq)
    const stored = await this.#store.get(key)
    const isReplaced = stored === undefined && this.#replaced?.some(({ id }) => id === manifest.id) === true
    if (isReplaced || (!this.#has(manifest.id) && this.#staged?.manifest.id !== manifest.id)) {
      throw new UnavailableError(
        `Snapshot ${manifest.id} of ${this.#namespace} was removed while it was being read: begin again with the newest one`)
    }
    if (stored === undefined) throw corruptError(this.#namespace, `chunk ${seq} of snapshot ${manifest.id} is missing`)
    return decodeStored(this.#namespace, `snapshot ${manifest.id}`, () => decodeChunk(seq, this.#vault.open(key, stored)))
  }

  async #receive (staged: Staged, tally: ChunkTally, { seq, hash, data }: SnapshotChunk): Promise<void> {
    this.#assertStaged(staged)
    const { id, chunks } = staged.manifest
    if (seq !== tally.chunks || seq >= chunks) {
      throw new MalformedFrameError(
        `Received chunk ${seq} of snapshot ${id} instead of chunk ${tally.chunks}, of ${chunks}: request the next one again`)
    }
    checkChunk(id, { seq, hash, data })
    await this.#store.batch([this.#vault.put(this.#keys.chunk(id, seq), encodeChunk({ hash, data }))], { sync: true })
    this.#assertStaged(staged)
    tally.add({ hash, data })
  }

  #assertStaged (staged: object): void {
    if (this.#staged !== staged) {
      throw new UnavailableError(`The snapshot that was being received for ${this.#namespace} was replaced or discarded: stage it again`)
    }
  }

  #assertSameManifest (known: SnapshotManifest | undefined, manifest: SnapshotManifest): void {
    if (known === undefined || !equalBytes(encodeManifest(this.#keys.staged, known), encodeManifest(this.#keys.staged, manifest))) {
      throw new MalformedFrameError(
        `Snapshot ${manifest.id} of ${this.#namespace} is already known with another manifest: request another snapshot`)
    }
  }

  /** Counts the intact chunks that an earlier transfer has stored, from the first one on. */
  async #countStaged (manifest: SnapshotManifest, tally: ChunkTally): Promise<void> {
    while (tally.chunks < manifest.chunks) {
      const key = this.#keys.chunk(manifest.id, tally.chunks)
      const stored = await this.#store.get(key)
      if (stored === undefined) return
      try {
        tally.add(decodeChunk(tally.chunks, this.#vault.open(key, stored)))
      } catch {
        return // A damaged chunk is received again. Nothing relies on it yet.
      }
    }
  }

  async #loadStaged (): Promise<void> {
    const stored = await this.#store.get(this.#keys.staged)
    if (stored === undefined) return
    const manifest = decodeStored(this.#namespace, 'the manifest of the snapshot being received',
      () => decodeManifest(this.#keys.staged, this.#vault.open(this.#keys.staged, stored)))
    this.#staged = { manifest, finished: false }
  }

  async #loadCheckpoint (): Promise<void> {
    const key = this.#keys.checkpoint
    const stored = await this.#store.get(key)
    if (stored === undefined) return
    this.#checkpoint = decodeStored(this.#namespace, 'its checkpoint', () => decodeCheckpoint(key, this.#vault.open(key, stored)))
  }

  async #checkChunks (manifest: SnapshotManifest): Promise<void> {
    let found = 0
    for await (const page of this.#store.range({ ...prefixRange(this.#keys.chunksOf(manifest.id)), keysOnly: true })) found += page.length
    if (found !== manifest.chunks) throw corruptError(this.#namespace, `snapshot ${manifest.id} has ${found} of ${manifest.chunks} chunks`)
  }

  /** Deletes chunks that a crash left behind, while a snapshot was being written or removed. */
  async #removeOrphans (): Promise<void> {
    const { lt } = prefixRange(this.#keys.chunks)
    const idAt = this.#keys.chunks.length
    for (let gte = this.#keys.chunks; ;) {
      const first = await firstKey(this.#store, { gte, lt })
      if (first === undefined) return
      const of = first.subarray(0, idAt + 17)
      const id = new TextDecoder().decode(first.subarray(idAt, idAt + 16))
      if (!this.#has(id) && this.#staged?.manifest.id !== id) await deleteRange(this.#store, prefixRange(of), { sync: false })
      gte = prefixEnd(of)
    }
  }

  /**
   * Keeps the newest `retain` snapshots, and one for each index. Deletes the manifests first and synced, because a manifest without its
   * chunks would be damage.
   */
  async #prune (retain: number): Promise<void> {
    const dropped = this.#complete.filter((manifest, position, all) => !this.#held.has(manifest.id) &&
      (position >= retain || all.findIndex(({ meta }) => meta.index === manifest.meta.index) < position))
    if (dropped.length === 0) return
    this.#complete = this.#complete.filter(manifest => !dropped.includes(manifest))
    await this.#store.batch(dropped.map(({ meta, id }) => ({ type: 'del', key: this.#keys.manifest(meta.index, id) })), { sync: true })
    for (const { id } of dropped) await deleteRange(this.#store, prefixRange(this.#keys.chunksOf(id)), { sync: false })
  }
}

const refuseChunk = async (): Promise<void> => {
  throw new MalformedFrameError('This snapshot is already complete: send no more chunks')
}
