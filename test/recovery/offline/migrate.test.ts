import { existsSync } from 'node:fs'
import { readdir, readFile, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { concat, hex, prefixRange, utf8Bytes } from '../../../src/base/bytes.js'
import {
  ConflictError, EncryptionKeyError, InvalidArgumentError, NotFoundError, StoreCorruptError, StoreIdentityError, StoreInUseError
} from '../../../src/errors.js'
import { generateEncryptionKey, KeyRing } from '../../../src/crypto/index.js'
import { encodeKvCommand } from '../../../src/kv/index.js'
import { KvKeys } from '../../../src/kv/rows/kv-rows.js'
import { convertCommand } from '../../../src/recovery/offline/format-1/commands.js'
import { inspectNode } from '../../../src/recovery/offline/inspect.js'
import { migrateNode, migrationReport } from '../../../src/recovery/offline/migrate.js'
import { checkMajority } from '../../../src/recovery/offline/migration/majority.js'
import { GENERATION_PARTS, KeyLayout, nodeKey, openGroupStorage, openNodeStore } from '../../../src/storage/index.js'
import { memberId } from '../../../src/wire/index.js'
import { APP, expected, inDatabase, LIST, recordsOf, SECRET, stateOf, useFixtures } from './format-1.js'
import type { MigrateOptions, MigrationProgress, MigrationReport } from '../../../src/recovery/offline/migrate.js'

const fixtures = useFixtures()
const { key: encryptionKey, three } = expected
const NEW_ID = 'ab'.repeat(32)

async function expectRefused (options: MigrateOptions, error: new (message: string) => Error, message: string): Promise<void> {
  const before = await recordsOf(options.dataDir)
  const refused = migrateNode(options)
  await expect(refused).rejects.toThrow(error)
  await expect(refused).rejects.toThrow(message)
  expect(await recordsOf(options.dataDir)).toEqual(before)
}

describe('the report of a migration', () => {
  it('has the voters and the end of each log, and changes nothing', async () => {
    const dataDir = await fixtures.copy('a')
    const before = await recordsOf(dataDir)
    // With another current key, a start would encrypt all records again.
    const report = await migrationReport({ dataDir, encryptionKey: { keys: [generateEncryptionKey(), encryptionKey] } })
    const voters = Object.values(three.peers).sort()
    expect(report).toMatchObject({
      peer: three.peers.a,
      namespaces: [
        { namespace: APP, state: 'waiting', group: { clusterId: three.app.clusterId, voters, lastIndex: three.app.lastIndex } },
        { namespace: LIST, state: 'waiting', group: { clusterId: three.list.clusterId, voters } },
        { namespace: SECRET, state: 'waiting', group: { clusterId: three.secret.clusterId, voters, lastIndex: three.secret.lastIndex } }
      ]
    })
    expect(await recordsOf(dataDir)).toEqual(before)
    expect(existsSync(join(dataDir, 'format-1'))).toBe(false)
  })

  it('names a missing key, and still describes the other namespaces', async () => {
    const { namespaces } = await migrationReport({ dataDir: await fixtures.copy('a') })
    expect(namespaces.map(({ group }) => group !== undefined)).toEqual([true, true, false])
    expect(namespaces[2].problem).toContain(new KeyRing(encryptionKey).current.id)
  })

  it('describes the old logs after a part of them is migrated', async () => {
    const dataDir = await fixtures.copy('c')
    await migrateNode({ dataDir, follow: { [APP]: NEW_ID } })
    const [app, ...others] = (await fixtures.report('c')).namespaces
    expect((await migrationReport({ dataDir, encryptionKey })).namespaces).toEqual([{ ...app, state: 'followed', successor: NEW_ID }, ...others])
    expect((await inspectNode({ dataDir })).groups).toEqual([LIST, SECRET].map(namespace => ({
      namespace, problem: expect.stringContaining('not migrated yet') as string
    })))
  })

  it('is refused for a directory that is missing, in use or of the present format', async () => {
    const dataDir = fixtures.path('new')
    await expect(migrationReport({ dataDir })).rejects.toThrow(NotFoundError)
    const node = await openNodeStore(dataDir)
    await expect(migrationReport({ dataDir })).rejects.toThrow(StoreInUseError)
    await node.close()
    await expect(migrationReport({ dataDir })).rejects.toThrow('needs no migration')
  })
})

describe('keeping a namespace', () => {
  it('needs the reports of a majority, in which no node counts twice', async () => {
    const dataDir = await fixtures.copy('a')
    const reports = [await fixtures.report('a'), await fixtures.report('a'), await fixtures.report('single')]
    await expectRefused({ dataDir, keep: [APP], reports }, ConflictError, 'only the logs of 1 of its 3 voters')
  })

  it('is refused on a node whose log is behind, with the name of the node to use', async () => {
    const options = { dataDir: await fixtures.copy('c'), keep: [APP], follow: { [LIST]: NEW_ID }, reports: [await fixtures.report('b')] }
    await expectRefused(options, ConflictError, `that of ${three.peers.b} at term`)
  })

  it('is refused if a report shows that another node has kept it', async () => {
    const [a, b] = [await fixtures.copy('a'), await fixtures.copy('b')]
    const { kept } = await migrateNode({ dataDir: a, keep: [LIST], reports: [await fixtures.report('b')] })
    await expectRefused({ dataDir: b, keep: [LIST], reports: [await migrationReport({ dataDir: a })] }, ConflictError, `--cluster ${kept[LIST]}`)
  })

  it('gives the same state on the leader and on a follower, names the old group, and leaves the old data as it was', async () => {
    const states = []
    for (const name of ['a', 'b'] as const) {
      const dataDir = await fixtures.copy(name)
      const before = await recordsOf(dataDir)
      const progress: MigrationProgress[] = []
      const { oldDirectory } = await migrateNode({
        dataDir, keep: [APP], reports: [await fixtures.report('c')], onProgress: one => { progress.push(one) }
      })
      // The fixture's second round of writes is only in the log.
      expect(progress.findLast(({ step }) => step === 'log')?.done).toBeGreaterThan(35)
      expect(await recordsOf(oldDirectory)).toEqual(before)
      states.push(await stateOf(dataDir, APP))
    }
    expect(states[1].content).toEqual(states[0].content)
    expect(states[0].replaced).toEqual([three.app.clusterId])
  })

  it('encrypts the data with the key that it had, and with no other', async () => {
    const dataDir = await fixtures.copy('a')
    const reports = [await fixtures.report('c')]
    await expectRefused({ dataDir, keep: [SECRET], reports }, EncryptionKeyError, 'was not given')
    const otherFirst = { keys: [generateEncryptionKey(), encryptionKey] }
    await expectRefused({ dataDir, keep: [SECRET], reports, encryptionKey: otherFirst }, EncryptionKeyError, 'the first one')

    const { oldDirectory } = await migrateNode({ dataDir, keep: [SECRET, LIST], reports, encryptionKey })
    await rm(oldDirectory, { recursive: true })
    const files = (await Promise.all((await readdir(dataDir)).map(async name => await readFile(join(dataDir, name), 'latin1')))).join()
    expect(files).toContain('late 2')
    expect(files).not.toContain('item ready')
    await using node = await openNodeStore(dataDir)
    await expect(openGroupStorage(node.store, SECRET)).rejects.toThrow(EncryptionKeyError)
    await (await openGroupStorage(node.store, LIST)).close()
  })

  it('asks for the state machine if the data fits both kinds', async () => {
    const [dataDir, namespace] = [await fixtures.copy('single'), '/raft/lookalike']
    await expectRefused({ dataDir, keep: [namespace] }, InvalidArgumentError, '--machine own')
    // The key-value store of a node that was killed before it wrote any rows.
    const whole = await fixtures.copy('single')
    await inDatabase(dataDir, async store => { await store.batch([{ type: 'del', key: new KvKeys(APP).meta }], { sync: true }) })
    await migrateNode({ dataDir, keep: [APP], machine: 'built-in' })
    await migrateNode({ dataDir: whole, keep: [APP] })
    expect((await stateOf(dataDir, APP)).content).toEqual((await stateOf(whole, APP)).content)
  })

  it('stops at a damaged row, and the node can still follow', async () => {
    const dataDir = await fixtures.copy('single')
    await inDatabase(dataDir, async store => {
      for await (const page of store.range(prefixRange(concat(new KvKeys(APP).generation(1), GENERATION_PARTS.oldRows)))) {
        const [[key, value]] = page
        await store.batch([{ type: 'put', key, value: value.map((byte, i) => i === 20 ? byte ^ 1 : byte) }], { sync: true })
      }
    })
    const refused = migrateNode({ dataDir, keep: [APP] })
    await expect(refused).rejects.toThrow(StoreCorruptError)
    await expect(refused).rejects.toThrow(/cannot be read \(.*\)\. Keep the namespace on another voter, and follow that group here$/)
    expect(await migrateNode({ dataDir, follow: { [APP]: NEW_ID } })).toMatchObject({ followed: { [APP]: NEW_ID } })
  })

  it('is refused for a namespace that is unknown, has no group or is followed, and without the old directory', async () => {
    const dataDir = await fixtures.copy('single')
    await expectRefused({ dataDir, keep: ['/raft/typo'] }, NotFoundError, `It has these: ${APP}`)
    await expectRefused({ dataDir, keep: ['/raft/unformed'] }, ConflictError, 'in no group')
    const { oldDirectory } = await migrateNode({ dataDir, follow: { '/raft/lookalike': NEW_ID } })
    await expectRefused({ dataDir, keep: ['/raft/lookalike'] }, ConflictError, 'is followed on this node already')
    await rm(oldDirectory, { recursive: true })
    await expectRefused({ dataDir, keep: [APP] }, NotFoundError, 'is gone')
  })
})

describe('following a namespace', () => {
  it('is refused for the old cluster id, and for a namespace that this node has kept', async () => {
    const dataDir = await fixtures.copy('single')
    await expectRefused({ dataDir, follow: { [APP]: expected.single.app.clusterId } }, InvalidArgumentError, 'the old cluster id')
    await migrateNode({ dataDir, keep: [APP] })
    await expectRefused({ dataDir, follow: { [APP]: NEW_ID } }, ConflictError, 'is kept on this node already')
  })

  it('is needed and works on a member that was deleting its data after a removal', async () => {
    const dataDir = await fixtures.copy('single')
    await inDatabase(dataDir, async store => {
      await store.batch([
        { type: 'put', key: nodeKey('rejoin/raft/deleted'), value: new Uint8Array(32) },
        { type: 'put', key: new KeyLayout(APP).destroying, value: Uint8Array.of(1) }
      ], { sync: true })
    })
    expect((await migrateNode({ dataDir, follow: { [APP]: NEW_ID } })).waiting).toContain('/raft/deleted')
    await using node = await openNodeStore(dataDir)
    await expect(openGroupStorage(node.store, '/raft/deleted')).rejects.toThrow(StoreIdentityError)
    const storage = await openGroupStorage(node.store, APP)
    expect(hex(storage.identity?.clusterId as Uint8Array)).toBe(NEW_ID)
    await storage.close()
  })
})

describe('an interrupted migration', () => {
  it.each([
    [SECRET, ['copy', 'switch', 'clear', 'state', 'log', 'leases', 'finish']],
    [LIST, ['state', 'log', 'finish']]
  ])('of %s can be repeated after each step, and the namespace never opens with a part of its data', async (namespace, steps) => {
    const [dataDir, whole] = [await fixtures.copy('a'), await fixtures.copy('a')]
    const options = { keep: [namespace], reports: [await fixtures.report('c')], encryptionKey }
    for (const at of steps) {
      const controller = new AbortController()
      const onProgress = ({ step }: MigrationProgress): void => { if (step === at) controller.abort(new Error(at)) }
      await expect(migrateNode({ ...options, dataDir, signal: controller.signal, onProgress })).rejects.toThrow(at)
      await expect(stateOf(dataDir, namespace)).rejects.toThrow('raftmesh migrate')
    }
    const { kept } = await migrateNode({ ...options, dataDir })
    expect(await migrateNode({ ...options, dataDir })).toMatchObject({ kept })
    await migrateNode({ ...options, dataDir: whole })
    expect(await stateOf(dataDir, namespace)).toEqual({ ...await stateOf(whole, namespace), clusterId: kept[namespace] })
  })
})

describe('the majority of a migration', () => {
  const [INCARNATION, clusterId] = ['0'.repeat(16), new Uint8Array(32)]
  const report = (peer: string, group = {}): MigrationReport => ({
    format: 1,
    peer,
    namespaces: [{
      namespace: APP, state: 'waiting', group: { clusterId: hex(clusterId), incarnation: INCARNATION, voters: [], lastTerm: 2, lastIndex: 10, ...group }
    }]
  })
  const members = (peers: string): string[] => [...peers].map(peer => memberId(peer, INCARNATION))
  const check = (voters: string, reports: MigrationReport[], outgoing = ''): () => void => () => {
    const configuration = { voters: members(voters), outgoing: members(outgoing), learners: [], learnersNext: [] }
    checkMajority(APP, 'a', { identity: { clusterId, incarnation: INCARNATION }, configuration, lastTerm: 2, lastIndex: 10 }, reports)
  }

  it('compares terms before indexes', () => {
    expect(check('abc', [report('b', { lastTerm: 1, lastIndex: 99 })])).not.toThrow()
    expect(check('abc', [report('b'), report('c', { lastTerm: 3, lastIndex: 5 })])).toThrow('that of c at term 3, index 5')
  })

  it('is more than half of the voters, of both sets during a change', () => {
    expect(check('abcd', [report('b'), report('b')])).toThrow('2 of its 4 voters')
    expect(check('abc', [report('b')], 'ade')).toThrow('2 of its 5 voters')
    expect(check('abc', [report('b'), report('d')], 'ade')).not.toThrow()
  })

  it('does not count a learner, a node that lost its disk, or a member of another group', () => {
    expect(check('bcd', [report('b'), report('c')])).toThrow('it is not a voter')
    expect(check('abc', [report('d')])).toThrow('The report of d does not count')
    expect(check('abc', [report('b', { incarnation: '1'.repeat(16) })])).toThrow('not a voter with its present data')
    expect(check('abc', [report('b', { clusterId: NEW_ID })])).toThrow('in another cluster')
  })
})

describe('a command of format 1', () => {
  it('stays refused if only later versions know it', () => {
    const raise = encodeKvCommand({ type: 'raise', revision: 5_000 })
    const get = encodeKvCommand({ type: 'txn', compare: [], then: [{ type: 'get', key: utf8Bytes('k'), withoutValue: true }], else: [] })
    const inSession = (command: Uint8Array): Uint8Array => encodeKvCommand({ type: 'session', lease: 1, sequence: 1, acknowledged: 0, command })
    const unknown = Uint8Array.of(0)
    expect([raise, get, inSession(raise)].map(convertCommand)).toEqual([unknown, unknown, inSession(unknown)])
  })
})

describe('the options of a migration', () => {
  it.each([
    [{}, 'nothing to migrate'],
    [{ keep: APP }, 'keep must be an array'],
    [{ follow: new Map([[APP, NEW_ID]]) }, 'follow must be an object'],
    [{ follow: { [APP]: 'abc' } }, '64 hex digits'],
    [{ keep: [APP], follow: { [APP]: NEW_ID } }, 'both keep and follow'],
    [{ keep: [APP], reports: ['{}'] }, 'reports[0] is not a report'],
    [{ keep: [APP], machine: 'kv' }, 'machine']
  ])('are checked: %j', async (options, message) => {
    await expect(migrateNode({ dataDir: fixtures.path('none'), ...options } as MigrateOptions)).rejects.toThrow(message)
  })
})
