import { asError } from '../../errors.js'
import type { Connection, NewStreamOptions } from '@libp2p/interface'

/**
 * No node handles this protocol. The refusal is the cheapest response that every implementation of libp2p gives: a ping writes to the peer
 * store on both sides, and counts against a limit of two streams.
 */
const PROBE_PROTOCOL = '/raft/probe/1.0.0'

/** Resolves with true when the peer has responded, and with false when the connection has closed or `signal` aborts. */
export async function probe (connection: Connection, signal: AbortSignal): Promise<boolean> {
  return await supports(connection, PROBE_PROTOCOL, signal) !== undefined
}

/** Resolves with whether the peer handles a protocol. Undefined if the connection has closed or `signal` aborts. */
export async function supports (connection: Connection, protocol: string, signal: AbortSignal): Promise<boolean | undefined> {
  return await negotiate(connection, protocol, { signal, runOnLimitedConnection: true }).catch(() => undefined)
}

/** Opens a stream and aborts it. Resolves with whether the peer handles the protocol. Rejects if the peer does not respond. */
export async function negotiate (connection: Connection, protocol: string, options: NewStreamOptions): Promise<boolean> {
  try {
    (await connection.newStream(protocol, options)).abort(new Error('only a probe'))
    return true
  } catch (error) {
    if (asError(error).name === 'UnsupportedProtocolError') return false
    throw error
  }
}
