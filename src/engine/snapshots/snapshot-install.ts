import { isDeepStrictEqual } from 'node:util'
import { asError, DiskFullError, UnavailableError } from '../../errors.js'
import { checkManifest } from '../../storage/group/chunks.js'
import { RoomGuard } from '../../storage/room.js'
import { IncomingStream } from './incoming-stream.js'
import type { Clock } from '../../base/async/clock.js'
import type { CatchUpProgress } from '../../base/catch-up-progress.js'
import type { CopyPorts } from '../loop/options.js'
import type { SnapshotInstall } from '../loop/pending-writes.js'
import type { GroupCounters } from '../loop/types.js'
import type { HostedMachine, PreparedRestore } from '../../machine/types.js'
import type { InstallSnapshot, MemberId, SnapshotMeta } from '../../raft/types.js'
import type { NodeRoom, RoomClaim } from '../../storage/room.js'
import type { GroupStorage, SnapshotStaging, StoreOp } from '../../storage/types.js'
import type { SnapshotOffer } from '../../wire/link/types.js'

type StagingStorage = Pick<GroupStorage,
  'discardStaged' | 'namespace' | 'openStaged' | 'promoteStaged' | 'putCheckpoint' | 'stage' | 'stagedIndex'>

/** The parts of the engine that {@link SnapshotInstalls} uses. */
interface InstallHost { readonly clock: Clock, readonly room: NodeRoom }

/** The parts of its group that {@link SnapshotInstalls} uses. */
interface InstallParts { readonly storage: StagingStorage, readonly machine: HostedMachine, readonly copies?: CopyPorts | undefined }

export function noRoomError (namespace: string): DiskFullError {
  return new DiskFullError(`The disk of this node has no room for a snapshot of ${namespace}: delete data, or enlarge the disk`)
}

/**
 * - `preparing`: the state machine reads the snapshot. Its present state stays in use.
 * - `prepared`: the snapshot waits until the apply queue is idle. Then it is offered to the core.
 * - `writing`: the core has accepted the snapshot. It is part of the batch that replaces the log.
 * - `committing`: the batch is durable, and the state machine switches to the new state.
 */
type Phase = 'preparing' | 'prepared' | 'writing' | 'committing'

/** The installation of one received snapshot. */
class Install implements SnapshotInstall {
  phase: Phase = 'preparing'
  prepared: PreparedRestore | undefined
  error: Error | undefined
  /** Resolves when the snapshot is installed or dropped, or has failed. Never rejects. */
  readonly ended = Promise.withResolvers<void>()
  promoted: () => void = () => {}

  constructor (readonly offer: SnapshotOffer, readonly storage: StagingStorage, readonly copies: CopyPorts | undefined) {}

  get meta (): SnapshotMeta { return this.offer.manifest.meta }

  addTo (ops: StoreOp[]): void {
    const { isStreamed, manifest } = this.offer
    this.promoted = isStreamed === true ? this.storage.putCheckpoint(ops, manifest.meta) : this.storage.promoteStaged(ops, manifest)
    for (const op of this.prepared?.ops ?? []) ops.push(op)
    this.copies?.onInstall(ops, this.offer)
  }
}

/**
 * Installs snapshots that the leader has sent, one at a time. The slow and risky steps, which are verifying the snapshot and reading it
 * into the state machine, leave the present state alone. After that, one batch replaces the log and the state together, at a moment when no
 * entry is being applied.
 */
export class SnapshotInstalls {
  readonly #host: InstallHost
  readonly #storage: StagingStorage
  readonly #machine: HostedMachine
  readonly #copies: CopyPorts | undefined
  readonly #self: MemberId
  readonly #wake: () => void
  readonly #counters: Pick<GroupCounters, 'snapshotProgress'>
  #current: Install | undefined
  /** The streamed snapshot that the state machine reads, until it is complete or the machine has given it up. */
  #stream: IncomingStream | undefined
  /** Created for the first snapshot, because most groups never receive one. */
  #guard: RoomGuard | undefined
  /** The room for the stored snapshot that was offered last: for its chunks, and then for its rows. */
  #storedClaim: RoomClaim | undefined
  #stopped = false
  /** The last step of the incoming snapshot, and the applied index at that time. */
  #last: { readonly progress: CatchUpProgress, readonly applied: number } | undefined

  /** `wake` is called when a snapshot is prepared, so that the group offers it to the core. */
  constructor (
    host: InstallHost, { storage, machine, copies }: InstallParts, self: MemberId,
    counters: Pick<GroupCounters, 'snapshotProgress'>, wake: () => void
  ) {
    this.#host = host
    this.#counters = counters
    this.#storage = storage
    this.#machine = machine
    this.#copies = copies
    this.#self = self
    this.#wake = wake
  }

