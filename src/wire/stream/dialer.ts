import type { Connection, PeerId, Stream } from '@libp2p/interface'

interface OpenOptions { readonly signal?: AbortSignal, readonly runOnLimitedConnection?: boolean }

/** Opens connections and streams to peers. libp2p's connection manager is one. */
export interface Dialer {
  /** Returns the connections to a peer. */
  readonly getConnections: (peer: PeerId) => Connection[]
  /** Connects to a peer, unless it is connected already. */
  readonly openConnection: (peer: PeerId, options?: OpenOptions) => Promise<Connection>
  /** Opens a stream, and connects to the peer first if necessary. */
  readonly openStream: (peer: PeerId, protocol: string, options?: OpenOptions) => Promise<Stream>
}

/** Returns the connections that are open and not limited by a relay. Direct ones come first, and then the newest. */
export function usableConnections (connections: readonly Connection[], runOnLimitedConnection = false): Connection[] {
  return connections.filter(({ status, limits }) => status === 'open' && (limits === undefined || runOnLimitedConnection))
    .sort((a, b) => Number(b.direct) - Number(a.direct) || b.timeline.open - a.timeline.open)
}
