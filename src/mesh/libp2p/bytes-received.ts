import type { Connection } from '@libp2p/interface'

/** Returns the number of bytes that a TCP connection has received. Undefined for other transports, or if libp2p's objects have changed. */
export function bytesReceived (connection: Connection): number | undefined {
  return (connection as { maConn?: { socket?: { bytesRead?: number } } }).maConn?.socket?.bytesRead
}
