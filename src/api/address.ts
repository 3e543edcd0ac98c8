import { isIPv4, isIPv6 } from 'node:net'
import { peerIdFromString } from '@libp2p/peer-id'
import { isMultiaddr, multiaddr } from '@multiformats/multiaddr'
import { describe, quote } from '../base/arguments.js'
import { InvalidArgumentError, messageOf } from '../errors.js'
import { HIDDEN } from '../secrets.js'
import type { Multiaddr } from '@multiformats/multiaddr'

/**
 * Parses an address that a user gave: a multiaddr, or `host:port` with an optional `/p2p/<peer id>`. `what`: name of the option.
 *
 * @throws InvalidArgumentError
 */
export function checkAddress (address: unknown, what: string): Multiaddr {
  const given = isMultiaddr(address) ? address.toString() : address
  try {
    // First, because the errors of the parsers quote parts of the text.
    if (mayHavePassword(given)) throw new InvalidArgumentError('it has a user, a password or parameters: leave them out')
    const text = typeof address === 'string' ? address.trim() : undefined
    const parsed = multiaddr(text === undefined ? address as Multiaddr : text.startsWith('/') ? text : fromHostAndPort(text))
    if (parsed.getComponents().length === 0) throw new InvalidArgumentError('it is empty')
    checkHosts(parsed)
    const peer = parsed.getComponents().findLast(({ name }) => name === 'p2p')?.value
    if (peer !== undefined) peerIdFromString(peer)
    return parsed
  } catch (cause) {
    throw new InvalidArgumentError(`${what}: ${describeAddress(given)} is not a multiaddr ` +
      `or host:port (${messageOf(cause)}). Write an address such as node1:4001, 10.0.0.7:4001, [::1]:4001 or /ip4/10.0.0.7/tcp/4001`)
  }
}

/**
 * Like {@link checkAddress} for a list. Returns the multiaddrs as text.
 *
 * @throws InvalidArgumentError
 */
export function checkAddresses (addresses: unknown, what: string): string[] {
  if (!Array.isArray(addresses)) {
    throw new InvalidArgumentError(`${what} must be an array of multiaddrs, got ${describeAddress(addresses)}`)
  }
  return checkEachAddress(addresses, what).map(String)
}

/**
 * Like {@link checkAddress} for each entry of a list.
 *
 * @throws InvalidArgumentError
 */
export function checkEachAddress (addresses: readonly unknown[], what: string): Multiaddr[] {
  // If the list was split at a comma in a password, the entry before this one has the first part of that password.
  const last = addresses.findLast(mayHavePassword)
  if (last !== undefined) checkAddress(last, what)
  return addresses.map(address => checkAddress(address, what))
}

/** Recognizes `user:password@host` and `host?password=…`. Only the path of a Unix socket may have these characters. */
function mayHavePassword (address: unknown): address is string {
  return typeof address === 'string' && /[@?=]/.test(address) && !address.trim().startsWith('/unix/')
}

/** The parser of multiaddrs accepts any text as a name, and a host without a port. No node can be reached there. */
function checkHosts (address: Multiaddr): void {
  const parts = address.getComponents()
  for (const [i, { name, value = '' }] of parts.entries()) {
    if (name.startsWith('dns') && /[^\p{L}\p{M}\p{N}_.-]/u.test(value)) throw new InvalidArgumentError('its host name is not valid')
    const next = parts.at(i + 1)?.name ?? 'p2p'
    if (/^(ip[46]|dns[46]?)$/.test(name) && next.startsWith('p2p')) throw new InvalidArgumentError('it has no port')
  }
}

/** Matches a multiaddr, a text with a port, a dotted host name, an IPv6 address, or a peer id, even with a mistake. */
const LIKE_ADDRESS =
  /^\/[a-z\d-]+\/|\/(?:tcp|p2p)\/|:\d+(?:$|[/,])|^[a-z\d-]+(?:\.[a-z\d-]+)+(?:$|:)|^\[?[\da-f]{0,4}:|D3Koo|^16Uiu|^Qm\w{40}/

/** Describes a wrong address or peer id. A long text that resembles neither may be a secret, and is not shown. */
export function describeAddress (value: unknown): string {
  if (mayHavePassword(value)) return quote(/[?=]/.test(value) ? HIDDEN : `…${value.slice(value.lastIndexOf('@'))}`)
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
