import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { NO_NODE_FACTS } from '../../src/base/group-safety.js'
import { COMMAND_SET } from '../../src/base/command-set.js'
import { MembershipError } from '../../src/errors.js'
import { changeByHand } from '../../src/formation/manual-changes.js'
import { Steward } from '../../src/formation/steward.js'
import { ManualClock } from './clock.js'
import { FakeGroup, records } from './group.js'
import type { ManualChange } from '../../src/formation/pure/manual-plan.js'
import type { ManualChangeOptions } from '../../src/formation/manual-changes.js'
import type { GroupShape } from './group.js'

let clock: ManualClock
let group: FakeGroup
let steward: Steward
/** Peers whose disk is stalled. */
let stalled: Set<string>

beforeEach(() => {
  clock = new ManualClock()
  stalled = new Set()
})
afterEach(async () => { await steward.close() })

/** Creates a leader that has known its group for `knownFor` ms. All learners want a vote, unless `candidates` is set. */
async function lead (shape: GroupShape, { candidates = shape.learners ?? [], knownFor = 1_000 }: { candidates?: string[], knownFor?: number } = {}): Promise<void> {
  group = new FakeGroup({ commandSet: COMMAND_SET, ...shape })
  steward = new Steward({ clock, random: () => 0, group, records, admit: async () => {}, nodes: () => ({ ...NO_NODE_FACTS, stalled }), onFaultTolerance: () => {}, onProgress: () => {} })
  steward.setLeading(true)
  for (const member of candidates) await ask(member)
  await clock.advance(knownFor)
}

async function ask (member: string, byHand = false): Promise<void> {
  const [peer = '', incarnation = ''] = member.split('.')
  await steward.join({
    namespace: '/raft/test', clusterId: new Uint8Array(32), peer, incarnation, voter: true, addresses: [], nonce: new Uint8Array(16),
    configurationIndex: group.status().configurationIndex, byHand, commandSet: COMMAND_SET
  })
}

async function change (wanted: ManualChange[], options: Partial<ManualChangeOptions> = {}): Promise<string | undefined> {
  let outcome: string | undefined
  const pause = async (ms: number): Promise<void> => { await new Promise<void>(resolve => { clock.setTimer(ms, resolve) }) }
  const run = changeByHand({ clock, namespace: '/raft/test', group, steward, pause }, wanted, { force: false, leaving: false, timeoutMs: 5_000, ...options })
    .then(() => { outcome = 'done' }, (error: Error) => { outcome = error instanceof MembershipError ? error.message : `${error.name}: ${error.message}` })
  await clock.advance(6_000)
  await run
  return outcome
}

const remove = (peer: string): ManualChange => ({ op: 'remove', peer })
const removed = (): readonly string[] => records.read(group.status().configuration).removed

