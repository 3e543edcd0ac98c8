import { isLinkLocal, isNetworkAddress } from '@libp2p/utils'
import { isCircuit, isLoopback, parseAddresses } from './addresses.js'
import { dropOldest } from '../../base/drop-oldest.js'
import type { Connection } from '@libp2p/interface'
import type { Multiaddr } from '@multiformats/multiaddr'

/** Maximum number of observed addresses of one peer. */
export const MAX_OBSERVED = 4
/** Maximum number of peers with observed addresses. */
const MAX_PEERS = 4_096
/** Unspecified, multicast, reserved and IPv4-mapped addresses. No peer connects from one. */
const NO_HOST = /^\/ip4\/(0|22[4-9]|2[3-5]\d)\.|^\/ip6\/(::|ff\w\w:)/

/**
 * Returns an address of a peer that its connection shows, and that the peer does not announce. For a peer that has dialled this node, it is
 * the IP address that it came from, with the port on which it listens. For a peer that this node has dialled, it is the one that worked.
 */
export function observe (connection: Pick<Connection, 'direction' | 'remoteAddr'>, announced: readonly Multiaddr[]): Multiaddr | undefined {
  const seen = tcpEnd(connection.remoteAddr)
  const own = announced.filter(address => !isLoopback(address)).flatMap(address => tcpEnd(address) ?? [])
  if (seen === undefined) return undefined
  if (connection.direction === 'outbound') {
    return own.some(({ host, port }) => host === seen.host && port === seen.port) ? undefined : parseObserved(`${seen.host}${seen.port}`)
  }
  if (own.some(({ host }) => host === seen.host)) return undefined
  const listener = own.find(({ family }) => family === seen.family) ?? own.at(0)
  return listener === undefined ? undefined : parseObserved(`${seen.host}${listener.port}`)
}

/** Parses an observed address. Accepts only a TCP port at the IP address of another machine. */
export function parseObserved (text: string | undefined): Multiaddr | undefined {
  const [address] = text !== undefined && /^\/ip[46]\/[\da-f.:]{2,45}\/tcp\/[1-9]\d{0,4}$/.test(text) ? parseAddresses([text]) : []
  if (address === undefined || !isNetworkAddress(address)) return undefined
  return isLoopback(address) || isLinkLocal(address) || NO_HOST.test(address.toString()) ? undefined : address
}

/** Splits a plain TCP address into the texts of its host and its port. */
function tcpEnd (address: Multiaddr): { family: string, host: string, port: string } | undefined {
  const [, host, family, port] = /^(\/(ip[46]|dns[46]?)\/[^/]+)(\/tcp\/\d+)(?:\/p2p\/\w+)?$/.exec(address.toString()) ?? []
  return host === undefined || isCircuit(address) ? undefined : { family, host, port }
}

/**
 * Keeps the addresses at which peers were observed, one for each observer. They stay in memory and out of libp2p's peer store, which would
 * pass on the reports of other nodes in the DHT.
 */
export class ObservedAddresses {
  readonly #byPeer = new Map<string, Map<string, Multiaddr>>()

  /** Replaces the address that `observer` has reported for `peer`. */
  set (peer: string, observer: string, address: Multiaddr | undefined): void {
    const reports = this.#byPeer.get(peer) ?? new Map<string, Multiaddr>()
    this.#byPeer.delete(peer)
    reports.delete(observer)
    if (address !== undefined) reports.set(observer, address)
    dropOldest(reports, MAX_OBSERVED)
    if (reports.size > 0) this.#byPeer.set(peer, reports)
    dropOldest(this.#byPeer, MAX_PEERS)
  }

  by (observer: string, peer: string): Multiaddr | undefined { return this.#byPeer.get(peer)?.get(observer) }

  /** Returns the addresses of a peer, the newest first. */
  of (peer: string): Multiaddr[] { return [...this.#byPeer.get(peer)?.values() ?? []].reverse() }
}
