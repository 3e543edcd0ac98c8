import { askServer, callServer, ServerCluster } from './server-cluster.js'
import type { HttpApi } from '../support/http-load.js'
import type { Tls } from '../support/secrets.js'
import type { ServerKind, ServerMember, ServerPlan } from './server-cluster.js'
import type { PeerProgram } from './peers.js'
import type { Timeouts } from './system.js'

export const base64 = (data: string | Uint8Array): string => Buffer.from(data).toString('base64')

export const etcdUrl = (address: string, tls: Tls | undefined): string => `${tls === undefined ? 'http' : 'https'}://${address}`

type Addresses = Pick<ServerPlan, 'client' | 'monitor'>

/** Calls the JSON gateway of etcd's members. */
export class EtcdGateway {
  /** With TLS on a shared port, etcd serves gRPC through Go's slower HTTP server. etcd recommends separate ports, which it has since 3.5.8. */
  readonly hasOwnPort: boolean

  constructor ({ version }: PeerProgram, private readonly tls?: Tls) {
    this.hasOwnPort = tls !== undefined && version.localeCompare('3.5.8', 'en', { numeric: true }) >= 0
  }

  url ({ client, monitor }: Addresses): string { return etcdUrl(this.hasOwnPort ? monitor : client, this.tls) }

  /** Throws unless the status is 2xx. */
  async post<T> (member: Addresses, path: string, body: object): Promise<T> {
    return JSON.parse(await callServer(`${this.url(member)}/v3/${path}`, { method: 'POST', body: JSON.stringify(body), ca: this.tls?.cert })) as T
  }

  /** Like `post`, but returns undefined if the member is not ready yet, or was killed. */
  async ask<T> (member: Addresses, path: string, body: object): Promise<T | undefined> {
    return await askServer<T>(`${this.url(member)}/v3/${path}`, { method: 'POST', body: JSON.stringify(body), ca: this.tls?.cert })
  }

  async metrics (member: Addresses): Promise<string> { return await callServer(`${this.url(member)}/metrics`, { ca: this.tls?.cert }) }
}

/** etcd's JSON gateway. It responds with 200 also if a key does not exist. */
export const ETCD_HTTP: HttpApi = {
  write: { method: 'POST', value: 'base64', request: key => ['/v3/kv/put', `{"key":"${base64(key)}","value":"`, '"}'] },
  read: { method: 'POST', request: key => ['/v3/kv/range', JSON.stringify({ key: base64(key) })], expected: '"kvs"' }
}

/** `leader` is absent if there is none. */
interface Status { readonly header: { readonly member_id: string }, readonly leader?: string }

/** Starts three etcd members, with fsync on, which is the default, and the same timeouts as raftmesh. */
export async function startEtcd (program: PeerProgram, timeouts: Timeouts, tls?: Tls): Promise<ServerCluster> {
  return await ServerCluster.start(etcdKind(program, timeouts, { tls }))
}

interface EtcdOptions {
  readonly tls?: Tls
  /** Returns the address at which the other members reach the one with this number. */
  readonly announced?: (plan: ServerPlan, i: number) => string
}

export function etcdKind (program: PeerProgram, timeouts: Timeouts, { tls, announced = ({ peer }) => peer }: EtcdOptions = {}): ServerKind {
  const gateway = new EtcdGateway(program, tls)
  const url = (address: string): string => etcdUrl(address, tls)
  return {
    name: 'etcd',
    sync: 'fdatasync of a log file for each batch of entries',
    program,
    tls,
    argumentsOf: ({ name, client, peer, monitor, data }, all) => [
      '--name', name, '--data-dir', data, '--log-level', 'error', '--logger', 'zap',
      '--listen-client-urls', url(client), '--advertise-client-urls', url(client),
      ...gateway.hasOwnPort ? ['--listen-client-http-urls', url(monitor)] : [],
      ...tls === undefined ? [] : tlsArguments(tls),
      '--listen-peer-urls', url(peer),
      '--initial-advertise-peer-urls', url(all.map(announced)[all.findIndex(plan => plan.name === name)]),
      '--initial-cluster', all.map((plan, i) => `${plan.name}=${url(announced(plan, i))}`).join(','),
      '--initial-cluster-state', 'new', '--initial-cluster-token', 'raftmesh-bench',
      '--heartbeat-interval', String(timeouts.heartbeat), '--election-timeout', String(timeouts.election),
      // With the default, etcd refuses writes after 2 GB, which is not enough for long runs.
      '--quota-backend-bytes', String(8 * 2 ** 30)
    ],
    findLeader: async (members, all) => await findLeader(gateway, members, all)
  }
}

/** Peers check each other's certificate. Clients have none, because wrk cannot send one. */
function tlsArguments ({ certFile, keyFile }: Tls): string[] {
  return [
    '--cert-file', certFile, '--key-file', keyFile,
    '--peer-cert-file', certFile, '--peer-key-file', keyFile, '--peer-trusted-ca-file', certFile, '--peer-client-cert-auth'
  ]
}

/** Returns the leader if all members that respond agree on it. */
async function findLeader (gateway: EtcdGateway, members: readonly ServerMember[], all: boolean): Promise<ServerMember | undefined> {
  const expected = all ? members.length : members.filter(({ process }) => process.running).length
  const answers = (await Promise.all(members.map(async member => {
    const status = await gateway.ask<Status>(member, 'maintenance/status', {})
    return status === undefined ? undefined : { member, id: status.header.member_id, leader: status.leader }
  }))).filter(answer => answer !== undefined)
  if (answers.length < expected || new Set(answers.map(({ leader }) => leader)).size !== 1) return undefined
  return answers.find(({ id, leader }) => id === leader)?.member
}
