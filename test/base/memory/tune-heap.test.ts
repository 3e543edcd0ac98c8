import os from 'node:os'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { heapStartSettings, tuneHeap } from '../../../src/base/memory/tune-heap.js'
import type { Runtime } from '../../../src/base/memory/tune-heap.js'

const MIB = 2 ** 20
const YOUNG = '--max-semi-space-size=8'
const GROWTH = '--heap-growing-percent=130'
const BUFFERS = '--external-memory-accounted-in-global-limit'

beforeEach(() => {
  vi.spyOn(os, 'totalmem').mockReturnValue(16_384 * MIB)
  vi.spyOn(os, 'availableParallelism').mockReturnValue(2)
})
afterEach(() => { vi.restoreAllMocks() })

function settingsOf (parts: Partial<Runtime>): ReturnType<typeof heapStartSettings> & { later: string[] } {
  const runtime = { versions: { node: '26.0.0' }, execArgv: [], env: {}, ...parts }
  const later: string[] = []
  tuneHeap(runtime, flag => { later.push(flag) })
  return { ...heapStartSettings(runtime), later }
}

describe('the memory settings', () => {
  it.each([
    [26, [GROWTH, BUFFERS]], [27, [GROWTH]]
  ])('have only flags that Node %i is known to have', (major, later) => {
    expect(settingsOf({ versions: { node: `${major}.1.0` } })).toEqual({ flags: [YOUNG], later, env: { MALLOC_ARENA_MAX: '1' } })
  })

  it.each([
    [384 * MIB, [GROWTH]], [1_024 * MIB, [GROWTH]], [1_025 * MIB, [GROWTH, BUFFERS]],
    [0, [GROWTH, BUFFERS]], [undefined, [GROWTH, BUFFERS]], [2 ** 64, [GROWTH, BUFFERS]]
  ])('let buffers pile up only if a limit of %s bytes leaves room', (limit, later) => {
    expect(settingsOf({ constrainedMemory: () => limit }).later).toEqual(later)
  })

  it('take a small machine as a limit', () => {
    vi.mocked(os.totalmem).mockReturnValueOnce(512 * MIB)
    expect(settingsOf({ constrainedMemory: () => 2 ** 64 }).later).toEqual([GROWTH])
  })

  it("pass on the user's flag for buffers under a small limit too", () => {
    expect(settingsOf({ constrainedMemory: () => 384 * MIB, execArgv: [BUFFERS] }).flags).toEqual([YOUNG, BUFFERS])
  })

  it('give V8 one helper thread on one core', () => {
    vi.mocked(os.availableParallelism).mockReturnValue(1)
    expect(settingsOf({})).toMatchObject({ flags: [YOUNG, '--v8-pool-size=1'], later: [GROWTH, BUFFERS] })
  })

  it.each(['bun', 'deno', 'electron'])('have no flags on %s', name => {
    vi.mocked(os.availableParallelism).mockReturnValue(1)
    const versions = { node: '26.3.0', [name]: '2.0.0' }
    expect(settingsOf({ versions, env: { NODE_OPTIONS: YOUNG } })).toMatchObject({ flags: [], later: [] })
  })

  it('give way to those of the user, in any spelling', () => {
    const execArgv = ['--heap_growing_percent=50', '--no-external-memory-accounted-in-global-limit']
    const env = { NODE_OPTIONS: ' --inspect  "--max_semi_space_size=2"', MALLOC_ARENA_MAX: '4' }
    expect(settingsOf({ execArgv, env }))
      .toEqual({ flags: [YOUNG, '--max_semi_space_size=2', ...execArgv], later: [], env: { MALLOC_ARENA_MAX: '4' } })
  })

  it('ignore other flags and their values', () => {
    const env = { NODE_OPTIONS: '--max-old-space-size=99 --title "a --heap-growing-percent=1"' }
    expect(settingsOf({ execArgv: ['-r', 'heap-growing-percent'], env })).toEqual(settingsOf({}))
  })
})
