import { hex } from '../../base/bytes.js'
import { commandSetOf } from '../../base/command-set.js'
import { LATENCY_BOUNDS } from '../../engine/loop/apply-latency.js'
import { incarnationOf, peerIdOf, peerOf } from '../../wire/index.js'
import type { ClusterState, ClusterStats, Member } from '../../api/api.js'
import type { RelayedLink } from '../../api/stats.js'
import type { WeakPath } from '../../base/group-safety.js'
import type { GroupHandle } from '../../engine/index.js'
import type { Configuration, MemberId } from '../../raft/types.js'
import type { MemberList } from '../../wire/index.js'
import type { ConnectionManager } from '@libp2p/interface-internal'
import type { Multiaddr } from '@multiformats/multiaddr'

/** Returns every member once, sorted. */
export function allMembers (configuration: Configuration): MemberId[] {
  return [...new Set([...configuration.voters, ...configuration.outgoing, ...configuration.learners, ...configuration.learnersNext])].sort()
}

export function isMember (configuration: Configuration, member: MemberId): boolean {
  return configuration.voters.includes(member) || configuration.learners.includes(member) || configuration.outgoing.includes(member)
}

/** Returns whether a member votes. While a configuration is joint, voters of both halves do. */
export function isVoter (configuration: Configuration, member: MemberId): boolean {
  return configuration.voters.includes(member) || configuration.outgoing.includes(member)
}

/** Returns the peer id in a member id. A plain peer id is returned unchanged. */
export function peerPart (memberOrPeer: string): string {
  return memberOrPeer.includes('.') ? peerOf(memberOrPeer) : memberOrPeer
}

interface Names { nameOf: (peer: string) => string | undefined }

/** Returns the members as this node knows them. Without `names`, they have none. */
export function viewMembers (group: GroupHandle, addressesOf: (peer: string) => Multiaddr[], names?: Names): Member[] {
  const { configuration, leader } = group.status()
  return allMembers(configuration).map(member => {
    const peer = peerOf(member)
    const name = names?.nameOf(peer)
    return {
      peer: peerIdOf(peer),
      ...(name === undefined ? {} : { name }),
      incarnation: incarnationOf(member),
      voter: isVoter(configuration, member),
      leader: member === leader,
      self: member === group.self,
      addresses: addressesOf(peer)
    }
  })
}

export interface MemberSource {
  readonly access: { readonly isProvisional: boolean }
  readonly peers: { readonly addressesOf: (peer: string) => Multiaddr[] }
}

/** Returns the members as this node knows them, for a response to a peer. */
export function memberList ({ access, peers }: MemberSource, group: GroupHandle, names?: Names): MemberList {
  const { configurationIndex, configurationPending, term, leader } = group.status()
  return {
    clusterId: group.clusterId,
    configurationIndex,
    pending: configurationPending,
    term,
    provisional: access.isProvisional,
    ...(leader === undefined ? {} : { leader: peerPart(leader) }),
    members: viewMembers(group, peers.addressesOf, names).map(({ peer, name, incarnation, voter, addresses }) => {
      return { peer: peer.toString(), ...(name === undefined ? {} : { name }), incarnation, voter, addresses: addresses.map(String) }
    })
  }
}

type MemberFacts = Pick<ClusterStats,
  'state' | 'provisional' | 'otherGroups' | 'refused' | 'faultTolerance' | 'faults' | 'unreachable' | 'needsDecision' | 'connections' |
  'lacksOnlySpace'>

