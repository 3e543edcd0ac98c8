import { multiaddr } from '@multiformats/multiaddr'
import { createNode } from '../../src/index.js'
import { RaftmeshDriver } from './raftmesh-driver.js'
import { keyOption } from '../support/key-option.js'
import type { Driver, GroupsTarget } from './driver.js'

/** Number of clients that look for their leader at the same time. */
const OPEN_CONCURRENCY = 16

/** Returns a driver that uses many namespaces in turn. Their clients share one node without a data directory. */
export async function openGroups ({ addresses, namespaces, encryptionKey }: GroupsTarget): Promise<Driver> {
  const node = await createNode({ bootstrap: [...addresses] })
  const peers = addresses.map(address => multiaddr(address))
  const drivers = namespaces.map(namespace => new RaftmeshDriver(node, node.raft.client(namespace, { peers, ...keyOption(encryptionKey) })))
  for (let i = 0; i < drivers.length; i += OPEN_CONCURRENCY) {
    await Promise.all(drivers.slice(i, i + OPEN_CONCURRENCY).map(async ({ client }) => await client.barrier()))
  }
  let turn = 0
  const next = (): Driver => drivers[turn++ % drivers.length]
  return {
    put: async (key, value) => { await next().put(key, value) },
    get: async key => { await next().get(key) },
    close: async () => { await node.stop() }
  }
}
