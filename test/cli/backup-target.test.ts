import { expect, it, onTestFinished, vi } from 'vitest'
import { systemClock } from '../../src/base/async/clock.js'
import { backupProgress } from '../../src/cli/backup-target.js'

it.each([
  [false, '/raft/app: reading, 2,000 of 9,000 bytes'],
  [true, '{"subject":"/raft/app","step":"read","bytes":2000,"total":9000}']
])('progress goes to the standard error, and only while the work takes long (JSON: %s)', (json, line) => {
  const now = vi.spyOn(systemClock, 'now').mockReturnValue(0)
  onTestFinished(() => { now.mockRestore() })
  const output = { out: vi.fn(), err: vi.fn() }
  const onProgress = backupProgress(output, json, '/raft/app')
  for (const bytes of [1_000, 2_000, 3_000]) {
    now.mockReturnValue(bytes)
    onProgress({ step: 'read', bytes, total: 9_000 })
  }
  expect([output.out.mock.calls, output.err.mock.calls.map(([text]) => text)]).toEqual([[], [line]])
})
