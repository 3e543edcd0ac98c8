import { BlockList, isIP, isIPv4 } from 'node:net'
import type { IncomingMessage } from 'node:http'

const loopback = new BlockList()
loopback.addSubnet('127.0.0.0', 8, 'ipv4')
loopback.addAddress('::1', 'ipv6')

const FORWARDING_HEADERS = ['forwarded', 'x-forwarded-for', 'x-forwarded-host', 'x-real-ip', 'via']

/** How a request reached the gateway. */
export interface Connection {
  /** Whether both ends of the connection are on this machine, and no proxy is in between. */
  readonly isLocal: boolean
  /** Whether nobody on the network can read the request: it came over TLS, through a named proxy, or from this machine. */
  readonly isPrivate: boolean
  /** Whether the client speaks HTTPS, with this server or with a named proxy. */
  readonly isHttps: boolean
  /** Address of the client. A named proxy is believed about it. */
  readonly client: string
  /** Host that the client has asked for, such as `localhost:8080`. */
  readonly host: string
}

/** The parts of a request that tell how it came. */
type Incoming = Pick<IncomingMessage, 'headers' | 'url'> & {
  readonly socket: { readonly remoteAddress?: string | undefined, readonly localAddress?: string | undefined, readonly encrypted?: boolean }
}

/** `incoming`: Node's own request. Without it, nothing is known of the connection, and it counts as one over the network. */
export function describeConnection (incoming: Incoming | undefined, proxies: BlockList): Connection {
  if (incoming === undefined) return { isLocal: false, isPrivate: false, isHttps: false, client: 'unknown', host: '' }
  const { headers, socket } = incoming
  const { remote, isNearby, isProxy } = endsOf(socket, proxies)
  const encrypted = socket.encrypted === true
  if (isProxy) {
    const isHttps = last(headers['x-forwarded-proto']) !== 'http'
    return {
      isLocal: false,
      isPrivate: isHttps,
      isHttps,
      // Each proxy appends the address that it has seen. Only the last one is from the proxy that is trusted.
      client: last(headers['x-forwarded-for']) ?? remote,
      host: last(headers['x-forwarded-host']) ?? hostOf(incoming)
    }
  }
  const isForwarded = FORWARDING_HEADERS.some(name => headers[name] !== undefined)
  return {
    isLocal: isNearby && !isForwarded,
    isPrivate: isNearby || encrypted,
    isHttps: encrypted,
    client: remote,
    host: hostOf(incoming)
  }
}

/** A request that names a whole URL means the host in it, whatever its header says (RFC 9112, section 3.2.2). */
function hostOf ({ url = '/', headers }: Incoming): string {
  return !url.startsWith('/') && URL.canParse(url) ? new URL(url).host : headers.host ?? ''
}

/** Cached facts about the addresses of a socket. They are valid only for a gateway with the same `proxies`. */
interface Ends { readonly proxies: BlockList, readonly remote: string, readonly isNearby: boolean, readonly isProxy: boolean }

/** Kept for each socket, because a `BlockList` parses an address at every check. */
const knownEnds = new WeakMap<Incoming['socket'], Ends>()

function endsOf (socket: Incoming['socket'], proxies: BlockList): Ends {
  const known = knownEnds.get(socket)
  if (known?.proxies === proxies) return known
  const remote = plainAddress(socket.remoteAddress)
  const isNearby = isLoopbackAddress(remote) && isLoopbackAddress(plainAddress(socket.localAddress))
  const ends = { proxies, remote, isNearby, isProxy: isIn(proxies, remote) }
  knownEnds.set(socket, ends)
  return ends
}

/** Returns whether a `Host` header names this machine by a name that no DNS server can give to it. */
export function isLoopbackHost (host: string): boolean {
  const name = host.replace(/:\d{1,5}$/, '').replace(/^\[(.*)\]$/, '$1').toLowerCase()
  return name === 'localhost' || name.endsWith('.localhost') || isLoopbackAddress(name)
}

export function isLoopbackAddress (address: string): boolean {
  return isIPv4(address) ? address.startsWith('127.') : address === '::1' || isIn(loopback, address)
}

function isIn (list: BlockList, address: string): boolean {
  const version = isIP(address)
  return version !== 0 && list.check(address, version === 4 ? 'ipv4' : 'ipv6')
}

/** Returns an IPv4 address without the form that it has on an IPv6 socket, such as `::ffff:127.0.0.1`. */
const plainAddress = (address = ''): string => address.replace(/^::ffff:(?=\d+\.)/, '')

const last = (header: string | string[] | undefined): string | undefined => {
  return [header].flat().join(',').split(',').at(-1)?.trim() || undefined
}
