import { isLoopback } from './addresses.js'
import { listFirst } from '../../base/list-first.js'
import type { PeerId } from '@libp2p/interface'
import type { Multiaddr } from '@multiformats/multiaddr'

/** Maximum number of nodes that a message names. */
const MAX_NAMED = 4

interface NamedNode { readonly peer: PeerId | string, readonly name?: string | undefined, readonly addresses: readonly Multiaddr[] }

/** Returns the address of a node that tells people most, without the peer id at its end. */
export function mainAddress ({ peer, addresses }: NamedNode): string | undefined {
  const address = addresses.find(address => !isLoopback(address)) ?? addresses.at(0)
  return address?.toString().replace(`/p2p/${peer.toString()}`, '')
}

/** Returns a node for a line of a log: `web-1 (/ip4/10.0.0.7/tcp/4001/p2p/12D3KooW…)`, or only its peer id if it has no name. */
export function describeNode (node: NamedNode): string {
  const peer = node.peer.toString()
  if (node.name === undefined) return peer
  const address = mainAddress(node)
  return `${node.name} (${address === undefined ? peer : `${address}/p2p/${peer}`})`
}

/** Returns the first few of these peers for a message, and the number of the others. */
export function listNodes (peers: readonly string[], describe: (peer: string) => string): string {
  return listFirst(peers.slice(0, MAX_NAMED).map(peer => describe(peer)), MAX_NAMED, ' and ', peers.length)
}
