import { sourcePath } from '../support/source-path.js'
import { askServer, ServerCluster } from './server-cluster.js'
import type { ServerKind } from './server-cluster.js'
import type { PeerProgram } from './peers.js'

/** The part of the response to `/jsz` that tells whether JetStream is ready. */
interface JetStreamStatus {
  readonly config?: { readonly sync_always?: boolean }
  readonly meta_cluster?: { readonly leader?: string, readonly replicas?: ReadonlyArray<{ readonly current: boolean }> }
}

/** Starts three NATS servers with JetStream and `sync_interval: always`. NATS has no settings for the timeouts of Raft. */
export async function startNats (program: PeerProgram): Promise<ServerCluster> {
  const port = (address: string): string => new URL(`nats://${address}`).port
  return await ServerCluster.start({
    name: 'nats',
    sync: 'sync_interval: always',
    program,
    argumentsOf: ({ name, client, peer, monitor, data }, all) => [
      '--config', sourcePath('peers/nats/server.conf'), '--name', name, '--store_dir', data,
      '--addr', '127.0.0.1', '--port', port(client), '--http_port', port(monitor),
      '--cluster_name', 'raftmesh-bench', '--cluster', `nats://${peer}`, '--routes', all.map(({ peer }) => `nats://${peer}`).join(',')
    ],
    findLeader
  })
}

/** Returns the server that places new buckets, once it knows all others. Each bucket has a leader of its own. */
const findLeader: ServerKind['findLeader'] = async members => {
  for (const member of members) {
    const { config, meta_cluster: meta } = await askServer<JetStreamStatus>(`http://${member.monitor}/jsz`) ?? {}
    if (meta?.leader !== member.process.name || meta.replicas?.filter(({ current }) => current).length !== members.length - 1) continue
    if (config?.sync_always !== true) throw new Error('nats-server does not sync each write: use version 2.10 or later')
    return member
  }
  return undefined
}
