import { describe, expect, it } from 'vitest'
import { GROUP_READINESS } from '../../../src/api/options.js'
import { founderOf, hasEnded, leaseWaitOf } from '../../../src/addons/pool/adoption.js'
import { adoptionAlarms, STEP_MS } from '../../../src/addons/pool/adoption-alarms.js'
import { CopyAdoption } from '../../../src/addons/pool/copy-adoption.js'
import { deleted, namedIn } from '../../../src/addons/pool/directory.js'
import { PoolReadiness } from '../../../src/addons/pool/readiness.js'
import { planFor } from '../../../src/addons/pool/status.js'
import { ManualClock } from '../../node/support/manual-clock.js'
import type { Cluster } from '../../../src/api/api.js'
import type { AdoptingCopy } from '../../../src/addons/pool/copy-adoption.js'
import type { ReadinessInit } from '../../../src/addons/pool/readiness.js'
import type { Adoption, End } from '../../../src/addons/pool/adoption.js'
import type { Placement, Versioned } from '../../../src/addons/pool/directory.js'

const recovery: Adoption = { id: 'new', nodes: ['a', 'b', 'c'], at: 0, survivors: ['a', 'b'] }
const end = (term: number, index: number, clusterId = 'old'): End => ({ revision: index, leaseMs: 0, copy: { clusterId, term, index } })

describe('a recovery', () => {
  it('waits for every survivor', () => {
    expect(hasEnded({ ...recovery, ends: { a: end(1, 1) } }, 'old')).toBe(false)
    expect(hasEnded({ ...recovery, ends: { a: end(1, 1), b: end(1, 1) } }, 'old')).toBe(true)
  })

  it.each<[string, End, End, string | undefined]>([
    ['the longer log', end(2, 5), end(2, 6), 'b'],
    ['the higher term, although its log is shorter', end(2, 9), end(3, 6), 'b'],
    ['a stray group', end(2, 9), end(1, 1, 'other'), 'b'],
    ['no node without data', { revision: 0, leaseMs: 0 }, { revision: 0, leaseMs: 0 }, undefined]
  ])('continues from %s', (_what, a, b, founder) => {
    expect(founderOf({ ...recovery, ends: { a, b } }, 'old')).toBe(founder)
  })

  it('waits for the longest lease, and for unknown ones', () => {
    const ends = { a: { revision: 1, leaseMs: 30_000 }, b: { revision: 1, leaseMs: 500 } }
    expect([{ ends }, { ends: { b: ends.b } }, { ends, maxLeaseWaitMs: 7 }].map(own => leaseWaitOf({ ...recovery, ...own }))).toEqual([30_000, 10_000, 7])
  })
})

describe('the alarms of adoptions', () => {
  const old: Placement = { state: 'ready', id: 'old', nodes: ['a'], arriving: [], leaving: [] }
  const alarmsAt = (value: Placement, now: number): string[] => adoptionAlarms({ placements: new Map([['anna', { value, revision: 1 }]]) }, now)

  it.each<[RegExp, Partial<Placement>]>([
    [/waits for its backup/, { adoption: { ...recovery, ticket: 'hash' } }],
    [/waits for the end of the old group/, { adoption: recovery }],
    [/waits for the node with the new data/, { adoption: { ...recovery, ends: { a: end(1, 1), b: end(1, 1) } } }],
    [/does not have its copies yet/, { state: 'restoring', adopted: { at: 0, replaced: [] } }]
  ])('reports a step that does not end: %s', (text, own) => {
    expect(alarmsAt({ ...old, ...own }, STEP_MS)).toEqual([])
    expect(alarmsAt({ ...old, ...own }, 2 * STEP_MS)).toEqual([expect.stringMatching(text)])
  })

  it('reports nothing after an adoption has ended', () => {
    expect(alarmsAt({ ...old, adopted: { at: 0, replaced: [] } }, 2 * STEP_MS)).toEqual([])
  })
})

const { signal } = new AbortController()
const group: Placement = { state: 'ready', id: 'old', nodes: ['a', 'b', 'c'], arriving: [], leaving: [] }
const sending: Adoption = { id: 'new', nodes: ['a', 'b', 'c'], at: 0, ticket: 'hash' }
const sent: Adoption = { ...sending, backup: { origin: { namespace: '/raft/pool/anna', clusterId: 'old', createdAt: '' } } }
const rowsOf = <T>(keys: string[], value: (key: string) => T): Map<string, Versioned<T>> => {
  return new Map(keys.map(key => [key, { value: value(key), revision: 1 }]))
}
const records = rowsOf(['a', 'b', 'c', 'd'], peer => ({ addresses: [], draining: peer === 'c' }))
const presence = rowsOf(['a', 'b', 'c', 'd'], () => ({ copies: 0 }))