describe('removing a member manually', () => {
  it('is recorded, and the node does not return automatically', async () => {
    await lead({ voters: ['A.1', 'B.1'] })
    expect(await change([remove('B')])).toBe('done')
    expect(group.changes).toEqual([['remove B.1']])
    expect(removed()).toEqual(['B.1'])
    await expect(ask('B.2')).rejects.toThrow(/removed by an operator/)
  })

  it('promotes a learner in the same step, or demotes another voter to keep the number of voters odd', async () => {
    await lead({ voters: ['A.1', 'B.1', 'C.1'], learners: ['D.1'] }, { knownFor: 3_000 })
    expect(await change([remove('B')])).toBe('done')
    expect(group.changes).toEqual([['remove B.1', 'add-voter D.1']])
    await steward.close()
    await lead({ voters: ['A.1', 'B.1', 'C.1', 'D.1', 'E.1'] })
    expect(await change([remove('B')])).toBe('done')
    expect(group.changes).toEqual([['remove B.1', 'add-learner E.1']])
  })

  it('waits for a learner that is catching up', async () => {
    await lead({ voters: ['A.1', 'B.1', 'C.1'], learners: ['D.1'] }, { knownFor: 500 })
    expect(await change([remove('B')])).toBe('done')
    expect(group.changes).toEqual([['remove B.1', 'add-voter D.1']])
  })

  it('waits for a hand-over that has begun while it checked who is alive', async () => {
    await lead({ voters: ['A.1', 'B.1'] })
    vi.spyOn(group, 'liveMembers').mockImplementationOnce(async () => {
      group.shape = { ...group.shape, transferTarget: 'B.1' }
      return new Set(['A.1', 'B.1'])
    })
    let changesMeanwhile: number | undefined
    clock.setTimer(1_000, () => {
      changesMeanwhile = group.changes.length
      group.shape = { ...group.shape, transferTarget: undefined }
    })
    expect(await change([remove('B')])).toBe('done')
    expect([changesMeanwhile, group.changes]).toEqual([0, [['remove B.1']]])
  })

  it('is refused, even with force, if the remaining voters could not commit it', async () => {
    await lead({ voters: ['A.1', 'B.1', 'C.1'], silent: ['C.1'] })
    const why = /only 1 of the new 2 voters answer, so it could not be committed \(no answer from C\.1\)/
    expect(await change([remove('B')])).toMatch(why)
    expect(await change([remove('B')], { force: true })).toMatch(why)
    expect(await change([remove('C')])).toBe('done')
  })

  it('is refused if it needs a voter whose disk is stalled', async () => {
    await lead({ voters: ['A.1', 'B.1', 'C.1'] })
    stalled.add('C')
    expect(await change([remove('B')], { force: true })).toMatch(/could not be committed .*C\.1/)
    expect(await change([remove('C')])).toBe('done')
  })

  it('needs force if the group could lose no voter afterwards', async () => {
    await lead({ voters: ['A.1', 'B.1', 'C.1'] })
    expect(await change([remove('B')])).toMatch(/no voter could fail any more.*force/)
    expect(await change([remove('B')], { force: true })).toBe('done')
  })

  it('removes all incarnations of a peer', async () => {
    await lead({ voters: ['A.1', 'B.1'], learners: ['C.1', 'C.2'] }, { candidates: [] })
    expect(await change([remove('C')])).toBe('done')
    expect(group.changes).toEqual([['remove C.1', 'remove C.2']])
  })

  it('is refused for the only voter, for a peer that is no member, and if the configuration has changed', async () => {
    await lead({ voters: ['A.1'] })
    expect(await change([remove('A')])).toMatch(/it is the only voter, and no other member can take over/)
    expect(await change([remove('X')])).toMatch(/peer X is no member/)
    expect(await change([remove('A')], { expectedIndex: 7 })).toMatch(/the configuration has index 1, not 7/)
    expect(group.changes).toEqual([])
  })
})

describe('adding a member manually', () => {
  it('lets a removed peer return, and waits until it is a member', async () => {
    await lead({ voters: ['A.1', 'B.1'] })
    await change([remove('B')])
    expect(await change([{ op: 'add-voter', peer: 'B' }], { timeoutMs: 1_000 })).toMatch(/it may join, but has not sent a join request yet: start peer B/)
    expect(removed()).toEqual([])
    await ask('B.2')
    expect(await change([{ op: 'add-voter', peer: 'B' }])).toBe('done')
  })

  it('lets a removed peer return as a learner, and keeps it a learner', async () => {
    await lead({ voters: ['A.1', 'B.1'] })
    await change([remove('B')])
    const back = change([{ op: 'add-learner', peer: 'B' }])
    await clock.advance(1_000)
    await ask('B.2')
    expect(await back).toBe('done')
    await clock.advance(10_000)
    expect(group.status().configuration).toMatchObject({ voters: ['A.1'], learners: ['B.2'] })
  })

  it('refuses a removed incarnation, and a second incarnation of a member', async () => {
    await lead({ voters: ['A.1', 'B.1'] })
    await change([remove('B')])
    expect(await change([{ op: 'add-voter', peer: 'B', incarnation: '1' }])).toMatch(/the incarnation 1 of peer B was removed and never comes back: leave the incarnation out/)
    expect(await change([{ op: 'add-voter', peer: 'A', incarnation: '0' }])).toMatch(/is a member with the incarnation 1, not 0/)
    expect(group.status().configuration).toMatchObject({ voters: ['A.1'], learners: [] })
  })

  it('adds a new node as a learner, and promotes it when it has caught up', async () => {
    await lead({ voters: ['A.1', 'B.1'] })
    expect(await change([{ op: 'add-voter', peer: 'C', incarnation: '1' }])).toBe('done')
    expect(group.changes).toEqual([['add-learner C.1'], ['add-voter C.1']])
  })

  it('adds a fourth voter', async () => {
    await lead({ voters: ['A.1', 'B.1', 'C.1'] })
    expect(await change([{ op: 'add-voter', peer: 'D', incarnation: '1' }])).toBe('done')
    expect(group.changes).toEqual([['add-learner D.1'], ['add-voter D.1']])
  })

  it('does not promote a learner that was added as a learner', async () => {
    await lead({ voters: ['A.1', 'B.1'] })
    await change([{ op: 'add-learner', peer: 'C', incarnation: '1' }])
    await ask('C.1')
    await clock.advance(60_000)
    expect(group.changes).toEqual([['add-learner C.1']])
    expect(await change([{ op: 'promote', peer: 'C' }])).toBe('done')
    expect(group.changes.at(-1)).toEqual(['add-voter C.1'])
  })
})

