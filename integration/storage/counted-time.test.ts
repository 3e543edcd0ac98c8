/** A restore and a recovery count the time since the state was taken. The tests move the time of day, and no timer. */
import { createReadStream } from 'node:fs'
import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { setAsideBackup } from '../../src/backup/member/set-aside-backup.js'
import { restoreGroup } from '../../src/index.js'
import { recoverGroup } from '../../src/recovery/offline/recover.js'
import { withSetAside } from '../../src/recovery/offline/with-set-aside.js'
import { POOL, PoolNodes } from '../../test/support/pool-nodes.js'
import { ALONE, Nodes, WAIT } from '../kinds/kinds.js'
import type { Client, Cluster } from '../../src/index.js'

const NS = '/raft/tokens'
const HOUR = 3_600_000
const realNow = Date.now
let aheadMs = 0
let nodes: Nodes

beforeEach(async () => {
  aheadMs = 0
  vi.spyOn(Date, 'now').mockImplementation(() => realNow() + aheadMs)
  nodes = await Nodes.create()
})
afterEach(async () => {
  await nodes[Symbol.asyncDispose]()
  vi.restoreAllMocks()
})

const path = (name: string): string => join(nodes.directory, name)
const hours = (ms: number | undefined): number => Math.round((ms ?? NaN) / HOUR)

async function fill (kv: Client | Cluster): Promise<void> {
  await kv.set('short', 'a', { ttl: '1h' })
  await kv.set('long', 'b', { ttl: '10h' })
  await kv.queue('mail').push('reminder', { delay: '1h' })
}

/** Returns the hours that the keys of {@link fill} have left, and whether its item is ready. */
async function stateOf (kv: Client | Cluster): Promise<object> {
  const { rows } = await kv.scan({ ttls: true })
  const left = Object.fromEntries(rows.map(({ key, ttl }) => [Buffer.from(key).toString(), hours(ttl)]))
  return { ...left, ready: (await kv.queue('mail').counts()).ready }
}

const AS_WRITTEN = { short: 1, long: 10, ready: 0 }
const after = (passed: number): object => ({ long: 10 - passed, ready: 1 })

async function open (name: string): Promise<Cluster> {
  return await (await nodes.add('createNode', name, { bootstrap: [] })).join(NS, { preset: 'local' }) as Cluster
}

async function backUp (): Promise<void> {
  const kv = await (await nodes.add('createNode', 'first')).join(NS, ALONE) as Cluster
  await fill(kv)
  await kv.lock('held', { ttl: '1h' })
  await writeFile(path('backup'), kv.backup())
}

async function restore (name: string, options: { countTime?: boolean } = {}, file = 'backup'): Promise<number> {
  return (await restoreGroup(createReadStream(path(file)), { dataDir: path(name), namespace: NS, ...options })).countedMs
}

it('a restore counts the time since its backup once, ends no lease, and leaves the backup as it is', async () => {
  await backUp()
  const bytes = await readFile(path('backup'))
  aheadMs = 2 * HOUR
  expect(hours(await restore('second'))).toBe(2)
  const second = await open('second')
  expect(await stateOf(second)).toEqual(after(2))
  expect(await second.tryLock('held')).toBeUndefined()
  await writeFile(path('again'), second.backup())
  aheadMs = 3 * HOUR
  expect(hours(await restore('third', {}, 'again'))).toBe(1)
  expect(await stateOf(await open('third'))).toEqual(after(3))
  expect(await readFile(path('backup'))).toEqual(bytes)
})

it('the time between a restore and the first start counts too', async () => {
  await backUp()
  await restore('second')
  aheadMs = 4 * HOUR
  expect(await stateOf(await open('second'))).toEqual(after(4))
})

it.each([
  ['with countTime: false', 2 * HOUR, { countTime: false }],
  ['on a machine whose clock is behind', -2 * HOUR, {}]
])('a restore counts no time %s', async (_, offsetMs, options) => {
  await backUp()
  aheadMs = offsetMs
  expect(await restore('second', options)).toBe(0)
  expect(await stateOf(await open('second'))).toEqual(AS_WRITTEN)
})

it('a recovery counts the time since the last entry, and its copy can be recovered without that', async () => {
  const all = [await nodes.add('createNode', 'a'), await nodes.add('createNode', 'b')]
  const clusters = await Promise.all(all.map(async node => await node.join(NS, { bootstrap: { mode: 'expect', expect: 2 } })))
  for (const cluster of clusters) await cluster.ready(WAIT)
  await fill(clusters[0] as Cluster)
  await clusters[0].barrier()
  await Promise.all(all.map(async node => { await node.stop() }))
  aheadMs = 2 * HOUR
  const told: number[] = []
  const recovered = await recoverGroup({ dataDir: path('a'), namespace: NS, confirm: async facts => told.push(facts.countedMs) > 0 })
  expect([...told, recovered?.countedMs].map(hours)).toEqual([2, 2])
  const copy = recovered?.copy as string
  expect(await recoverGroup({ dataDir: copy, namespace: NS, countTime: false, confirm: async () => true })).toMatchObject({ countedMs: 0 })
  expect(await stateOf(await open('a'))).toEqual(after(2))
  expect(await stateOf(await open(copy.slice(nodes.directory.length + 1)))).toEqual(AS_WRITTEN)
})

it('a pool counts the time in a restore and a recovery, and keeps the copy that it recovers from', async () => {
  await using pools = await PoolNodes.start(['a', 'b', 'c'], { directory: { bootstrap: { mode: 'expect', expect: 3, waitForAddresses: false } } })
  const { pool } = pools.get('a')
  const anna = await pool.open('anna')
  await fill(anna)
  const from = path('anna')
  await writeFile(from, anna.backup())
  aheadMs = 2 * HOUR
  expect(hours((await pool.restore('counted', { from })).countedMs)).toBe(2)
  expect(await stateOf(await pool.open('counted'))).toEqual(after(2))
  expect(await pool.restore('kept', { from, countTime: false })).toMatchObject({ countedMs: 0 })
  expect(await stateOf(await pool.open('kept'))).toEqual(AS_WRITTEN)

  expect(await pool.recover('kept', { force: true, maxLeaseWait: 0, countTime: false })).toMatchObject({ countedMs: 0 })
  expect(await stateOf(await pool.open('kept'))).toEqual(AS_WRITTEN)
  // The time of day jumps when the old group has stopped, and can write no later entry.
  const onProgress = ({ step }: { step: string }): void => { if (step === 'leases') aheadMs = 5 * HOUR }
  expect(hours((await pool.recover('kept', { force: true, maxLeaseWait: 2_000, onProgress })).countedMs)).toBe(3)
  expect(await stateOf(await pool.open('kept'))).toEqual(after(3))

  await pools.settled()
  for (const name of ['a', 'b', 'c']) await pools.stop(name)
  for (const name of ['a', 'b', 'c']) {
    await withSetAside(pools.dataDir(name), `${POOL}/kept`, {}, async group => { await writeFile(path(name), setAsideBackup(NS, group)) })
    await restore(`kept by ${name}`, { countTime: false }, name)
    expect(await stateOf(await open(`kept by ${name}`))).toEqual(AS_WRITTEN)
  }
  // Data counts from its last entry, and not from the moment when it was set aside.
  expect(hours(await restore('late', {}, 'a'))).toBe(3)
  expect(await stateOf(await open('late'))).toEqual(after(3))
}, 240_000)
