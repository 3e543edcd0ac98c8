import type { Multiaddr } from '@multiformats/multiaddr'

const RELAY = /\/p2p\/(\w+)\/p2p-circuit(?:\/|$)/

/** Returns the peer id of the relay that carries all these connections. Undefined if one is direct, or if they use several relays. */
export function soleRelay (connections: ReadonlyArray<{ readonly remoteAddr: Multiaddr }>): string | undefined {
  const relays = new Set(connections.map(({ remoteAddr }) => RELAY.exec(remoteAddr.toString())?.[1]))
  return relays.size === 1 ? [...relays][0] : undefined
}
