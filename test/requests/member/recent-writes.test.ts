import { describe, expect, it } from 'vitest'
import { factsOf } from '../../../src/errors.js'
import { WriteMemory } from '../../../src/requests/protocol/write-memory.js'
import { RecentWrites } from '../../../src/requests/member/recent-writes.js'
import type { GroupHandle } from '../../../src/engine/index.js'
import type { Proposed } from '../../../src/requests/protocol/proposed.js'

const APPENDED: Proposed = { index: 0, result: new Uint8Array(0) }
const standing = { now: () => 0 }

class Leader {
  readonly writes: RecentWrites
  index = 0
  term = 1
  /** The commit index of the group, if another member leads by now. */
  committedElsewhere: number | undefined

  constructor (memory = new WriteMemory(standing)) { this.writes = new RecentWrites(memory) }

  apply (id: string, resultBytes = 1): void {
    const entry = { index: ++this.index, term: this.term, kind: 'command', time: 0, data: new Uint8Array(0) } as const
    this.writes.applied([{ ...entry, note: Buffer.from(`${id} me *`) }], [new Uint8Array(resultBytes)])
  }

  /** Returns the index of an earlier copy, "appended", or the hint or name of the error. */
  async copy (id: string, { after = 0, principal = 'me', caller = undefined as string | undefined, appended = Promise.resolve(APPENDED) } = {}): Promise<number | string> {
    const status = (): unknown => ({ commit: this.index, lastIndex: this.index })
    const group = { namespace: '/raft/a', status, readIndex: async () => this.committedElsewhere ?? this.index } as GroupHandle
    return await this.writes.once(group, { id, after, leftOut: [], caller }, principal, async () => await appended)
      .then(done => done === APPENDED ? 'appended' : done.index, (error: Error & { outcome: string }) => {
        return `${error.outcome}: ${factsOf(error).hint ?? error.name}`
      })
  }
}

describe('a leader', () => {
  it('gives the result of a write only to its principal', async () => {
    const leader = new Leader()
    leader.apply('a')
    expect(await leader.copy('a')).toBe(1)
    expect(await leader.copy('a', { principal: 'another' })).toBe('unknown: no-result')
    expect(await leader.copy('b')).toBe('appended')
  })

  it('knows a caller with the rights of a member by its own name', async () => {
    const leader = new Leader()
    leader.apply('a')
    expect(await leader.copy('a', { principal: 'member', caller: 'me' })).toBe(1)
    expect(await leader.copy('a', { principal: 'member', caller: 'node' })).toBe('unknown: no-result')
  })

  it('lets a copy wait for an earlier one, and appends it only if that has failed', async () => {
    const leader = new Leader()
    const copies = [leader.copy('a'), leader.copy('a')]
    leader.apply('a')
    expect(await Promise.all(copies)).toEqual(['appended', 1])
    const [, second] = await Promise.all([leader.copy('b', { appended: Promise.reject(new Error('ruled out')) }), leader.copy('b')])
    expect(second).toBe('appended')
  })

  it('finds the writes that it has served itself, in any order and among any number of senders', async () => {
    const leader = new Leader()
    const ids = ['z', '10', 'y', '11', '0'].map(number => `0123456789abcdef${number}`)
    for (const id of [...ids, ...Array.from({ length: 5_000 }, (_, i) => `sender${i}`)]) {
      const after = leader.index
      const first = leader.copy(id, { after })
      leader.apply(id)
      expect([await first, await leader.copy(id, { after })]).toEqual(['appended', after + 1])
    }
    expect(await Promise.all(ids.map(async (id, after) => await leader.copy(id, { after })))).toEqual([1, 2, 3, 4, 5])
  })

  it('finds a write that another leader has appended between two of its own terms', async () => {
    const leader = new Leader()
    const first = leader.copy('a')
    leader.apply('a')
    await first
    for (const id of 'bc') {
      leader.term++
      leader.apply(id)
    }
    expect(await leader.copy('b', { after: 1 })).toBe(2)
  })

  it('gives each write of a page its own index and result', async () => {
    const { writes } = new Leader()
    const entries = Array.from({ length: 200 }, (_, i) => {
      const note = i % 90 === 0 ? undefined : Buffer.from(`id${i} me *`)
      return { index: i + 1, term: 1, kind: 'command', time: 0, data: new Uint8Array(0), note } as const
    })
    const results = entries.map((_, i) => new Uint8Array(i % 97 === 0 ? 70_000 : i % 3).fill(i))
    writes.applied(entries, results)
    for (const { index } of entries.filter(({ note }) => note !== undefined)) {
      const done = await writes.once({} as GroupHandle, { id: `id${index - 1}`, after: 0, leftOut: [] }, 'me', async () => APPENDED)
      expect([done.index, done.result]).toEqual([index, results[index - 1]])
    }
  })

  it('refuses a write from before its snapshot, and one from beyond its log', async () => {
    const leader = new Leader()
    leader.index = 5
    leader.apply('a')
    expect(await Promise.all([4, 5, 6, 7].map(async after => await leader.copy(`b${after}`, { after }))))
      .toEqual(['refused: no-id', 'appended', 'appended', 'refused: no-id'])
  })

  it('lets a write from beyond its log keep its id if another leader has committed that index', async () => {
    const leader = new Leader()
    leader.committedElsewhere = 7
    expect(await leader.copy('a', { after: 7 })).toBe('refused: NoLeaderError')
  })
})

