/** The ways back to the last release, for a node whose data directory has the new format. */
import { createReadStream } from 'node:fs'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { COMMAND_SET } from '../../src/base/command-set.js'
import * as current from '../../src/index.js'
import { builtCheckout, hasCheckout, importBuilt, LAST_COMMAND_SET, LAST_RELEASE } from '../../test/compatibility/old-version.js'
import { ENCRYPTION_KEY, startNode } from '../../test/compatibility/stored-data/nodes.js'
import { temporaryDirectory } from '../../test/storage/support.js'
import { found, keysOf, MAIN, rejoin, setKeys } from '../storage/named-data.js'
import { POLL } from './rolling-upgrade.js'
import type { Cluster, RaftNode } from '../../src/index.js'
import type { Raftmesh } from '../../test/compatibility/old-version.js'

const READY = { timeout: POLL.timeout }

it.skipIf(!await hasCheckout(LAST_RELEASE))('0.8.0 takes an empty directory or a backup, until all members are upgraded', async () => {
  const [old, directory] = [await importBuilt<Raftmesh>(await builtCheckout(LAST_RELEASE), 'index.js'), await temporaryDirectory()]
  const nodes = new Map<string, RaftNode>()
  onTestFinished(async () => { await Promise.all([...nodes.keys()].map(stop)) })

  async function stop (name: string): Promise<void> {
    await nodes.get(name)?.stop()
    nodes.delete(name)
  }

  async function start (raftmesh: Raftmesh, name: string, enter = rejoin): Promise<Cluster> {
    await stop(name)
    const node = await startNode(raftmesh, join(directory, name), () => [...nodes].filter(([other]) => other !== name).map(([, each]) => each))
    nodes.set(name, node)
    return await enter(node, MAIN)
  }

  async function restoreWithOld (from: Cluster, name: string): Promise<string> {
    const [file, dataDir] = [join(directory, `${name}.backup`), join(directory, name)]
    await writeFile(file, from.backup())
    await old.restoreGroup(createReadStream(file), { dataDir, namespace: MAIN, encryptionKey: ENCRYPTION_KEY })
    await using node = await startNode(old, dataDir)
    return await keysOf(await rejoin(node, MAIN))
  }

  const a = await start(old, 'a', found)
  for (const name of ['b', 'c']) await (await start(old, name)).ready(READY)
  await setKeys(a, 'key', 3_000, 1_000)
  const upgraded = await start(current, 'c')
  await upgraded.ready(READY)
  await setKeys(upgraded, 'key', 10)
  await upgraded.barrier()
  const keys = await keysOf(a)
  expect(upgraded.stats().commandSet).toBe(LAST_COMMAND_SET)
  expect(await restoreWithOld(upgraded, 'early')).toBe(keys)

  const { peerId } = nodes.get('c') as RaftNode
  await expect(start(old, 'c')).rejects.toThrow(/has format 7, of a newer version of raftmesh/)
  // With an empty directory, the node has a new peer id.
  await a.removeServer(peerId)
  const back = await start(old, 'empty')
  await back.ready(READY)
  expect(await keysOf(back)).toBe(keys)

  let last = back
  for (const name of ['a', 'b', 'empty']) await (last = await start(current, name)).ready(READY)
  await expect.poll(() => last.stats().commandSet, POLL).toBe(COMMAND_SET)
  await expect(restoreWithOld(last, 'late')).rejects.toThrow(/has format 3/)
  const refused = await start(old, 'too-late')
  await expect.poll(async () => await refused.ready({ timeout: 1_000 }).catch(String), POLL).toContain('Upgrade that node')
})
