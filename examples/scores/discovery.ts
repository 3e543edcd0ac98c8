import { once } from 'node:events'
import { get as httpGet } from 'node:http'
import { get as httpsGet } from 'node:https'
import { json } from 'node:stream/consumers'
import { TLSSocket } from 'node:tls'
import { multiaddr } from '@multiformats/multiaddr'
import { z } from 'zod'
import { InvalidArgumentError } from 'raftmesh'
import { publicKeyOf } from './identity.js'
import { peerOfCertificate } from './tls.js'
import type { IncomingMessage } from 'node:http'
import type { PeerId } from '@libp2p/interface'
import type { Multiaddr } from '@multiformats/multiaddr'
import type { Credentials } from './tls.js'

const nodeInfo = z.object({ raftAddrs: z.array(z.string()) })

/**
 * Asks a node that should join for its Raft addresses. Over HTTPS, this node presents its own certificate.
 *
 * @throws InvalidArgumentError if the node at `httpAddr` is not `peer`
 */
export async function discoverAddresses (httpAddr: string, peer: PeerId, credentials: Credentials, signal: AbortSignal): Promise<Multiaddr[]> {
  const otherKey = new InvalidArgumentError(`The node at ${httpAddr} has another public key than ${publicKeyOf(peer)}`)
  const url = new URL('/api/cluster/node', httpAddr)
  // No authority has signed the certificate of a node, so its key is checked below. The request contains nothing secret.
  const request = url.protocol === 'https:'
    ? httpsGet(url, { ...credentials, rejectUnauthorized: false, agent: false, signal })
    : httpGet(url, { agent: false, signal })
  try {
    const [response] = await once(request, 'response') as [IncomingMessage]
    const { socket } = response
    // `authorized`: a proxy in front of the node, with a certificate from an authority.
    if (socket instanceof TLSSocket && !socket.authorized && peerOfCertificate(socket.getPeerX509Certificate())?.equals(peer) !== true) throw otherKey
    if (response.statusCode !== 200) throw new Error(`it responded with status ${response.statusCode}`)
    const addresses = nodeInfo.parse(await json(response)).raftAddrs.filter(address => address.endsWith(`/p2p/${peer.toString()}`))
    if (addresses.length === 0) throw otherKey
    return addresses.map(address => multiaddr(address))
  } finally {
    request.destroy()
  }
}
