import { expect, it } from 'vitest'
import { decodeKvResult, encodeKvCommand, KvMachine } from '../../../src/kv/index.js'
import { withStamp } from '../../../src/kv/leader/clock-keeper.js'
import { HEAD_KEY, NOW_KEY } from '../../../src/kv/rules/clock.js'
import { MAX_TICK_ENTRIES } from '../../../src/kv/rules/tick.js'
import { entry, keysIn } from '../../../test/machine/support.js'
import { bytes, diskStore } from '../../../test/storage/support.js'
import { percentile } from '../../../test/support/table.js'
import { PendingWrite } from '../../../src/requests/protocol/pending-write.js'
import type { KvCommand, KvResult } from '../../../src/kv/index.js'

const KEYS = 1_000_000
/** The CPU time is measured for each part of this many keys. */
const PART = 10_000
const ROUNDS = 7
const BATCH = 1_000
const DAY = 86_400_000

/** Returns the CPU time of all threads for `work`, in µs per key of a part. */
async function costOf (work: () => Promise<void>): Promise<number> {
  const before = process.cpuUsage()
  await work()
  const { user, system } = process.cpuUsage(before)
  return (user + system) / PART
}

it('a million keys with a ttl need no lease, and make a set or an expiry less than four times as costly', async () => {
  const machine = new KvMachine({ store: await diskStore(), namespace: '/raft/expiring' })
  await machine.open()
  const apply = async (now: number, command: KvCommand): Promise<KvResult> => {
    const stamped = withStamp(PendingWrite.of(encodeKvCommand(command)), () => ({ now, wall: 0, term: 1 }))
    return decodeKvResult((await machine.apply([entry(machine.appliedIndex + 1, stamped)]))[0])
  }
  // The order of the keys is not that of their due times, as with the ids of sessions.
  const keyOf = (i: number): Uint8Array => bytes(`sessions/${(Math.imul(i, 0x9e3779b1) >>> 0).toString(16)}`)
  let written = 0
  const setPart = async (now: number): Promise<void> => {
    for (let done = 0; done < PART; done += BATCH) {
      const ops = Array.from({ length: BATCH }, () => ({ type: 'put', key: keyOf(written++), value: bytes('token'), ttl: DAY }) as const)
      expect(await apply(now + done, { type: 'batch', ops })).toMatchObject({ ok: true })
    }
  }
  // However many keys are due, a tick does a bounded amount of work.
  const expirePart = async (now: number): Promise<void> => {
    for (let done = 0; done < PART; done += MAX_TICK_ENTRIES) expect(await apply(now, { type: 'tick' })).toMatchObject({ count: MAX_TICK_ENTRIES })
  }
  /** Returns the median cost of some rounds. Each ends with a flush, so that the next one finds the rows in the store. */
  const measure = async (work: (round: number) => Promise<void>): Promise<number> => {
    const costs: number[] = []
    await machine.flush()
    for (let round = 0; round < ROUNDS; round++) {
      costs.push(await costOf(async () => {
        await work(round)
        await machine.flush()
      }))
    }
    return percentile(costs.sort((a, b) => a - b), 0.5)
  }
  /** Sets `ROUNDS` parts at `now` and later, and expires as many. */
  const costsAt = async (now: number): Promise<{ set: number, expiry: number }> => ({
    set: await measure(async round => { await setPart(now + round * PART) }),
    expiry: await measure(async () => { await expirePart(now + 2 * DAY) })
  })
  try {
    const few = await costsAt(0)
    expect((await keysIn(machine)).map(key => new Uint8Array(key))).toEqual([HEAD_KEY, NOW_KEY])
    for (let part = 0; part < KEYS; part += PART) await setPart(3 * DAY + part)
    expect(machine.leaseCount).toBe(0)
    expect(await apply(4 * DAY, { type: 'tick' })).toMatchObject({ count: 0 })
    const many = await costsAt(4 * DAY)
    for (const what of ['set', 'expiry'] as const) {
      console.warn(`CPU time of a key's ${what}: ${few[what].toFixed(0)} µs with few keys, and ${many[what].toFixed(0)} µs with a million`)
      // LevelDB has more levels to read and merge. A cost in proportion to the number of keys would grow by a factor of 30.
      expect.soft(many[what] / few[what]).toBeLessThan(4)
    }
  } finally {
    await machine.close()
  }
})
