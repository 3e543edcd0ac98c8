import { expect, it } from 'vitest'
import { KvBudgets } from '../../../src/kv/kv-budgets.js'
import { KvMachine } from '../../../src/kv/kv-machine.js'
import { MemoryOrderedStore } from '../../../src/storage/node/memory-store.js'
import { entry, historyBytes, kvPut, ManualTimers, stateOf } from '../../machine/support.js'
import type { RecordedBatch } from '../../../src/storage/node/memory-store.js'

const NAMESPACE = '/raft/kv'
const BATCH_BYTES = 100_000
/** Without a log, the history has all values: about 600 KB. */
const LOG = Array.from({ length: 600 }, (_, i) => entry(i + 1, kvPut(`k${i % 7}`, `${i} `.padEnd(1_000))))

async function open (store: MemoryOrderedStore): Promise<KvMachine> {
  const budgets = new KvBudgets({ historyBatchBytes: BATCH_BYTES })
  const machine = new KvMachine({ store, namespace: NAMESPACE, clock: new ManualTimers(), budgets })
  await machine.open()
  return machine
}

/** Applies the log up to an index, and writes the changes. */
async function writeUpTo (machine: KvMachine, index: number): Promise<void> {
  await machine.apply(LOG.slice(machine.appliedIndex, index))
  await machine.flush()
}

/** Returns the batches that write something. Others delete the pages that a write has replaced. */
const writesOf = ({ history }: MemoryOrderedStore): RecordedBatch[] => history.filter(({ ops }) => ops.some(({ type }) => type === 'put'))

const sizeOf = ({ ops }: RecordedBatch): number => ops.reduce((sum, op) => sum + (op.type === 'put' ? op.value.length : 0), 0)

it('a long history is written in several small batches, and a short one with its rows', async () => {
  const store = new MemoryOrderedStore({ record: true })
  const machine = await open(store)
  await writeUpTo(machine, 50)
  expect(store.history).toHaveLength(1)
  await writeUpTo(machine, 600)
  expect(writesOf(store).length).toBeGreaterThan(4)
  expect(Math.max(...store.history.map(sizeOf))).toBeLessThan(2 * BATCH_BYTES)
  expect(writesOf(store).every(({ sync }) => sync)).toBe(true)
})

it('after a crash between the batches of a write, every change is in the history once', async () => {
  const whole = new MemoryOrderedStore({ record: true })
  const machine = await open(whole)
  await writeUpTo(machine, 10)
  await writeUpTo(machine, 600)
  const [state, bytes] = [await stateOf(machine), await historyBytes(whole)]
  for (let landed = 2; landed < writesOf(whole).length; landed++) {
    const first = MemoryOrderedStore.replay(whole.history.slice(0, landed))
    expect((await open(first)).appliedIndex).toBe(10)
    expect(first.unsynced).toBe(0)
    const again = await open(first)
    // These writes end their chunks at different revisions than the interrupted write did.
    for (const index of [33, 333, 600]) await writeUpTo(again, index)
    expect(await stateOf(again) === state).toBe(true)
    expect(await historyBytes(first)).toBeLessThan(bytes + 1_000)
  }
})

it('many compacted chunks are deleted in several batches, and the next start repeats a deletion that a power cut has undone', async () => {
  const store = new MemoryOrderedStore({ record: true })
  const machine = await open(store)
  for (let index = 1; index <= 1_500; index++) {
    await machine.apply([entry(index, kvPut('k', 'v'))])
    await machine.flush()
  }
  await machine.apply([entry(1_501, { type: 'compact', revision: 1_500 })])
  await machine.flush()
  expect(store.history.map(({ ops }) => ops.length).filter(length => length > 5)).toEqual([1_000, 500])
  expect(await historyBytes(store)).toBe(0)
  const crashed = store.crash()
  expect(await historyBytes(crashed)).toBeGreaterThan(0)
  await open(crashed)
  expect(await historyBytes(crashed)).toBe(0)
})

it('a write deletes stored history that is compacted, and skips pending history that is compacted', async () => {
  const store = new MemoryOrderedStore({ record: true })
  const machine = await open(store)
  await writeUpTo(machine, 200)
  const before = store.history.length
  await machine.apply([...LOG.slice(200), entry(601, { type: 'compact', revision: 590 })])
  await machine.flush()
  expect(store.history.slice(before).reduce((sum, batch) => sum + sizeOf(batch), 0)).toBeLessThan(BATCH_BYTES)
  expect(await historyBytes(store)).toBeLessThan(BATCH_BYTES)
  const { changes } = await machine.changes({ span: { from: new Uint8Array(0) }, from: 591, maxBytes: 1e6 })
  expect(changes.map(({ revision }) => revision)).toEqual(LOG.slice(590).map(({ index }) => index))
})
