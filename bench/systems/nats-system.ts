import { readFile, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { sourcePath } from '../support/source-path.js'
import { askServer, ServerCluster } from './server-cluster.js'
import type { Tls } from '../support/secrets.js'
import type { ServerKind } from './server-cluster.js'
import type { PeerProgram } from './peers.js'

/** The part of the response to `/jsz` that tells whether JetStream is ready. */
interface JetStreamStatus {
  readonly config?: { readonly sync_always?: boolean }
  readonly meta_cluster?: { readonly leader?: string, readonly replicas?: ReadonlyArray<{ readonly current: boolean }> }
}

const CONFIG = sourcePath('peers/nats/server.conf')

/** Starts three NATS servers with JetStream and `sync_interval: always`. NATS has no settings for the timeouts of Raft. */
export async function startNats (program: PeerProgram, tls?: Tls): Promise<ServerCluster> {
  const config = tls === undefined ? CONFIG : await writeTlsConfig(tls)
  const port = (address: string): string => new URL(`nats://${address}`).port
  return await ServerCluster.start({
    name: 'nats',
    sync: 'sync_interval: always',
    program,
    tls,
    argumentsOf: ({ name, client, peer, monitor, data }, all) => [
      '--config', config, '--name', name, '--store_dir', data,
      '--addr', '127.0.0.1', '--port', port(client), '--http_port', port(monitor),
      '--cluster_name', 'raftmesh-bench', '--cluster', `nats://${peer}`, '--routes', all.map(({ peer }) => `nats://${peer}`).join(',')
    ],
    findLeader
  })
}

/** Writes the settings beside the certificate, and returns their path. NATS has no flags for TLS between its servers. */
async function writeTlsConfig ({ certFile, keyFile }: Tls): Promise<string> {
  const path = join(dirname(certFile), 'nats.conf')
  const tls = `tls ${JSON.stringify({ cert_file: certFile, key_file: keyFile, ca_file: certFile })}`
  await writeFile(path, `${await readFile(CONFIG, 'utf8')}\n${tls}\ncluster {\n${tls}\n}\n`)
  return path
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
