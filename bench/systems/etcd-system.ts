import { askServer, ServerCluster } from './server-cluster.js'
import type { HttpApi } from '../support/http-load.js'
import type { ServerKind, ServerPlan } from './server-cluster.js'
import type { PeerProgram } from './peers.js'
import type { Timeouts } from './system.js'

export const base64 = (data: string | Uint8Array): string => Buffer.from(data).toString('base64')

/** Calls etcd's JSON gateway. Throws unless the status is 2xx. */
export async function post<T> (address: string, path: string, body: object): Promise<T> {
  const response = await fetch(`http://${address}/v3/${path}`, { method: 'POST', body: JSON.stringify(body) })
  if (!response.ok) throw new Error(`etcd has responded to ${path} with ${response.status}: ${await response.text()}`)
  return await response.json() as T
}

/** etcd's JSON gateway. It responds with 200 also if a key does not exist. */
export const ETCD_HTTP: HttpApi = {
  write: { method: 'POST', request: (key, value) => ['/v3/kv/put', JSON.stringify({ key: base64(key), value: base64(value) })] },
  read: { method: 'POST', request: key => ['/v3/kv/range', JSON.stringify({ key: base64(key) })], expected: '"kvs"' }
}

/** `leader` is absent if there is none. */
interface Status { readonly header: { readonly member_id: string }, readonly leader?: string }

/** Starts three etcd members, with fsync on, which is the default, and the same timeouts as raftmesh. */
export async function startEtcd (program: PeerProgram, timeouts: Timeouts): Promise<ServerCluster> {
  return await ServerCluster.start(etcdKind(program, timeouts))
}

/** `announced` returns the address at which the other members reach the one with this number. */
export function etcdKind (
  program: PeerProgram, timeouts: Timeouts, announced: (plan: ServerPlan, i: number) => string = ({ peer }) => peer
): ServerKind {
  return {
    name: 'etcd',
    sync: 'fdatasync of a log file for each batch of entries',
    program,
    argumentsOf: ({ name, client, peer, data }, all) => [
      '--name', name, '--data-dir', data, '--log-level', 'error', '--logger', 'zap',
      '--listen-client-urls', `http://${client}`, '--advertise-client-urls', `http://${client}`,
      '--listen-peer-urls', `http://${peer}`,
      '--initial-advertise-peer-urls', `http://${all.map(announced)[all.findIndex(plan => plan.name === name)]}`,
      '--initial-cluster', all.map((plan, i) => `${plan.name}=http://${announced(plan, i)}`).join(','),
      '--initial-cluster-state', 'new', '--initial-cluster-token', 'raftmesh-bench',
      '--heartbeat-interval', String(timeouts.heartbeat), '--election-timeout', String(timeouts.election),
      // With the default, etcd refuses writes after 2 GB, which is not enough for long runs.
      '--quota-backend-bytes', String(8 * 2 ** 30)
    ],
    findLeader
  }
}

/** Returns the leader if all members that respond agree on it. */
const findLeader: ServerKind['findLeader'] = async (members, all) => {
  const expected = all ? members.length : members.filter(({ process }) => process.running).length
  const answers = (await Promise.all(members.map(async member => {
    const status = await askServer<Status>(`http://${member.client}/v3/maintenance/status`, { method: 'POST', body: '{}' })
    return status === undefined ? undefined : { member, id: status.header.member_id, leader: status.leader }
  }))).filter(answer => answer !== undefined)
  if (answers.length < expected || new Set(answers.map(({ leader }) => leader)).size !== 1) return undefined
  return answers.find(({ id, leader }) => id === leader)?.member
}
