/** Configurations, event logs, topics and rights, on a member and a client of each kind. */
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { ConflictError, NotAuthorizedError } from '../../src/index.js'
import { KINDS } from '../../test/docs/either-kind.js'
import { ALONE, Nodes } from './kinds.js'
import type { AnyNode } from './kinds.js'
import type { Client, Cluster } from '../../src/index.js'

const NS = '/raft/shop'
const text = (bytes: Uint8Array | undefined): string => new TextDecoder().decode(bytes)

async function take<T> (count: number, items: AsyncIterable<T>): Promise<T[]> {
  const taken: T[] = []
  for await (const item of items) if (taken.push(item) === count) break
  return taken
}

describe.each(KINDS)('the handles of %s', kind => {
  let nodes: Nodes
  let [member, outsider] = [] as AnyNode[]
  let cluster: Cluster
  let client: Client

  beforeAll(async () => {
    nodes = await Nodes.create()
    member = await nodes.add(kind, 'a')
    cluster = await member.join(NS, { ...ALONE, admission: () => true })
    outsider = await nodes.add(kind, 'b', { dataDir: undefined })
    client = outsider.client(NS)
  })
  afterAll(async () => { await nodes[Symbol.asyncDispose]() })

  it('keep versions of a configuration, and watch them', async () => {
    const [own, remote] = [cluster.config('web'), client.config('web')]
    const changes = await own.watch({ prefix: 'col' })
    await remote.create('color', 'red')
    await expect(own.create('color', 'blue')).rejects.toThrow(ConflictError)
    await own.update('color', 'green', { expectedVersion: 1 })
    await expect(remote.update('color', 'blue', { expectedVersion: 1 })).rejects.toThrow(ConflictError)
    expect(await remote.get('color')).toMatchObject({ version: 2, value: new TextEncoder().encode('green') })
    expect(await take(2, changes)).toMatchObject([{ key: 'color', version: 1 }, { key: 'color', version: 2 }])
  })

  it('follow the stored events of a log, and hear the emitted ones', async () => {
    const listening = await client.eventLog('payments').listen()
    await cluster.eventLog('payments').append('paid')
    await cluster.eventLog('payments').emit('looked')
    expect((await take(2, listening)).map(({ value }) => text(value)).sort()).toEqual(['looked', 'paid'])
    await client.eventLog('payments').append('refunded')
    expect((await take(2, cluster.eventLog('payments').follow())).map(({ value }) => text(value))).toEqual(['paid', 'refunded'])
  })

  it('pass the messages of a topic on in one order, with their publishers', async () => {
    const subscriptions = [await cluster.subscribe('news'), await client.subscribe('news')]
    expect([await client.publish('news', 'one'), await cluster.publish('news', 'two')]).toEqual([2, 2])
    for (const news of subscriptions) {
      const heard = (await take(2, news)).map(({ data, publisher }) => [text(data), String(publisher)])
      expect(heard).toEqual([['one', String(outsider.peerId)], ['two', String(member.peerId)]])
    }
  })

  it('judge a client, and a client for somebody else, by its roles', async () => {
    await cluster.setRole(outsider.peerId, 'read')
    await cluster.setRole(outsider.peerId, 'write', { prefix: 'jobs/' })
    expect(cluster.policy().roles).toMatchObject([{ role: 'read' }, { role: 'write', prefix: new TextEncoder().encode('jobs/') }])
    for (const limited of [client, member.raft.clientFor(outsider.peerId, NS)]) {
      await limited.set('jobs/1', 'x')
      await expect(limited.set('other', 'x')).rejects.toThrow(NotAuthorizedError)
      await expect(limited.setRole(outsider.peerId, 'admin')).rejects.toThrow(NotAuthorizedError)
    }
    await cluster.setRole(outsider.peerId, 'none')
    await expect(client.get('other')).rejects.toThrow(NotAuthorizedError)
  })
})
