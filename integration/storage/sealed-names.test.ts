/** Up to format 6, the names of keys were plain text in an encrypted data directory. The last release writes such a directory here. */
import { createReadStream } from 'node:fs'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest'
import * as current from '../../src/index.js'
import { recoverGroup } from '../../src/recovery/offline/recover.js'
import { listOldRows } from '../../src/storage/index.js'
import { builtCheckout, hasCheckout, importBuilt, LAST_RELEASE } from '../../test/compatibility/old-version.js'
import { copyDirectory, ENCRYPTION_KEY, startNode } from '../../test/compatibility/stored-data/nodes.js'
import { filesOf, temporaryDirectory } from '../../test/storage/support.js'
import { runCli } from '../support/cli-process.js'
import { namesIn } from './marked-names.js'
import { keysOf, KINDS, LEFT, MAIN, rejoin, SECOND, stateOf, writeKeyFile, writeNamedData } from './named-data.js'
import type { RaftService } from '../../src/node/raft-service.js'
import type { NodeStore } from '../../src/storage/index.js'
import type { Raftmesh } from '../../test/compatibility/old-version.js'

const POLL = { timeout: 60_000, interval: 300 }

const kindsOf = (names: Record<string, string[]>): string[] => [...new Set(Object.values(names).flat())].sort()
const segmentFiles = async (dataDir: string): Promise<string[]> => (await filesOf(dataDir)).map(([name]) => name).filter(name => name.endsWith('.rows'))

async function startAndStop (dataDir: string): Promise<void> { await (await startNode(current, dataDir)).stop() }

async function unmigrated (dataDir: string): Promise<string[] | undefined> {
  return (JSON.parse((await runCli(['status', '--json', '--data', dataDir])).out) as { unmigrated?: string[] }).unmigrated
}

it('a new encrypted directory has no name in any file', async () => {
  const dataDir = join(await temporaryDirectory(), 'new')
  await writeNamedData(current, dataDir)
  expect(await segmentFiles(dataDir)).not.toEqual([])
  expect(await namesIn(dataDir)).toEqual({})
})

