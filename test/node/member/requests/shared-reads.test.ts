import { describe, expect, it } from 'vitest'
import { SharedReads } from '../../../../src/node/member/requests/shared-reads.js'
import { ManualClock } from '../../support/manual-clock.js'
import type { GroupHandle } from '../../../../src/engine/index.js'

interface Round { resolve: (index: number) => void, reject: (error: Error) => void }

/** A member whose first round, for `count` reads, is under way. */
async function reading (count: number): Promise<{ read: () => Promise<number>, first: Promise<number[]>, rounds: Round[], clock: ManualClock }> {
  const rounds: Round[] = []
  const clock = new ManualClock()
  const readIndex = async (): Promise<number> => await new Promise((resolve, reject) => { rounds.push({ resolve, reject }) })
  const reads = new SharedReads({ readIndex } as GroupHandle, { clock, nextTurn: clock })
  const read = async (): Promise<number> => await reads.readIndex()
  const first = Promise.all(Array.from({ length: count }, read))
  await clock.advance(0)
  expect(rounds).toHaveLength(1)
  return { read, first, rounds, clock }
}

describe('a read', () => {
  it('starts a round at once while few are under way', async () => {
    const { read, rounds, clock } = await reading(3)
    void read()
    await clock.advance(0)
    expect(rounds).toHaveLength(2)
  })

  it('waits for a round of many, and does not get its index', async () => {
    const { read, first, rounds, clock } = await reading(4)
    const early = read()
    await clock.advance(1)
    const late = read()
    expect(rounds).toHaveLength(1)
    rounds[0].resolve(5)
    await clock.advance(0)
    rounds[1].resolve(6)
    expect(await Promise.all([first, early, late])).toEqual([[5, 5, 5, 5], 6, 6])
    expect(clock.pending).toBe(0)
  })

  it('does not wait long for a slow round', async () => {
    const { read, rounds, clock } = await reading(4)
    void read()
    await clock.advance(4)
    expect(rounds).toHaveLength(2)
  })

  it('does not fail with the round before it', async () => {
    const { read, first, rounds, clock } = await reading(4)
    const next = read()
    rounds[0].reject(new Error('no leader'))
    await expect(first).rejects.toThrow('no leader')
    await clock.advance(0)
    rounds[1].resolve(6)
    expect(await next).toBe(6)
  })
})
