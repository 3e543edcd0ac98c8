import type { Connection } from '@libp2p/interface'

export const HOP_PROTOCOL = '/libp2p/circuit/relay/0.2.0/hop'
export const STOP_PROTOCOL = '/libp2p/circuit/relay/0.2.0/stop'
/** Maximum bytes of a message of these protocols. */
export const MAX_MESSAGE_BYTES = 8_192
/** Maximum number of circuits on one connection. yamux allows no more streams. */
export const MAX_CIRCUIT_STREAMS = 1_000
/** Time limit for one request to or from a relay, in ms. */
export const REQUEST_MS = 10_000

export const isDirect = (connection: Connection): boolean => connection.direct && connection.status === 'open'

/** Returns the newest direct connection. Older ones may have gone silent when one side changed its network. */
export function newestDirect (connections: readonly Connection[]): Connection | undefined { return connections.findLast(isDirect) }

/** Returns libp2p's components with some of them replaced. */
export function withComponents<T> (components: object, replaced: Record<string, unknown>): T {
  return Object.create(components, Object.fromEntries(Object.entries(replaced).map(([name, value]) => [name, { value }]))) as T
}
