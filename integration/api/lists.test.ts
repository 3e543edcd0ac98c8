import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest'
import { CompactedError, createNode, NotAuthorizedError } from '../../src/index.js'
import { LocalNodes } from '../support/local-nodes.js'
import type { KvHandle } from '../../src/requests/handle/handle.js'
import type { Client, Cluster, RaftNode } from '../../src/index.js'

const NS = '/raft/lists'
const COUNT = 1_500
let nodes: LocalNodes
let outsider: RaftNode
let clusters: Cluster[]
let client: Client

const leader = (): Cluster => clusters.find(cluster => cluster.isLeader()) as Cluster
const follower = (): Cluster => clusters.find(cluster => !cluster.isLeader()) as Cluster

beforeAll(async () => {
  nodes = await LocalNodes.start(['a', 'b', 'c'])
  const bootstrap = { mode: 'founders', founders: nodes.all.map(node => node.peerId) } as const
  clusters = await Promise.all(nodes.all.map(async node => await node.join(NS, { preset: 'local', timeouts: { election: 1_000 }, admission: 'allow-list', bootstrap })))
  await clusters[0].setRole('*', 'write')
  await Promise.all(clusters.map(async cluster => await cluster.barrier()))
  outsider = await createNode({ bootstrap: nodes.all.flatMap(node => node.addresses()) })
  client = outsider.client(NS)
})
afterAll(async () => {
  await outsider.stop()
  await nodes[Symbol.asyncDispose]()
})

async function fill (prefix: string, count = COUNT): Promise<string[]> {
  const keys = Array.from({ length: count }, (_, i) => `${prefix}${String(i).padStart(4, '0')}`)
  await clusters[0].batch(keys.map(key => ({ type: 'set', key, value: '1' })))
  return keys
}

/** Runs `change` once, after the first page of a list was read. */
function afterFirstPage (handle: Cluster | Client, change: () => Promise<unknown>): void {
  const ask = (handle as unknown as KvHandle).ask.bind(handle)
  const spy = vi.spyOn(handle as unknown as KvHandle, 'ask').mockImplementation(async (query, options) => {
    spy.mockRestore()
    const page = await ask(query, options)
    await change()
    return page
  })
}

describe.each<[string, () => Cluster | Client]>([['the leader', leader], ['a follower', follower], ['a client', () => client]])('on %s', (name, get) => {
  it('keys() has a key once that is renamed between two pages', async () => {
    const [handle, keys] = [get(), await fill(`${name}/k/`)]
    afterFirstPage(handle, async () => await handle.batch([{ type: 'delete', key: keys[0] }, { type: 'set', key: `${name}/k/z`, value: '1' }]))
    expect(await handle.keys({ prefix: `${name}/k/` })).toEqual(keys)
  })

  it('rows() of a JSON view has the right sum, while its loop moves amounts and the leader changes', async () => {
    const [handle, keys] = [get(), await fill(`${name}/r/`)]
    let sum = 0
    for await (const { key, value = 0 } of handle.json<number>().rows({ prefix: `${name}/r/`, limit: 500 })) {
      sum += value
      if (key !== keys[0]) continue
      const { revision } = await handle.batch([{ type: 'set', key, value: '2' }, { type: 'delete', key: keys[COUNT - 1] }])
      await leader().transferLeadership()
      await clusters[0].compact(revision)
      await handle.barrier()
    }
    expect(sum).toBe(COUNT)
  })
})

it('lists a configuration as of one revision', async () => {
  const config = client.config('large')
  for (const key of 'abc') await config.create(key, 'x'.repeat(400_000))
  afterFirstPage(client, async () => await clusters[0].config('large').create('d', 'new'))
  expect((await config.list()).entries.map(({ key }) => key)).toEqual(['a', 'b', 'c'])
})

it('checks the rights for each page', async () => {
  await fill('secret/', 2)
  const rows = client.rows({ prefix: 'secret/', limit: 1 })
  await rows.next()
  await clusters[0].setRole('*', 'none', { prefix: 'secret/' })
  await Promise.all(clusters.map(async cluster => await cluster.barrier()))
  await expect(rows.next()).rejects.toThrow(NotAuthorizedError)
})

it('goes on at another member if the remaining keys are the same, and fails otherwise', async () => {
  const [same, changed] = [await fill('same/', 2), await fill('changed/', 2)]
  const lists = ['same/', 'changed/'].map(prefix => client.json().rows({ prefix, limit: 1 }))
  for (const list of lists) await list.next()
  await client.batch([{ type: 'delete', key: same[0] }, { type: 'delete', key: changed[1] }])
  await nodes.all[clusters.indexOf(leader())].stop()
  expect((await lists[0].next()).value).toMatchObject({ key: same[1] })
  await expect(lists[1].next()).rejects.toThrow(CompactedError)
})
