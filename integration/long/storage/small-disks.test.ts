import { randomBytes } from 'node:crypto'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest'
import { NEEDED_SETS } from '../../../src/base/command-set.js'
import { ActiveGroup } from '../../../src/engine/group/active-group.js'
import { SnapshotSendQueue } from '../../../src/engine/snapshots/snapshot-send-queue.js'
import { LocalNodes } from '../../support/local-nodes.js'
import { canMount, startSmallDisk } from './small-disk.js'

const MIB = 1 << 20
const DISK = 320 * MIB
/** The free space of a disk with its ballast. */
const FREE = 96 * MIB
/** Free space that takes a small state, its compaction and the reserve. */
const ENOUGH = 136 * MIB
/** Free space of which a large state takes more than half. */
const TIGHT = 190 * MIB
const wait = { timeout: 120_000, interval: 100 }
const KEY = randomBytes(32).toString('hex')

/** JSON that both kinds of compression shrink to less than a tenth. */
const json = (): string => JSON.stringify(Array<object>(1_000).fill({ id: randomBytes(4).toString('hex'), state: 'paid', total: 12345 }))
/** A value that shrinks as well in a snapshot, but not in the pages of a segment, which hold one such value. */
const PAGE = randomBytes(9_000)
const random = (): Uint8Array => randomBytes(50_000)

const STATES = {
  'large and sealed': { bytes: 110 * MIB, key: KEY, value: () => PAGE },
  'large and plain in small values': { bytes: 110 * MIB, key: undefined, value: () => PAGE },
  'small and sealed': { bytes: 25 * MIB, key: KEY, value: random },
  'large and plain': { bytes: 110 * MIB, key: undefined, value: json }
}
type State = keyof typeof STATES
const TOO_LARGE: State[] = ['large and sealed', 'large and plain in small values']
const FITTING: State[] = ['small and sealed', 'large and plain']