describe('changing votes manually', () => {
  it('moves the vote of one member to another in one step', async () => {
    await lead({ voters: ['A.1', 'B.1', 'C.1'], learners: ['D.1'] }, { candidates: [] })
    expect(await change([{ op: 'demote', peer: 'B' }, { op: 'promote', peer: 'D' }])).toBe('done')
    expect(group.changes).toEqual([['add-learner B.1', 'add-voter D.1']])
  })

  it('keeps a demoted voter as a learner until it is promoted', async () => {
    await lead({ voters: ['A.1', 'B.1', 'C.1'] })
    expect(await change([{ op: 'demote', peer: 'C' }])).toMatch(/force/)
    expect(await change([{ op: 'demote', peer: 'C' }], { force: true })).toBe('done')
    await ask('C.1')
    await clock.advance(30_000)
    expect(group.changes).toEqual([['add-learner C.1']])
    expect(await change([{ op: 'promote', peer: 'C' }])).toBe('done')
  })

  it('does not promote a learner that does not respond or has not caught up', async () => {
    await lead({ voters: ['A.1', 'B.1'], learners: ['C.1'], silent: ['C.1'] }, { candidates: [] })
    expect(await change([{ op: 'promote', peer: 'C' }])).toMatch(/given up after 5000 ms: peer C does not answer/)
    group.shape = { ...group.shape, silent: [], commit: 50_000, match: { 'C.1': 10 } }
    expect(await change([{ op: 'promote', peer: 'C' }])).toMatch(/peer C has not caught up/)
  })
})

