import { expect, it } from 'vitest'
import { encodeKvCommand } from '../../src/kv/definitions/kv-command.js'
import { KvMachine } from '../../src/kv/kv-machine.js'
import { MemoryOrderedStore } from '../../src/storage/node/memory-store.js'
import { bytes, settled } from '../storage/support.js'
import { entry, kvPut, ManualTimers } from './support.js'
import type { KvMachineOptions } from '../../src/kv/kv-options.js'
import type { KvChange } from '../../src/kv/commands/kv-types.js'
import type { Entry } from '../../src/raft/types.js'

const MIB = 1 << 20

async function open (options: Partial<KvMachineOptions> = {}): Promise<KvMachine> {
  const machine = new KvMachine({ store: new MemoryOrderedStore(), namespace: '/raft/kv', clock: new ManualTimers(), ...options })
  await machine.open()
  return machine
}

const all = async (machine: KvMachine): Promise<KvChange[]> => (await machine.changes({ span: { from: new Uint8Array(0) }, from: 1, maxBytes: MIB })).changes

/** Reads the history, so that the next changes are kept in the window. */
const watch = all

/** Returns the size of all buffers that the changes reference. A view keeps its whole buffer in memory. */
function keptAlive (changes: readonly KvChange[]): number {
  const buffers = new Set<ArrayBufferLike>()
  for (const { events } of changes) {
    for (const event of events) {
      if (event.type === 'delete') buffers.add(event.key.buffer)
      else buffers.add(event.row.key.buffer).add(event.row.value.buffer)
    }
  }
  return [...buffers].reduce((sum, { byteLength }) => sum + byteLength, 0)
}

/** Creates a command that writes two bytes or deletes one, after a comparison with a megabyte. */
const small = (index: number): Entry => entry(index, {
  type: 'txn', compare: [{ target: 'value', key: bytes('other'), relation: '=', operand: new Uint8Array(MIB) }], then: [],
  else: [index % 2 === 0 ? { type: 'delete', key: bytes('k') } : { type: 'put', key: bytes('k'), value: bytes('v') }]
})

/** Copies entries into one buffer, like those that a follower receives in one message. */
function inOneBlock (entries: readonly Entry[]): Entry[] {
  const block = new Uint8Array(entries.reduce((sum, { data }) => sum + data.length, 0))
  let at = 0
  return entries.map(one => {
    block.set(one.data, at)
    return { ...one, data: block.subarray(at, at += one.data.length) }
  })
}

it.each([
  ['a leader', (entries: Entry[]) => entries],
  ['a follower', inOneBlock]
])('the history window of %s contains the changes, and no other parts of the commands', async (_, arrive) => {
  const machine = await open()
  await watch(machine)
  const log = arrive(Array.from({ length: 20 }, (_, i) => small(i + 1)))
  for (const one of log) await machine.apply([one])
  await machine.flush()
  const changes = await all(machine)
  expect(changes.map(({ revision }) => revision)).toEqual(log.map(({ index }) => index))
  expect(keptAlive(changes)).toBeLessThan(10_000)
  await machine.close()
})

it('the history is the same from pending changes, from the window and from the store', async () => {
  const store = new MemoryOrderedStore()
  const machine = await open({ store })
  const watched = await open()
  await watch(watched)
  const log = [
    entry(1, { type: 'grant', ttl: 1_000 }), entry(2, { type: 'put', key: bytes('a'), value: bytes('1'), lease: 1 }), entry(3, kvPut('a', '2')),
    entry(4, { type: 'txn', compare: [], then: [kvPut('b', ''), { type: 'append', prefix: bytes('log/'), value: bytes('x') }, { type: 'delete-range', from: bytes('a'), to: bytes('b') }], else: [] })
  ]
  await machine.apply(log)
  await watched.apply(log)
  const pending = await all(machine)
  await machine.flush()
  const plain = (changes: readonly KvChange[]): unknown => structuredClone(changes)
  expect(plain(await all(watched))).toEqual(plain(pending))
  expect(plain(await all(machine))).toEqual(plain(pending))
  await machine.close()
  expect(plain(await all(await open({ store })))).toEqual(plain(pending))
})

it('pending changes count with the size of their commands, so that they are flushed in time', async () => {
  const machine = await open({ flushBytes: 4 * MIB })
  for (let i = 1; i <= 3; i++) await machine.apply([small(i)])
  await settled()
  expect(machine.durableIndex).toBe(0)
  await machine.apply([small(4)])
  await settled()
  expect(machine.durableIndex).toBe(4)
  await machine.close()
})

it('returns the revision up to which the history must be compacted for a given size', async () => {
  const machine = await open()
  for (let i = 1; i <= 10; i++) {
    await machine.apply([entry(i, encodeKvCommand(kvPut('k', 'x'.repeat(1_000))))])
    await machine.flush()
  }
  const { bytes: size } = machine.history
  expect(size).toBeGreaterThan(10_000)
  expect(machine.history.compactionRevision(size)).toBe(0)
  for (const [most, gone] of [[size - 1, 1], [size / 2, 5], [0, 10]]) expect(machine.history.compactionRevision(most), String(most)).toBe(gone)
  await machine.apply([entry(11, { type: 'compact', revision: machine.history.compactionRevision(size / 2) })])
  await machine.flush()
  expect(machine.history.bytes).toBe(size / 2)
  expect(machine.history.compactionRevision(size)).toBe(5)
  await machine.close()
})
