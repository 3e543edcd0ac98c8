import { describe, expect, it } from 'vitest'
import { AdvertisedNamespaces } from '../../src/wire/index.js'

async function advertise (limit: number, namespaces: readonly string[]): Promise<{ advertised: AdvertisedNamespaces, served: Set<string> }> {
  const served = new Set<string>()
  const advertised = new AdvertisedNamespaces(limit, [{
    serveNamespace: async namespace => { served.add(namespace) },
    dropNamespace: async namespace => { served.delete(namespace) }
  }])
  await Promise.all(namespaces.map(async namespace => { await advertised.add(namespace) }))
  return { advertised, served }
}

const names = (count: number, length: number): string[] => Array.from({ length: count }, (_, i) => `/raft/${i}-`.padEnd(length, 'x'))

describe('advertised namespaces', () => {
  it('are the first ones, and a removed one leaves its place to the next', async () => {
    const { advertised, served } = await advertise(2, ['/raft/a', '/raft/b', '/raft/c', '/raft/d'])
    expect([...served]).toEqual(['/raft/a', '/raft/b'])
    await advertised.remove('/raft/c')
    await advertised.remove('/raft/a')
    expect([...served]).toEqual(['/raft/b', '/raft/d'])
  })

  it('are as many as fit into an identify message', async () => {
    expect((await advertise(8, names(8, 255))).served.size).toBe(8)
    const all = names(256, 20)
    const { advertised, served } = await advertise(256, all)
    expect(served.size).toBe(71)
    await advertised.remove(all[0])
    expect([...served]).toEqual(all.slice(1, 72))
  })

  it('leave out a namespace whose command protocol is the transport protocol of another', async () => {
    const { served } = await advertise(8, ['/raft/a/transport', '/raft/a', '/raft/transport', '/raft/a/transports'])
    expect([...served]).toEqual(['/raft/a', '/raft/transport', '/raft/a/transports'])
  })
})
