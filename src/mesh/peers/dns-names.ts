import dns from 'node:dns'
import { multiaddr } from '@multiformats/multiaddr'
import { lookUpHost } from '../../base/host-lookups.js'
import { UnavailableError } from '../../errors.js'
import { parseAddresses } from './addresses.js'
import type { Logger } from '@libp2p/interface'
import type { Multiaddr } from '@multiformats/multiaddr'
import type { Libp2pOptions } from 'libp2p'

/** Returns all addresses that an address with a DNS name stands for now. Rejects if there is none. `signal`: see `lookUpHost`. */
export type ResolveName = (address: Multiaddr, signal?: AbortSignal) => Promise<Multiaddr[]>

/** Options by which a program replaces the resolvers of libp2p, and the log for those resolvers. */
type OwnResolvers = Pick<Libp2pOptions, 'dns' | 'connectionManager'> & { readonly log: Logger }

/** IP version that each protocol asks for. 0 stands for both. */
const FAMILIES: Readonly<Record<string, number>> = { dns: 0, dns4: 4, dns6: 6 }
const TXT = 16
const DNSADDR = 'dnsaddr='
/** Maximum depth of `dnsaddr` records that name other records. They may form a loop. */
const MAX_DEPTH = 8

/**
 * Returns whether an address has a name that can be replaced by its addresses. WebSockets and TLS send the name to the server, so their
 * addresses keep it.
 */
export function hasName (address: Multiaddr): boolean {
  const protocols = address.getComponents().map(({ name }) => name).join('/')
  return /^(dns[46]?\/tcp|dnsaddr)(\/p2p)?$/.test(protocols)
}

/**
 * Returns a function that resolves names without a cache. Host names go to the resolver of the system, which knows `/etc/hosts` and the
 * search domains. An address without a name stands for itself.
 */
export function nameResolver (own?: OwnResolvers): ResolveName {
  const resolve = async (address: Multiaddr, depth: number, signal?: AbortSignal): Promise<Multiaddr[]> => {
    if (!hasName(address)) return [address]
    if (depth > MAX_DEPTH) throw new UnavailableError(`the records of ${address.toString()} form a loop`)
    const found = await resolveOnce(address, own, signal)
    // One record that names a missing host must not hide the others.
    const results = await Promise.allSettled(found.map(async each => await resolve(each, depth + 1, signal)))
    const addresses = results.flatMap(result => result.status === 'fulfilled' ? result.value : [])
    if (addresses.length > 0) return [...new Map(addresses.map(each => [each.toString(), each])).values()]
    throw results.find(result => result.status === 'rejected')?.reason ?? new UnavailableError('the name has no address')
  }
  return async (address, signal) => await resolve(address, 0, signal)
}

async function resolveOnce (address: Multiaddr, own: OwnResolvers | undefined, signal?: AbortSignal): Promise<Multiaddr[]> {
  const resolver = Object.values(own?.connectionManager?.resolvers ?? {}).find(each => each.canResolve(address))
  if (own !== undefined && resolver !== undefined) return await resolver.resolve(address, { dns: own.dns, log: own.log })
  const [{ name: protocol, value: host = '' }, ...rest] = address.getComponents()
  if (protocol === 'dnsaddr') {
    const records = (await readText(`_dnsaddr.${host}`, own)).filter(record => record.startsWith(DNSADDR))
    const ending = multiaddr(rest).toString()
    const addresses = parseAddresses(records.map(record => record.slice(DNSADDR.length)))
    return addresses.filter(each => rest.length === 0 || each.toString().endsWith(ending))
  }
  const hosts = await lookUpHost(host, { family: FAMILIES[protocol] }, signal)
  // A link-local IPv6 address may end with its zone, and then it is no multiaddr.
  return parseAddresses(hosts.map(({ address: ip, family }) => `/ip${family}/${ip}${multiaddr(rest).toString()}`))
}

async function readText (name: string, own: OwnResolvers | undefined): Promise<string[]> {
  if (own?.dns === undefined) return (await dns.promises.resolveTxt(name)).map(parts => parts.join(''))
  const { Answer } = await own.dns.query(name, { types: [TXT], cached: false })
  return Answer.map(({ data }) => data.replaceAll('"', ''))
}
