import { RaftMeshError } from '../errors.js'
import { peerTimeout } from '../requests/protocol/requests.js'
import { oneNodeClient } from './one-node-client.js'
import type { Client } from '../api/api.js'
import type { CommandPort } from '../requests/protocol/requests.js'
import type { ClientInit, ReachedNode } from './reached-node.js'

/**
 * Returns a client whose requests the node passes on with its own rights: to a name of its pool, or for the empty name, to the directory.
 * Undefined if the node does not: the command is not its operator, or it is in no such pool.
 *
 * @throws UnknownNamespaceError if the pool has no such name
 */
export async function passedClient (node: ReachedNode, pool: string, name: string, init: ClientInit): Promise<Client | undefined> {
  const direct = node.asOperator
  if (direct === undefined) return undefined
  const port: CommandPort = {
    request: async (peer, body, options) => {
      return await direct.port.request(peer, body.namespace === '' ? body : { ...body, namespace: pool, passTo: name }, options)
    }
  }
  const namespace = name === '' ? pool : `${pool}/${name}`
  const { encryptionKey: keys, timeoutMs, signal } = init
  const [empty, limits] = [{ namespace, forwarded: false, timeoutMs: peerTimeout(timeoutMs) }, { keys, timeoutMs, signal }]
  try {
    await port.request(node.peerId, empty, limits)
  } catch (error) {
    if (error instanceof RaftMeshError) return undefined
    throw error
  }
  // A client would search for an unknown name until its timeout.
  if (name !== '') await port.request(node.peerId, { ...empty, exchangePeers: {} }, limits)
  return oneNodeClient({ ...direct, port }, namespace, init)
}
