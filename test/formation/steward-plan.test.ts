import { describe, expect, it } from 'vitest'
import { emptyRecord } from '../../src/formation/pure/group-record.js'
import { MemberHealth } from '../../src/formation/pure/member-health.js'
import { planStewardship } from '../../src/formation/pure/steward-plan.js'
import { stewardDefaults } from '../../src/formation/steward.js'
import { statusOf } from './group.js'
import type { GroupRecord } from '../../src/formation/pure/group-record.js'
import type { Plan, StewardOptions } from '../../src/formation/pure/steward-plan.js'
import type { GroupShape } from './group.js'

const HOUR = 60 * 60_000
/** The wall clock at the start. */
const WALL = 1_000_000_000_000

interface Scene extends GroupShape {
  applicants?: string[]
  /** Applicants that a person has sent. */
  byHand?: string[]
  /** Former incarnations of applicants, which did not respond. */
  replaces?: string[]
  candidates?: string[]
  /** Peers that are short of disk space. */
  short?: string[]
  options?: Partial<StewardOptions>
  record?: Partial<GroupRecord>
  /** Milliseconds in good health before the plan is made. */
  after?: number
  /** Members that are then silent, for this number of milliseconds. */
  then?: { silent: string[], for: number }
}

function planFor (scene: Scene): Plan | undefined {
  const options = { ...stewardDefaults, ...scene.options }
  const health = new MemberHealth(options)
  let now = 0
  const observe = (ms: number, shape: GroupShape): void => {
    for (const until = now + ms; now <= until; now += 500) health.observe(now, statusOf(shape))
  }
  observe(scene.after ?? 60_000, scene)
  let shape: GroupShape = scene
  if (scene.then !== undefined) {
    shape = { ...scene, silent: [...(scene.silent ?? []), ...scene.then.silent] }
    observe(scene.then.for, shape)
  }
  return planStewardship({
    wall: WALL + now,
    status: statusOf(shape),
    health,
    applicants: (scene.applicants ?? []).map(member => ({ member, byHand: scene.byHand?.includes(member) === true, replaces: scene.replaces ?? [] })),
    candidates: new Set(scene.candidates ?? scene.learners ?? []),
    record: { ...emptyRecord, ...scene.record },
    options,
    shortages: new Map(scene.short?.map(peer => [peer, 'short']))
  })
}

function plan (scene: Scene): string[] | undefined {
  return planFor(scene)?.changes.map(({ op, member }) => `${op} ${member}`)
}

describe('steward plan: a namespace of a pool', () => {
  const options = { isPlaced: true }
  const voters = ['A.1', 'B.1', 'C.1']

  it.each<[string, Scene]>([
    ['a voter', { voters, learners: ['D.1'], silent: ['C.1'] }],
    ['a member that has lost its vote', { voters, learners: ['D.1', 'E.1', 'F.1'], silent: ['F.1'] }]
  ])('gives no vote while %s is down', (_, scene) => {
    expect(plan(scene)).toContain('add-voter D.1')
    expect(plan({ ...scene, options }) ?? []).toEqual([])
  })

  it('gives a missing vote while all members are up', () => {
    expect(plan({ voters: ['A.1', 'B.1'], learners: ['C.1'], options })).toEqual(['add-voter C.1'])
  })

  it('shrinks to survive another failure', () => {
    const silent = ['D.1', 'E.1']
    expect(plan({ voters: [...voters, ...silent], silent, options })).toEqual(['add-learner D.1', 'add-learner E.1'])
  })
})