describe('a vote that an operator gave', () => {
  const FOUR = ['A.1', 'B.1', 'C.1', 'D.1']
  const promote = (peer: string): ManualChange => ({ op: 'promote', peer })
  const voters = (): string[] => [...group.status().configuration.voters].sort()
  const appointed = (): readonly string[] | undefined => records.read(group.status().configuration).appointed
  /** No learner asks for a vote, as with the role `learner`. */
  const leadFour = async (learners: string[] = []): Promise<void> => {
    await lead({ voters: ['A.1', 'B.1', 'C.1'], learners: ['D.1', ...learners] }, { candidates: [] })
    expect(await change([promote('D')])).toBe('done')
  }
  const silence = async (silent: string[], ms = 30_000): Promise<void> => {
    group.shape = { ...group.shape, silent }
    steward.changed()
    await clock.advance(ms)
  }

  it('lasts under a new leader, which writes nothing more', async () => {
    await leadFour()
    await steward.close()
    await lead({ ...group.shape, voters: ['B.1', 'A.1', 'C.1', 'D.1'] }, { knownFor: 120_000 })
    expect([voters(), group.changes]).toEqual([FOUR, []])
  })

  it.each(['C.1', 'D.1'])('is not touched by a short outage of %s, and is given back after a long one', async down => {
    await leadFour()
    await silence([down], 8_000)
    expect(voters()).toEqual(FOUR)
    await silence([down])
    expect(voters()).toEqual(FOUR.filter(voter => voter !== down))
    await silence([])
    expect(voters()).toEqual(FOUR)
  })

  it('passes to the new incarnation of a node that lost its disk', async () => {
    await leadFour()
    await silence(['D.1'], 3_000)
    const joined = ask('D.2')
    await clock.advance(30_000)
    await joined
    expect(voters()).toEqual(['A.1', 'B.1', 'C.1', 'D.2'])
  })

  it.each(['demote', 'remove'] as const)('ends with %s', async op => {
    await leadFour()
    expect(await change([{ op, peer: 'D' }])).toBe('done')
    await clock.advance(30_000)
    expect([voters(), appointed()]).toEqual([['A.1', 'B.1', 'C.1'], ['A', 'B', 'C']])
  })

  it('lets a fifth node vote, but not a sixth, and stays when the fifth leaves', async () => {
    await leadFour(['E.1', 'F.1'])
    await ask('E.1')
    await clock.advance(5_000)
    await ask('F.1')
    await clock.advance(30_000)
    expect(voters()).toEqual([...FOUR, 'E.1'])
    await change([remove('F')], { leaving: true })
    await change([remove('E')], { leaving: true })
    expect(voters()).toEqual(FOUR)
  })

  it('moves with replace, which adds no voter', async () => {
    await leadFour(['E.1'])
    expect(await change([{ op: 'demote', peer: 'B' }, promote('E')])).toBe('done')
    await clock.advance(30_000)
    expect(voters()).toEqual(['A.1', 'C.1', 'D.1', 'E.1'])
    await change([{ op: 'demote', peer: 'E' }])
    expect(await change([{ op: 'demote', peer: 'B' }, promote('E')])).toMatch(/peer B has no vote to give away/)
  })

  it('may exceed maxVoters, but not nine voters', async () => {
    const peers = [...'ABCDEFGHIJ']
    await lead({ voters: peers.slice(0, 5).map(peer => `${peer}.1`), learners: peers.slice(5).map(peer => `${peer}.1`) })
    for (const [i, peer] of peers.slice(5, 9).entries()) expect([await change([promote(peer)]), voters().length]).toEqual(['done', 6 + i])
    expect(await change([promote('J')])).toMatch(/at most 9 voters/)
  })

  it('makes the group wait for that voter before it is ready', async () => {
    await leadFour()
    await silence(['D.1'])
    group.shape = { ...group.shape, commit: 50_000, match: { 'D.1': 10 } }
    await silence([])
    expect(await steward.readiness()).toMatchObject({ ready: false, why: expect.stringMatching(/should have 4/) as string })
    group.shape = { ...group.shape, match: {} }
    await silence([])
    expect(await steward.readiness()).toEqual({ ready: true, faultTolerance: 1, why: '' })
  })
})

describe('leaving the group', () => {
  it('waits for a learner that is catching up, and lets the node return later', async () => {
    await lead({ voters: ['A.1', 'B.1', 'C.1'], learners: ['D.1'] }, { knownFor: 500 })
    expect(await change([remove('C')], { leaving: true })).toBe('done')
    expect(group.changes).toEqual([['remove C.1', 'add-voter D.1']])
    expect(removed()).toEqual([])
  })

  it('waits for a request to join of that node, which would otherwise undo it', async () => {
    await lead({ voters: ['A.1', 'B.1', 'C.1'] })
    const joining = ask('D.1')
    expect(await change([remove('D')], { leaving: true })).toBe('done')
    await joining
    expect(group.changes).toEqual([['add-learner D.1'], ['remove D.1']])
  })

  it('is possible even if the group can lose no voter afterwards', async () => {
    await lead({ voters: ['A.1', 'B.1', 'C.1'] })
    expect(await change([remove('C')], { leaving: true })).toBe('done')
  })

  it('is refused if the remaining voters could not commit it, and for the last member', async () => {
    await lead({ voters: ['A.1', 'B.1', 'C.1'], silent: ['B.1'] })
    expect(await change([remove('C')], { leaving: true })).toMatch(/could not be committed/)
    await steward.close()
    await lead({ voters: ['A.1'] })
    expect(await change([remove('A')], { leaving: true })).toMatch(/the only voter/)
  })
})
