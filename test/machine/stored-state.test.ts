import { describe, expect, it, vi } from 'vitest'
import { MachineAdapter } from '../../src/machine/machine-adapter.js'
import type { SnapshotNotes } from '../../src/machine/machine-adapter.js'
import type { SnapshotMeta } from '../../src/raft/types.js'

async function * source (): AsyncGenerator<Uint8Array> { yield Uint8Array.of(1) }
const at = (index: number): SnapshotMeta => ({ index, term: 1, time: 0, configuration: {} }) as SnapshotMeta

describe('a machine at index 3 that installs a snapshot of index 10', () => {
  it.each([
    { name: 'reports the last command of that snapshot', reported: 8, restarted: 8, newest: 10, restores: 0 },
    { name: 'reports the index of that snapshot', reported: 10, restarted: 10, newest: 10, restores: 0 },
    { name: 'has not made it durable', reported: 3, restarted: 3, newest: 10, restores: 1 },
    { name: 'gets its older files back', reported: 8, restarted: 3, newest: 10, restores: 1 },
    { name: 'misses the next snapshot', reported: 8, restarted: 8, newest: 11, restores: 1 }
  ])('and $name is restored $restores times at its next start', async ({ reported, restarted, newest, restores }) => {
    let index = 3
    let note: Awaited<ReturnType<SnapshotNotes['read']>>
    const notes: SnapshotNotes = { read: async () => note, write: next => { note = next } }
    const restore = vi.fn(async () => { index = reported })
    const machine = { apply: () => [], snapshot: source, restore, appliedIndex: async () => index }
    const first = new MachineAdapter(machine, { notes })
    await first.open()
    await (await first.prepareRestore(source(), at(10))).commit()
    restore.mockClear()
    index = restarted
    expect(await new MachineAdapter(machine, { notes }).open({ meta: at(newest), source })).toBe(newest)
    expect(restore).toHaveBeenCalledTimes(restores)
  })
})

it('a closed adapter calls its machine no more', async () => {
  const call = vi.fn()
  const machine = { apply: call, snapshot: call, restore: call, appliedIndex: call, digest: call, close: call }
  const adapter = new MachineAdapter(machine, { keepsOpen: true })
  await adapter.close()
  await adapter.flush()
  await adapter.digest()
  await expect(adapter.snapshot()).rejects.toThrow('closed')
  expect(call).not.toHaveBeenCalled()
})
