import { createReadStream, createWriteStream } from 'node:fs'
import { join } from 'node:path'
import { pipeline } from 'node:stream/promises'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { restoreGroup } from '../../../src/index.js'
import { recoverGroup } from '../../../src/recovery/offline/recover.js'
import { LocalNodes } from '../../support/local-nodes.js'
import type { Cluster, JoinOptions } from '../../../src/index.js'

const NS = '/raft/jobs'
const options: JoinOptions = { preset: 'local', snapshots: { interval: 10, threshold: 1, trailing: 0 } }
const soon = (): { signal: AbortSignal } => ({ signal: AbortSignal.timeout(60_000) })

let nodes: LocalNodes
let source: Cluster
let expected: unknown

/** Returns everything that a program can see of the queue, except the time that is left of a delay, and how long items have waited. */
async function stateOf (cluster: Cluster): Promise<unknown> {
  const queue = cluster.queue('q')
  const lists = await Promise.all((['ready', 'delayed', 'dead'] as const).map(async state => await queue.list(state)))
  const items = lists.flat().map(({ dueIn, value, ...item }) => ({ ...item, value: Buffer.from(value).toString(), isFar: (dueIn ?? 0) > 3_600_000 }))
  return { items, counts: { ...await queue.counts(), unattendedFor: undefined, oldestReadyFor: undefined }, limits: await queue.limits() }
}

async function fill (cluster: Cluster): Promise<void> {
  await cluster.waitForLeader(soon())
  const queue = cluster.queue('q')
  await queue.setLimits({ concurrency: 2, rate: 3, period: '1d' })
  await queue.pushMany([{ value: 'broken' }, { value: 'busy' }])
  const [broken, busy] = await queue.pop({ limit: 2 })
  await broken.fail(new Error('no address'), { final: true, worker: 'w' })
  await busy.fail(new Error('try tomorrow'), { delay: '1d' })
  await queue.pushMany([{ value: 'plain', id: 'p' }, { value: 'urgent', priority: 7 }, { value: 'later', delay: '2d' }])
  await queue.pause()
}

/** Writes a key and an item that are due soon, and a key that is not. */
async function startTimers (cluster: Cluster): Promise<void> {
  await cluster.txn({
    then: [
      { type: 'set', key: 'brief', value: 'v', ttl: '2s' },
      { type: 'set', key: 'lasting', value: 'v', ttl: '1d' },
      { type: 'push', queue: 'reminders', value: 'due', delay: '2s' }
    ]
  })
}

/** Checks that the times of {@link startTimers} end by themselves, before any new write with a time could start the clock. */
async function checkTimers (copy: Cluster): Promise<void> {
  await expect.poll(async () => await copy.keys(), { timeout: 60_000 }).toEqual(['lasting'])
  await expect.poll(async () => await copy.queue('reminders').counts(), { timeout: 60_000 }).toMatchObject({ ready: 1, delayed: 0 })
}

beforeAll(async () => {
  nodes = await LocalNodes.start(['source'])
  source = await nodes.all[0].join(NS, { ...options, bootstrap: { mode: 'force' } })
  await fill(source)
  expected = await stateOf(source)
  expect(expected).toMatchObject({ counts: { ready: 2, delayed: 2, dead: 1, paused: true } })
})
afterAll(async () => { await nodes[Symbol.asyncDispose]() })

/** Checks the state, and that the pause, the priority, the rate limit, the ids and new delays still have their effect. */
async function checkCopy (copy: Cluster, state = expected): Promise<void> {
  expect(await stateOf(copy)).toEqual(state)
  const queue = copy.queue('q')
  expect(await queue.pop()).toEqual([])
  await queue.resume()
  // Two of the three takes of this day are used.
  expect(await queue.pop({ limit: 2 })).toMatchObject([{ sequence: 4 }])
  expect(await queue.remove('p')).toBe(true)
  await copy.queue('other').push('soon', { delay: 20 })
  expect(await copy.queue('other').pop({ wait: '50s' })).toHaveLength(1)
}

describe('the delays, priorities, errors, pause and limits of a queue', () => {
  it('survive a backup and its restore, and so does the ttl of a key', async () => {
    await startTimers(source)
    const file = join(nodes.directory, 'jobs.backup')
    await pipeline(source.backup(soon()), createWriteStream(file))
    await restoreGroup(createReadStream(file), { dataDir: join(nodes.directory, 'copy'), namespace: '/raft/copy' })
    const copy = await (await nodes.add('copy')).join('/raft/copy', { preset: 'local', bootstrap: { mode: 'force' } })
    await copy.waitForLeader(soon())
    await checkTimers(copy)
    await checkCopy(copy)
  })

  it('survive a recovery, and so does the ttl of a key', async () => {
    await using own = await LocalNodes.start(['lost', 'b', 'c'])
    const [lost] = await Promise.all(own.all.map(async node => await node.join(NS, { ...options, bootstrap: { mode: 'expect', expect: 3 } })))
    await fill(lost)
    const before = await stateOf(lost)
    await startTimers(lost)
    await lost.barrier(soon())
    await Promise.all(own.all.splice(0).map(async node => { await node.stop() }))
    await recoverGroup({ dataDir: join(own.directory, 'lost'), namespace: NS, confirm: async () => true })
    const recovered = await (await own.add('lost')).join(NS, options)
    await recovered.waitForLeader(soon())
    expect(recovered.clusterId).not.toBe(lost.clusterId)
    await checkTimers(recovered)
    await checkCopy(recovered, before)
  })

  it('reach a new member in a snapshot', async () => {
    const { commitIndex } = source.stats()
    // A log is compacted only after it has grown by the size of the last snapshot.
    while (source.stats().firstIndex <= commitIndex) await source.set('filler', new Uint8Array(1_024), soon())
    const add = async (name: string): Promise<Cluster> => await (await nodes.add(name)).join(NS, { ...options, bootstrap: { mode: 'join' } })
    await add('second')
    const third = await add('third')
    await expect.poll(() => third.members().filter(({ voter }) => voter).length, { timeout: 60_000 }).toBe(3)
    await source.transferLeadership(nodes.all.at(-1)?.peerId, soon())
    expect(third.stats().snapshotsInstalled).toBeGreaterThan(0)
    await checkCopy(third)
  })
})
