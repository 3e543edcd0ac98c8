import { GrpcChannel } from './etcd-grpc.js'
import { readStatus, STATUS } from './etcd-messages.js'
import { ServerCluster } from './server-cluster.js'
import type { ServerKind } from './server-cluster.js'
import type { PeerProgram } from './peers.js'
import type { Timeouts } from './system.js'

/** Starts three etcd members, with fsync on, which is the default, and the same timeouts as raftmesh. */
export async function startEtcd (program: PeerProgram, timeouts: Timeouts): Promise<ServerCluster> {
  return await ServerCluster.start({
    name: 'etcd',
    sync: 'fdatasync of a log file for each batch of entries',
    program,
    argumentsOf: ({ name, client, peer, data }, all) => [
      '--name', name, '--data-dir', data, '--log-level', 'error', '--logger', 'zap',
      '--listen-client-urls', `http://${client}`, '--advertise-client-urls', `http://${client}`,
      '--listen-peer-urls', `http://${peer}`, '--initial-advertise-peer-urls', `http://${peer}`,
      '--initial-cluster', all.map(({ name, peer }) => `${name}=http://${peer}`).join(','),
      '--initial-cluster-state', 'new', '--initial-cluster-token', 'raftmesh-bench',
      '--heartbeat-interval', String(timeouts.heartbeat), '--election-timeout', String(timeouts.election),
      // With the default, etcd refuses writes after 2 GB, which is not enough for long runs.
      '--quota-backend-bytes', String(8 * 2 ** 30)
    ],
    findLeader
  })
}

/** Returns the leader if all members that respond agree on it. */
const findLeader: ServerKind['findLeader'] = async (members, all) => {
  const expected = all ? members.length : members.filter(({ process }) => process.running).length
  const answers = (await Promise.all(members.map(async member => {
    try {
      const channel = await GrpcChannel.open(member.client)
      try {
        return { member, ...readStatus(await channel.call(STATUS, new Uint8Array())) }
      } finally {
        channel.close()
      }
    } catch {
      return undefined // it is not ready yet, or was killed
    }
  }))).filter(answer => answer !== undefined)
  if (answers.length < expected || new Set(answers.map(({ leader }) => leader)).size !== 1) return undefined
  return answers.find(({ id, leader }) => leader !== 0n && id === leader)?.member
}
