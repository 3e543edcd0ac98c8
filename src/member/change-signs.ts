import { peerIdOf } from '../wire/peer-ids.js'
import type { ClusterHost } from './cluster-host.js'

/** Key of an internal getter of a member's handle, whose value is that of {@link signsOf}. */
export const SIGNS = Symbol('signs')

/**
 * Returns the values that can change a member's synchronous answers while its group rests, apart from those of {@link surroundingsOf}.
 * They are cheap to read, and are compared by identity. Returns undefined unless the group rests.
 */
export function signsOf (host: ClusterHost): unknown[] | undefined {
  const { member, openGroup: open } = host
  const rest = member.group?.resting
  if (rest === undefined || open === undefined || member.leader === undefined) return undefined
  const { scrubber, membership, backups } = open
  return [
    rest, member.state, member.damage, host.whyBehind, host.catchUp, JSON.stringify(host.atRest), host.setAside?.length,
    host.access.refused, host.peers.otherGroups.list, host.route.servedThrough, host.formation.missingPath, host.kv.scheduler?.jobsAhead,
    host.access.policy,
    membership.health.safety, membership.stranded, membership.joinRefusal, open.isInDoubt, open.snapshotAlarm?.message,
    scrubber.dispute, scrubber.comparedAt, scrubber.digestAlarm?.message, host.options.keys?.current.id,
    ...Object.values(host.writes.counters), ...backups?.signs ?? []
  ]
}

/** Returns what all members of a node show of it and of its neighbours. The round-trip times are apart, because they never settle. */
export function surroundingsOf (node: ClusterHost['node']): { facts: unknown[], roundTrips: Record<string, number | null> } {
  const { engine, health, names, addressBook, components: { addressManager, connectionManager } } = node
  const facts: unknown[] = [health?.facts, addressManager.getAddresses().join()]
  const roundTrips: Record<string, number | null> = {}
  for (const peer of engine?.neighbours ?? []) {
    const open = connectionManager.getConnections(peerIdOf(peer))
    const addresses = addressBook?.addressesOf(peer).join()
    facts.push(peer, open.length > 0, engine?.network.isUp(peer), engine?.network.downSince?.(peer), names?.nameOf(peer), addresses)
    roundTrips[peer] = open.find(({ rtt }) => rtt !== undefined)?.rtt ?? null
  }
  return { facts, roundTrips }
}
