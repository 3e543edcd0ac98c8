import { describe, expect, it } from 'vitest'
import { PendingWrites } from '../../../src/engine/loop/pending-writes.js'
import { BATCH_BYTES, WriteQueue } from '../../../src/engine/loop/write-queue.js'
import { MemoryOrderedStore } from '../../../src/storage/index.js'
import { entry } from '../support/proposals.js'
import { SimClock } from '../support/sim-clock.js'
import type { DurableWrite } from '../../../src/engine/loop/pending-writes.js'
import type { Writer } from '../../../src/engine/loop/write-queue.js'
import type { Entry, Message, StorageWrite } from '../../../src/raft/types.js'
import type { GroupStorage, StoreOp } from '../../../src/storage/types.js'

const reply: Message = { type: 'vote-reply', from: 'a.1', to: 'b.1', term: 1, granted: true }
const write = (parts: Partial<StorageWrite> & { generation?: number }): StorageWrite => ({
  entries: [], mustSync: (parts.entries?.length ?? 0) > 0, messages: [], ack: { term: 1, lastIndex: parts.entries?.at(-1)?.index ?? 0, generation: parts.generation ?? 1 }, ...parts
})
const range = (from: number, to: number, term = 1): Entry[] => Array.from({ length: to - from + 1 }, (_, i) => entry(from + i, term))

/** Records the writes. */
class FakeStorage {
  readonly writes: StorageWrite[] = []
  readonly compactions: number[] = []
  append (ops: StoreOp[], written: StorageWrite): void {
    this.writes.push(written)
    ops.push({ type: 'put', key: Uint8Array.of(this.writes.length), value: Uint8Array.of(0) })
  }

  compact (ops: StoreOp[], index: number): void {
    this.compactions.push(index)
    ops.push({ type: 'del', key: Uint8Array.of(index) })
  }

  get storage (): GroupStorage { return this as unknown as GroupStorage }
}

describe('pending writes', () => {
  it('are merged if they follow each other, with all messages and acknowledgements in order', () => {
    const storage = new FakeStorage()
    const pending = new PendingWrites(storage.storage)
    const first = range(1, 2)
    pending.add(write({ entries: first, messages: [reply] }), undefined)
    pending.add(write({ hardState: { term: 1, commit: 1 } }), undefined)
    pending.add(write({ entries: range(3, 3), messages: [{ ...reply, granted: false }] }), undefined)
    const { writes, sync } = pending.build([])
    expect(sync).toBe(true)
    expect(storage.writes).toHaveLength(1)
    expect(storage.writes[0].entries.map(({ index }) => index)).toEqual([1, 2, 3])
    expect(storage.writes[0].hardState).toEqual({ term: 1, commit: 1 })
    expect(writes.flatMap(({ messages }) => messages)).toEqual([reply, { ...reply, granted: false }])
    expect(writes.flatMap(({ acks }) => acks).map(({ lastIndex }) => lastIndex)).toEqual([2, 0, 3])
    // The array belongs to the core and must not be changed.
    expect(first).toHaveLength(2)
    expect(pending.empty).toBe(true)
  })

  it('are not merged if they replace waiting entries', () => {
    const storage = new FakeStorage()
    const pending = new PendingWrites(storage.storage)
    pending.add(write({ entries: range(1, 3) }), undefined)
    pending.add(write({ entries: range(2, 2, 2), generation: 2 }), undefined)
    pending.build([])
    expect(storage.writes.map(({ entries }) => entries.map(({ index, term }) => [index, term]))).toEqual([[[1, 1], [2, 1], [3, 1]], [[2, 2]]])
  })

  it('with a snapshot are merged only with later writes', () => {
    const storage = new FakeStorage()
    const pending = new PendingWrites(storage.storage)
    const meta = { index: 9, term: 2, time: 0, configuration: { voters: [], outgoing: [], learners: [], learnersNext: [] }, configurationIndex: 1 }
    const install = { meta, addTo: (ops: StoreOp[]) => { ops.push({ type: 'put', key: Uint8Array.of(99), value: Uint8Array.of(9) }) } }
    pending.add(write({ entries: range(1, 3) }), undefined)
    pending.add(write({ snapshot: meta, mustSync: true }), install)
    pending.add(write({ entries: range(10, 11, 2) }), undefined)
    const ops: StoreOp[] = []
    const { writes } = pending.build(ops)
    expect(storage.writes.map(({ snapshot, entries }) => [snapshot?.index, entries.length])).toEqual([[undefined, 3], [9, 2]])
    expect(writes.map(built => built.install)).toEqual([undefined, install])
    expect(ops.at(-1)?.key).toEqual(Uint8Array.of(99))
  })

  it('of a commit index wait for another write, and those of a compaction do not', () => {
    const storage = new FakeStorage()
    const pending = new PendingWrites(storage.storage)
    pending.add(write({ hardState: { term: 1, commit: 5 } }), undefined)
    expect(pending.urgent).toBe(false)
    expect(pending.build([]).sync).toBe(false)
    pending.compact(4, 1)
    expect(pending.urgent).toBe(true)
    expect(pending.build([]).sync).toBe(true)
    expect(storage.compactions).toEqual([4])
    pending.add(write({ messages: [reply] }), undefined)
    expect(pending.urgent).toBe(true)
  })
})