describe('steward plan: new members', () => {
  it('makes room in a full group by removing the learner that has been absent longest', () => {
    const full = { voters: ['A.1'], learners: ['B.1', 'C.1', 'D.1'], candidates: [], silent: ['B.1', 'C.1'], options: { maxMembers: 4 } }
    expect(plan({ ...full, applicants: ['E.1'], record: { absent: { 'B.1': WALL, 'C.1': WALL - 1 } } })).toEqual(['remove C.1', 'add-learner E.1'])
  })

  it('gives no vote to a learner that is short of space, in a group of a pool', () => {
    const scene = { voters: ['A.1', 'B.1'], learners: ['C.1'], short: ['C'] }
    expect(plan(scene)).toEqual(['add-voter C.1'])
    expect(plan({ ...scene, options: { needsRoom: true } }) ?? []).not.toContain('add-voter C.1')
  })

  it('moves the vote of a member that is short of space to a learner with room, in the directory of a pool', () => {
    const scene = { voters: ['A.1', 'B.1', 'C.1'], learners: ['D.1'], short: ['C'] }
    const options = { needsRoom: true, relieves: true }
    expect(plan(scene)).toBeUndefined()
    expect(plan({ ...scene, options })).toEqual(['add-learner C.1', 'add-voter D.1'])
    expect(plan({ ...scene, options, short: ['C', 'D'] })).toBeUndefined()
    expect(plan({ ...scene, options, voters: ['A.1', 'B.1', 'D.1'], learners: ['C.1'] })).toBeUndefined()
  })

  it('adds all applicants as learners in one change', () => {
    expect(plan({ voters: ['A.1', 'B.1'], applicants: ['D.1', 'C.1'] })).toEqual(['add-learner C.1', 'add-learner D.1'])
  })

  it('does nothing for members or without applicants', () => {
    expect(plan({ voters: ['A.1', 'B.1'], applicants: ['B.1'] })).toBeUndefined()
    expect(plan({ voters: ['A.1', 'B.1', 'C.1'] })).toBeUndefined()
  })

  it('replaces a silent old incarnation with the new one, as a learner, in one change', () => {
    expect(plan({ voters: ['A.1', 'B.1', 'C.1'], then: { silent: ['C.1'], for: 5_000 }, applicants: ['C.2'] })).toEqual(['remove C.1', 'add-learner C.2'])
    expect(plan({ voters: ['A.1', 'B.1'], learners: ['C.1'], then: { silent: ['C.1'], for: 5_000 }, applicants: ['C.2'] })).toEqual(['remove C.1', 'add-learner C.2'])
  })

  it('replaces the old incarnation at once if it did not respond when the new one applied', () => {
    expect(plan({ voters: ['A.1', 'B.1', 'C.1'], applicants: ['C.2'], replaces: ['C.1'] })).toEqual(['remove C.1', 'add-learner C.2'])
  })

  it('keeps an old incarnation that responds, because the request may be outdated', () => {
    expect(plan({ voters: ['A.1', 'B.1', 'C.2'], applicants: ['C.1'] })).toBeUndefined()
  })

  it('replaces one voter with a lost disk at a time', () => {
    const scene: Scene = { voters: ['A.1', 'B.1', 'C.1', 'D.1', 'E.1'], then: { silent: ['D.1', 'E.1'], for: 5_000 }, applicants: ['D.2', 'E.2', 'F.1'] }
    expect(plan(scene)).toEqual(['remove D.1', 'add-learner D.2', 'add-learner F.1'])
  })

  it('does not add another incarnation of the leader itself', () => {
    expect(plan({ voters: ['A.1', 'B.1', 'C.1'], applicants: ['A.2'] })).toBeUndefined()
  })

  it('never adds two incarnations of a peer at once', () => {
    expect(plan({ voters: ['A.1', 'B.1'], applicants: ['C.1', 'C.2'] })).toEqual(['add-learner C.1'])
  })

  it('removes the silent one of two incarnations', () => {
    expect(plan({ voters: ['A.1', 'B.1', 'D.1'], learners: ['C.1', 'C.2'], then: { silent: ['C.1'], for: 3_000 } })).toEqual(['remove C.1'])
    expect(plan({ voters: ['A.1', 'B.1', 'C.1'], learners: ['C.2'], then: { silent: ['C.1'], for: 3_000 } })).toEqual(['remove C.1'])
  })

  it('respects the maximum number of members', () => {
    expect(plan({ voters: ['A.1', 'B.1'], applicants: ['C.1', 'D.1'], options: { maxMembers: 3 } })).toEqual(['add-learner C.1'])
  })

  it('deletes the removal record of a peer that a person sends', () => {
    const found = planFor({ voters: ['A.1', 'B.1'], applicants: ['C.2'], byHand: ['C.2'], record: { removed: ['C.1', 'D.1'] } })
    expect(found?.record?.removed).toEqual(['D.1'])
  })

  it('waits while the quorum is unhealthy, or a membership change or a transfer is in progress', () => {
    const scene: Scene = { voters: ['A.1', 'B.1', 'C.1'], applicants: ['D.1'] }
    expect(plan({ ...scene, then: { silent: ['B.1', 'C.1'], for: 5_000 } })).toBeUndefined()
    expect(plan({ ...scene, pending: true })).toBeUndefined()
    expect(plan({ ...scene, outgoing: ['A.1'] })).toBeUndefined()
    expect(plan({ ...scene, transferTarget: 'B.1' })).toBeUndefined()
    expect(plan({ ...scene, termCommitted: false })).toBeUndefined()
    expect(plan({ ...scene, role: 'follower' })).toBeUndefined()
  })
})

