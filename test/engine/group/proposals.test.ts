import { describe, expect, it } from 'vitest'
import { Proposals } from '../../../src/engine/group/proposals.js'
import { entry, result } from '../support/proposals.js'
import type { Entry } from '../../../src/raft/types.js'

const apply = (proposals: Proposals, entries: Entry[]): void => { proposals.applied(entries, entries.map(({ index }) => result(index))) }
const made = (): Proposals => new Proposals('/raft/a')
/** Returns the result so far. */
async function outcome (promise: Promise<unknown>): Promise<unknown> {
  return await Promise.race([promise.catch((error: unknown) => (error as Error).name), Promise.resolve().then(async () => { await Promise.resolve(); await Promise.resolve() }).then(() => 'waiting')])
}

describe('proposals', () => {
  it('each get their own indexes and results', async () => {
    const proposals = made()
    const one = proposals.track({ index: 11, term: 1 }, 2)
    const two = proposals.track({ index: 12, term: 1 }, 1)
    apply(proposals, [entry(10, 1), entry(11, 1), entry(12, 1)])
    expect(await one).toEqual([{ index: 10, result: result(10) }, { index: 11, result: result(11) }])
    expect(await two).toEqual([{ index: 12, result: result(12) }])
    expect(proposals.waiting).toBe(0)
  })

  it('are answered when all of their entries are applied', async () => {
    const proposals = made()
    const one = proposals.track({ index: 3, term: 1 }, 3)
    apply(proposals, [entry(1, 1), entry(2, 1)])
    expect(await outcome(one)).toBe('waiting')
    apply(proposals, [entry(3, 1), entry(4, 2)])
    expect((await one).map(({ index }) => index)).toEqual([1, 2, 3])
  })

  it('are refused if an entry of another term has their index', async () => {
    const proposals = made()
    const one = proposals.track({ index: 1, term: 1 }, 1)
    apply(proposals, [entry(1, 2)])
    await expect(one).rejects.toMatchObject({ name: 'NotLeaderError', outcome: 'refused' })
  })

  it('of an earlier leadership are refused when an entry of a later term is committed', async () => {
    const proposals = made()
    const early = [1, 2, 3, 4].map(index => proposals.track({ index, term: 1 }, 1))
    // Another leader has truncated the log after index 1. Then this node was elected again, in term 3.
    const late = proposals.track({ index: 3, term: 3 }, 1)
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
    const one = proposals.track({ index: 2, term: 1 }, 2)
    apply(proposals, [entry(1, 1)])
    apply(proposals, [entry(2, 2)])
    await expect(one).rejects.toMatchObject({ name: 'UnknownOutcomeError', outcome: 'unknown' })
  })

  it('that a snapshot has replaced have an unknown outcome', async () => {
    const proposals = made()
    const [one, two] = [1, 2].map(index => proposals.track({ index, term: 1 }, 1))
    proposals.replacedBySnapshot(1, 1)
    await expect(one).rejects.toMatchObject({ outcome: 'unknown' })
    apply(proposals, [entry(2, 1)])
    expect((await two)[0].index).toBe(2)
  })

  it('after a snapshot of a later term are refused', async () => {
    const proposals = made()
    const [one, two] = [1, 2].map(index => proposals.track({ index, term: 1 }, 1))
    proposals.replacedBySnapshot(1, 2)
    await expect(one).rejects.toMatchObject({ outcome: 'unknown' })
    await expect(two).rejects.toMatchObject({ outcome: 'refused' })
  })

  it('that are aborted later do not change the indexes of others', async () => {
    const proposals = made()
    const abort = new AbortController()
    const one = proposals.track({ index: 1, term: 1 }, 1, abort.signal)
    const two = proposals.track({ index: 2, term: 1 }, 1)
    abort.abort()
    await expect(one).rejects.toMatchObject({ outcome: 'unknown' })
    apply(proposals, [entry(1, 1), entry(2, 1)])
    expect((await two)[0].index).toBe(2)
  })

  it('that were appended have an unknown outcome when the group ends', async () => {
    const proposals = made()
    const appended = proposals.track({ index: 1, term: 1 }, 1)
    proposals.end(new Error('unknown'))
    await expect(appended).rejects.toThrow('unknown')
    expect(proposals.waiting).toBe(0)
  })
})
