import { describe, expect, it } from 'vitest'
import { KvMachine } from '../../../src/kv/index.js'
import { verdictOf } from '../../../src/member/damage/comparison.js'
import { disputeAfter } from '../../../src/member/damage/dispute.js'
import { Scrubber } from '../../../src/member/damage/scrubber.js'
import { Scrubs } from '../../../src/member/context/scrubs.js'
import { segmentKey } from '../../../src/kv/rows/kv-rows.js'
import { MemoryOrderedStore } from '../../../src/storage/index.js'
import { statusOf } from '../../formation/group.js'
import { writeBehind } from '../../kv/store/support.js'
import { entry, kvPut } from '../../machine/support.js'
import { bytes, NAMESPACE } from '../../storage/support.js'
import { ManualClock } from '../../node/support/manual-clock.js'
import type { GroupHandle } from '../../../src/engine/index.js'
import type { ScrubLimits } from '../../../src/member/context/scrubs.js'

const INTERVAL_MS = 36_000

describe('the scrubs of a node', () => {
  it('share an allowance for the start, which refills', async () => {
    const clock = new ManualClock()
    const scrubs = new Scrubs(clock, { openingBytes: 1_000, bytesPerSecond: 100 })
    expect([scrubs.take(600), scrubs.take(600), scrubs.bytes]).toEqual([true, false, 0])
    await clock.advance(3_000)
    expect(scrubs.bytes).toBe(300)
    await clock.advance(60_000)
    expect(scrubs.bytes).toBe(1_000)
  })

  it('share one rate in the background', async () => {
    const clock = new ManualClock()
    const scrubs = new Scrubs(clock, { bytesPerSecond: 10_240 })
    const { signal } = new AbortController()
    const ends: number[] = []
    const startedAt = clock.now()
    for (const [bytes, rows] of [[10_240, 1], [10, 10]]) void scrubs.pace(bytes, rows, signal).then(() => ends.push(clock.now() - startedAt))
    await clock.advance(5_000)
    expect(ends).toEqual([1_000, 2_000])
  })
})

describe('a member', () => {
  /** Opens a machine with two rows. `loseRow` damages it. */
  async function member (limits: ScrubLimits, { leading = false, isDamaged = false, ageMs = 0 } = {}) {
    const clock = new ManualClock()
    const store = new MemoryOrderedStore()
    const scrubs = new Scrubs(clock, { intervalMs: INTERVAL_MS, ...limits })
    const first = new KvMachine({ store, namespace: NAMESPACE, clock })
    await first.open()
    await first.apply([entry(1, kvPut('a', '1')), entry(2, kvPut('b', '1'))])
    await first.close()
    const loseRow = async (): Promise<void> => { await writeBehind(store, [{ key: segmentKey('row', bytes('b')), value: undefined }]) }
    if (isDamaged) await loseRow()
    const machine = new KvMachine({ store, namespace: NAMESPACE, clock, openingScrub: scrubs })
    await machine.open()
    const events: string[] = []
    const status = statusOf({ voters: ['A.1'] })
    const group: Partial<GroupHandle> = {
      self: 'A.1',
      namespace: NAMESPACE,
      status: () => status,
      mark: async () => events.push('mark'),
      stopDamaged: ({ message }) => { events.push(message) }
    }
    const scrubber = new Scrubber({
      group: group as GroupHandle, machine,
      storage: { snapshots: () => [] } as never,
      peers: {} as never,
      member: { leading },
      node: { clock, scrubs, store, warn: () => {} },
      notes: { contradicting: [], comparedAt: clock.wall() - ageMs },
      log: Object.assign(() => {}, { error: (_format: string, why: unknown) => { events.push(String(why)) } })
    })
    return { clock, events, loseRow, scrubber }
  }

  it('scrubs a store that is too large for the start in the background', async () => {
    const { clock, events } = await member({ openingBytes: 10 }, { isDamaged: true })
    await clock.advance(100)
    expect(events).toEqual([expect.stringContaining('it has 1 rows, and should have 2')])
  })

  it('scrubs alone in each interval if there are no marks', async () => {
    const { clock, events, loseRow, scrubber } = await member({})
    await clock.advance(1.5 * INTERVAL_MS)
    expect(events).toEqual([])
    await loseRow()
    await clock.advance(INTERVAL_MS)
    expect(events).toEqual([expect.stringContaining('is damaged')])
    await scrubber.close()
    expect(clock.pending).toBe(0)
  })

  it.each([['older than an interval', 1.1 * INTERVAL_MS], ['in the future', -INTERVAL_MS], ['missing', Infinity]])(
    'compares soon after its start, and once, if the date of the last comparison is %s', async (_, ageMs) => {
      const { clock, events } = await member({}, { leading: true, ageMs })
      expect(events).toEqual([])
      await clock.advance(INTERVAL_MS / 100)
      expect(events).toEqual(['mark'])
      await clock.advance(INTERVAL_MS / 2)
      expect(events).toEqual(['mark'])
    })

  it('compares when an interval has passed since the last comparison, however young its process is', async () => {
    const { clock, events } = await member({}, { leading: true, ageMs: 0.9 * INTERVAL_MS })
    await clock.advance(0.05 * INTERVAL_MS)
    expect(events).toEqual([])
    await clock.advance(0.1 * INTERVAL_MS)
    expect(events).toEqual(['mark'])
  })

  it('appends a mark in each interval while it leads', async () => {
    const { clock, events } = await member({}, { leading: true })
    await clock.advance(2.5 * INTERVAL_MS)
    expect(events).toEqual(['mark', 'mark'])
  })
})

describe('the verdict of a comparison', () => {
  const results = (digests: Record<string, string>, shape = {}): string[] => {
    const { configuration } = statusOf({ voters: ['A.1', 'B.1', 'C.1'], learners: ['L.1'], ...shape })
    const answers = new Map(Object.entries(digests).map(([peer, digest]) => [`${peer}.1`, { digest }]))
    return verdictOf(1, configuration, answers, disputeAfter(undefined, { index: 1, answers }, configuration) !== undefined).members.map(({ result }) => result)
  }

  it('follows a majority of the voters, and learners do not count', () => {
    expect(results({ A: 'x', B: 'x', C: 'y', L: 'y' })).toEqual(['equal', 'equal', 'differs', 'differs'])
    expect(results({ A: 'x', B: 'y', L: 'y' })).toEqual(['disputed', 'disputed', 'no-response', 'disputed'])
  })

  it('takes a missing digest for no difference, and for no vote', () => {
    expect(results({ A: 'x', B: '', C: '', L: 'x' })).toEqual(['equal', 'no-digest', 'no-digest', 'equal'])
    expect(results({ A: 'x', B: '', C: '', L: 'y' })).toEqual(['disputed', 'no-digest', 'no-digest', 'disputed'])
  })

  it('does not follow a lone voter', () => {
    expect(results({ A: 'x', L: 'y' }, { voters: ['A.1'] })).toEqual(['disputed', 'disputed'])
    expect(results({ A: 'x', L: 'x' }, { voters: ['A.1'] })).toEqual(['equal', 'equal'])
  })

  it('needs a majority of both halves of a joint configuration', () => {
    expect(results({ A: 'x', B: 'x', C: 'y', L: 'y' }, { learners: [], outgoing: ['A.1', 'C.1', 'L.1'] })).toEqual(Array(4).fill('disputed'))
  })
})
