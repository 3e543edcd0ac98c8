import { UnavailableError } from '../../errors.js'
import { hex } from '../../base/bytes.js'
import { newOrigin } from '../lineage/origin.js'
import { decodePolicy, emptyPolicy } from '../../access/policy.js'
import { allMembers, peerPart } from '../../requests/protocol/group-view.js'
import { putRecoveryMark } from './recovery-mark.js'
import { countedMs, countTime } from './counted-time.js'
import { readLogEnd, storedEntries } from './stored-group.js'
import { configurationEntry, firstConfiguration, POSITIONS, raiseEntry, startAbove, TERMS } from './restored-group.js'
import type { StoredGroup } from './stored-group.js'
import type { Founding } from './restored-group.js'
import type { Entry } from '../../raft/types.js'
import type { StoreOp } from '../../storage/index.js'

/**
 * Replaces a stored group by a new one with its whole log, in one batch. This node is the only member. `replaces`: cluster id of a group
 * whose members and clients move to the new one by themselves. The node then asks for that group before it first serves.
 *
 * @returns the time that is counted since the last entry, in ms
 */
export async function foundFromCopy (founding: Founding, group: StoredGroup, replaces?: Uint8Array): Promise<number> {
  const { store, self, identity, now, ended, revision = 0 } = founding
  const { storage, initial, isKv } = group
  const last = await lastEntry(group)
  // The log must go on at the next index. So only index and term together are never used twice.
  const term = startAbove(Math.max(initial.hardState.term, last.term), last.time, TERMS, now)
  const time = Math.max(last.time, now)
  const entries: Entry[] = []
  const next = (): { index: number, term: number, time: number } => ({ index: last.index + entries.length + 1, term, time })
  const old = initial.configurations.at(-1)?.configuration
  const { policy } = old ?? {}
  const { origin, merge } = policy === undefined ? emptyPolicy : decodePolicy(policy)
  const source = { clusterId: hex(storage.identity?.clusterId as Uint8Array), index: last.index, time: last.time, origin }
  const recovered = { ...newOrigin('recovery', source, now, ended), ...(replaces === undefined ? {} : { founder: self }) }
  const configuration = firstConfiguration(self, identity, policy, replaces, recovered)
  entries.push(configurationEntry(next(), configuration))
  const end = isKv ? await readLogEnd(store, group) : undefined
  // After the configuration, which names the command set that this entry needs.
  if (end !== undefined) {
    entries.push(raiseEntry(next(), startAbove(Math.max(revision, end.revision), last.time, POSITIONS, now), { sequences: true }))
  }
  const count = countTime(founding, end?.lastTime, last.time, next())
  if (count !== undefined) entries.push(count.entry)
  const ops: StoreOp[] = []
  // This node is the only member, so the whole log is committed by decision of the operator.
  storage.refound(ops, identity, { entries, hardState: { term, commit: last.index + entries.length } })
  count?.putNote(ops, storage)
  if (replaces !== undefined) {
    const members = (old === undefined ? [] : allMembers(old)).map(peerPart).filter(peer => peer !== self)
    putRecoveryMark(ops, storage, identity, { from: hex(replaces), members, declined: merge?.declines ?? [] })
  }
  await store.batch(ops, { sync: true })
  return isKv ? countedMs(founding, last.time) : 0
}

export async function lastEntry ({ storage, initial }: StoredGroup): Promise<Pick<Entry, 'index' | 'term' | 'time'>> {
  for await (const entry of storedEntries(storage, initial.lastIndex, initial.lastIndex)) return entry
  // The log is empty behind a snapshot.
  const meta = initial.snapshot
  if (meta === undefined) throw new UnavailableError(`${storage.namespace} has no data on this node: it had not joined its group yet`)
  return meta
}
