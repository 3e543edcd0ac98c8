import { expect, it } from 'vitest'
import { isBookkeeping } from '../../../src/addons/pool/bookkeeping.js'
import { Run } from '../../../src/addons/pool/workers/run.js'
import { spread } from '../../../src/addons/pool/workers/spread.js'
import { ManualClock } from '../../node/support/manual-clock.js'
import type { Client } from '../../../src/index.js'

const names = Array.from({ length: 1_000 }, (_, i) => `tenant-${i}`)

it('spreads names evenly, and moves only those of a node that goes', () => {
  const before = names.map(spread('jobs', ['a', 'b', 'c', 'd']))
  for (const peer of ['a', 'b', 'c', 'd']) expect(Math.abs(before.filter(on => on === peer).length - 250)).toBeLessThan(40)
  const after = names.map(spread('jobs', ['c', 'b', 'a']))
  expect(after.filter((on, i) => on !== before[i])).toHaveLength(before.filter(on => on === 'd').length)
  expect(spread('jobs', [])('anna')).toBeUndefined()
})

it('lets workers take over while the disks are short of space', () => {
  expect(isBookkeeping(Buffer.from('work/jobs/claim/anna'), Buffer.from('{}'))).toBe(true)
})

it('calls a function that throws with growing pauses, which begin anew after a long call', async () => {
  const [clock, calls] = [new ManualClock(), [] as number[]]
  const run = new Run({
    ports: { clock, random: () => 1 },
    graceMs: 1_000,
    report: () => {},
    run: async () => {
      if (calls.push(clock.now()) === 9) await new Promise<void>(resolve => { clock.setTimer(60_000, resolve) })
      throw new Error('no')
    }
  }, 'anna', 'id', () => ({ close: async () => {} }) as Client)
  await clock.advance(0)
  while (calls.length < 10) await clock.advance(1_000)
  expect(calls.slice(1).map((at, i) => (at - calls[i]) / 1_000)).toEqual([1, 2, 4, 8, 16, 32, 60, 60, 61])
  run.stop(new Error('over'))
  await run.ended
})
