import { raceSignal } from 'race-signal'
import { hex } from '../../base/bytes.js'
import { timeLimit } from '../../base/async/signals.js'
import { BusyError, StoreCorruptError, UnavailableError } from '../../errors.js'
import { LazyMap } from '../../base/memory/lazy-collections.js'
import { describeSnapshot, describeState, totalsOf } from '../../backup/member/describe-snapshot.js'
import { CHUNK_BYTES } from '../../storage/group/chunks.js'
import type { MemberReads } from './member-reads.js'
import type { SnapshotReader } from '../../backup/backup.js'
import type { BackupManifest } from '../../backup/backup-file.js'
import type { Salvage } from '../../backup/member/salvage.js'
import type { MemberView } from '../../member/context/member-state.js'
import type { GroupHandle } from '../../engine/index.js'
import type { RequestOptions } from '../protocol/leader-call.js'
import type { Clock, Timer } from '../../base/async/clock.js'
import type { SnapshotStorage } from '../../storage/index.js'

export interface SnapshotReadsInit {
  readonly member: MemberView
  readonly makeSalvage: (group: GroupHandle) => Salvage
  readonly reads: Pick<MemberReads, 'barrier' | 'diskFault'>
  readonly clock: Clock
  readonly storage: () => SnapshotStorage | undefined
  readonly isInDoubt: () => boolean
}

/** A stored snapshot or a stream, which backups read. */
interface Held {
  readonly manifest: BackupManifest
  readonly chunk: SnapshotReader['chunk']
  readonly release: () => void
  /** Number of backups that have not closed it. Idle groups give the same stored snapshot to several backups. */
  readers: number
  timer?: Timer
}

const isStream = ({ manifest }: Held): boolean => manifest.estimatedBytes !== undefined

/** A snapshot is kept for this long after the last read, in ms. */
const KEEP_MS = 60_000
/** How long a peer waits for a member that has no leader or takes no entries, in ms. */
const STUCK_MS = 1_000
/** Maximum number of stored snapshots that backups keep. The engine limits the streams. */
const MAX_HELD = 4

/** Streams or stores snapshots of this member's state for backups, and keeps each one until it is read. */
export class SnapshotReads {
  readonly #held = new LazyMap<string, Held>()
  #salvage: Salvage | undefined

  constructor (private readonly init: SnapshotReadsInit) {}

  /** Takes a snapshot that contains everything that was committed before the call. `mayStream`: the reader knows format 3. */
  async take (options: RequestOptions, { mayStream = true } = {}): Promise<SnapshotReader> {
    const { member, reads, clock } = this.init
    if (member.isDirectoryLost && member.group !== undefined) {
      return await (this.#salvage ??= this.init.makeSalvage(member.group)).take(options)
    }
    // A peer allows minutes for the snapshot. It should not spend them here if this member cannot catch up.
    const isStuck = options.origin !== undefined && (member.leader === undefined || reads.diskFault !== undefined)
    await reads.barrier({ ...options, timeoutMs: Math.min(options.timeoutMs, isStuck ? STUCK_MS : Infinity), isForBackup: true })
    const limit = timeLimit(clock, options.timeoutMs)
    const signal = options.signal === undefined ? limit : AbortSignal.any([limit, options.signal])
    const { group } = member
    if (group === undefined) throw this.#noStateError()
    const held = (mayStream ? await this.#stream(group, signal) : undefined) ?? await this.#store(group, signal)
    const { id } = held.manifest
    held.readers++
    return {
      clusterId: hex(group.clusterId),
      manifest: { ...held.manifest, ...this.init.isInDoubt() ? { disputed: true } : {} },
      chunk: async position => await this.chunk(id, position),
      close: () => { if (--held.readers === 0 && this.#held.get(id) === held) this.#drop(id) }
    }
  }

  /** Returns undefined if the group cannot stream its state. */
  async #stream (group: GroupHandle, signal: AbortSignal): Promise<Held | undefined> {
    const opening = group.streamBackup()
    try {
      const stream = await raceSignal(opening, signal)
      if (stream === undefined) return undefined
      const chunk: Held['chunk'] = async position => {
        const part = await stream.chunk(position)
        return 'digest' in part ? totalsOf(part) : part
      }
      const { length } = await raceSignal(this.#read(chunk, 0), signal) as Uint8Array
      // The first chunk shows how well the state can be compressed.
      const estimatedBytes = Math.ceil(length * Math.max(1, stream.estimatedBytes / CHUNK_BYTES))
      return this.#keep({ manifest: { ...describeState(stream), estimatedBytes }, chunk, release: () => { stream.close() }, readers: 0 })
    } catch (error) {
      void opening.then(stream => stream?.close(), () => { /* The caller has that error, or has given up. */ })
      throw error
    }
  }

  async #store (group: GroupHandle, signal: AbortSignal): Promise<Held> {
    if ([...this.#held.values()].filter(held => !isStream(held)).length >= MAX_HELD) {
      throw new BusyError(`${MAX_HELD} backups of ${this.init.member.namespace} are being read from this member: try again in a minute`)
    }
    await group.snapshot({ signal })
    const storage = this.init.storage()
    const manifest = storage?.snapshots()[0]
    if (storage === undefined || manifest === undefined) throw this.#noStateError()
    const chunk: Held['chunk'] = async position => {
      for await (const { data } of storage.chunks(manifest, position)) return data
      throw new UnavailableError(`Snapshot ${manifest.id} has no chunk ${position}`)
    }
    const shared = this.#held.get(manifest.id)
    return this.#keep(shared ?? { manifest: describeSnapshot(manifest), chunk, release: storage.holdSnapshot(manifest), readers: 0 })
  }

  #noStateError (): Error {
    return new UnavailableError(`${this.init.member.namespace} has no state on this node yet: ask another member`)
  }

  /** Like `SnapshotReader.chunk`, for a snapshot that {@link take} has taken. */
  async chunk (id: string, position: number): ReturnType<SnapshotReader['chunk']> {
    const salvaged = this.#salvage?.readerOf(id)
    if (salvaged !== undefined) return await salvaged.chunk(position)
    const held = this.#held.get(id)
    if (held === undefined) throw new UnavailableError(`This member no longer keeps snapshot ${id}: begin the backup again`)
    return await this.#read(this.#keep(held).chunk, position)
  }

  async #read (chunk: Held['chunk'], position: number): ReturnType<Held['chunk']> {
    const { group } = this.init.member
    try {
      return await chunk(position)
    } catch (error) {
      if (error instanceof StoreCorruptError) group?.stopDamaged(error)
      throw error
    }
  }

  /** Closes a stream for its reader. A stored snapshot stays, because other backups may read it too. */
  closeStream (id: string): void {
    const held = this.#held.get(id)
    if (held !== undefined && isStream(held)) this.#drop(id)
  }

  close (): void {
    this.#salvage = undefined
    for (const id of [...this.#held.keys()]) this.#drop(id)
  }

  #keep (held: Held): Held {
    this.#held.set(held.manifest.id, held)
    held.timer?.cancel()
    held.timer = this.init.clock.setTimer(KEEP_MS, () => { this.#drop(held.manifest.id) })
    return held
  }

  #drop (id: string): void {
    const held = this.#held.get(id)
    held?.timer?.cancel()
    held?.release()
    this.#held.delete(id)
  }
}
