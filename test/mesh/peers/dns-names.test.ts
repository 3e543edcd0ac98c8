import dns from 'node:dns'
import { multiaddr } from '@multiformats/multiaddr'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { nameResolver } from '../../../src/mesh/peers/dns-names.js'
import type { LookupAddress, LookupOptions } from 'node:dns'

const [A, B] = ['12D3KooWGC6SmnNVLgYMbNVBuBdtKAxVrQFZPGSPKBXZ5EXnTZUe', '12D3KooWFy2SLDYwT2rdPWbx9Lva1BU6cZ5eE8sUcqAN7ChoF38Z']
const hosts: LookupAddress[] = [{ address: '127.0.0.2', family: 4 }, { address: '::1', family: 6 }, { address: '127.0.0.3', family: 4 }]
const records: Record<string, string[]> = {
  '_dnsaddr.mesh.test': [`dnsaddr=/ip4/127.0.0.9/tcp/1/p2p/${A}`, 'dnsaddr=/dnsaddr/more.test', 'dnsaddr=/dns4/missing.test/tcp/1', 'v=other'],
  '_dnsaddr.more.test': [`dnsaddr=/dns6/all.test/tcp/2/p2p/${B}`],
  '_dnsaddr.loop.test': ['dnsaddr=/dnsaddr/loop.test']
}

beforeEach(() => {
  vi.spyOn(dns, 'lookup').mockImplementation(((host: string, { family }: LookupOptions, done: (error: Error | null, found?: unknown) => void) => {
    if (host === 'all.test') done(null, hosts.filter(each => family === 0 || each.family === family))
    else done(new Error(`getaddrinfo ENOTFOUND ${host}`))
  }) as never)
  vi.spyOn(dns.promises, 'resolveTxt').mockImplementation(async name => (records[name] ?? []).map(text => [text.slice(0, 10), text.slice(10)]))
})
afterEach(() => { vi.restoreAllMocks() })

const resolve = async (address: string, own?: object): Promise<string[]> => (await nameResolver(own as never)(multiaddr(address))).map(String)

describe('a name', () => {
  it('stands for all addresses of its IP version, and keeps the port and the peer id', async () => {
    expect(await resolve('/dns4/all.test/tcp/1')).toEqual(['/ip4/127.0.0.2/tcp/1', '/ip4/127.0.0.3/tcp/1'])
    expect(await resolve(`/dns6/all.test/tcp/1/p2p/${A}`)).toEqual([`/ip6/::1/tcp/1/p2p/${A}`])
    expect(await resolve('/dns/all.test/tcp/1')).toEqual(['/ip4/127.0.0.2/tcp/1', '/ip6/::1/tcp/1', '/ip4/127.0.0.3/tcp/1'])
  })

  it('of dnsaddr stands for its records and the names in them', async () => {
    expect(await resolve('/dnsaddr/mesh.test')).toEqual([`/ip4/127.0.0.9/tcp/1/p2p/${A}`, `/ip6/::1/tcp/2/p2p/${B}`])
    expect(await resolve(`/dnsaddr/mesh.test/p2p/${A}`)).toEqual([`/ip4/127.0.0.9/tcp/1/p2p/${A}`])
  })

  it('stays in an address whose transport sends it to the server', async () => {
    expect(await resolve('/dns4/all.test/tcp/443/tls/ws')).toEqual(['/dns4/all.test/tcp/443/tls/ws'])
  })

  it('goes to the resolvers of the program, if it has any', async () => {
    const query = async (): Promise<object> => ({ Answer: [{ data: '"dnsaddr=/ip4/127.0.0.7/tcp/1"' }] })
    expect(await resolve('/dnsaddr/mesh.test', { dns: { query } })).toEqual(['/ip4/127.0.0.7/tcp/1'])
    const resolvers = { own: { canResolve: () => true, resolve: async () => [multiaddr('/ip4/127.0.0.8/tcp/1')] } }
    expect(await resolve('/dns4/all.test/tcp/1', { connectionManager: { resolvers } })).toEqual(['/ip4/127.0.0.8/tcp/1'])
  })

  it('without an address is an error', async () => {
    await expect(resolve('/dns4/missing.test/tcp/1')).rejects.toThrow('ENOTFOUND missing.test')
    await expect(resolve('/dnsaddr/empty.test')).rejects.toThrow('has no address')
    await expect(resolve('/dnsaddr/loop.test')).rejects.toThrow('form a loop')
  })
})
