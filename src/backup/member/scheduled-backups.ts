import { backupStream } from '../backup.js'
import { rivalryOf } from '../store/rivalry.js'
import { signsOfLife } from '../store/event-markers.js'
import { hex } from '../../base/bytes.js'
import { DiskFullError, messageOf, UnavailableError } from '../../errors.js'
import { KvMachine } from '../../kv/index.js'
import { peerIdOf, peerOf } from '../../wire/index.js'
import { hashOf } from '../schedule/backup-record.js'
import { BackupSchedule } from '../schedule/backup-schedule.js'
import { GroupRetention } from '../schedule/group-retention.js'
import { allMembers } from '../../requests/protocol/group-view.js'
import { requireField } from '../../requests/protocol/requests.js'
import { quotaStatus } from '../../requests/protocol/quota-results.js'
import type { MemberParts } from '../../requests/member/member-parts.js'
import type { DatedRecord, StateVersion } from '../schedule/backup-record.js'
import type { BackupMaker } from '../schedule/backup-schedule.js'
import type { BackupTargets } from '../schedule/backup-targets.js'
import type { TargetWork } from '../schedule/target-queue.js'
import type { ResolvedBackupOptions } from '../../api/backup-options.js'
import type { SnapshotReader } from '../backup.js'
import type { GroupHandle } from '../../engine/index.js'
import type { GroupStorage, StoreOp } from '../../storage/index.js'
import type { MachineAdapter } from '../../machine/machine-adapter.js'

/** Name of the last record among the group's stable values. */
const RECORD = 'backup'
/** Longest wait for the report of another member, in ms. */
const REPORT_MS = 5_000
/** Longest time in which a member takes a snapshot, in ms. */
const SNAPSHOT_MS = 30 * 60_000

interface BackedUpGroup {
  readonly group: GroupHandle
  readonly machine: KvMachine | MachineAdapter
  readonly storage: GroupStorage
  readonly isDisputed: boolean
}

/** Starts the schedule of backups for a member's open group. */
export function scheduleBackups (parts: MemberParts, open: BackedUpGroup): BackupSchedule {
  const { node: { clock, random, backups: targets }, options, member, peers, log } = parts
  const { group } = open
  return new BackupSchedule({
    clock, random, log,
    self: group.self,
    clusterId: hex(group.clusterId),
    members: () => allMembers(group.status().configuration),
    hasLeader: () => member.leader !== undefined,
    isCaughtUp: () => parts.whyBehind === undefined,
    version: () => versionOf(open),
    exchange: async (peer, backupReport, signal) => {
      const response = await peers.request(peer, { backupReport }, signal, REPORT_MS)
      return requireField(response.backupReport, 'a report on backups', peerIdOf(peer))
    },
    maker: options.backups === undefined || targets === undefined ? undefined : makerOf(parts, open, options.backups, targets)
  })
}

function versionOf ({ group, machine }: BackedUpGroup): StateVersion {
  const { policy = '' } = group.status().committedConfiguration
  const index = machine.appliedIndex
  if (!(machine instanceof KvMachine)) return { index, changedIndex: machine.changedIndex, settings: hashOf(policy) }
  return { index, revision: machine.revision, settings: hashOf(policy, quotaStatus(machine.quota).limits) }
}

