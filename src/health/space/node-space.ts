import { LinkedSignal } from '../../base/async/signals.js'
import { mebibytes } from '../../base/values.js'
import { DiskFullError, messageOf } from '../../errors.js'
import { directoryBytes, diskSize, eraseOldRows, WORKING_BYTES } from '../../storage/index.js'
import { DiskGauge } from './disk-gauge.js'
import { Reclaimer } from './reclaimer.js'
import { describeShortage, SpaceReports } from './space-reports.js'
import type { Compacted, CompactOptions, DiskStats } from '../../api/api.js'
import type { SpaceOverrides } from '../../api/options.js'
import type { Engine } from '../../engine/index.js'
import type { DiskSize, NodeRoom, NodeStore } from '../../storage/index.js'
import type { CompactionState } from '../../wire/index.js'
import type { DiskGaugeInit } from './disk-gauge.js'
import type { ReclaimerInit } from './reclaimer.js'
import type { SpaceReportsInit } from './space-reports.js'

/** The disk of a data directory: how it is measured, and how its store frees space. */
export interface DataDisk extends
  Pick<DiskGaugeInit, 'reserveBytes' | 'workingBytes'>, Pick<ReclaimerInit, 'store' | 'directoryBytes' | 'eraseOldRows' | 'roundMs'> {
  /** Lets the rewrites of rows ask whether they may take this many bytes. */
  readonly limitRewrites: (hasRoom: (bytes: number, isHeld: boolean) => Promise<boolean>) => void
  readonly dataDir: string
  /** Measures the disk that has `path`. Default: the data directory. */
  readonly measure: (path?: string) => Promise<DiskSize | undefined>
}

export interface NodeSpaceInit extends Omit<SpaceReportsInit, 'engine' | 'gauge'> {
  readonly random: () => number
  readonly disk: DataDisk
  readonly engine: Engine
  readonly warn: (message: string) => void
}

export function dataDisk (opened: NodeStore, reserveBytes: number | undefined, overrides: SpaceOverrides = {}): DataDisk {
  const { dataDir, store } = opened
  const { diskSize: sizeOf = diskSize, roundMs } = overrides
  return {
    dataDir, store, reserveBytes, roundMs,
    measure: async (path = dataDir) => await sizeOf(path),
    workingBytes: async () => await store.workingBytes(),
    directoryBytes: async () => await directoryBytes(dataDir),
    eraseOldRows: async signal => await eraseOldRows(store, signal),
    limitRewrites: hasRoom => {
      // The journal may shrink during a fold, and does not ask for room.
      store.segments.hasRoom = async bytes => await hasRoom(bytes + store.journalWorkingBytes, store.segments.held.bytes > 0)
    }
  }
}

/** Shortest time between two warnings, because the free space may cross the reserve again and again. */
const WARNING_MS = 60_000
/** A backup leaves this many times the reserve free. So the node can still write when its backups begin to fail. */
const BACKUP_MARGIN = 1.25
/** Folders whose free space differs by less share a disk. Device numbers would miss the volumes of Docker, Btrfs and ZFS. */
const SAME_DISK_BYTES = 4 << 20
/** Space that a fold leaves for the logs and LevelDB, however full the disk is. */
const FOLD_MARGIN = 2 << 20
const NO_COMPACTION: CompactionState = { running: false, phase: '', done: 0, total: 0, bytesBefore: 0, bytesAfter: 0 }

/** The disk space of a node: measures it, tells other nodes of a shortage, and frees the space of deleted data. */
export class NodeSpace {
  readonly gauge: DiskGauge
  readonly reports: SpaceReports
  readonly room: NodeRoom
  readonly #reclaimer: Reclaimer
  /** The compaction that an operator has asked for last. */
  #requested = NO_COMPACTION
  #warnedAt = -Infinity

