import { hex } from '../../base/bytes.js'
import { timeLimit } from '../../base/async/signals.js'
import { BusyError, StoreCorruptError, UnavailableError } from '../../errors.js'
import { LazyMap } from '../../base/memory/lazy-collections.js'
import { describeSnapshot } from '../../backup/member/describe-snapshot.js'
import type { MemberReads } from './member-reads.js'
import type { SnapshotReader } from '../../backup/backup.js'
import type { Salvage } from '../../backup/member/salvage.js'
import type { MemberView } from '../../member/context/member-state.js'
import type { GroupHandle } from '../../engine/index.js'
import type { RequestOptions } from '../protocol/leader-call.js'
import type { Clock, Timer } from '../../base/async/clock.js'
import type { SnapshotManifest, SnapshotStorage } from '../../storage/index.js'

export interface SnapshotReadsInit {
  readonly member: MemberView
  readonly makeSalvage: (group: GroupHandle) => Salvage
  readonly reads: Pick<MemberReads, 'barrier' | 'diskFault'>
  readonly clock: Clock
  readonly storage: () => SnapshotStorage | undefined
  readonly isInDoubt: () => boolean
}

/** `readers`: number of backups that have not closed it. Idle groups give the same snapshot to several backups. */
interface Held { readonly manifest: SnapshotManifest, readonly release: () => void, readers: number, timer?: Timer }

/** A snapshot is kept for this long after the last read, in ms. */
const KEEP_MS = 60_000
/** How long a peer waits for a member that has no leader or takes no entries, in ms. */
const STUCK_MS = 1_000
/** Maximum number of backups at the same time. */
const MAX_HELD = 4

/** Takes snapshots of this member's state for backups, and keeps each one until it is read. */
export class SnapshotReads {
  readonly #held = new LazyMap<string, Held>()
  #salvage: Salvage | undefined

  constructor (private readonly init: SnapshotReadsInit) {}

  /** Takes a snapshot that contains everything that was committed before the call. */
  async take (options: RequestOptions): Promise<SnapshotReader> {
    const { member, reads, clock } = this.init
    if (member.isDirectoryLost && member.group !== undefined) {
      return await (this.#salvage ??= this.init.makeSalvage(member.group)).take(options)
    }
    if (this.#held.size >= MAX_HELD) {
      throw new BusyError(`${MAX_HELD} backups of ${member.namespace} are being read from this member: try again in a minute`)
    }
    // A peer allows minutes for the snapshot. It should not spend them here if this member cannot catch up.
    const isStuck = options.origin !== undefined && (member.leader === undefined || reads.diskFault !== undefined)
    await reads.barrier({ ...options, timeoutMs: Math.min(options.timeoutMs, isStuck ? STUCK_MS : Infinity), isForBackup: true })
    const limit = timeLimit(clock, options.timeoutMs)
    const group = member.group
    await group?.snapshot({ signal: options.signal === undefined ? limit : AbortSignal.any([limit, options.signal]) })
    const storage = this.init.storage()
    const manifest = storage?.snapshots()[0]
    if (group === undefined || storage === undefined || manifest === undefined) {
      throw new UnavailableError(`${member.namespace} has no state on this node yet: ask another member`)
    }
    const { id } = manifest
    const held: Held = this.#held.get(id) ?? { manifest, release: storage.holdSnapshot(manifest), readers: 0 }
    this.#held.set(id, held)
    held.readers++
    this.#keep(held)
    return {
      clusterId: hex(group.clusterId),
      manifest: { ...describeSnapshot(manifest), ...this.init.isInDoubt() ? { disputed: true } : {} },
      chunk: async position => await this.chunk(id, position),
      close: () => { if (--held.readers === 0 && this.#held.get(id) === held) this.#drop(id) }
    }
  }

  /** Returns a chunk of a snapshot that {@link take} has taken. */
  async chunk (id: string, position: number): Promise<Uint8Array> {
    const salvaged = this.#salvage?.readerOf(id)
    if (salvaged !== undefined) return await salvaged.chunk(position)
    const held = this.#held.get(id)
    if (held === undefined) throw new UnavailableError(`This member no longer keeps snapshot ${id}: begin the backup again`)
    this.#keep(held)
    const { group } = this.init.member
    try {
      for await (const { data } of (this.init.storage() as SnapshotStorage).chunks(held.manifest, position)) return data
    } catch (error) {
      if (error instanceof StoreCorruptError) group?.stopDamaged(error)
      throw error
    }
    throw new UnavailableError(`Snapshot ${id} has no chunk ${position}`)
  }

  close (): void {
    this.#salvage = undefined
    for (const id of [...this.#held.keys()]) this.#drop(id)
  }

  #keep (held: Held): void {
    held.timer?.cancel()
    held.timer = this.init.clock.setTimer(KEEP_MS, () => { this.#drop(held.manifest.id) })
  }

  #drop (id: string): void {
    const held = this.#held.get(id)
    held?.timer?.cancel()
    held?.release()
    this.#held.delete(id)
  }
}
