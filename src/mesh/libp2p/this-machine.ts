import type { Connection } from '@libp2p/interface'
import type { Multiaddr } from '@multiformats/multiaddr'

/** Returns whether only programs on this machine can use an address. */
export function isLoopback (address: Multiaddr): boolean {
  const [host] = address.getComponents()
  const value = host?.value ?? ''
  switch (host?.name) {
    case 'ip4': return value.startsWith('127.')
    case 'ip6': return value === '::1'
    case 'dns': case 'dns4': case 'dns6': return value === 'localhost' || value.endsWith('.localhost')
    case 'unix': case 'memory': return true
    default: return false
  }
}

/** Returns whether an address leads through a relay. */
export function isCircuit (address: Multiaddr): boolean { return address.getComponents().some(({ name }) => name === 'p2p-circuit') }

/** Returns whether an address may lead to another machine. A relay on this machine carries peers from anywhere. */
export function leadsElsewhere (address: Multiaddr): boolean { return !isLoopback(address) || isCircuit(address) }

/** Returns whether the other end of a connection may be on another machine. */
export function isRemote ({ remoteAddr }: Pick<Connection, 'remoteAddr'>): boolean { return leadsElsewhere(remoteAddr) }