/** Returns the statistics of a member. `facts`: those that the group itself does not know. */
export function viewStats (group: GroupHandle, facts: MemberFacts): ClusterStats {
  const { state, provisional, otherGroups, refused, faultTolerance, faults = [], unreachable, needsDecision, connections } = facts
  const status = group.status()
  const stats = group.stats()
  // Without the policy, because clients that may read keys need not know who else may.
  const { voters, outgoing, learners, learnersNext } = status.configuration
  return {
    namespace: group.namespace,
    clusterId: hex(group.clusterId),
    state,
    term: status.term,
    ...(status.leader === undefined || state === 'failed' ? {} : { leader: peerOf(status.leader) }),
    commitIndex: status.commit,
    appliedIndex: status.applied,
    lastIndex: status.lastIndex,
    firstIndex: status.firstIndex,
    storedIndex: status.storedIndex,
    configuration: { voters, outgoing, learners, learnersNext },
    configurationIndex: status.configurationIndex,
    provisional,
    otherGroups,
    ...(faultTolerance === undefined ? {} : { faultTolerance }),
    ...(faults.length === 0 ? {} : { faults }),
    ...(facts.lacksOnlySpace === true ? { lacksOnlySpace: true } : {}),
    ...(unreachable === undefined ? {} : { unreachable }),
    ...(needsDecision === undefined ? {} : { needsDecision }),
    commandSet: commandSetOf(status.configuration),
    quiesced: status.quiesced,
    logBytes: stats.logBytes,
    proposals: stats.proposals,
    applyLatency: stats.applyLatency,
    applyLagMs: Math.round(group.applyLagMs),
    reads: stats.reads,
    elections: stats.elections,
    leaderChanges: stats.leaderChanges,
    snapshotsTaken: stats.snapshotsTaken,
    snapshotsInstalled: stats.snapshotsInstalled,
    ...stats.snapshotProgress > 0 ? { snapshotProgress: stats.snapshotProgress } : {},
    refused,
    strangers: stats.strangers,
    progress: status.progress.map(({ member, match, state, recentlyActive, needsSnapshot }) => {
      const catchUp = state === 'snapshot' || (needsSnapshot === true && recentlyActive) ? group.snapshotProgressOf(member) : undefined
      return { peer: peerOf(member), match, state, active: recentlyActive, ...catchUp === undefined ? {} : { catchUp } }
    }),
    connections
  }
}

/** Returns the round-trip times to the members that this node is connected to: see {@link ClusterStats.connections}. */
export function connectionsTo (
  configuration: Configuration, self: string, connections: Pick<ConnectionManager, 'getConnections'>
): ClusterStats['connections'] {
  const peers = new Set(allMembers(configuration).map(peerPart))
  peers.delete(self)
  return Object.fromEntries([...peers].flatMap(peer => {
    const open = connections.getConnections(peerIdOf(peer))
    return open.length === 0 ? [] : [[peer, open.find(({ rtt }) => rtt !== undefined)?.rtt ?? null]]
  }))
}

/** Returns those of the paths that connect two members through a relay. */
export function relayedLinks (configuration: Configuration, paths: readonly WeakPath[]): RelayedLink[] {
  const peers = new Set(allMembers(configuration).map(peerPart))
  return paths.flatMap(({ ends, relay, spares = [] }) => {
    return relay !== undefined && ends.every(end => peers.has(end)) ? [{ between: ends, relay, spares }] : []
  })
}

/** Returns the statistics of a member whose group has not formed yet. */
export function emptyStats (namespace: string, state: ClusterState): ClusterStats {
  return {
    namespace,
    clusterId: '',
    state,
    term: 0,
    commitIndex: 0,
    appliedIndex: 0,
    lastIndex: 0,
    firstIndex: 0,
    storedIndex: 0,
    configuration: { voters: [], outgoing: [], learners: [], learnersNext: [] },
    configurationIndex: 0,
    provisional: false,
    otherGroups: [],
    quiesced: false,
    logBytes: 0,
    proposals: 0,
    applyLatency: { counts: LATENCY_BOUNDS.map(() => 0).concat(0), sum: 0 },
    reads: 0,
    elections: 0,
    leaderChanges: 0,
    snapshotsTaken: 0,
    snapshotsInstalled: 0,
    refused: 0,
    strangers: 0,
    progress: [],
    connections: {}
  }
}
