import { multiaddr } from '@multiformats/multiaddr'
import { createNode } from '../../src/index.js'
import { keyOption } from '../support/key-option.js'
import type { Driver, RaftmeshTarget } from './driver.js'
import type { Client, RaftNode } from '../../src/index.js'

/** Uses raftmesh's client in a node without a data directory, like any program outside the group. */
export class RaftmeshDriver implements Driver {
  constructor (readonly node: RaftNode, readonly client: Client) {}

  static async open ({ addresses, namespace, encryptionKey }: RaftmeshTarget): Promise<RaftmeshDriver> {
    const node = await createNode({ bootstrap: [...addresses] })
    const client = node.raft.client(namespace, { peers: addresses.map(address => multiaddr(address)), ...keyOption(encryptionKey) })
    await client.barrier()
    return new RaftmeshDriver(node, client)
  }

  async put (key: string, value: Uint8Array): Promise<void> { await this.client.set(key, value) }

  async get (key: string): Promise<void> {
    if (await this.client.get(key) === undefined) throw new Error(`${key} was not found`)
  }

  async close (): Promise<void> {
    await this.client.close()
    await this.node.stop()
  }
}
