import { EncryptionKeyError, ForeignClusterError, RaftMeshError, UnknownNamespaceError } from '../errors.js'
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
  const port = passingPort(direct.port, pool, name)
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

/** Returns the port for a name of which the node has a copy. The node passes the requests on once that copy has moved or is deleted. */
export function copyPort (direct: CommandPort, pool: string, name: string): CommandPort {
  const passing = passingPort(direct, pool, name)
  const request: CommandPort['request'] = async (...call) => await direct.request(...call).catch(async (refusal: unknown) => {
    if (!(refusal instanceof UnknownNamespaceError || refusal instanceof ForeignClusterError)) throw refusal
    return await passing.request(...call).catch((error: unknown) => {
      // The name has a key of its own, or is in no pool.
      throw error instanceof EncryptionKeyError || error instanceof UnknownNamespaceError ? refusal : error
    })
  })
  return { request }
}

function passingPort (port: CommandPort, pool: string, name: string): CommandPort {
  return {
    request: async (peer, body, options) => {
      return await port.request(peer, body.namespace === '' ? body : { ...body, namespace: pool, passTo: name }, options)
    }
  }
}
