import { beforeEach, describe, expect, it } from 'vitest'
import { HistoryKeeper } from '../../../src/kv/leader/history-keeper.js'
import { ManualClock } from '../../node/support/manual-clock.js'
import { silentLog } from '../../../src/base/log.js'
import type { HistoryPolicy } from '../../../src/api/options.js'
import type { KvObserver } from '../../../src/machine/types.js'

let clock: ManualClock
let state: { observe: (observer: KvObserver) => () => void, revision: number, compacted: number, history: { bytes: number, compactionRevision: (most: number) => number } }
let asked: number[]
let failing: boolean

function keeper (policy: Partial<HistoryPolicy>): HistoryKeeper {
  const compact = async (revision: number): Promise<void> => {
    asked.push(revision)
    if (failing) throw new Error('no')
    state.compacted = revision
  }
  return new HistoryKeeper({ state, clock, compact, log: silentLog, policy: { revisions: 1e9, age: Infinity, bytes: Infinity, ...policy } })
}

beforeEach(() => {
  clock = new ManualClock()
  let revision = 0
  let written = (): void => {}
  state = {
    get revision () { return revision },
    set revision (next) {
      revision = next
      written()
    },
    compacted: 0,
    history: { bytes: 0, compactionRevision: () => 0 },
    observe: ({ changed }) => {
      written = () => { changed?.([]) }
      return () => { written = () => {} }
    }
  }
  asked = []
  failing = false
})

describe('history', () => {
  it('is compacted by the leader if it has too many revisions, with some tolerance', async () => {
    const made = keeper({ revisions: 100 })
    state.revision = 1_000
    await clock.advance(60_000)
    expect(asked).toEqual([])
    made.update(true)
    await clock.advance(60_000)
    expect(asked).toEqual([900])
    state.revision = 1_009
    await clock.advance(60_000)
    state.revision = 1_011
    await clock.advance(60_000)
    expect(asked).toEqual([900, 911])
    made.update(false)
    state.revision = 5_000
    await clock.advance(60_000)
    expect([asked.length, clock.pending]).toEqual([2, 0])
  })

  it('is compacted at once if it grows fast, by revisions or by bytes', async () => {
    keeper({ revisions: 100, bytes: 1_000 }).update(true)
    state.history.compactionRevision = () => state.revision
    for (const [revision, bytes] of [[1_000, 0], [30_000, 0], [31_000, 0], [31_001, 20e6], [31_002, 0], [31_003, 20e6]]) {
      state.history.bytes = bytes
      state.revision = revision
      await clock.advance(1)
    }
    expect(asked).toEqual([29_900, 31_001, 31_003])
  })

  it('is compacted when it is older than the maximum age, as measured by this leader', async () => {
    const made = keeper({ age: 30_000 })
    made.update(true)
    state.revision = 10
    await clock.advance(10_000)
    state.revision = 20
    await clock.advance(29_000)
    expect(asked).toEqual([])
    await clock.advance(2_000)
    expect(asked).toEqual([10])
    await clock.advance(10_000)
    expect(asked).toEqual([10, 20])
    for (let i = 0; i < 2_000; i++) {
      state.revision++
      await clock.advance(10_000)
    }
    expect(state.revision - state.compacted).toBeLessThanOrEqual(5)
  })

  it.each([1, 3, 24])('respects a maximum age of %d hours', async hours => {
    const [age, look] = [hours * 3_600_000, 10_000]
    const made = keeper({ age })
    made.update(true)
    const begun = clock.now()
    // There is one revision for each check, so the revision shows its age.
    const oldest = (): number => clock.now() - begun - state.compacted * look
    for (let i = 0; i < 2 * age / look; i++) {
      state.revision++
      await clock.advance(look)
      expect(oldest()).toBeLessThan(1.01 * age + 2 * look)
    }
    expect(oldest()).toBeGreaterThanOrEqual(age)
  })

  it('is compacted at once to its maximum size', async () => {
    const [each, perLook, bound] = [1 << 20, 100, 64 << 20]
    const made = keeper({ bytes: bound })
    const kept = (): number => (state.revision - state.compacted) * each
    state.history = { get bytes () { return kept() }, compactionRevision: most => state.compacted + Math.ceil((kept() - most) / each) }
    made.update(true)
    for (let i = 0; i < 20; i++) {
      state.revision += perLook
      await clock.advance(10_000)
      expect(kept()).toBeLessThanOrEqual(1.1 * bound)
    }
    expect(kept()).toBe(bound)
  })

  it('needs no timer without writes, but is still compacted when it is too old', async () => {
    const made = keeper({ age: 3_600_000 })
    made.update(true)
    await clock.advance(60_000)
    expect(clock.pending).toBe(0)
    state.revision = 10
    await clock.advance(3_500_000)
    expect([asked, clock.pending]).toEqual([[], 1])
    await clock.advance(200_000)
    expect([asked, clock.pending]).toEqual([[10], 0])
  })

  it('is not compacted if it is only slightly too large', async () => {
    const made = keeper({ bytes: 1_000 })
    state.revision = 1_000
    state.history = { bytes: 1_050, compactionRevision: () => 500 }
    made.update(true)
    await clock.advance(30_000)
    expect(asked).toEqual([])
    state.history.bytes = 1_101
    state.revision++
    await clock.advance(10_000)
    expect(asked).toEqual([500])
  })

  it('is checked again after a failed compaction', async () => {
    const made = keeper({ revisions: 100 })
    failing = true
    state.revision = 1_000
    made.update(true)
    await clock.advance(20_000)
    expect(asked).toEqual([900, 900])
    made.close()
    expect(clock.pending).toBe(0)
  })
})
