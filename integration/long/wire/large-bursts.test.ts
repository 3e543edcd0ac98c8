import { randomBytes } from 'node:crypto'
import { multiaddr } from '@multiformats/multiaddr'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { createNode } from '../../../src/index.js'
import { Mesh } from '../../../test/support/mesh.js'
import type { Client, RaftMeshError, RaftNode } from '../../../src/index.js'

const namespace = '/raft/bursts'
const WRITES = 100
const value = new Uint8Array(randomBytes(1 << 20))

describe.each([
  ['the default timeouts', undefined],
  ['a long timeout', { request: 120_000 }]
])('with %s, a burst of 100 writes of 1 MiB is written or refused, and the leader stays', (_, timeouts) => {
  let mesh: Mesh
  const nodes: RaftNode[] = []
  const clients: Client[] = []

  beforeAll(async () => {
    mesh = await Mesh.create({ prefix: 'raftmesh-bursts-' })
    await mesh.startAll(['a', 'b', 'c'])
    await mesh.joinAll(namespace, { bootstrap: { mode: 'expect', expect: 3 }, timeouts })
    await mesh.leader(namespace)
    const addresses = mesh.nodes.map(node => node.address)
    for (let i = 0; i < 10; i++) {
      const node = await createNode({ bootstrap: addresses })
      nodes.push(node)
      clients.push(node.raft.client(namespace, { peers: addresses.map(address => multiaddr(address)), timeouts }))
      await clients[i].barrier()
    }
  })
  afterAll(async () => {
    await Promise.all(nodes.map(async node => { await node.stop() }))
    await mesh?.[Symbol.asyncDispose]()
  })

  async function burst (prefix: string, write: (key: string, n: number) => Promise<unknown>): Promise<void> {
    const leader = await mesh.leader(namespace)
    const { term } = await leader.call('stats', { namespace })
    const keys = Array.from({ length: WRITES }, (_, n) => `${prefix}/${String(n).padStart(3, '0')}`)
    const errors = await Promise.all(keys.map(async (key, n) => await write(key, n).then(() => undefined, (error: RaftMeshError) => error)))
    expect(errors.filter(error => error !== undefined && error.name !== 'BusyError')).toEqual([])
    const written = keys.filter((_, n) => errors[n] === undefined)
    expect(written).not.toEqual([])
    expect(await leader.call('keys', { namespace, prefix })).toEqual(written)
    expect(await leader.call('stats', { namespace })).toMatchObject({ term })
  }

  it('from one client', async () => { await burst('one', async key => await clients[0].set(key, value)) })

  it('from many clients', async () => {
    await burst('many', async (key, n) => await clients[n % clients.length].set(key, value))
  })

  it.each(['leader', 'follower'])('from the handle of a %s', async role => {
    const leader = await mesh.leader(namespace)
    const [member] = mesh.nodes.filter(node => (node === leader) === (role === 'leader'))
    await burst(role, async key => await member.call('set', { namespace, key, value }))
  })
})