describe('steward plan: votes', () => {
  it('promotes a learner after it has kept up for a while', () => {
    expect(plan({ voters: ['A.1', 'B.1'], learners: ['C.1'], after: 1_500 })).toBeUndefined()
    expect(plan({ voters: ['A.1', 'B.1'], learners: ['C.1'], after: 3_000 })).toEqual(['add-voter C.1'])
  })

  it('never promotes a learner that is unreachable, behind, or receiving a snapshot', () => {
    expect(plan({ voters: ['A.1', 'B.1'], learners: ['C.1'], silent: ['C.1'], after: 10_000 })).toBeUndefined()
    expect(plan({ voters: ['A.1', 'B.1'], learners: ['C.1'], then: { silent: ['C.1'], for: 3_000 } })).toBeUndefined()
    expect(plan({ voters: ['A.1', 'B.1'], learners: ['C.1'], commit: 50_000, match: { 'C.1': 40_000 } })).toBeUndefined()
    expect(plan({ voters: ['A.1', 'B.1'], learners: ['C.1'], state: { 'C.1': 'snapshot' } })).toBeUndefined()
  })

  it('never promotes a member that wants to stay a learner, or that an operator made a learner', () => {
    expect(plan({ voters: ['A.1', 'B.1'], learners: ['C.1'], candidates: [] })).toBeUndefined()
    expect(plan({ voters: ['A.1', 'B.1'], learners: ['C.1'], record: { learners: ['C'] } })).toBeUndefined()
  })

  it('never gives two votes to one peer', () => {
    expect(plan({ voters: ['A.1', 'B.1'], learners: ['B.2'] })).toBeUndefined()
    expect(plan({ voters: ['A.1', 'B.1'], learners: ['C.1', 'C.2'] })).toBeUndefined()
  })

  it('grows from one voter to two, three, five, seven and nine, but never to four', () => {
    expect(plan({ voters: ['A.1'], learners: ['B.1'] })).toEqual(['add-voter B.1'])
    expect(plan({ voters: ['A.1'], learners: ['B.1', 'C.1'] })).toEqual(['add-voter B.1', 'add-voter C.1'])
    expect(plan({ voters: ['A.1', 'B.1'], learners: ['C.1', 'D.1'] })).toEqual(['add-voter C.1'])
    const voters = ['A.1', 'B.1', 'C.1']
    expect(plan({ voters, learners: ['D.1'], after: 10 * HOUR })).toBeUndefined()
    expect(plan({ voters, learners: ['D.1', 'E.1'] })).toEqual(['add-voter D.1', 'add-voter E.1'])
    expect(plan({ voters, learners: ['D.1', 'E.1', 'F.1'] })).toEqual(['add-voter D.1', 'add-voter E.1'])
    expect(plan({ voters, learners: ['D.1', 'E.1', 'F.1', 'G.1'], options: { maxVoters: 9 } })).toHaveLength(4)
  })

  it('changes four voters to three or five as soon as possible', () => {
    const voters = ['A.1', 'B.1', 'C.1', 'D.1']
    expect(plan({ voters })).toEqual(['add-learner D.1'])
    expect(plan({ voters, learners: ['E.1'] })).toEqual(['add-voter E.1'])
    expect(plan({ voters, learners: ['E.1'], after: 1_000 })).toBeUndefined() // E is still catching up
  })

  it('stops at maxVoters, but demotes no voters if there are already more', () => {
    expect(plan({ voters: ['A.1', 'B.1', 'C.1', 'D.1', 'E.1'], learners: ['F.1', 'G.1'] })).toBeUndefined()
    expect(plan({ voters: ['A.1', 'B.1', 'C.1'], learners: ['D.1', 'E.1'], options: { maxVoters: 3 } })).toBeUndefined()
    expect(plan({ voters: ['A.1', 'B.1', 'C.1'], learners: ['D.1', 'E.1'], options: { maxVoters: 4 } })).toBeUndefined()
    expect(plan({ voters: ['A.1', 'B.1', 'C.1', 'D.1', 'E.1'], options: { maxVoters: 3 } })).toBeUndefined()
  })

  it('also notices silent members in a quiet group', () => {
    expect(plan({ voters: ['A.1', 'B.1', 'C.1'], learners: ['D.1'], silent: ['C.1'], quiesced: true })).toEqual(['add-learner C.1', 'add-voter D.1'])
  })
})

