import { setImmediate } from 'node:timers/promises'
import { expect, it, onTestFinished, vi } from 'vitest'
import { systemClock } from '../../../src/base/async/clock.js'
import { pause } from '../../../src/base/async/signals.js'
import { Reclaimer } from '../../../src/node/space/reclaimer.js'
import type { ReclaimerInit } from '../../../src/node/space/reclaimer.js'

it('compacts the logs of many namespaces without a warning', async () => {
  const warn = vi.spyOn(process, 'emitWarning')
  onTestFinished(() => { warn.mockRestore() })
  const shrinkLog = vi.fn(async ({ signal }: { signal: AbortSignal }) => { await pause(systemClock, 1, signal) })
  const groups = Array.from({ length: 40 }, () => ({ usage: () => ({ bytes: 1 << 20, appliedIndex: 1, durableIndex: 1 }), shrinkLog }))
  const store = { journalUsage: { fileBytes: 0, liveBytes: 0, writtenBytes: 0 }, releaseFiles: async () => {}, findGarbage: async () => [] }
  const reclaimer = new Reclaimer({ clock: systemClock, groups: () => groups, store, directoryBytes: async () => 0 } as unknown as ReclaimerInit)
  await reclaimer.compact({ signal: new AbortController().signal })
  await setImmediate()
  expect(shrinkLog).toHaveBeenCalledTimes(40)
  expect(warn).not.toHaveBeenCalled()
})
