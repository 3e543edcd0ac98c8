import { createReadStream, createWriteStream } from 'node:fs'
import { join } from 'node:path'
import { pipeline } from 'node:stream/promises'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { NotAuthorizedError, restoreGroup } from '../../../src/index.js'
import { LocalNodes } from '../../support/local-nodes.js'
import type { Cluster } from '../../../src/index.js'

const NS = '/raft/kept'
const PEER = '12D3KooWJWoaqZhDaoEFshF7Rh1bpY9ohihFhzcW6d69Lr2NASuq'
const options = { preset: 'local', bootstrap: { mode: 'force' } } as const

let nodes: LocalNodes
let cluster: Cluster

beforeAll(async () => {
  nodes = await LocalNodes.start(['a'])
  cluster = await nodes.all[0].join(NS, { ...options, admission: () => true })
  await cluster.waitForLeader()
})
afterAll(async () => { await nodes[Symbol.asyncDispose]() })

/** Leaves the items 1 and 2 finished, and item 3 taken with a progress. Returns its token. */
async function fill (name: string): Promise<number> {
  const queue = cluster.json<string>().queue(name)
  await queue.configure({ keep: { count: 2, age: '1d' } })
  await queue.pushMany([...'abc'].map(id => ({ id, value: id })))
  const [a, b, { token }] = await queue.pop({ limit: 3, visibility: '1h' })
  await a.ack({ result: 'A' })
  await b.ack({ result: 'B' })
  await queue.taken.progress(token, 3, 50)
  return token
}

it('results, progress and the setting survive a backup and its restore', async () => {
  const token = await fill('saved')
  const file = join(nodes.directory, 'kept.backup')
  await pipeline(cluster.backup(), createWriteStream(file))
  await restoreGroup(createReadStream(file), { dataDir: join(nodes.directory, 'copy'), namespace: '/raft/copy' })
  const copy = await (await nodes.add('copy')).join('/raft/copy', options)
  await copy.waitForLeader()
  const queue = copy.json<string>().queue('saved')
  expect([await queue.result('a'), await queue.get('c')]).toMatchObject(['A', { state: 'taken', progress: 50 }])
  await queue.taken.ack(token, [3], { result: 'C' })
  expect((await queue.finished.list()).map(({ result }) => result)).toEqual(['B', 'C'])
  await queue.configure({ keep: { age: '1ms' } })
  await expect.poll(async () => (await queue.counts()).done, { timeout: 60_000 }).toBe(0)
})

it('a client that may read one queue waits for its results, changes nothing, and sees no other queue', async () => {
  const [token] = [await fill('open'), await fill('closed')]
  await cluster.setRole(PEER, 'none')
  await cluster.setRole(PEER, 'read', { prefix: '\0queue/open/\0' })
  await using client = nodes.all[0].raft.clientFor(PEER, NS)
  const [open, closed] = ['open', 'closed'].map(name => client.json<string>().queue(name))
  const waiting = open.result('c')
  const refused = await Promise.allSettled([
    open.configure({ keep: null }), open.finished.purge(), open.finished.remove(1), open.taken.progress(token, 3, 99),
    open.taken.ack(token, [3], { result: 'forged' }), closed.get(1), closed.result('a'), closed.finished.list()
  ])
  expect(refused).toEqual(refused.map(() => ({ status: 'rejected', reason: expect.any(NotAuthorizedError) })))
  expect([await open.result(1), (await open.get(3))?.progress]).toEqual(['A', 50])
  await cluster.json().queue('open').taken.ack(token, [3], { result: 'C' })
  expect(await waiting).toBe('C')
})

it('a queue beyond its quota finishes its jobs, and a refused push says how to make room', async () => {
  const token = await fill('full')
  await cluster.setQuota({ bytes: 1 })
  const queue = cluster.json<string>().queue('full')
  await queue.taken.ack(token, [3], { result: 'C' })
  expect(await queue.get(3)).toMatchObject({ state: 'done', dropped: 'quota' })
  await expect(queue.push('d')).rejects.toThrow(/raise the quota. Queue full keeps 2 finished items: lower its setting keep/)
  expect([await queue.finished.remove('b'), await queue.finished.purge()]).toEqual([true, 1])
  await queue.configure({ keep: null })
})
