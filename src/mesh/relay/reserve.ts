import { isPrivate, pbStream } from '@libp2p/utils'
import { CODE_P2P, multiaddr } from '@multiformats/multiaddr'
import { asError } from '../../errors.js'
import { isCircuit, isLoopback } from '../peers/addresses.js'
import { HOP_PROTOCOL, MAX_CIRCUIT_STREAMS, MAX_MESSAGE_BYTES } from './circuit.js'
import { HopMessage } from './pb/circuit.js'
import type { Connection } from '@libp2p/interface'
import type { Multiaddr } from '@multiformats/multiaddr'

/** Asks a relay for a reservation, and returns its response. libp2p's own client hides whether the reservation has limits. */
export async function requestReservation (connection: Connection, signal: AbortSignal): Promise<HopMessage> {
  const stream = await connection.newStream(HOP_PROTOCOL, { signal, maxOutboundStreams: MAX_CIRCUIT_STREAMS })
  try {
    const messages = pbStream(stream, { maxDataLength: MAX_MESSAGE_BYTES }).pb(HopMessage)
    await messages.write({ type: HopMessage.Type.RESERVE }, { signal })
    const response = await messages.read({ signal })
    await stream.close({ signal })
    return response
  } catch (error) {
    stream.abort(asError(error))
    throw error
  }
}

/**
 * Returns one or two addresses at which others can dial a relay, with its peer id. The address that this node has dialed comes first,
 * because a server in a cloud often knows only its private one. `announced`: the addresses that the relay names itself.
 */
export function relayAddresses (
  { direction, remoteAddr, remotePeer }: Pick<Connection, 'direction' | 'remoteAddr' | 'remotePeer'>, announced: readonly Uint8Array[]
): Multiaddr[] {
  const named = announced.flatMap(parse).filter(address => isLoopback(remoteAddr) || !isLoopback(address))
  const open = named.filter(address => !isPrivate(address))
  // The port of an inbound connection is not one on which the relay listens.
  const chosen = direction === 'inbound' ? [...open, ...named] : [remoteAddr, ...isPrivate(remoteAddr) ? open : []]
  const texts = chosen.map(address => `${address.decapsulateCode(CODE_P2P).toString()}/p2p/${remotePeer.toString()}`)
  return [...new Set(texts)].slice(0, 2).map(text => multiaddr(text))
}

/** Leaves out an address that this version cannot parse, or that leads through another relay. */
function parse (bytes: Uint8Array): Multiaddr[] {
  try {
    const address = multiaddr(bytes)
    return bytes.length === 0 || isCircuit(address) ? [] : [address]
  } catch {
    return []
  }
}
