import { peerIdFromString } from '@libp2p/peer-id'
import { multiaddr } from '@multiformats/multiaddr'
import type { Connection, PeerId } from '@libp2p/interface'
import type { Multiaddr } from '@multiformats/multiaddr'

export const HOP_PROTOCOL = '/libp2p/circuit/relay/0.2.0/hop'
export const STOP_PROTOCOL = '/libp2p/circuit/relay/0.2.0/stop'
/** Maximum bytes of a message of these protocols. */
export const MAX_MESSAGE_BYTES = 8_192
/** Maximum number of circuits on one connection. yamux allows no more streams. */
export const MAX_CIRCUIT_STREAMS = 1_000
/** Time limit for one request to or from a relay, in ms. */
export const REQUEST_MS = 10_000

/** A relay, and an address of it that ends with its peer id. */
export interface RelayAddress { readonly peer: PeerId, readonly address: Multiaddr }

/** Returns the relay of an address such as `/ip4/…/p2p/<relay>/p2p-circuit/p2p/<peer>`, or undefined for any other address. */
export function relayOf (address: Multiaddr): RelayAddress | undefined {
  const parts = address.getComponents()
  const at = parts.findIndex(({ name }) => name === 'p2p-circuit')
  if (at < 1 || parts[at - 1].name !== 'p2p' || parts.length > at + 2 || (parts[at + 1]?.name ?? 'p2p') !== 'p2p') return undefined
  try {
    return { peer: peerIdFromString(parts[at - 1].value ?? ''), address: multiaddr(parts.slice(0, at)) }
  } catch {
    return undefined
  }
}

export const isDirect = (connection: Connection): boolean => connection.direct && connection.status === 'open'

/** Returns the newest direct connection. Older ones may have gone silent when one side changed its network. */
export function newestDirect (connections: readonly Connection[]): Connection | undefined { return connections.findLast(isDirect) }

/** Returns libp2p's components with some of them replaced. */
export function withComponents<T> (components: object, replaced: Record<string, unknown>): T {
  return Object.create(components, Object.fromEntries(Object.entries(replaced).map(([name, value]) => [name, { value }]))) as T
}