function makerOf (parts: MemberParts, open: BackedUpGroup, options: ResolvedBackupOptions, targets: BackupTargets): BackupMaker {
  const { node, member: { namespace }, reads, log, options: { keys, requestMs } } = parts
  const { to, everyMs, pool } = options
  const clusterId = hex(open.group.clusterId)
  const { store, queue } = targets.get(to)
  const retention = new GroupRetention({ store, namespace, clusterId, options, log })
  const use = async <T>(task: (signal: AbortSignal, onProgress: () => void) => Promise<T>, caller: AbortSignal): Promise<T> => {
    return await queue.run(async ({ signal, onProgress }) => {
      onProgress()
      return await task(signal, onProgress)
    }, caller)
  }
  const checkRoom = async (folder: string, bytes: number): Promise<void> => { await node.space?.checkRoomForBackup(folder, bytes) }
  const make = async ({ signal, onProgress }: TargetWork): ReturnType<BackupMaker['make']> => {
    const [at, before] = [node.clock.wall(), versionOf(open).settings]
    const snapshot = await parts.snapshots.take({ timeoutMs: SNAPSHOT_MS, signal })
    const settings = versionOf(open).settings === before ? before : ''
    // The stream closes the snapshot before the file is read back, but only if the store has begun to read it.
    let isTaken = false
    const takeSnapshot = async (): Promise<SnapshotReader> => {
      isTaken = true
      return { ...snapshot, poolSettings: parts.options.poolSettings?.() }
    }
    try {
      onProgress()
      const stream = backupStream({ namespace, keys, takeSnapshot, requestedAt: at, signal })
      const stored = await store.add(stream, { keys, signal, onProgress, onActivity: onProgress, checkRoom })
      return { at, settings, index: stored.index, revision: stored.revision, bytes: stored.bytes, path: store.locate(stored) }
    } finally {
      if (!isTaken) await snapshot.close?.()
    }
  }
  const isWanted = (): boolean => pool?.isNamed(clusterId) !== false
  const barrier: BackupMaker['barrier'] = async signal => await reads.barrier({ timeoutMs: requestMs, signal, isForBackup: true })
  const checkStanding = async (caller: AbortSignal): Promise<string | undefined> => {
    let groups = await use(async (signal, onActivity) => await store.groups(namespace, { signal, onActivity }), caller)
    retention.onListing(groups)
    if (retention.needsStoring(groups)) {
      await use(async (signal, onActivity) => {
        await retention.storeRule(groups, { signal, onActivity })
      }, caller).catch((error: unknown) => {
        caller.throwIfAborted()
        // The next look tries again. This one must still find a rival.
        targets.warn(to, namespace, `its rule of retention was not stored: ${messageOf(error)}`)
      })
    }
    if (signsOfLife(groups, clusterId).length > 0) {
      await barrier(caller)
      if (open.group.closed || !isWanted()) return undefined
      await use(async (signal, onActivity) => {
        await store.markAlive(namespace, groups, clusterId, { signal, onActivity })
        groups = await store.groups(namespace, { signal, onActivity })
      }, caller).catch((error: unknown) => {
        caller.throwIfAborted()
        // Without the sign, the alarm below matters even more.
        targets.warn(to, namespace, `its sign of life was not stored: ${messageOf(error)}`)
      })
    }
    const rivalry = rivalryOf(groups, clusterId, { namespace, from: to, isInPool: pool !== undefined })
    if (rivalry !== undefined) targets.warnOfRivalry(to, rivalry)
    return rivalry
  }
  const prune: BackupMaker['prune'] = async caller => {
    if (await isDisputedElsewhere(parts, open.group, caller) || open.isDisputed) {
      throw new UnavailableError('the states of the members differ, so new backups may be wrong. Run "raftmesh verify"')
    }
    await use(async (signal, onActivity) => { await retention.prune({ keys, signal, onActivity }) }, caller)
  }
  return {
    everyMs, isWanted, barrier, checkStanding, prune,
    basis: () => hashOf(to, keys?.current.id),
    onBasis: keys && (listener => keys.onChange(listener)),
    make: async signal => await queue.run(make, signal).catch(async (error: unknown) => {
      // Otherwise a lower `keep` would free no space, because only a good backup is followed by a pruning.
      if (error instanceof DiskFullError) await prune(signal).catch((cause: unknown) => { log('no backups were pruned: %e', cause) })
      throw error
    }),
    hasBacklog: () => retention.hasBacklog,
    exists: async (file, caller, isThorough) => await use(async (signal, onActivity) => {
      const how = { signal, onActivity }
      return await (isThorough === true ? store.hasIntact(namespace, file, { ...how, keys }) : store.has(namespace, file, how))
    }, caller),
    load: async () => {
      const stored = await open.storage.getStable(RECORD)
      if (stored === undefined) return undefined
      const saved = JSON.parse(new TextDecoder().decode(stored)) as { clusterId: string, record: DatedRecord }
      return saved.clusterId === clusterId ? saved.record : undefined
    },
    save: async record => {
      const ops: StoreOp[] = []
      open.storage.putStable(ops, RECORD, Buffer.from(JSON.stringify({ clusterId, record })))
      await node.store?.batch(ops, { sync: false })
    },
    warn: message => { targets.warn(to, namespace, message) }
  }
}

/** Asks the other members, because one that is new or was away may have missed the comparison. */
async function isDisputedElsewhere ({ peers, log }: MemberParts, group: GroupHandle, signal: AbortSignal): Promise<boolean> {
  const others = allMembers(group.status().configuration).filter(member => member !== group.self).map(peerOf)
  const answers = await Promise.all(others.map(async peer => {
    try {
      return (await peers.statsOf(peer, signal, REPORT_MS)).dispute !== undefined
    } catch (error) {
      signal.throwIfAborted()
      // A member that is down must not make the backups grow for ever.
      log('%s has not said whether it knows of a dispute: %s', peer, messageOf(error))
      return false
    }
  }))
  return answers.includes(true)
}
