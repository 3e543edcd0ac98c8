import { expect, it } from 'vitest'
import { pause } from '../../../src/base/async/signals.js'
import { SLOTS, STALL_MS, TargetQueue } from '../../../src/backup/schedule/target-queue.js'
import { ManualClock } from '../../formation/clock.js'

const { signal } = new AbortController()

it('gives up tasks that hang, fails the waiting ones at once, and starts none until those have ended', async () => {
  const clock = new ManualClock()
  const queue = new TargetQueue(clock, '/mnt/backups')
  const hanging = Promise.withResolvers<void>()
  let started = 0
  const run = async (): Promise<string> => await queue.run(async ({ onProgress }) => {
    started++
    onProgress()
    await hanging.promise
    return 'done'
  }, signal).catch((error: Error) => error.message)
  const all = Promise.all(Array.from({ length: 6 }, run))
  await clock.advance(10 * STALL_MS)
  expect([...new Set([...await all, await run()])]).toEqual(['/mnt/backups has not responded for 60 s: check that server or disk'])
  expect(started).toBe(SLOTS)
  hanging.resolve()
  await clock.advance(1)
  expect(await run()).toBe('done')
})

it('lets a slow task run while it makes progress', async () => {
  const clock = new ManualClock()
  const running = new TargetQueue(clock, '/mnt/backups').run(async ({ onProgress }) => {
    for (let part = 0; part < 5; part++) {
      onProgress()
      await pause(clock, STALL_MS - 1)
    }
    return 'done'
  }, signal)
  await clock.advance(5 * STALL_MS)
  expect([await running, clock.pending]).toEqual(['done', 0])
})
