/** Flips bits in a table or a segment file of a running leader. `FLIPS=200` makes a longer run, and `SEED` another one. */
import { randomBytes } from 'node:crypto'
import { open, readdir, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { expect, it, vi } from 'vitest'
import { generateEncryptionKey, RaftMeshError } from '../../../src/index.js'
import { spawnNode } from '../../../src/spawn/index.js'
import { Random } from '../../../test/simulation/random.js'
import { temporaryDirectory } from '../../../test/storage/support.js'
import type { Cluster, SpawnedNode } from '../../../src/spawn/index.js'

const FLIPS = Number(process.env.FLIPS ?? 30)
const KEYS = Array.from({ length: 400 }, (_, n) => `key/${n.toString(36)}/${(n * 7919).toString(36)}`)
/** Small values make a segment that is in LevelDB's tables, and large ones a file. */
const TARGETS = [{ extension: '.ldb', valueBytes: 8 }, { extension: '.rows', valueBytes: 2_000 }]
const READY = { timeout: 100_000 }
const ignore = (): void => {}
const logger = { debug: ignore, info: ignore, warn: ignore, error: ignore }

interface Member { readonly node: SpawnedNode, readonly cluster: Cluster }

/** Calls may fail while the leader is replaced, and LevelDB may end its process. */
const unlessRefused = async <T>(call: Promise<T>): Promise<T | undefined> =>
  await call.catch((error: unknown) => { if (!(error instanceof RaftMeshError)) throw error }) ?? undefined

async function flipBit (directory: string, extension: string, random: Random): Promise<void> {
  const names = (await readdir(directory, { recursive: true })).filter(name => name.endsWith(extension))
  const files = await Promise.all(names.map(async name => await open(join(directory, name), 'r+')))
  try {
    const sizes = await Promise.all(files.map(async file => (await file.stat()).size))
    const largest = sizes.indexOf(Math.max(...sizes))
    const at = random.int(0, sizes[largest] - 1)
    const { buffer } = await files[largest].read(Buffer.alloc(1), 0, 1, at)
    await files[largest].write(Uint8Array.of(buffer[0] ^ 1 << random.int(0, 7)), 0, 1, at)
  } finally {
    await Promise.all(files.map(async file => { await file.close() }))
  }
}

/** Returns the times of the wrong answers to conditional writes, locks and jobs. */
async function work (handles: readonly Cluster[]): Promise<number[]> {
  const wrong: number[] = []
  let [isOver, holders] = [false, 0]
  const sections = handles.map(async cluster => {
    while (!isOver) {
      await unlessRefused(cluster.lock('lock', { ttl: 3_000 }).then(async lock => {
        if (++holders > 1 && !lock.signal.aborted) wrong.push(performance.now())
        await sleep(5)
        holders--
        await lock.release()
      }))
      const queue = cluster.queue('jobs')
      await unlessRefused(queue.push('job').then(async () => { for (const item of await queue.pop()) await item.ack() }))
    }
  })
  for (let from = 0; from < KEYS.length; from += 20) {
    await Promise.all(KEYS.slice(from, from + 20).map(async key => {
      const done = await unlessRefused(handles[0].txn({ compare: [{ key, exists: false }], then: [{ type: 'set', key, value: 'wrong' }] }))
      if (done?.succeeded === true) wrong.push(performance.now())
    }))
  }
  isOver = true
  await Promise.all(sections)
  return wrong
}

it.each(TARGETS)('a flip in a $extension file leaves no wrong state, and repairs no healthy member', async ({ extension, valueBytes }) => {
  const [directory, random] = [await temporaryDirectory(), new Random(Number(process.env.SEED ?? 1))]
  const options = { encryptionKey: generateEncryptionKey(), replaceAfter: 1_000, bootstrap: { mode: 'expect', expect: 3 } } as const
  const members: Member[] = []
  const start = async (i: number): Promise<Member> => {
    const bootstrap = members.filter((_, other) => other !== i).flatMap(({ node }) => node.addresses().map(String))
    const node = await spawnNode({ dataDir: join(directory, String(i)), bootstrap, logger })
    return members[i] = { node, cluster: await node.join('/raft/flips', options) }
  }
  const spans: number[] = []
  try {
    for (const i of [0, 1, 2]) await start(i)
    const healthy = [members[1].cluster, members[2].cluster]
    await healthy[0].batch(KEYS.map(key => ({ type: 'set', key, value: randomBytes(valueBytes) })))
    for (let flip = 0; flip < FLIPS; flip++) {
      // A restart moves the rows into a table or a file.
      await members[0].cluster.ready(READY)
      await members[0].node.stop()
      const { node, cluster } = await start(0)
      await cluster.ready(READY)
      await vi.waitFor(async () => { await cluster.transferLeadership(node.peerId) }, READY)
      await flipBit(join(directory, '0'), extension, random)
      const wrong = await work(healthy)
      // A tag covers each byte of a segment file. LevelDB does not check the blocks that it reads.
      if (extension === '.rows') expect(wrong).toEqual([])
      if (wrong.length > 0) {
        await vi.waitFor(() => { expect(healthy[0].leader()?.equals(node.peerId)).toBe(false) }, READY)
        spans.push(Math.round(performance.now() - wrong[0]))
      }
      const values = await Promise.all(KEYS.map(async key => await healthy[flip % 2].getText(key, { consistency: 'stale' })))
      expect(values.filter(value => value === undefined || value === 'wrong')).toEqual([])
      // The next flip needs a healthy member, and one is repaired only twice a day.
      await node.stop().catch(ignore)
      await rm(join(directory, '0'), { recursive: true })
      await vi.waitFor(async () => { await healthy[0].removeServer(node.peerId, { force: true }) }, READY)
      await start(0)
    }
    await members[0].cluster.ready(READY)
    expect(await healthy[0].verify()).toMatchObject({ ok: true })
    expect(healthy.map(cluster => cluster.stats().repairs)).toEqual([undefined, undefined])
    process.stdout.write(`${spans.length} of ${FLIPS} flips gave a wrong answer. The member had stopped after at most: [${spans.join(', ')}] ms\n`)
  } finally {
    await Promise.all(members.map(async ({ node }) => { await node.stop() }))
  }
})