describe('an adoption that meets a drain', () => {
  it.each<[string, number, Partial<Placement>]>([
    ['while the backup is sent', 1, { adoption: sending }],
    ['once the survivors are chosen', 0, { adoption: { ...sending, survivors: ['a', 'b', 'c'] } }],
    ['while the log is closed', 0, { adoption: sent }],
    ['while the only copy is being founded', 0, { state: 'restoring', nodes: ['c'] }],
    ['after its end', 1, { nodes: ['c'] }]
  ])('%s, allows %i moves', (_when, count, own) => {
    const placement = { ...group, ...own }
    const placements = rowsOf(['anna'], () => placement)
    expect(planFor({ settings: { replicas: placement.nodes.length }, records, presence, placements }).moves).toHaveLength(count)
  })

  it('still reaches a survivor whose move has ended while the backup was sent', () => {
    expect(namedIn({ ...group, nodes: ['a', 'b', 'd'], adoption: { ...sending, survivors: ['a', 'b', 'c', 'd'] } })).toContain('c')
  })
})

describe('the readiness of a pool whose groups all say that they are ready', () => {
  it.each<[string, Partial<Placement>, string | undefined]>([
    ['a backup is being sent', { adoption: sending }, undefined],
    ['a log is closed', { adoption: { ...sent, ends: { a: end(1, 1) } } }, 'it is being restored'],
    ['a name is reserved', { state: 'restoring', id: undefined, nodes: [] }, 'it is being restored']
  ])('while %s', async (_when, own, why) => {
    const placements = rowsOf(['anna'], () => ({ ...group, ...own }))
    const client = { [GROUP_READINESS]: async () => ({ ready: true, faultTolerance: 1 }), [Symbol.asyncDispose]: async () => {} }
    const readiness = new PoolReadiness({
      client,
      ports: { self: 'a', clock: new ManualClock(), raft: { client: () => client } },
      options: { optionsOf: () => ({ join: {} }) },
      directory: { namespaceOf: String, nodes: async () => ({ settings: { replicas: 3 }, records, presence }), readAll: async () => placements }
    } as unknown as ReadinessInit)
    expect((await readiness.check({ purpose: 'stop' })).at(0)?.why).toBe(why)
  })
})

describe('a node in an adoption', () => {
  /** Returns the part of node a, which has a copy of the old group, and the newest placement. */
  function nodeWith (value: Placement, makesBackups = true): { adoption: CopyAdoption, assigned: () => Versioned<Placement> } {
    let assigned = { value, revision: 1 }
    const nothing = async (): Promise<void> => {}
    const adoption = new CopyAdoption({
      makesBackups,
      ports: { self: 'a', adoption: { setAside: nothing, timeToCount: async () => 0 } },
      memory: { set: nothing },
      directory: { namespaceOf: String, oldNodes: async () => [] },
      options: () => ({}),
      assigned: () => assigned,
      hostedId: () => 'old',
      suspend: nothing,
      change: async (_before: unknown, after: Placement) => { assigned = { value: after, revision: assigned.revision + 1 } }
    } as unknown as AdoptingCopy)
    return { adoption, assigned: () => assigned }
  }

  it('gets the deletion of the name after it has set its data aside and left', async () => {
    const { adoption, assigned } = nodeWith({ ...group, id: 'new', nodes: ['b'], leaving: ['a'], adopted: { at: 0, replaced: ['old'] } })
    await adoption.step(assigned(), signal)
    expect(namedIn(assigned().value)).toEqual(['b'])
    expect(deleted(assigned().value).leaving).toEqual(['b', 'a'])
  })

  it.each([true, false])('reports the first backup of a restored group only if it makes backups: %s', async makesBackups => {
    const { adoption, assigned } = nodeWith({ ...group, adoption: { ...sent, ends: { a: end(1, 1) } } }, makesBackups)
    await adoption.step(assigned(), signal)
    const awaits = async (last: object | undefined): Promise<boolean | undefined> => {
      await adoption.reportBackup({ clusterId: 'new', stats: () => ({ backups: { last } }) } as unknown as Cluster, signal)
      return assigned().value.adopted?.awaitsBackup
    }
    expect([await awaits(undefined), await awaits({})]).toEqual(makesBackups ? [true, false] : [undefined, undefined])
  })
})
