import { createReadStream } from 'node:fs'
import { cp } from 'node:fs/promises'
import { join } from 'node:path'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { openBackup } from '../../src/backup/backup-file.js'
import { openBackupStore } from '../../src/backup/store/index.js'
import * as raftmesh from '../../src/index.js'
import { addOldBackups } from '../../test/backup/store/old-backups.js'
import { Ledger } from '../../test/compatibility/ledger.js'
import { copyDirectory, startNode } from '../../test/compatibility/stored-data/nodes.js'
import { joinAll, openFixture } from '../../test/compatibility/stored-data/set-10/node.js'
import { FIXTURES } from '../../test/compatibility/stored-data/set-11/node.js'
import { partsOf } from '../../test/compatibility/stored-data/set-13/node.js'
import { joinShop, NAMESPACE, sendWithId, SET_14, STREAMED, VersionedLedger } from '../../test/compatibility/stored-data/set-14/node.js'
import { temporaryDirectory } from '../../test/storage/support.js'
import { runCli } from '../support/cli-process.js'
import { expectRulesOfSet12, expectRulesOfSet13, POLL, testFixtureSet } from './stored-sets.js'
import type { KvMachine } from '../../src/kv/index.js'

const pathOf = (fixture: string): string => join(SET_14.data, fixture)

async function open (fixture: string, ...peers: raftmesh.RaftNode[]): Promise<raftmesh.RaftNode> {
  const opened = await openFixture(raftmesh, SET_14.data, fixture, peers)
  onTestFinished(async () => { await opened[Symbol.asyncDispose]() })
  return opened.node
}

async function restore (file: string): Promise<raftmesh.RaftNode> {
  const dataDir = join(await temporaryDirectory(), 'node')
  await raftmesh.restoreGroup(createReadStream(file), { dataDir, namespace: NAMESPACE })
  return await startNode(raftmesh, dataDir)
}

testFixtureSet(SET_14)

it.each(FIXTURES)('the rules that command set 14 has stored in the fixture "%s" still hold', async fixture => {
  const { jobs } = (await joinAll(raftmesh, await open(fixture), 'join')).clusters
  await expectRulesOfSet12(jobs)
  await expectRulesOfSet13(jobs)

  // A run that had not waited for another one would be skipped as late.
  const [{ tick }] = (await jobs.cron.history('launch')).filter(({ state }) => state === 'waiting')
  const { now } = Date
  const offset = Math.max(0, Number(tick) + 60 * 60_000 - now())
  const clock = vi.spyOn(Date, 'now').mockImplementation(() => now() + offset)
  onTestFinished(() => { clock.mockRestore() })
  const worker = await jobs.cron.run('launch', () => {})
  await expect.poll(async () => await jobs.cron.history('launch'), POLL).toContainEqual(expect.objectContaining({ tick, state: 'done' }))
  await worker.close()
})

it('a new member computes from a log with notes the state and the fingerprint that 0.6.0 has stored', async () => {
  const first = await open('killed')
  const { jobs } = (await joinAll(raftmesh, first, 'join')).clusters
  await using node = await startNode(raftmesh, join(await temporaryDirectory(), 'node'), () => [first])
  const learner = await node.join(jobs.namespace, { preset: 'local', role: 'learner', bootstrap: { mode: 'join' } })
  await learner.ready()
  await learner.barrier()
  expect(learner.stats().snapshotsInstalled).toBe(0)
  expect(await learner.keys({ prefix: 'noted/', consistency: 'stale' })).toHaveLength(5)
  const [stored, computed] = [jobs, learner].map(cluster => (partsOf(cluster).machine as KvMachine).fingerprint)
  expect(computed).toBeDefined()
  await vi.waitFor(() => { expect(computed?.last).toEqual(stored?.last) }, POLL)
})

it('a member that has got a streamed snapshot has its state, and needs no other', async () => {
  const node = await open('stream/receiver')
  const receiver = await joinShop(node, { ...STREAMED, role: 'learner' })
  expect(await receiver.getText('streamed', { consistency: 'stale' })).toBe('paid')

  const sender = await joinShop(await open('stream/sender', node), STREAMED)
  await receiver.set('new', 'after the restart')
  await receiver.barrier()
  expect(await receiver.keys({ consistency: 'stale' })).toEqual(['logged', 'new', 'streamed'])
  expect(await receiver.queue('mail').counts()).toMatchObject({ ready: 1 })
  expect(await sender.verify()).toMatchObject({ ok: true, members: [{ result: 'equal' }, { result: 'equal' }] })
  const { snapshotsInstalled, repairs } = receiver.stats()
  expect({ snapshotsInstalled, repairs }).toEqual({ snapshotsInstalled: 0, repairs: undefined })
})

it('backups that were made under the former default do not keep a node with a rule from pruning', async () => {
  const to = await temporaryDirectory()
  await cp(pathOf('stream/target'), to, { recursive: true })
  const store = openBackupStore(to)
  const [{ clusterId }] = await store.list()
  // With one more backup of an unknown rule, the node would delete none.
  await addOldBackups(store, NAMESPACE, clusterId, 26)
  const cluster = await joinShop(await open('stream/sender'), { ...STREAMED, backups: { to, every: '1s', keep: 24 } })
  await cluster.set('streamed', 'sent')
  await expect.poll(async () => (await store.list()).length, POLL).toBe(24)
})

