import { describe, expect, it } from 'vitest'
import { EarlyRead } from '../../../src/node/local-kv/early-read.js'
import { ManualClock } from '../support/manual-clock.js'
import type { KvState } from '../../../src/machine/index.js'

/** A state whose only content is its applied index. */
const stateAt = (appliedIndex: number): KvState & { appliedIndex: number } => ({ appliedIndex }) as KvState & { appliedIndex: number }
const indexOf = async ({ appliedIndex }: KvState): Promise<string> => `as of ${appliedIndex}`

async function readEarly (state: KvState | undefined): Promise<EarlyRead<string>> {
  const clock = new ManualClock()
  const early = new EarlyRead(state, indexOf)
  early.begin(clock)
  await clock.advance(0)
  return early
}

describe('EarlyRead', () => {
  it('returns what was read in advance if the state had the confirmed index by then', async () => {
    const state = stateAt(7)
    const early = await readEarly(state)
    state.appliedIndex = 9
    expect(await early.result(state, 7)).toBe('as of 7')
  })

  it('reads again if a newer index was confirmed, or there is another state', async () => {
    const state = stateAt(7)
    const early = await readEarly(state)
    state.appliedIndex = 9
    expect(await early.result(state, 8)).toBe('as of 9')
    expect(await early.result(stateAt(8), 7)).toBe('as of 8')
    expect(await (await readEarly(undefined)).result(state, 7)).toBe('as of 9')
  })

  it('reads nothing in advance after its end', async () => {
    const state = stateAt(7)
    const clock = new ManualClock()
    const early = new EarlyRead(state, indexOf)
    early.begin(clock)
    early.end()
    await clock.advance(0)
    state.appliedIndex = 8
    expect(await early.result(state, 7)).toBe('as of 8')
  })

  it('passes an error on only to a caller that needs the result', async () => {
    const clock = new ManualClock()
    const state = stateAt(7)
    let reads = 0
    const early = new EarlyRead(state, async () => {
      if (reads++ === 0) throw new Error('the disk is broken')
      return 'read'
    })
    early.begin(clock)
    await clock.advance(0)
    expect(await early.result(state, 8)).toBe('read')
    await expect(early.result(state, 7)).rejects.toThrow('the disk is broken')
  })
})