describe.skipIf(!await hasCheckout(LAST_RELEASE))('an encrypted directory of 0.8.0', () => {
  let old: Raftmesh
  let directory: string
  let written: Awaited<ReturnType<typeof writeNamedData>>
  let key: string[]

  beforeAll(async () => {
    old = await importBuilt<Raftmesh>(await builtCheckout(LAST_RELEASE), 'index.js')
    directory = await mkdtemp(join(tmpdir(), 'raftmesh-names-'))
    written = await writeNamedData(old, join(directory, 'old'))
    key = ['--key-file', await writeKeyFile(join(directory, 'key'))]
  }, 300_000)
  afterAll(async () => { await rm(directory, { recursive: true, force: true }) })

  const copyOfOld = async (): Promise<string> => await copyDirectory(join(directory, 'old'), join(await temporaryDirectory(), 'data'))

  async function expectSameState (raftmesh: Raftmesh, dataDir: string): Promise<void> {
    await using node = await startNode(raftmesh, dataDir)
    expect(await stateOf(node, written.recipes)).toEqual(written.state)
  }

  /** Returns the keys of the membership of `MAIN` that was set aside. */
  async function keysSetAside (dataDir: string): Promise<string> {
    const [file, restored] = [`${dataDir}.backup`, `${dataDir}.restored`]
    expect(await runCli(['backup', MAIN, file, '--set-aside', '--data', dataDir, ...key])).toMatchObject({ code: 0 })
    await current.restoreGroup(createReadStream(file), { dataDir: restored, namespace: MAIN, encryptionKey: ENCRYPTION_KEY })
    await using node = await startNode(current, restored)
    return await keysOf(await rejoin(node, MAIN))
  }

  it("has the names in its files, also in LevelDB's own records", async () => {
    const names = await namesIn(join(directory, 'old'))
    expect(kindsOf(names)).toEqual([...KINDS, 'classified'].sort())
    expect(Object.keys(names)).toEqual(expect.arrayContaining(['keys', 'LOG', expect.stringMatching(/^MANIFEST/), expect.stringMatching(/\.ldb$/)]))
    const keys = [/^2000 keys/, /^100 keys/].map(count => expect.stringMatching(count) as unknown)
    expect(written.state).toMatchObject({ keys, isLocked: true })
    expect(written.state).toHaveProperty('items.length', 15)
    expect(written.state).toHaveProperty('jobs.length', 1)
  })

  it('loses its names with the next start, although the node stops right after it has joined', async () => {
    const dataDir = await copyOfOld()
    {
      await using node = await startNode(current, dataDir)
      await node.raft.dropData(LEFT)
      await Promise.all([MAIN, SECOND].map(async namespace => await rejoin(node, namespace)))
      // A join does not wait for the migration of data that was set aside.
      const { store } = (node.raft as RaftService).running?.store as NodeStore
      await vi.waitUntil(async () => (await listOldRows(store)).every(({ slot, isMigrated }) => isMigrated || slot !== 0), { ...POLL, interval: 5 })
    }
    await startAndStop(dataDir)
    expect(await namesIn(dataDir)).toEqual({})
    expect(await segmentFiles(dataDir)).not.toEqual([])
    await expectSameState(current, dataDir)
    expect(await namesIn(dataDir)).toEqual({})
  })

  it('is named by "raftmesh status" until each namespace is joined with its key or dropped, and 0.8.0 then refuses it', async () => {
    const dataDir = await copyOfOld()
    {
      await using node = await startNode(current, dataDir)
      await rejoin(node, MAIN)
      await expect(node.join(SECOND, { bootstrap: { mode: 'join' } })).rejects.toThrow(current.EncryptionKeyError)
      await expect.poll(async () => await node.compact().then(async () => await unmigrated(dataDir)), POLL).toEqual([LEFT, SECOND])
      expect((await runCli(['status', '--data', dataDir])).err).toContain(`plain names of keys from an earlier version, of ${LEFT}, ${SECOND}.`)
      await rejoin(node, SECOND)
      await node.raft.dropData(LEFT)
      await node.compact()
      await expect.poll(async () => await unmigrated(dataDir), POLL).toBeUndefined()
    }
    await startAndStop(dataDir)
    expect(await namesIn(dataDir)).toEqual({})
    await expect(startNode(old, dataDir)).rejects.toThrow(/has format 7, of a newer version of raftmesh.* has changed nothing/)
    await expectSameState(current, dataDir)
    const before = await keysSetAside(await copyOfOld())
    expect(before).toMatch(/^1000 keys/)
    expect(await keysSetAside(dataDir)).toBe(before)
  })

  it('stays usable by 0.8.0 after "inspect", "backup --set-aside" and a recovery that is not confirmed', async () => {
    const dataDir = await copyOfOld()
    expect(await runCli(['inspect', '--data', dataDir, ...key])).toMatchObject({ code: 0, out: expect.stringContaining(SECOND) })
    expect(await runCli(['backup', LEFT, `${dataDir}.backup`, '--set-aside', '--data', dataDir, ...key])).toMatchObject({ code: 0 })
    // A recovery needs a group that has lost its quorum.
    const namespace = '/raft/pair'
    {
      await using node = await startNode(old, dataDir)
      await using other = await startNode(old, `${dataDir}-other`, () => [node])
      const options = { preset: 'local', encryptionKey: ENCRYPTION_KEY, bootstrap: { mode: 'expect', expect: 2 } } as const
      await Promise.all([node, other].map(async each => await (await each.join(namespace, options)).set('key', 'value')))
    }
    let isAsked = false
    const confirm = async (): Promise<boolean> => !(isAsked = true)
    await recoverGroup({ dataDir, namespace, keys: new current.KeyRing(ENCRYPTION_KEY), confirm })
    expect(isAsked).toBe(true)
    expect(await segmentFiles(dataDir)).toEqual([])
    await expectSameState(old, dataDir)
  })
})
