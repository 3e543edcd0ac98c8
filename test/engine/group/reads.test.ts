import { describe, expect, it } from 'vitest'
import { Reads } from '../../../src/engine/group/reads.js'
import { ManualClock } from '../../node/support/manual-clock.js'
import type { Core } from '../../../src/raft/types.js'

interface Asked { readonly context: number, readonly lease: boolean | undefined }

function made (): { reads: Reads, asked: Asked[], core: Core, clock: ManualClock } {
  const asked: Asked[] = []
  const core = { readIndex: (context: number, _: number, lease?: boolean) => { asked.push({ context, lease }) } } as unknown as Core
  const clock = new ManualClock()
  const turn = (): void => { reads.issue(core, 0) }
  const reads = new Reads('/raft/a', 1_000, clock, () => { clock.setImmediate(turn) })
  return { reads, asked, core, clock }
}

describe('reads', () => {
  it('that gathered share a context, and no context serves one that came later', async () => {
    const { reads, asked, core } = made()
    const early = [reads.add('applied'), reads.add('applied')]
    reads.issue(core, 0)
    const late = reads.add('applied')
    reads.issue(core, 0)
    expect(asked).toHaveLength(2)
    expect(reads.handleResults([{ context: asked[0].context, index: 5 }], 5)).toBe(2)
    expect(await Promise.all(early)).toEqual([5, 5])
    expect(reads.pending).toBe(true)
    expect(reads.handleResults([{ context: asked[0].context, index: 5 }], 5)).toBe(0)
    reads.handleResults([{ context: asked[1].context, index: 6 }], 6)
    expect(await late).toBe(6)
    expect(reads.pending).toBe(false)
  })

  it('wait until their index is applied', async () => {
    const { reads, asked, core } = made()
    let answered = false
    const read = reads.add('applied').then(index => { answered = true; return index })
    reads.issue(core, 0)
    reads.handleResults([{ context: asked[0].context, index: 7 }], 5)
    reads.applied(6)
    await Promise.resolve()
    expect(answered).toBe(false)
    expect(reads.applied(7)).toBe(1)
    expect(await read).toBe(7)
  })

  it('never let a lease answer serve a read that did not ask for one', () => {
    const { reads, asked, core } = made()
    void reads.add('applied')
    void reads.add('lease')
    reads.issue(core, 0)
    expect(asked.map(({ lease }) => lease)).toEqual([false, true])
  })

  it('that are refused ask again under a new context, until their time is over', async () => {
    const { reads, asked, core, clock } = made()
    const read = reads.add('applied')
    reads.issue(core, 0)
    reads.handleResults([{ context: asked[0].context, refused: 'no-leader' }], 0)
    reads.issue(core, 0)
    expect(asked).toHaveLength(1)
    reads.retry()
    reads.issue(core, 10)
    expect(asked).toHaveLength(2)
    expect(asked[1].context).not.toBe(asked[0].context)
    reads.expire(clock.now() + 999)
    expect(reads.pending).toBe(true)
    reads.expire(clock.now() + 1_000)
    await expect(read).rejects.toMatchObject({ name: 'UnavailableError', outcome: 'refused' })
    expect(reads.pending).toBe(false)
    expect(reads.handleResults([{ context: asked[1].context, index: 1 }], 1)).toBe(0)
  })

  it('keep a bounded number of rounds under way, and share the next one', () => {
    const { reads, asked, core } = made()
    for (let i = 0; i < 100; i++) {
      void reads.add('confirmed')
      reads.issue(core, 0)
    }
    expect(asked).toHaveLength(64)
    expect(reads.issuable).toBe(false)
    reads.handleResults([{ context: asked[0].context, index: 1 }], 1)
    expect(reads.issuable).toBe(true)
    reads.issue(core, 0)
    expect(asked).toHaveLength(65)
    expect(reads.issuable).toBe(false)
  })

  it('all end with the group, wherever they are', async () => {
    const { reads, asked, core } = made()
    const all = [0, 1, 2, 3].map(async () => {
      const read = reads.add('applied')
      reads.issue(core, 0)
      await read
    })
    reads.handleResults([{ context: asked[0].context, index: 9 }, { context: asked[1].context, refused: 'leader-changed' }], 0)
    const waiting = reads.add('applied')
    reads.end(new Error('over'))
    for (const read of [...all, waiting]) await expect(read).rejects.toThrow('over')
  })
})

describe('a read beside a round that is under way', () => {
  async function reading (count: number): Promise<ReturnType<typeof made> & { first: Promise<number[]> }> {
    const member = made()
    const first = Promise.all(Array.from({ length: count }, () => member.reads.add('applied')))
    await member.clock.advance(0)
    expect(member.asked).toHaveLength(1)
    return { ...member, first }
  }

  it.each([[3, 'applied'], [4, 'lease'], [4, 'confirmed']] as const)('of %d reads starts its own at once if its kind is %s', async (count, kind) => {
    const { reads, asked, clock } = await reading(count)
    void reads.add(kind)
    await clock.advance(0)
    expect(asked).toHaveLength(2)
  })

  it('of many waits for it, and does not get its index', async () => {
    const { reads, first, asked, clock } = await reading(4)
    const early = reads.add('applied')
    await clock.advance(1)
    const late = reads.add('applied')
    expect(asked).toHaveLength(1)
    reads.handleResults([{ context: asked[0].context, index: 5 }], 6)
    await clock.advance(0)
    reads.handleResults([{ context: asked[1].context, index: 6 }], 6)
    expect(await Promise.all([first, early, late])).toEqual([[5, 5, 5, 5], 6, 6])
    expect(clock.pending).toBe(0)
  })

  it('does not wait long for it, and does not fail with it', async () => {
    const { reads, first, asked, clock } = await reading(4)
    await clock.advance(500)
    const next = reads.add('applied')
    await clock.advance(4)
    reads.expire(clock.now() + 500)
    await expect(first).rejects.toThrow('no leader')
    reads.handleResults([{ context: asked[1].context, index: 6 }], 6)
    expect(await next).toBe(6)
  })
})
