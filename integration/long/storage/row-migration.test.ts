/** Migrates directories of the last release to format 7, with kills and on small disks. `KILLS=50` makes a longer run, and `SEED` another one. */
import { existsSync } from 'node:fs'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest'
import * as current from '../../../src/index.js'
import { builtCheckout, hasCheckout, importBuilt, LAST_RELEASE } from '../../../test/compatibility/old-version.js'
import { copyDirectory, ENCRYPTION_KEY, startNode } from '../../../test/compatibility/stored-data/nodes.js'
import { Random } from '../../../test/simulation/random.js'
import { temporaryDirectory } from '../../../test/storage/support.js'
import { namesIn } from '../../storage/marked-names.js'
import { found, keysOf, MAIN, rejoin, setKeys, writeKeyFile } from '../../storage/named-data.js'
import { CliNode } from '../../support/cli-process.js'
import { canMount, startSmallDisk } from './small-disk.js'
import type { Raftmesh } from '../../../test/compatibility/old-version.js'
import type { SmallDisk } from './small-disk.js'

/** Number of directories. Each is killed twice: during the migration, and during the erasure of the old rows. */
const KILLS = Number(process.env.KILLS ?? 10)
const KEYS = 30_000
const MIB = 1 << 20
const WAIT = { timeout: 120_000, interval: 2 }

describe.skipIf(!await hasCheckout(LAST_RELEASE))('the migration of rows', () => {
  let old: Raftmesh
  let directory: string
  let keys: string

  beforeAll(async () => {
    old = await importBuilt<Raftmesh>(await builtCheckout(LAST_RELEASE), 'index.js')
    directory = await mkdtemp(join(tmpdir(), 'raftmesh-row-migration-'))
    await writeKeyFile(join(directory, 'key'))
    await using node = await startNode(old, join(directory, 'old'))
    const cluster = await found(node, MAIN)
    await setKeys(cluster, 'key', KEYS, 600)
    await cluster.compact((await cluster.set('last', 'value')).revision)
    await node.compact()
    keys = await keysOf(cluster)
  }, 300_000)
  afterAll(async () => { await rm(directory, { recursive: true, force: true }) })

  const copyOf = async (source: string): Promise<string> => await copyDirectory(source, join(await temporaryDirectory(), 'data'))

  async function expectSameKeys (raftmesh: Raftmesh, dataDir: string): Promise<void> {
    await using node = await startNode(raftmesh, dataDir)
    expect(await keysOf(await rejoin(node, MAIN))).toBe(keys)
  }

  describe('in a process that is killed', () => {
    function start (dataDir: string): CliNode {
      const options = ['--key-file', join(directory, 'key'), '--preset', 'local', '--bootstrap-mode', 'join', '--listen', '127.0.0.1:0']
      const node = new CliNode(dataDir, ['--namespace', MAIN, ...options])
      onTestFinished(async () => { await node.kill() })
      return node
    }

    const leads = async (node: CliNode): Promise<unknown> => await node.until(({ event }) => event === 'leader')
    const appears = async (path: string): Promise<unknown> => await vi.waitUntil(() => existsSync(path), WAIT)

    /** Starts a node, and kills it `afterMs` after it has opened LevelDB, or when it leads. Returns the time since that opening. */
    async function runUntilKilled (dataDir: string, afterMs?: number): Promise<number> {
      const log = join(dataDir, 'LOG')
      await rm(log, { force: true })
      const node = start(dataDir)
      await appears(log)
      const openedAt = performance.now()
      await (afterMs === undefined ? leads(node) : sleep(afterMs))
      await node.kill()
      return performance.now() - openedAt
    }

    it('has logged its progress, and begins again', async () => {
      const dataDir = await copyOf(join(directory, 'old'))
      const node = start(dataDir)
      await appears(join(dataDir, 'segments'))
      // A fast machine would be done before the first line is due.
      node.signal('SIGSTOP')
      await sleep(2_500)
      node.signal('SIGCONT')
      await expect.poll(() => node.errors, { timeout: 30_000 }).toMatch(/migrates .*: \d+ of \d+/)
      await node.kill()
      await expectSameKeys(current, dataDir)
    })

    it('loses no row, and leaves no name, wherever the kills come', async () => {
      const random = new Random(Number(process.env.SEED ?? 1))
      const timed = await copyOf(join(directory, 'old'))
      const [migrationMs, erasureMs] = [await runUntilKilled(timed), await runUntilKilled(timed)]
      for (let round = 0; round < KILLS; round++) {
        const dataDir = await copyOf(join(directory, 'old'))
        const times = [migrationMs * (round + random.next()) / KILLS, erasureMs * random.next()]
        await runUntilKilled(dataDir, times[0])
        await expectSameKeys(current, dataDir)
        await runUntilKilled(dataDir, times[1])
        await expectSameKeys(current, dataDir)
        expect(await namesIn(dataDir), `kills after ${times.join(' and ')} ms`).toEqual({})
        await rm(dataDir, { recursive: true })
      }
    })
  })

  describe.skipIf(!canMount)('on a small disk', () => {
    async function diskWithOldData (): Promise<SmallDisk> {
      const small = await startSmallDisk(join(await temporaryDirectory(), 'disk'), 200 * MIB)
      await copyDirectory(join(directory, 'old'), small.dataDir)
      return small
    }

    async function expectMigrated (small: SmallDisk): Promise<void> {
      await small.do('join', MAIN, 'join', ENCRYPTION_KEY)
      await small.do('compact')
      expect(await small.do('failure')).toBeUndefined()
      await small.do('stop')
      const dataDir = await copyOf(small.dataDir)
      await expectSameKeys(current, dataDir)
      expect(await namesIn(dataDir)).toEqual({})
    }

    it('is refused before the format changes, and needs no more room than the error names', async () => {
      const small = await diskWithOldData()
      await small.leave(15 * MIB)
      const refusal = await small.do('start', []).then(() => 'started', (error: Error) => error.message)
      expect(refusal).toMatch(/^DiskFullError.* needs \d+ MiB of free space .* Nothing was changed/)
      await expectSameKeys(old, await copyOf(small.dataDir))
      await small.leave(Number(/needs (\d+) MiB/.exec(refusal)?.[1]) * MIB)
      await small.do('start', [])
      await expectMigrated(small)
    })

    it('fails without harm if the disk fills up after the start, and succeeds with more room', async () => {
      const small = await diskWithOldData()
      await small.do('start', [])
      await small.leave(10 * MIB)
      await expect(small.do('join', MAIN, 'join', ENCRYPTION_KEY)).rejects.toThrow(/^DiskFullError.*no room/)
      expect(await small.do('failure')).toBeUndefined()
      await small.enlarge()
      await expectMigrated(small)
    })
  })
})