describe.skipIf(!canMount)('a node with a small disk', { timeout: 300_000 }, () => {
  let nodes: LocalNodes
  let count = 0
  beforeAll(async () => { nodes = await LocalNodes.start(['leader']) })
  afterAll(async () => { await nodes[Symbol.asyncDispose]() })

  /** Founds a group with that state, and without a log unless `keepsLog`. */
  async function found (state: State, keepsLog = false) {
    const { bytes, key, value } = STATES[state]
    const [node, namespace] = [nodes.all[0], `/raft/state-${count++}`]
    const options = { history: { bytes: '1MiB' }, ...key === undefined ? {} : { encryptionKey: key } }
    const cluster = await node.join(namespace, { bootstrap: { mode: 'force' }, ...options })
    onTestFinished(async () => { await cluster.close() })
    const length = Math.ceil(MIB / 2 / value().length)
    for (let i = 0; i < 2 * bytes / MIB; i++) {
      await cluster.batch(Array.from({ length }, (_, j) => ({ type: 'set', key: `${i}/${j}`, value: value() })))
    }
    await cluster.compact((await cluster.set('last', 'value')).revision)
    if (!keepsLog) await node.compact()
    const backup = async (): Promise<string> => {
      const file = join(nodes.directory, `backup-${count++}`)
      await writeFile(file, cluster.backup())
      return file
    }
    return { namespace, key, backup, cluster }
  }

  /** Starts a process with a file system of its own. */
  async function startSmall (free = FREE, size = DISK) {
    const small = await startSmallDisk(join(nodes.directory, `disk-${count++}`), size)
    await small.leave(free)
    return small
  }

  describe.each(['stream', 'stored snapshot'])('that gets a %s', kind => {
    async function joinSmall (state: State, free?: number, size?: number) {
      const offers = vi.spyOn(SnapshotSendQueue.prototype, 'send')
      // The leader then sends a stored snapshot, as for a machine outside the store.
      if (kind !== 'stream') vi.spyOn(NEEDED_SETS, 'streamedSnapshots', 'get').mockReturnValue(Infinity as never)
      onTestFinished(() => { vi.restoreAllMocks() })
      const [{ namespace, key }, small] = [await found(state), await startSmall(free, size)]
      await small.do('start', nodes.all[0].addresses().map(String))
      await small.do('join', '/raft/other', 'force')
      await small.do('keepWriting', '/raft/other')
      await small.do('join', namespace, 'join', key)
      const caughtUp = async (): Promise<void> => { await expect.poll(async () => await small.do('has', namespace, 'last'), wait).toBe(true) }
      return { small, offers, caughtUp }
    }

    it.each(TOO_LARGE)('refuses a state that is %s, serves its other namespace, and catches up with more room', async state => {
      const { small, offers, caughtUp } = await joinSmall(state)
      await expect.poll(() => offers.mock.calls.length, wait).toBeGreaterThan(8)
      expect(await small.do('failure')).toBeUndefined()
      await expect.poll(small.free, wait).toBeGreaterThan(FREE * 0.8)
      expect(await small.do('refusals')).toEqual([])
      // LevelDB's own work on the last writes takes a part of what the attempt has left.
      expect(small.least).toBeGreaterThan(kind === 'stream' ? FREE / 4 : 4 * MIB)
      await small.enlarge()
      await caughtUp()
    })

    it('refuses no write of its other namespace on a disk of 100 MiB', async () => {
      const { small, offers } = await joinSmall('large and sealed', 100 * MIB, 100 * MIB)
      await expect.poll(() => offers.mock.calls.length, wait).toBeGreaterThan(8)
      await expect.poll(small.free, wait).toBeGreaterThan(80 * MIB)
      expect(await small.do('refusals')).toEqual([])
    })

    it.each(FITTING)('takes a state that is %s', async state => {
      const { small, caughtUp, offers } = await joinSmall(state, state === 'small and sealed' ? ENOUGH : FREE)
      await caughtUp()
      expect(await small.do('refusals')).toEqual([])
      expect(offers).toHaveBeenCalled()
    })
  })

  describe('that gets a log', () => {
    async function joinSmall (state: State, free: number, reserve?: number) {
      const offers = vi.spyOn(SnapshotSendQueue.prototype, 'send')
      // Otherwise the leader would drop its log in time, and send a snapshot.
      vi.spyOn(ActiveGroup.prototype, 'shrinkLog').mockResolvedValue()
      onTestFinished(() => { vi.restoreAllMocks() })
      const [{ namespace, key, cluster }, small] = [await found(state, true), await startSmall(free)]
      await small.do('start', nodes.all[0].addresses().map(String), reserve)
      await small.do('join', '/raft/other', 'force')
      await small.do('join', namespace, 'join', key)
      const caughtUp = async (): Promise<void> => {
        await expect.poll(async () => await small.do('failure') ?? await small.do('has', namespace, 'last'), wait).toBeTruthy()
        expect(await small.do('failure')).toBeUndefined()
        expect(offers).not.toHaveBeenCalled()
        await expect.poll(async () => await small.do('disk'), wait).toBe('ok')
        await small.do('set', '/raft/other')
      }
      return { small, cluster, caughtUp }
    }

    it.each([
      [96, undefined], [150, 128]
    ])('stops when %d MiB are full (reserve: %s), gets no vote, and catches up with more room', async (free, reserve) => {
      const { small, cluster, caughtUp } = await joinSmall('large and sealed', free * MIB, reserve && reserve * MIB)
      // The node frees its own log, and goes on. It has stopped for good when it stays full for several such rounds.
      let fullChecks = 0
      await expect.poll(async () => {
        fullChecks = await small.do('disk') === 'full' ? fullChecks + 1 : 0
        return await small.do('failure') ?? fullChecks > 80
      }, wait).toBeTruthy()
      expect(await small.do('failure')).toBeUndefined()
      expect(await small.do('has', '/raft/other', 'key')).toBe(false)
      expect((await cluster.members()).filter(({ voter }) => voter)).toHaveLength(1)
      await cluster.set('key', 'the leader needs no other member')
      await small.enlarge()
      await caughtUp()
      await expect.poll(async () => (await cluster.members()).filter(({ voter }) => voter), wait).toHaveLength(2)
    })

    it.each(FITTING)('takes a state that is %s', async state => {
      const { caughtUp } = await joinSmall(state, FREE)
      await caughtUp()
    })
  })

  it.each(TOO_LARGE)('refuses to restore a state that is %s, keeps its other data, and restores it with more room', async state => {
    const [{ key, backup }, small] = [await found(state), await startSmall()]
    const file = await backup()
    await expect(small.do('restore', '/raft/restored', file, key)).rejects.toThrow(/^DiskFullError.*nothing was restored/)
    expect(small.least).toBeGreaterThan(4 * MIB)
    expect(small.free()).toBeGreaterThan(FREE * 0.8)
    await small.enlarge()
    await small.do('restore', '/raft/restored', file, key)
  })

  it.each<[State, number]>([['large and sealed', TIGHT], ['large and plain', FREE]])('restores a state that is %s', async (state, free) => {
    const [{ key, backup }, small] = [await found(state), await startSmall(free)]
    await small.do('restore', '/raft/restored', await backup(), key)
    await small.do('start', [])
    await small.do('join', '/raft/restored', 'join', key)
    await expect.poll(async () => await small.do('has', '/raft/restored', 'last'), wait).toBe(true)
  })

  it('refuses in a pool to restore a state that is large and sealed', async () => {
    const [{ key, backup }, small] = [await found('large and sealed'), await startSmall()]
    await small.do('start', [])
    await expect(small.do('restoreInPool', await backup(), key)).rejects.toThrow('no room for the backup')
    expect(await small.do('failure')).toBeUndefined()
  })

  it('restores in a pool a state that is small and sealed', async () => {
    const [{ key, backup }, small] = [await found('small and sealed'), await startSmall(ENOUGH)]
    await small.do('start', [])
    await small.do('restoreInPool', await backup(), key)
    expect(await small.do('failure')).toBeUndefined()
  })
})