describe('the write queue', () => {
  class FakeGroup implements Writer {
    readonly storage = new FakeStorage()
    readonly writes = new PendingWrites(this.storage.storage)
    readonly delivered: DurableWrite[] = []
    failure: Error | undefined
    onDurable (writes: readonly DurableWrite[]): void { this.delivered.push(...writes) }
    fail (error: Error): void { this.failure = error }
  }

  function made (): { queue: WriteQueue, store: MemoryOrderedStore, clock: SimClock, go: () => void, failures: Error[] } {
    let release: Array<() => void> = []
    const store = new MemoryOrderedStore({ record: true, beforeWrite: async () => { await new Promise<void>(resolve => { release.push(resolve) }) } })
    const failures: Error[] = []
    const clock = new SimClock()
    const queue = new WriteQueue(store, clock, { onBatchDurable: () => {}, onStoreFailure: error => { failures.push(error) } })
    const go = (): void => {
      for (const resolve of release) resolve()
      release = []
    }
    return { queue, store, clock, go, failures }
  }
  const settle = async (): Promise<void> => { await new Promise(resolve => { setImmediate(resolve) }) }

  it('writes one batch at a time, and gathers the changes of all groups for the next one', async () => {
    const { queue, store, go } = made()
    const [one, two] = [new FakeGroup(), new FakeGroup()]
    one.writes.add(write({ entries: range(1, 1) }), undefined)
    queue.add(one)
    queue.flush()
    for (const group of [one, two]) {
      group.writes.add(write({ entries: range(2, 2), messages: [reply] }), undefined)
      queue.add(group)
      queue.flush()
    }
    await settle()
    expect(queue.batches).toBe(1)
    go()
    await settle()
    expect(store.history).toHaveLength(1)
    expect(two.delivered).toEqual([])
    queue.flush()
    await settle()
    go()
    await settle()
    expect(store.history.map(({ ops, sync }) => [ops.length, sync])).toEqual([[1, true], [2, true]])
    expect(one.delivered).toHaveLength(2)
    expect(two.delivered).toHaveLength(1)
  })

  const MIB = new Uint8Array(1 << 20)

  function add (queue: WriteQueue, group: FakeGroup, index: number, data = MIB): void {
    group.writes.add(write({ entries: [{ ...entry(index, 1), data }] }), undefined)
    queue.add(group)
  }

  async function writeBatch ({ queue, go }: ReturnType<typeof made>): Promise<void> {
    queue.flush()
    await settle()
    go()
    await settle()
  }

  const durable = ({ delivered }: FakeGroup): number[] => delivered.flatMap(({ acks }) => acks.map(({ lastIndex }) => lastIndex))

  it('limits each batch, and puts a small write into the next one, whatever the backlog of others', async () => {
    const disk = made()
    const [quiet, ...busy] = Array.from({ length: 4 }, () => new FakeGroup())
    const all = Array.from({ length: 16 }, (_, i) => i + 1)
    for (const group of busy) for (const index of all) add(disk.queue, group, index)
    for (let batch = 1; disk.queue.isUrgent; batch++) {
      add(disk.queue, quiet, batch, new Uint8Array(10))
      await writeBatch(disk)
      expect(durable(quiet)).toHaveLength(batch)
      const counts = busy.map(group => durable(group).length)
      expect(counts[0] + counts[1] + counts[2]).toBe(batch * Math.floor(BATCH_BYTES / MIB.length))
      expect(Math.max(...counts) - Math.min(...counts)).toBeLessThanOrEqual(1)
    }
    for (const group of busy) expect([durable(group), disk.queue.has(group)]).toEqual([all, false])
  })

  it('keeps a write whole that is larger than a batch', async () => {
    const disk = made()
    const group = new FakeGroup()
    group.writes.add(write({ entries: range(1, 9).map(small => ({ ...small, data: MIB })) }), undefined)
    disk.queue.add(group)
    await writeBatch(disk)
    expect([durable(group), disk.queue.isUrgent]).toEqual([[9], false])
  })

  it('waits for the earlier writes of a group, however many batches they need, and not for later ones', async () => {
    const disk = made()
    const group = new FakeGroup()
    for (let index = 1; index <= 14; index++) add(disk.queue, group, index)
    group.writes.compact(3, 1)
    disk.queue.add(group)
    let seen: [number, number[]] | undefined
    void disk.queue.written(group).then(() => { seen = [durable(group).length, [...group.storage.compactions]] })
    for (let index = 15; index <= 40; index++) add(disk.queue, group, index)
    while (disk.queue.has(group)) await writeBatch(disk)
    expect(seen).toEqual([16, [3]])
  })

  it('returns how long the running write takes', async () => {
    const { queue, clock, go } = made()
    const group = new FakeGroup()
    expect(queue.stalledFor(clock.now())).toBe(0)
    group.writes.add(write({ entries: range(1, 1) }), undefined)
    queue.add(group)
    queue.flush()
    clock.stall(700)
    expect(queue.stalledFor(clock.now())).toBe(700)
    await settle()
    go()
    await settle()
    expect(queue.stalledFor(clock.now())).toBe(0)
  })

  it('leaves the invalid write of one group out of the batch', async () => {
    const { queue, store, go } = made()
    const [broken, fine] = [new FakeGroup(), new FakeGroup()]
    const append = broken.storage.append.bind(broken.storage)
    broken.storage.append = (ops, written) => {
      append(ops, written)
      throw new Error('does not fit the log')
    }
    for (const group of [broken, fine]) {
      group.writes.add(write({ entries: range(1, 1) }), undefined)
      queue.add(group)
    }
    queue.flush()
    await settle()
    go()
    await settle()
    expect(broken.failure?.message).toBe('does not fit the log')
    expect(broken.delivered).toEqual([])
    expect(fine.delivered).toHaveLength(1)
    expect(store.history.map(({ ops }) => ops.length)).toEqual([1])
  })

  it('sends no messages of a failed batch, and writes nothing more', async () => {
    const failures: Error[] = []
    const store = new MemoryOrderedStore({ beforeWrite: () => { throw new Error('EIO') } })
    const queue = new WriteQueue(store, new SimClock(), { onBatchDurable: () => {}, onStoreFailure: error => { failures.push(error); queue.fail() } })
    const group = new FakeGroup()
    group.writes.add(write({ entries: range(1, 1), messages: [reply] }), undefined)
    queue.add(group)
    queue.flush()
    await queue.settled(group)
    expect(failures.map(({ name }) => name)).toEqual(['StorePoisonedError'])
    expect(group.delivered).toEqual([])
    group.writes.add(write({ entries: range(2, 2) }), undefined)
    queue.add(group)
    queue.flush()
    expect(queue.batches).toBe(1)
  })

  it('writes all changes of a group that is settled, even those that are not urgent', async () => {
    const { queue, store, go } = made()
    const group = new FakeGroup()
    group.writes.add(write({ hardState: { term: 1, commit: 3 } }), undefined)
    queue.add(group)
    queue.flush()
    expect(queue.batches).toBe(0)
    let settled = false
    const done = queue.settled(group).then(() => { settled = true })
    await settle()
    expect(settled).toBe(false)
    go()
    await done
    expect(store.history).toHaveLength(1)
  })
})