describe('a state machine with versions', () => {
  const TEXTS = ['1: founded', '2: before the raise', '3: with an id']

  async function joinLedger (
    node: raftmesh.RaftNode, machine = new VersionedLedger(), options?: raftmesh.JoinOptions
  ): Promise<{ cluster: raftmesh.Cluster, machine: VersionedLedger }> {
    const cluster = await joinShop(node, { machine, machineVersion: 3, ...options })
    await cluster.barrier()
    return { cluster, machine }
  }

  async function expectWhole (node: raftmesh.RaftNode): Promise<void> {
    const { cluster, machine } = await joinLedger(node)
    await cluster.apply(Buffer.from('new'), { needsVersion: 3 })
    expect(machine.restored).toEqual([2])
    expect(machine.texts).toEqual([...TEXTS, '3: new'])
  }

  it.each(['voter', 'restored'])('gets the version of its snapshot and of each command from the fixture "%s"', async fixture => {
    await expectWhole(await open(`versions/${fixture}`))
  })

  it('gets them from a backup with a log', async () => {
    await using node = await restore(pathOf('versions/log.backup'))
    await expectWhole(node)
  })

  it('gets them from data that was set aside', async () => {
    const directory = await temporaryDirectory()
    const [dataDir, file] = [await copyDirectory(pathOf('versions/left'), join(directory, 'left')), join(directory, 'log.backup')]
    expect(await runCli(['backup', NAMESPACE, file, '--set-aside', '--data', dataDir])).toMatchObject({ code: 0 })
    await using node = await restore(file)
    await expectWhole(node)
  })

  it('has the earlier version again after the restore of a backup from before a raise', async () => {
    await using node = await restore(pathOf('versions/snapshot.backup'))
    const { cluster, machine } = await joinLedger(node)
    await cluster.apply(Buffer.from('new'))
    expect(machine.texts).toEqual([TEXTS[0], '2: new'])
  })

  it('is refused if its program does not know the last raise', async () => {
    const joining = joinLedger(await open('versions/voter'), undefined, { machineVersion: 2 })
    await expect(joining).rejects.toThrow(/has version 3, and th.* knows only version 2/)
  })

  it('answers a repeated write from the note of its entry', async () => {
    const node = await open('versions/voter')
    const { machine } = await joinLedger(node)
    const learner = await joinLedger(await open('versions/learner', node), undefined, { role: 'learner' })
    expect(await sendWithId(learner.cluster, machine.entries[2].index - 1)).toBe('3')
    expect([machine.texts, learner.machine.texts]).toEqual([TEXTS, TEXTS])
  })

  describe('that stores its own state', () => {
    /** Returns a machine that has stored this many commands of the group. */
    async function storedMachine (commands: number): Promise<VersionedLedger> {
      const { entries } = (await joinLedger(await open('versions/voter'))).machine
      return Object.assign(new VersionedLedger(), { entries: entries.slice(0, commands) })
    }

    it('is not restored if it has the last command before the snapshot', async () => {
      const { machine } = await joinLedger(await open('versions/voter'), await storedMachine(1))
      expect(machine.restored).toEqual([])
      expect(machine.texts).toEqual(TEXTS)
    })

    it('is refused by a directory that was just restored', async () => {
      await expect(joinLedger(await open('versions/restored'), await storedMachine(2))).rejects.toThrow('just restored from a backup')
    })
  })
})

it('a stored dispute lasts until the digests are equal', async () => {
  const first = await open('dispute/right')
  const nodes = [first, await open('dispute/wrong', first)]
  const ledgers = [new Ledger(), new Ledger()]
  const members = await Promise.all(nodes.map(async (node, i) => await joinShop(node, { machine: ledgers[i] })))
  const countDisputes = (): number => members.filter(member => member.stats().dispute !== undefined).length
  expect(countDisputes()).toBe(2)
  for (const member of members) await member.barrier()
  expect(ledgers.map(({ entries }) => entries.map(({ text }) => text))).toEqual([['kept', 'lost'], ['kept']])
  expect(await members[0].verify()).toMatchObject({ ok: false })
  expect(countDisputes()).toBe(2)

  ledgers[1].entries = [...ledgers[0].entries]
  expect(await members[0].verify()).toMatchObject({ ok: true })
  await expect.poll(countDisputes, POLL).toBe(0)
})

it('a backup from a dispute says so, and restores the state of its member', async () => {
  const file = pathOf('dispute/right.backup')
  await using source = createReadStream(file)
  expect((await openBackup(source, undefined)).header.disputed).toBe(true)
  await using node = await restore(file)
  const machine = new Ledger()
  const cluster = await joinShop(node, { machine })
  await cluster.barrier()
  expect(machine.entries).toMatchObject([{ text: 'kept' }, { text: 'lost' }])
  expect(cluster.stats().dispute).toBeUndefined()
})
