import { expect, it } from 'vitest'
import { systemClock } from '../../src/base/async/clock.js'
import { encodeKvCommand, KvMachine } from '../../src/kv/index.js'
import { MemoryOrderedStore } from '../../src/storage/index.js'
import { bytes } from '../storage/support.js'
import { MemoryKv } from '../machine/memory-view.js'
import { entry } from '../machine/support.js'
import type { KvCommand, TxnOp } from '../../src/kv/index.js'

it.each([false, true])('a long tick pauses, and has the same effect as without pauses (quota: %s)', async hasQuota => {
  let pauses = 0
  let now = 0
  // Each look at the clock uses up a round.
  const clock = { ...systemClock, now: () => now += 10, setImmediate: (fire: () => void) => { pauses++; return systemClock.setImmediate(fire) } }
  const [machine, model] = [new KvMachine({ store: new MemoryOrderedStore(), namespace: '/raft/t', clock }), new MemoryKv()]
  await machine.open()
  const apply = async (inner: KvCommand, now: number): Promise<void> => {
    const command = encodeKvCommand({ type: 'stamped', stamp: { now, wall: now, term: 1 }, command: encodeKvCommand(inner) })
    expect(await machine.apply([{ ...entry(machine.appliedIndex + 1, command), time: now }])).toEqual([model.apply(command, now).answer])
  }
  if (hasQuota) await apply({ type: 'quota-set', limits: { bytes: 1 << 30 } }, 1)
  const then = Array.from({ length: 350 }, (_, i): TxnOp => i % 2 === 0
    ? { type: 'put', key: bytes(`k${i}`), value: bytes('v'), ttl: 100 }
    : { type: 'push', queue: 'q', value: bytes('v'), priority: 0, delay: 100 })
  await apply({ type: 'txn', compare: [], then, else: [] }, 1)
  pauses = 0
  await apply({ type: 'tick' }, 1_000)
  expect(pauses).toBeGreaterThanOrEqual(3)
  expect((await machine.rows({ from: new Uint8Array(0), limit: 10_000 })).rows).toEqual(model.rows())
  await machine.close()
})
