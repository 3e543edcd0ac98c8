import { describe, expect, it, vi } from 'vitest'
import { KvMachine } from '../../../src/kv/kv-machine.js'
import { MAX_INDEXED_NAMES } from '../../../src/kv/rows/name-index.js'
import { MemoryOrderedStore } from '../../../src/storage/node/memory-store.js'
import { bytes, random } from '../../storage/support.js'
import { entry, hex, kvPut, ManualTimers, metaAt, pieces, stateOf } from '../../machine/support.js'
import type { KvCommand } from '../../../src/kv/definitions/kv-command.js'

async function open () {
  const store = new MemoryOrderedStore()
  const machine = new KvMachine({ store, namespace: '/raft/kv', clock: new ManualTimers() })
  await machine.open()
  const run = async (command: KvCommand) => hex(await machine.apply([entry(machine.appliedIndex + 1, command)]))[0]
  await run({ type: 'require', version: 4 })
  return { store, machine, run }
}

const join = (name: string, claim: number): KvCommand => ({
  type: 'line-join', prefix: bytes(`\0lock/${name}\0`), claim: bytes(String(claim).padStart(16, '0')), ttl: 5_000, value: bytes('v'), peer: '', withValues: claim % 2 === 0
})
const revoke = (lease: number): KvCommand => ({ type: 'revoke', leases: [lease], expired: false })

describe('the index of names', () => {
  it('lets locks of new names come and go without a scan of the store', async () => {
    const { store, machine, run } = await open()
    const lockOnce = async (i: number) => {
      await run(join(`lock-${i}`, i))
      expect(machine.leases().size).toBe(1)
      await machine.flush()
      await run(revoke(machine.revision))
    }
    await lockOnce(0)
    const scans = vi.spyOn(store, 'range')
    for (let i = 1; i < 20; i++) await lockOnce(i)
    expect(machine.leases().size).toBe(0)
    expect(scans).not.toHaveBeenCalled()
  })

  it('gives the same results as the store, also while a region outgrows it', async () => {
    const [indexed, plain] = [await open(), await open()]
    const next = random(7)
    const both = async (command: KvCommand) => {
      // The command that loads a region gets its range from the store.
      plain.machine.dropCache()
      expect(await indexed.run(command)).toBe(await plain.run(command))
    }
    for (let i = 0; i < 400; i++) {
      const leases = [...indexed.machine.leases().keys()]
      await both(leases.length > 0 && next() < 0.45 ? revoke(leases[Math.floor(next() * leases.length)]) : join(`l${Math.floor(next() * 4)}`, i))
      if (next() < 0.1) await indexed.machine.flush()
      if (i !== 380) continue
      for (let from = 0; from < MAX_INDEXED_NAMES; from += 512) {
        await both({ type: 'batch', ops: Array.from({ length: 512 }, (_, k) => kvPut(`\0lock/other${from + k}`, '')) })
      }
    }
    expect(await indexed.machine.scrub()).toBe(await plain.machine.scrub())
  })

  it('is forgotten when a snapshot replaces the state', async () => {
    const [leader, behind] = [await open(), await open()]
    await behind.run(join('a', 1))
    await leader.run(kvPut('k', 'v'))
    await leader.run(join('a', 2))
    const restore = await behind.machine.prepareRestore(pieces(await stateOf(leader.machine), 4_096), metaAt(leader.machine.appliedIndex))
    await behind.store.batch(restore.ops, { sync: true })
    await restore.commit()
    expect(await behind.run(join('a', 3))).toBe(await leader.run(join('a', 3)))
  })
})
