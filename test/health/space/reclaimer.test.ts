import { randomBytes } from 'node:crypto'
import { setImmediate } from 'node:timers/promises'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { systemClock } from '../../../src/base/async/clock.js'
import { pause } from '../../../src/base/async/signals.js'
import { concat } from '../../../src/base/bytes.js'
import { DiskGauge } from '../../../src/health/space/disk-gauge.js'
import { Reclaimer } from '../../../src/health/space/reclaimer.js'
import { directoryBytes } from '../../../src/storage/index.js'
import { KeyLayout } from '../../../src/storage/keys.js'
import { bytes, diskStore, random, temporaryDirectory } from '../../storage/support.js'
import type { Log } from '../../../src/base/log.js'
import type { ReclaimerInit } from '../../../src/health/space/reclaimer.js'

const MB = 1e6
const signal = new AbortController().signal
const eraseOldRows = async (): Promise<void> => {}
const usage = (): unknown => ({ bytes: 1 << 20, appliedIndex: 1, durableIndex: 1 })

function withoutFiles (groups: unknown[], clock = systemClock): Reclaimer {
  const journalUsage = { fileBytes: 0, liveBytes: 0, writtenBytes: 0 }
  const segments = { foldAll: async () => {} }
  const store = { journalUsage, segments, releaseFiles: async () => {}, heldFiles: async () => undefined, findGarbage: async () => [] }
  return new Reclaimer({ clock, groups: () => groups, store, eraseOldRows, directoryBytes: async () => 0 } as unknown as ReclaimerInit)
}

it('compacts the logs of many namespaces without a warning', async () => {
  const warn = vi.spyOn(process, 'emitWarning')
  onTestFinished(() => { warn.mockRestore() })
  const shrinkLog = vi.fn(async ({ signal }: { signal: AbortSignal }) => { await pause(systemClock, 1, signal) })
  await withoutFiles(Array.from({ length: 40 }, () => ({ usage, shrinkLog }))).compact({ signal: new AbortController().signal })
  await setImmediate()
  expect(shrinkLog).toHaveBeenCalledTimes(40)
  expect(warn).not.toHaveBeenCalled()
})

it('goes on beside a log that never shrinks, and asks for that only once', async () => {
  const [hung, other] = [vi.fn(async () => { await Promise.withResolvers<void>().promise }), vi.fn(async () => {})]
  const hasty = { ...systemClock, now: () => 0, setTimer: (_: number, run: () => void) => systemClock.setTimer(1, run) }
  const reclaimer = withoutFiles([hung, other].map(shrinkLog => ({ usage, shrinkLog })), hasty)
  for (let i = 0; i < 2; i++) await reclaimer.compact({ signal })
  expect([hung.mock.calls.length, other.mock.calls.length]).toEqual([1, 2])
})

describe('an open view of one namespace', () => {
  const RESERVE = 100 * MB

  /** Returns a store with 4 MB that were deleted after a view of another namespace had been opened. */
  async function start ({ freeBytes, isStream = true }: { freeBytes: number, isStream?: boolean }) {
    const path = await temporaryDirectory()
    const store = await diskStore(path)
    onTestFinished(async () => { await store.close() })
    const [range, keys] = [new KeyLayout('/raft/slow').all, Array.from({ length: 2_000 }, (_, i) => bytes(`x/${i}`))]
    await store.batch([concat(range.gte, bytes('z')), ...keys].map(key => ({ type: 'put', key, value: randomBytes(2_000) })), { sync: false })
    await store.releaseFiles({ slackBytes: 0, signal })
    const view = store.snapshot([range])
    await store.batch(keys.map(key => ({ type: 'del', key })), { sync: false })

    const log = Object.assign(() => {}, { error: () => {} }) as unknown as Log
    const totalBytes = freeBytes + await directoryBytes(path)
    const gauge = new DiskGauge({
      clock: systemClock, log, reserveBytes: RESERVE, workingBytes: async () => 0, pendingBytes: () => 0, onChange: () => {},
      measure: async () => ({ totalBytes, freeBytes: totalBytes - await directoryBytes(path) })
    })
    await gauge.measure()
    const endOldestStream = vi.fn(async () => false)
    if (isStream) endOldestStream.mockImplementationOnce(async () => await view.close().then(() => true))
    const reclaimer = new Reclaimer({
      clock: systemClock, random: random(1), log, groups: () => [], store, gauge, endOldestStream, eraseOldRows,
      directoryBytes: async () => await directoryBytes(path)
    })
    const rows = async (): Promise<number> => {
      let count = 0
      for await (const page of view.range(range)) count += page.length
      return count
    }
    return { view, rows, endOldestStream, compact: async () => await reclaimer.compact({ signal }) }
  }

  it.each([['has room', 2 * RESERVE], ['would be short without its files too', RESERVE / 2]])(
    'delays no compaction, and stays open on a disk that %s', async (_, freeBytes) => {
      const { view, rows, endOldestStream, compact } = await start({ freeBytes })
      expect((await compact()).held).toEqual({ bytes: expect.closeTo(4 * MB, -6), namespaces: ['/raft/slow'] })
      expect(endOldestStream).not.toHaveBeenCalled()
      expect(await rows()).toBe(1)
      await view.close()
      expect(await compact()).toEqual({ bytesBefore: expect.closeTo(4 * MB, -6), bytesAfter: expect.closeTo(0, -6) })
    })

  it.each([['short', RESERVE - 2 * MB], ['full', RESERVE / 8]])('is ended if it is a stream whose files keep the disk %s', async (_, freeBytes) => {
    const { compact } = await start({ freeBytes })
    const { bytesAfter, held } = await compact()
    expect([bytesAfter < MB, held]).toEqual([true, undefined])
  })

  it('ends no further streams for the files of a backup', async () => {
    const { endOldestStream, compact } = await start({ freeBytes: RESERVE / 8, isStream: false })
    for (let i = 0; i < 2; i++) expect((await compact()).held).toBeDefined()
    expect(endOldestStream).toHaveBeenCalledTimes(1)
  })
})