  constructor (private readonly init: NodeSpaceInit) {
    const { clock, random, log, engine, disk } = init
    const gauge = this.gauge = new DiskGauge({
      ...disk, clock, log, pendingBytes: () => engine.pendingBytes(), onChange: () => { this.#changed() }
    })
    this.reports = new SpaceReports({ ...init, gauge })
    this.#reclaimer = new Reclaimer({
      ...disk, clock, random, log, gauge, groups: () => engine.groups(), endOldestStream: reason => engine.endOldestStream(reason)
    })
    // The gauge's own rounds report a disk that cannot be measured.
    const measure = async (): Promise<void> => { if (gauge.room < Infinity) await gauge.measure() }
    const reclaim = async (): Promise<void> => {
      await this.#reclaimer.compactTables().then(measure).catch((error: unknown) => {
        if (!this.#reclaimer.signal.aborted) log.error('could not free the space of a state that did not fit: %s', messageOf(error))
      })
    }
    // A fold may use the last reserve, because it frees its input. But a view keeps that input, however long the fold goes on.
    disk.limitRewrites(async (bytes, isHeld) => {
      if (gauge.state === 'ok' && gauge.headroom > WORKING_BYTES + bytes) return true
      await measure()
      return bytes <= (isHeld ? gauge.headroom : (gauge.size?.freeBytes ?? Infinity) - FOLD_MARGIN)
    })
    this.room = {
      bytes: () => gauge.room, measure, reclaim, headroomCheck: () => gauge.headroomCheck(),
      isFull: () => gauge.state === 'full', admit: bytes => gauge.admit(bytes)
    }
  }

  start (): void {
    this.gauge.start()
    this.#reclaimer.kick()
  }

  async stop (): Promise<void> { await Promise.all([this.gauge.stop(), this.reports.stop(), this.#reclaimer.stop()]) }

  stats (): DiskStats {
    const { size, reserveBytes, state } = this.gauge
    return { state, ...size, reserveBytes, directoryBytes: this.#reclaimer.directoryBytes }
  }

  /** @throws DiskFullError if `folder` shares the disk of the data directory, and `bytes` more would come near the reserve */
  async checkRoomForBackup (folder: string, bytes: number): Promise<void> {
    const { gauge, init: { disk, log } } = this
    if (gauge.room === Infinity) return
    const freeIn = async (path: string): Promise<number> => await disk.measure(path).then(size => size?.freeBytes, (error: unknown) => {
      log('a backup goes on, although the free space of %s is unknown: %e', path, error)
    }) ?? Infinity
    const [free, needed] = [await freeIn(disk.dataDir), gauge.reserveBytes * BACKUP_MARGIN + gauge.heldBytes]
    if (free - bytes >= needed || Math.abs(await freeIn(folder) - free) >= SAME_DISK_BYTES) return
    throw new DiskFullError(`The backup would leave less than ${mebibytes(needed)} free on the disk of ${disk.dataDir}, which the node ` +
      'needs for its reserve. Keep fewer backups with backups.keep (--backup-keep), put them on another disk, or free space')
  }

  async compact ({ signal, onProgress }: CompactOptions): Promise<Compacted> {
    using both = new LinkedSignal([signal, this.#reclaimer.signal])
    return await this.#reclaimer.compact({ signal: both.signal, onProgress })
  }

  /** Returns how far the operator's compaction is. With `start`, it begins one unless one is running. */
  compaction (start: boolean): CompactionState {
    if (start && !this.#requested.running) {
      const update = (change: Partial<CompactionState>): void => { this.#requested = { ...this.#requested, ...change } }
      this.#requested = { ...NO_COMPACTION, running: true }
      this.compact({ onProgress: update }).then(
        sizes => { update({ running: false, ...sizes }) }, (error: unknown) => { update({ running: false, error: messageOf(error) }) })
    }
    return this.#requested
  }

  #changed (): void {
    const { clock, log, disk, warn } = this.init
    const { state, usableBytes, heldBytes, reserveBytes } = this.gauge
    this.reports.changed()
    if (state === 'ok' || usableBytes === undefined) return log('the disk has room again')
    this.#reclaimer.kick()
    if (clock.now() - this.#warnedAt < WARNING_MS) return
    this.#warnedAt = clock.now()
    const held = heldBytes === 0 ? '' : `Up to ${mebibytes(heldBytes)} more are free, but the compactions of the database need them. `
    warn(`The disk of ${disk.dataDir} has ${describeShortage({ freeBytes: usableBytes, reserveBytes })}. ${held}` +
      'Groups that need this node refuse writes that take more space. Delete data, or enlarge the disk')
  }
}
