import { isIPv4, isIPv6 } from 'node:net'
import { peerIdFromString } from '@libp2p/peer-id'
import { isMultiaddr, multiaddr } from '@multiformats/multiaddr'
import { describe, quote } from '../base/arguments.js'
import { InvalidArgumentError, messageOf } from '../errors.js'
import type { Multiaddr } from '@multiformats/multiaddr'

/**
 * Parses an address that a user gave: a multiaddr, or `host:port` with an optional `/p2p/<peer id>`. `what`: name of the option.
 *
 * @throws InvalidArgumentError
 */
export function checkAddress (address: unknown, what: string): Multiaddr {
  try {
    const text = typeof address === 'string' ? address.trim() : undefined
    const parsed = multiaddr(text === undefined ? address as Multiaddr : text.startsWith('/') ? text : fromHostAndPort(text))
    if (parsed.getComponents().length === 0) throw new InvalidArgumentError('it is empty')
    const peer = parsed.getComponents().findLast(({ name }) => name === 'p2p')?.value
    if (peer !== undefined) peerIdFromString(peer)
    return parsed
  } catch (cause) {
    throw new InvalidArgumentError(`${what}: ${describeAddress(isMultiaddr(address) ? address.toString() : address)} is not a multiaddr ` +
      `or host:port (${messageOf(cause)}). Write an address such as node1:4001, 10.0.0.7:4001, [::1]:4001 or /ip4/10.0.0.7/tcp/4001`)
  }
}

/**
 * Like {@link checkAddress} for a list. Returns the multiaddrs as text.
 *
 * @throws InvalidArgumentError
 */
export function checkAddresses (addresses: unknown, what: string): string[] {
  if (!Array.isArray(addresses)) throw new InvalidArgumentError(`${what} must be an array of multiaddrs, got ${describe(addresses)}`)
  return addresses.map(address => checkAddress(address, what).toString())
}

/** Matches a multiaddr, a text with a port, a dotted host name, an IPv6 address, or a peer id, even with a mistake. */
const LIKE_ADDRESS =
  /^\/[a-z\d-]+\/|\/(?:tcp|p2p)\/|:\d+(?:$|[/,])|^[a-z\d-]+(?:\.[a-z\d-]+)+(?:$|:)|^\[?[\da-f]{0,4}:|D3Koo|^16Uiu|^Qm\w{40}/

/** Describes a wrong address or peer id. A long text that resembles neither may be a secret, and is not shown. */
export function describeAddress (value: unknown): string {
  return typeof value === 'string' && LIKE_ADDRESS.test(value.trim()) ? quote(value) : describe(value)
}

function fromHostAndPort (text: string): string {
  if (text === '') return text
  if (text.includes('://')) throw new InvalidArgumentError('it is a URL')
  if (text.includes(',')) throw new InvalidArgumentError('it is a list: give each address on its own')
  const [, host, port, peer = ''] = /^([^/]*):(\d+)(\/p2p\/.*)?$/.exec(text) ?? []
  if (host === undefined) throw new InvalidArgumentError('it does not end with a port')
  if (Number(port) > 65_535) throw new InvalidArgumentError('the highest port is 65535')
  return `${fromHost(host)}/tcp/${Number(port)}${peer}`
}

function fromHost (host: string): string {
  if (isIPv4(host)) return `/ip4/${host}`
  const [, ip6 = '', zone] = /^\[([^%]*)(?:%(.+))?\]$/.exec(host) ?? []
  if (isIPv6(ip6)) return `${zone === undefined ? '' : `/ip6zone/${zone}`}/ip6/${ip6}`
  if (host === '') throw new InvalidArgumentError('it has no host; 0.0.0.0 stands for all networks of this machine')
  if (host.includes(':') && !host.startsWith('[')) throw new InvalidArgumentError('an IPv6 address needs square brackets')
  // A name never ends with a number. The resolver would read 10.0.7 as 10.0.0.7, and 010.0.0.7 as 8.0.0.7.
  if (!/^[\w-]+(\.[\w-]+)*\.?$/.test(host) || /(^|\.)\d+\.?$/.test(host)) {
    throw new InvalidArgumentError(`${host} is neither an IP address nor a host name`)
  }
  return `/dns/${host}`
}
