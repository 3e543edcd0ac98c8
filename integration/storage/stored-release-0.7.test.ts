import { createReadStream } from 'node:fs'
import { cp } from 'node:fs/promises'
import { join } from 'node:path'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { COMMAND_SET } from '../../src/base/command-set.js'
import * as raftmesh from '../../src/index.js'
import { Ledger } from '../../test/compatibility/ledger.js'
import { startNode } from '../../test/compatibility/stored-data/nodes.js'
import { openPool, RELEASE_0_7, WEAK_KEY } from '../../test/compatibility/stored-data/release-0.7/node.js'
import { joinAll, openFixture } from '../../test/compatibility/stored-data/set-10/node.js'
import { joinShop, NAMESPACE } from '../../test/compatibility/stored-data/set-14/node.js'
import { READER } from '../../test/compatibility/stored-data/write.js'
import { temporaryDirectory } from '../../test/storage/support.js'
import { expectRulesOfSet12, expectRulesOfSet13, POLL, testFixtureSet } from './stored-sets.js'

const pathOf = (fixture: string): string => join(RELEASE_0_7.data, fixture)

async function open (fixture: string, ...peers: raftmesh.RaftNode[]): Promise<raftmesh.RaftNode> {
  const opened = await openFixture(raftmesh, RELEASE_0_7.data, fixture, peers)
  onTestFinished(async () => { await opened[Symbol.asyncDispose]() })
  return opened.node
}

async function expectNewestSet (handle: Pick<raftmesh.Cluster, 'stats'>): Promise<void> {
  await expect.poll(() => handle.stats().commandSet, POLL).toBe(COMMAND_SET)
}

testFixtureSet(RELEASE_0_7)

it.each(['killed', 'backups'])('the fixture "%s" of 0.7.0 moves to the newest command set, and its rules still hold', async fixture => {
  const { clusters } = await joinAll(raftmesh, await open(fixture), 'join')
  for (const cluster of Object.values(clusters)) await expectNewestSet(cluster)
  await expectRulesOfSet12(clusters.jobs)
  await expectRulesOfSet13(clusters.jobs)
})

it('a job with a time zone runs at the tick that 0.7.0 has fixed', async () => {
  const tick = Date.parse('2027-07-01T06:00:00+02:00')
  const { now } = Date
  const offset = tick + 1_000 - now()
  const clock = vi.spyOn(Date, 'now').mockImplementation(() => now() + offset)
  onTestFinished(() => { clock.mockRestore() })
  const { cron } = await joinShop(await open('zoned'), {})
  const worker = await cron.run('audit', () => {})
  await expect.poll(async () => (await cron.history('audit')).map(run => [Number(run.tick), run.state]), POLL).toEqual([[tick, 'done']])
  await worker.close()
})

it('a member whose state is an unconfirmed copy still has no vote in a dispute', async () => {
  const first = await open('copy/wrong')
  const second = await open('copy/right', first)
  const nodes = [first, second, await open('copy/copy', first, second)]
  const ledgers = nodes.map(() => new Ledger())
  const members = await Promise.all(nodes.map(async (node, i) => await joinShop(node, { machine: ledgers[i] })))
  for (const member of members) await member.barrier()
  const { members: results } = await members[0].verify()
  expect(nodes.map(node => results.find(({ peer }) => peer === node.peerId.toString())))
    .toMatchObject([{ result: 'disputed' }, { result: 'disputed' }, { result: 'disputed', copy: 'unconfirmed' }])
  expect(ledgers.map(({ entries }) => entries[0].text)).toEqual(['kept', 'lost', 'kept'])
})

it('a group keeps what a merge has put in quarantine', async () => {
  const shop = await joinShop(await open('merged'), {})
  await expectNewestSet(shop)
  expect([await shop.getText('order/1'), await shop.getText('order/2')]).toEqual(['stays', 'gave way'])
  const [key, ...others] = await shop.keys({ prefix: '\0merged/' })
  expect([key.split('\0').at(-1), await shop.getText(key), others]).toEqual(['order/1', 'gave way', []])
})

describe('a group with a weak key, and with a limited role but no allow-list,', () => {
  async function expectWhole (node: raftmesh.RaftNode): Promise<void> {
    const shop = await joinShop(node, { encryptionKey: WEAK_KEY })
    await expectNewestSet(shop)
    expect(await shop.getText('margin')).toBe('12')
    await using reader = node.raft.clientFor(READER, NAMESPACE)
    expect(await reader.getText('public/price')).toBe('12')
    await expect(reader.get('margin')).rejects.toThrow(raftmesh.NotAuthorizedError)
  }

  it('opens', async () => { await expectWhole(await open('weak/node')) })

  it('is restored', async () => {
    const dataDir = join(await temporaryDirectory(), 'node')
    await raftmesh.restoreGroup(createReadStream(pathOf('weak/shop.backup')), { dataDir, namespace: NAMESPACE, encryptionKey: WEAK_KEY })
    await using node = await startNode(raftmesh, dataDir)
    await expectWhole(node)
  })
})

describe('an encrypted pool', () => {
  async function expectWhole (pool: raftmesh.Pool): Promise<void> {
    expect(await pool.list()).toMatchObject([{ name: 'anna' }])
    const anna = await pool.open('anna')
    expect([await anna.getText('plan'), (await anna.quota()).limits.keys]).toEqual(['pro', 100])
    await anna.set('plan', 'team')
  }

  it('opens', async () => { await expectWhole(await openPool(await open('pool/node'), 'join')) })

  it('is restored', async () => {
    const directory = await temporaryDirectory()
    const from = join(directory, 'target')
    await cp(pathOf('pool/target'), from, { recursive: true })
    await using node = await startNode(raftmesh, join(directory, 'node'))
    const pool = await openPool(node, 'force')
    for (const result of await pool.restoreAll({ from, countTime: false })) if (result.outcome === 'failed') throw result.error
    await expectWhole(pool)
  })
})
