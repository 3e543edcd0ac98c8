import { describe, expect, it } from 'vitest'
import { Proposals } from '../../../src/engine/group/proposals.js'
import { entry, FakeCore, result } from '../support/proposals.js'
import type { Entry } from '../../../src/raft/types.js'

const data = (count = 1, size = 1): Uint8Array[] => Array.from({ length: count }, () => new Uint8Array(size))
const apply = (proposals: Proposals, entries: Entry[]): void => { proposals.applied(entries, entries.map(({ index }) => result(index))) }
const made = (maxQueued = 100, maxBytes = 1e9): Proposals => new Proposals('/raft/a', maxQueued, maxBytes)
/** Returns the result so far. */
async function outcome (promise: Promise<unknown>): Promise<unknown> {
  return await Promise.race([promise.catch((error: unknown) => (error as Error).name), Promise.resolve().then(async () => { await Promise.resolve(); await Promise.resolve() }).then(() => 'waiting')])
}

describe('proposals', () => {
  it.each([
    { what: 'stay at 4 MiB if the majority is near', roundTripMs: 0, limit: 1e9, expected: [4, 4, 4, 4, 4] },
    { what: 'grow with each round trip to a distant majority, up to 16 MiB', roundTripMs: 200, limit: 1e9, expected: [4, 8, 12, 16, 16] },
    { what: 'never exceed the limit on uncommitted bytes', roundTripMs: 200, limit: 6.5 * 2 ** 20, expected: [4, 6, 6, 6, 6] }
  ])('in the log $what', ({ roundTripMs, limit, expected }) => {
    const proposals = made(100, limit)
    const core = new FakeCore()
    const command = data(1, 2 ** 20 - 1_024)
    const appended = expected.map((_, round) => {
      while (proposals.queued < Math.min(20, limit / 2 ** 20)) void proposals.enqueue(command, undefined)
      const count = proposals.submit(core.core, 0, { now: round * 210, unapplied: 0 })
      proposals.followDistance(roundTripMs)
      const entries = Array.from({ length: count }, (_, i) => entry(core.last - count + 1 + i, 1))
      proposals.applied(entries, entries.map(({ index }) => result(index)), (round + 1) * 210)
      return count
    })
    expect(appended).toEqual(expected)
  })

  it('are passed to the core together, and each gets its own indexes and results', async () => {
    const proposals = made()
    const core = new FakeCore()
    core.last = 9
    const one = proposals.enqueue(data(2), undefined)
    const two = proposals.enqueue(data(1), undefined)
    expect(proposals.submit(core.core, 0)).toBe(3)
    expect(core.proposals).toEqual([3])
    apply(proposals, [entry(10, 1), entry(11, 1), entry(12, 1)])
    expect(await one).toEqual([{ index: 10, result: result(10) }, { index: 11, result: result(11) }])
    expect(await two).toEqual([{ index: 12, result: result(12) }])
    expect(proposals.waiting).toBe(0)
  })

  it('are answered when all of their entries are applied', async () => {
    const proposals = made()
    const core = new FakeCore()
    const one = proposals.enqueue(data(3), undefined)
    proposals.submit(core.core, 0)
    apply(proposals, [entry(1, 1), entry(2, 1)])
    expect(await outcome(one)).toBe('waiting')
    apply(proposals, [entry(3, 1), entry(4, 2)])
    expect((await one).map(({ index }) => index)).toEqual([1, 2, 3])
  })

  it('are refused if an entry of another term has their index', async () => {
    const proposals = made()
    const core = new FakeCore()
    const one = proposals.enqueue(data(), undefined)
    proposals.submit(core.core, 0)
    apply(proposals, [entry(1, 2)])
    await expect(one).rejects.toMatchObject({ name: 'NotLeaderError', outcome: 'refused' })
  })

  it('of an earlier leadership are refused when an entry of a later term is committed', async () => {
    const proposals = made()
    const core = new FakeCore()
    const early = Array.from({ length: 4 }, () => proposals.enqueue(data(), undefined))
    proposals.submit(core.core, 0)
    // Another leader has truncated the log after index 1. Then this node was elected again, in term 3.
    core.term = 3
    core.last = 2
    const late = proposals.enqueue(data(), undefined)
    proposals.submit(core.core, 0)
    apply(proposals, [entry(1, 1)])
    expect((await early[0])[0].index).toBe(1)
    // An entry of term 2 has index 2, so no entry of term 1 can follow.
    apply(proposals, [entry(2, 2)])
    for (const write of early.slice(1)) await expect(write).rejects.toMatchObject({ name: 'NotLeaderError', outcome: 'refused' })
    expect(proposals.waiting).toBe(1)
    apply(proposals, [entry(3, 3)])
    expect((await late)[0]).toEqual({ index: 3, result: result(3) })
    expect(proposals.waiting).toBe(0)
  })

  it('that were committed only in part have an unknown outcome', async () => {
    const proposals = made()
    const core = new FakeCore()
    const one = proposals.enqueue(data(2), undefined)
    proposals.submit(core.core, 0)
    apply(proposals, [entry(1, 1)])
    apply(proposals, [entry(2, 2)])
    await expect(one).rejects.toMatchObject({ name: 'UnknownOutcomeError', outcome: 'unknown' })
  })

  it('that a snapshot has replaced have an unknown outcome', async () => {
    const proposals = made()
    const core = new FakeCore()
    const [one, two] = [proposals.enqueue(data(), undefined), proposals.enqueue(data(), undefined)]
    proposals.submit(core.core, 0)
    proposals.replacedBySnapshot(1, 1)
    await expect(one).rejects.toMatchObject({ outcome: 'unknown' })
    apply(proposals, [entry(2, 1)])
    expect((await two)[0].index).toBe(2)
  })

  it('after a snapshot of a later term are refused', async () => {
    const proposals = made()
    const core = new FakeCore()
    const [one, two] = [proposals.enqueue(data(), undefined), proposals.enqueue(data(), undefined)]
    proposals.submit(core.core, 0)
    proposals.replacedBySnapshot(1, 2)
    await expect(one).rejects.toMatchObject({ outcome: 'unknown' })
    await expect(two).rejects.toMatchObject({ outcome: 'refused' })
  })

  it('that are aborted in the queue never reach the core', async () => {
    const proposals = made()
    const core = new FakeCore()
    const abort = new AbortController()
    const one = proposals.enqueue(data(), abort.signal)
    abort.abort(new Error('no'))
    await expect(one).rejects.toThrow('no')
    await expect(proposals.enqueue(data(), abort.signal)).rejects.toThrow('no')
    expect(proposals.submit(core.core, 0)).toBe(0)
    expect(core.proposals).toEqual([])
  })

  it('that are aborted later do not change the indexes of others', async () => {
    const proposals = made()
    const core = new FakeCore()
    const abort = new AbortController()
    const one = proposals.enqueue(data(), abort.signal)
    const two = proposals.enqueue(data(), undefined)
    proposals.submit(core.core, 0)
    abort.abort()
    await expect(one).rejects.toMatchObject({ outcome: 'unknown' })
    apply(proposals, [entry(1, 1), entry(2, 1)])
    expect((await two)[0].index).toBe(2)
  })

  it('of a burst are appended a few at a time', () => {
    const proposals = made()
    const core = new FakeCore()
    for (let i = 0; i < 20; i++) void proposals.enqueue(data(1, 1_000_000), undefined)
    expect(proposals.submit(core.core, 0)).toBe(4)
    expect(proposals.submit(core.core, 0, { now: 0, unapplied: 4_000_000 })).toBe(0)
    expect(proposals.submit(core.core, 0, { now: 0, unapplied: 2_000_000 })).toBe(2)
  })

  it('that have waited too long are refused, wherever they are in the queue, and leave their room to others', async () => {
    const proposals = made(100, 1_000)
    const [patient, hasty] = [Infinity, 10].map(async appendBy => await proposals.enqueue(data(1, 600), undefined, appendBy))
    proposals.expire(11)
    await expect(hasty).rejects.toMatchObject({ name: 'BusyError', outcome: 'refused' })
    await expect(hasty).rejects.toThrow('could not begin this write in time')
    expect(await outcome(patient)).toBe('waiting')
    expect(await outcome(proposals.enqueue(data(), undefined))).toBe('waiting')
  })

  it('are limited, in the queue and in a batch', async () => {
    const proposals = made(3, 1_000)
    const core = new FakeCore()
    const three = Promise.allSettled(Array.from({ length: 3 }, () => proposals.enqueue(data(1, 400), undefined)))
    await expect(proposals.enqueue(data(), undefined)).rejects.toMatchObject({ name: 'BusyError', outcome: 'refused' })
    proposals.submit(core.core, 0)
    expect(core.proposals).toEqual([2])
    const ended = new Error('over')
    proposals.end(ended, ended)
    expect((await three).every(({ status }) => status === 'rejected')).toBe(true)
  })

  it('end with the group, and get the error for their state', async () => {
    const proposals = made()
    const core = new FakeCore()
    const appended = proposals.enqueue(data(), undefined)
    proposals.submit(core.core, 0)
    const queued = proposals.enqueue(data(), undefined)
    proposals.end(new Error('refused'), new Error('unknown'))
    await expect(appended).rejects.toThrow('unknown')
    await expect(queued).rejects.toThrow('refused')
    expect(proposals.waiting).toBe(0)
  })
})