  /** Whether the core has accepted a snapshot that is not installed yet. Until then, the log and the state machine do not match. */
  get inProgress (): boolean { return this.#current?.phase === 'writing' || this.#current?.phase === 'committing' }

  get isBusy (): boolean { return this.#current !== undefined }

  get hasStream (): boolean { return this.#stream !== undefined }

  /** How far the incoming snapshot is. A broken transfer may resume, so it counts until this member applies the log instead. */
  get progress (): CatchUpProgress | undefined {
    return this.#last?.applied === this.#machine.appliedIndex ? this.#last.progress : undefined
  }

  #note (progress: CatchUpProgress): void { this.#last = { progress, applied: this.#machine.appliedIndex } }

  /** Returns where to write an offered snapshot. Undefined while another one is being installed, or arrives from an earlier leader. */
  async stage (offer: SnapshotOffer): Promise<SnapshotStaging | undefined> {
    const { manifest } = offer
    checkManifest(manifest)
    while (this.#stream !== undefined && this.#streamOf(offer) === undefined) {
      if (this.#stream.offer.from !== offer.from && this.#stream.isFlowing) return undefined
      this.#stream.abort(new UnavailableError(`Snapshot ${this.#stream.offer.manifest.id} was replaced by another one`))
      await this.#stream.settled
    }
    if (this.#current !== undefined || this.#stopped) return undefined
    const staging = await (offer.isStreamed === true ? this.#stageStream(offer) : this.#stageStored(offer)).catch((error: unknown) => {
      // The attempt has freed its space, so the state of the disk does not show this.
      if (error instanceof DiskFullError) this.#note({ phase: 'waiting', done: 0, lacksRoom: true })
      throw error
    })
    this.#note({ phase: 'receiving', done: staging.next, total: offer.isStreamed === true ? undefined : manifest.chunks })
    return {
      get next () { return staging.next },
      write: async chunk => {
        await staging.write(chunk)
        this.#counters.snapshotProgress = chunk.seq + 1
        this.#note({ phase: 'receiving', done: chunk.seq + 1, total: chunk.total ?? manifest.chunks })
      },
      finish: async () => { await staging.finish() }
    }
  }

  #claimRoom (leastBytes: number, spareBytes?: number): RoomClaim {
    if (this.#host.room.isFull()) throw noRoomError(this.#storage.namespace)
    this.#guard ??= new RoomGuard(this.#host.room, this.#host.clock, () => noRoomError(this.#storage.namespace))
    return this.#guard.begin(leastBytes, spareBytes)
  }

  async #stageStored ({ manifest }: SnapshotOffer): Promise<SnapshotStaging> {
    const storage = this.#storage
    // A transfer that resumes may have stored nearly all chunks.
    const chunkBytes = storage.stagedIndex === manifest.meta.index ? 0 : manifest.storedBytes
    // Rows shrink about as well as the chunks.
    const claim = this.#storedClaim = this.#claimRoom(chunkBytes + manifest.storedBytes)
    const staging = await storage.stage(manifest)
    return {
      get next () { return staging.next },
      write: async chunk => {
        await claim.take(chunk.data.length).catch(async (error: unknown) => {
          // A later offer may have replaced this one.
          const discarding = this.#storedClaim === claim ? storage.discardStaged() : Promise.resolve()
          await discarding.finally(() => { void claim.giveBack() })
          throw error
        })
        await staging.write(chunk)
      },
      finish: async () => { await staging.finish() }
    }
  }

  async #stageStream (offer: SnapshotOffer): Promise<SnapshotStaging> {
    const staging = (this.#stream ??= this.#openStream(offer)).resume()
    await this.#storage.discardStaged()
    return staging
  }

  #streamOf ({ isStreamed, manifest }: SnapshotOffer): IncomingStream | undefined {
    const stream = this.#stream
    return isStreamed === true && stream?.hasFailed === false && isDeepStrictEqual(stream.offer.manifest, manifest) ? stream : undefined
  }

  /**
   * The size of a stream is not known in advance. So it ends when it has taken half of the free room, which leaves the rest for
   * compactions and for the other namespaces, or earlier if it would make the node short of space.
   */
  #openStream (offer: SnapshotOffer): IncomingStream {
    const [{ clock }, { namespace }] = [this.#host, this.#storage]
    const claim = this.#claimRoom(0, Infinity)
    const check = (): void => {
      if (this.#machine.appliedIndex >= offer.manifest.meta.index) throw new UnavailableError(`${namespace} has caught up from the log`)
    }
    const stream = new IncomingStream({ clock, offer, machine: this.#machine, check, takeRoom: claim.take })
    void stream.settled.then(() => {
      void claim.giveBack()
      if (this.#stream !== stream) return
      this.#stream = this.#last = undefined
      this.#counters.snapshotProgress = 0
    })
    return stream
  }

  async * #read ({ manifest }: SnapshotOffer): AsyncGenerator<Uint8Array> {
    let done = 0
    for await (const part of this.#storage.openStaged(manifest)) {
      this.#counters.snapshotProgress++
      done += part.length
      this.#note({ phase: 'reading', done, total: manifest.bytes })
      yield part
    }
  }

  /** Installs a snapshot that was received completely. Resolves when it is installed, or dropped because it is no longer needed. */
  async received (offer: SnapshotOffer): Promise<void> {
    if (this.#current !== undefined || this.#stopped) return
    const stream = this.#streamOf(offer)
    if (offer.isStreamed === true && stream === undefined) throw new UnavailableError(`Snapshot ${offer.manifest.id} was given up`)
    if (stream !== undefined) this.#stream = undefined
    const install = new Install(offer, this.#storage, this.#copies)
    this.#current = install
    const claim = this.#storedClaim
    this.#note({ phase: 'reading', done: 0, total: stream === undefined ? offer.manifest.bytes : undefined })
    try {
      const checks = { takeRoom: claim?.take }
      install.prepared = await (stream?.complete() ?? this.#machine.prepareRestore(this.#read(offer), install.meta, checks))
      install.phase = 'prepared'
    } catch (thrown) {
      // The state machine cannot read it. This member keeps its state. The leader gets the error, and sends a snapshot again.
      install.error = asError(thrown)
    }
    if (install.error !== undefined || this.#stopped) await this.#drop(install)
    else this.#wake()
    await install.ended.promise
    if (stream === undefined) void claim?.giveBack()
    if (install.error !== undefined) throw install.error
  }

  /** Returns the message that offers a prepared snapshot to the core, if there is one. Step it only while the apply queue is idle. */
  installMessage (): InstallSnapshot | undefined {
    const install = this.#current
    if (install?.phase !== 'prepared' || this.#stopped) return undefined
    return { type: 'install-snapshot', from: install.offer.from, to: this.#self, term: install.offer.term, meta: install.meta }
  }

  /** Called when a write of the core replaces the log by a snapshot. That must be the one that was just offered. */
  beginWrite (meta: SnapshotMeta): SnapshotInstall {
    const install = this.#current
    if (install?.phase !== 'prepared' || install.meta.index !== meta.index || install.meta.term !== meta.term) {
      throw new Error(`the core installs a snapshot (index ${meta.index}, term ${meta.term}) that this node has not received`)
    }
    install.phase = 'writing'
    return install
  }

  /** Drops the snapshot if the core did not accept it, because its log already contains that index. */
  dropIfPrepared (): void {
    if (this.#current?.phase === 'prepared') void this.#drop(this.#current)
  }

  /** Switches the state machine to the snapshot's state, now that the batch is durable. */
  async commit (): Promise<SnapshotMeta> {
    const install = this.#current
    if (install?.phase !== 'writing' || install.prepared === undefined) throw new Error('the written snapshot is not being installed')
    install.phase = 'committing'
    try {
      install.promoted()
      await install.prepared.commit()
    } catch (thrown) {
      install.error = asError(thrown)
      throw thrown
    } finally {
      this.#end(install)
    }
    return install.meta
  }

  /** Stops installing snapshots. One that the core has accepted is completed first. Any other is dropped. */
  async stop (): Promise<void> {
    this.#stopped = true
    this.#stream?.abort(new UnavailableError(`${this.#storage.namespace} has stopped on this node`))
    const install = this.#current
    if (install?.phase === 'prepared') await this.#drop(install)
    else await install?.ended.promise
    await this.streamSettled()
  }

  /** Resolves when no aborted stream writes rows any more. */
  async streamSettled (): Promise<void> { await this.#stream?.settled }

  /**
   * Stops because the group has failed. A snapshot that may be in a batch on its way to the disk is left there,
   * and the next start finds it.
   */
  fail (error: Error): void {
    this.#stopped = true
    this.#stream?.abort(error)
    const install = this.#current
    if (install === undefined) return
    install.error ??= error
    if (install.phase === 'prepared') void this.#drop(install)
    else if (install.phase !== 'preparing') this.#end(install)
  }

  /** Never rejects. Data that cannot be removed now is removed when the storage is opened next time. */
  async #drop (install: Install): Promise<void> {
    install.phase = 'preparing'
    try {
      await install.prepared?.abort()
      await this.#storage.discardStaged()
    } catch (thrown) {
      install.error ??= asError(thrown)
    } finally {
      this.#end(install)
    }
  }

  #end (install: Install): void {
    if (this.#current === install) this.#current = undefined
    this.#counters.snapshotProgress = 0
    this.#last = undefined
    install.ended.resolve()
  }
}
