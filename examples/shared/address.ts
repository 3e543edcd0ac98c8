import { isIP } from 'node:net'
import { hostname } from 'node:os'

export interface Address { readonly host: string, readonly port: number }

/** Parses `host:port`. Without a host, as in `:8080`, it stands for all interfaces. */
export function parseAddress (address: string): Address {
  const url = `tcp://${address.replace(/^:/, '0.0.0.0:')}`
  if (!URL.canParse(url)) throw new TypeError(`The address ${address} is invalid: write it like 10.0.0.1:7000`)
  const { hostname, port } = new URL(url)
  if (port === '') throw new TypeError(`The address ${address} has no port: write it like 10.0.0.1:7000`)
  return { host: hostname.replace(/^\[(.*)\]$/, '$1'), port: Number(port) }
}

/** Converts `host:port` to a URL for other machines: the host name replaces a host that stands for all interfaces. Returns URLs as they are. */
export function toUrl (address: string, scheme: 'http' | 'https' = 'http'): string {
  return address.includes('://') ? address : `${scheme}://${address.replace(/^(0\.0\.0\.0|\[::\])?(?=:\d+$)/, hostname)}`
}

/** Converts `host:port` to a multiaddr: `10.0.0.1:7000` becomes `/ip4/10.0.0.1/tcp/7000`. */
export function toMultiaddr (address: string): string {
  const { host, port } = parseAddress(address)
  const version = isIP(host)
  return `/${version === 0 ? 'dns' : `ip${version}`}/${host}/tcp/${port}`
}