describe('the budget of a node', () => {
  it.each([true, false])('drops the oldest writes of the group that has the most (looked up before: %s)', async isRead => {
    const memory = new WriteMemory(standing, { entryBytes: 4_000, resultBytes: 0 })
    const [quiet, busy] = [new Leader(memory), new Leader(memory)]
    quiet.apply('a')
    busy.apply('b0')
    if (isRead) await Promise.all([quiet.copy('a'), busy.copy('b0')])
    for (let i = 1; i <= 100; i++) busy.apply(`b${i}`)
    expect([await quiet.copy('a'), await quiet.copy('c')]).toEqual([1, 'appended'])
    expect([await busy.copy('b0'), await busy.copy('b70'), await busy.copy('b80')]).toEqual(['refused: no-id', 'refused: no-id', 81])
  })

  it.each([1, 8])('keeps the results of a quiet group while %d others read 1 MB twelve times a second', async count => {
    let now = 0
    const memory = new WriteMemory({ now: () => now })
    const [quiet, ...busy] = Array.from({ length: 1 + count }, () => new Leader(memory))
    // A hundred increments share an entry, whose result is not small.
    quiet.apply('a', 2_000)
    for (let i = 0; i < 36; i++, now += 1_000 / 12) for (const leader of busy) leader.apply(`b${i}`, 1_000_000)
    expect([await quiet.copy('a'), await busy[0].copy('b0'), await busy[0].copy('b35')]).toEqual([1, 'unknown: no-result', 36])
  })

  it('leaves each of many equally busy groups its newest writes', async () => {
    const memory = new WriteMemory(standing, { entryBytes: 100_000, resultBytes: 0 })
    const leaders = Array.from({ length: 100 }, () => new Leader(memory))
    for (let i = 1; i <= 30; i++) for (const leader of leaders) leader.apply(`a${i}`)
    for (const leader of leaders) expect([await leader.copy('a20'), await leader.copy('a27')]).toEqual(['refused: no-id', 27])
  })

  it('forgets the old writes of a group that has gone quiet', async () => {
    let now = 0
    const memory = new WriteMemory({ now: () => now })
    const [quiet, busy] = [new Leader(memory), new Leader(memory)]
    quiet.apply('a')
    for (; now <= 60_000; now += 1_000) busy.apply(`b${now}`)
    expect(await quiet.copy('a')).toBe(1)
    for (; now <= 71_000; now += 1_000) busy.apply(`b${now}`)
    expect(await quiet.copy('a')).toBe('refused: no-id')
  })

  it('drops large results without their ids, and without small results', async () => {
    const leader = new Leader(new WriteMemory(standing, { entryBytes: 1_000, resultBytes: 15_000 }))
    leader.apply('a')
    leader.apply('b', 10_000)
    leader.apply('c', 10_000)
    expect([await leader.copy('a'), await leader.copy('b'), await leader.copy('c')]).toEqual([1, 'unknown: no-result', 3])
  })

  it('keeps a write through a longer outage', async () => {
    let now = 0
    const leader = new Leader(new WriteMemory({ now: () => now }))
    leader.apply('a')
    now = 600_000
    leader.apply('b')
    expect(await leader.copy('a')).toBe(1)
  })

  it('keeps a write for a minute', async () => {
    let now = 0
    const leader = new Leader(new WriteMemory({ now: () => now }))
    leader.apply('a')
    for (const id of 'buvwxy') {
      now += 10_000
      leader.apply(id)
    }
    expect(await leader.copy('a')).toBe(1)
    now++
    leader.apply('c')
    expect([await leader.copy('a'), await leader.copy('b')]).toEqual(['refused: no-id', 2])
  })
})
