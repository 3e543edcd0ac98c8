import { connectIfLeader } from './hashicorp-driver.js'
import { ServerCluster } from './server-cluster.js'
import type { ServerKind } from './server-cluster.js'
import type { PeerProgram } from './peers.js'
import type { System, Timeouts } from './system.js'

/** Starts three members of a small store on HashiCorp Raft, with the same election timeout as raftmesh. */
export async function startHashicorp (program: PeerProgram, { election }: Timeouts): Promise<System> {
  return await ServerCluster.start({
    name: 'hashicorp-raft',
    sync: 'two fdatasyncs of BoltDB for each batch of entries',
    program,
    argumentsOf: ({ name, client, data }, all) => [
      '-id', name, '-data', data, '-client', client, '-peers', all.map(({ name, peer }) => `${name}=${peer}`).join(','),
      '-heartbeat', `${election}ms`, '-election', `${election}ms`
    ],
    findLeader
  })
}

const findLeader: ServerKind['findLeader'] = async members => {
  for (const member of members) {
    const connection = await connectIfLeader(member.client)
    connection?.close()
    if (connection !== undefined) return member
  }
  return undefined
}