describe('steward plan: failed voters', () => {
  const full: Scene = { voters: ['A.1', 'B.1', 'C.1'], learners: ['D.1'] }

  it('moves the vote of a voter to a learner after it has been silent for replaceAfter, in one change', () => {
    expect(plan({ ...full, then: { silent: ['C.1'], for: 9_000 } })).toBeUndefined()
    expect(plan({ ...full, then: { silent: ['C.1'], for: 11_000 } })).toEqual(['add-learner C.1', 'add-voter D.1'])
  })

  it('records the start of the absence in the same change', () => {
    const found = planFor({ ...full, then: { silent: ['C.1'], for: 11_000 } })
    expect(Object.keys(found?.record?.absent ?? {})).toEqual(['C.1'])
  })

  it('keeps a failed voter if there is no replacement and the group would not be safer without it', () => {
    expect(plan({ ...full, learners: [], then: { silent: ['C.1'], for: 30_000 } })).toBeUndefined()
    expect(plan({ ...full, candidates: [], then: { silent: ['C.1'], for: 30_000 } })).toBeUndefined()
    expect(plan({ voters: ['A.1', 'B.1', 'C.1', 'D.1', 'E.1'], then: { silent: ['E.1'], for: 30_000 } })).toBeUndefined()
  })

  it('demotes two failed voters of five, because one of the three others may then fail', () => {
    expect(plan({ voters: ['A.1', 'B.1', 'C.1', 'D.1', 'E.1'], then: { silent: ['D.1', 'E.1'], for: 11_000 } })).toEqual(['add-learner D.1', 'add-learner E.1'])
  })

  it('never replaces the leader', () => {
    expect(plan({ ...full, silent: ['A.1'], after: HOUR })).toBeUndefined()
  })

  it('counts a learner as caught up only while it gets the committed entries, however few it lacks', () => {
    const health = new MemberHealth(stewardDefaults)
    const status = statusOf({ voters: ['A.1'], learners: ['B.1'] })
    let now = 0
    const keepsUp = (commit: number, match: number): boolean => {
      health.observe(now += 500, { ...status, commit, progress: status.progress.map(each => ({ ...each, match })) })
      return health.keepsUp('B.1')
    }
    expect([10, 50, 100, 150, 199].map(match => keepsUp(200, match))).not.toContain(true)
    // In a busy group, it never has the newest entries.
    expect([300, 400, 500, 600, 700, 800].map(commit => keepsUp(commit, commit - 100))).not.toContain(false)
    // Its disk is full.
    expect([1, 2, 3, 4, 5].map(() => keepsUp(800, 700))).toEqual([true, true, true, true, false])
    expect(keepsUp(800, 800)).toBe(true)
  })

  it('does not treat its own suspension as a failure of others', () => {
    const health = new MemberHealth(stewardDefaults)
    const shape: GroupShape = { voters: ['A.1', 'B.1', 'C.1'], learners: ['D.1'] }
    for (let now = 0; now <= 10_000; now += 500) health.observe(now, statusOf(shape))
    // The process was suspended for a minute, and the others closed their connections.
    health.observe(70_000, statusOf({ ...shape, silent: ['B.1', 'C.1'] }))
    health.observe(70_500, statusOf({ ...shape, silent: ['B.1', 'C.1'] }))
    expect(health.silentFor('B.1')).toBeLessThan(1_000)
  })
})

describe('steward plan: absent members', () => {
  const gone: Scene = { voters: ['A.1', 'B.1', 'C.1'], learners: ['D.1'], candidates: [] }

  it('records an absence once, after a minute, and also its end', () => {
    expect(planFor({ ...gone, then: { silent: ['D.1'], for: 50_000 } })).toBeUndefined()
    const noted = planFor({ ...gone, then: { silent: ['D.1'], for: 70_000 } })
    expect(noted?.changes).toEqual([])
    const since = noted?.record?.absent['D.1'] ?? 0
    expect(Math.abs(since - (WALL + 60_000))).toBeLessThan(2_000)
    expect(planFor({ ...gone, then: { silent: ['D.1'], for: 70_000 }, record: { absent: { 'D.1': since } } })).toBeUndefined()
    expect(planFor({ ...gone, record: { absent: { 'D.1': since } } })?.record?.absent).toEqual({})
  })

  it('keeps the record of a former leader until the member responds', () => {
    expect(planFor({ ...gone, silent: ['D.1'], after: 1_000, record: { absent: { 'D.1': WALL - HOUR } } })).toBeUndefined()
  })

  it('removes a member that has been absent for removeAfter, also across changes of leader', () => {
    const record = { absent: { 'D.1': WALL - 24 * HOUR } }
    expect(plan({ ...gone, silent: ['D.1'], after: 30_000, record })).toBeUndefined() // the clock of the leader may be wrong
    expect(plan({ ...gone, silent: ['D.1'], after: 62_000, record })).toEqual(['remove D.1'])
    expect(plan({ ...gone, silent: ['D.1'], after: 62_000, record, options: { removeMs: Infinity } })).toBeUndefined()
  })

  it('keeps the number of voters odd when it removes one', () => {
    const record = { absent: { 'E.1': WALL - 24 * HOUR } }
    const five: Scene = { voters: ['A.1', 'B.1', 'C.1', 'D.1', 'E.1'], silent: ['E.1'], after: 62_000, record }
    expect(plan(five)).toEqual(['remove E.1', 'add-learner D.1'])
    expect(plan({ voters: ['A.1', 'B.1', 'E.1'], silent: ['E.1'], after: 62_000, record })).toEqual(['remove E.1'])
  })
})
