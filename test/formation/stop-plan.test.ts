import { describe, expect, it, vi } from 'vitest'
import { UnavailableError } from '../../src/errors.js'
import { emptyRecord } from '../../src/formation/pure/group-record.js'
import { MemberHealth } from '../../src/formation/pure/member-health.js'
import { mayGainHeirs, planStop } from '../../src/formation/pure/stop-plan.js'
import { votersAfter } from '../../src/formation/pure/voters.js'
import { stewardDefaults } from '../../src/formation/steward.js'
import { takeStopNotice } from '../../src/formation/stop-notices.js'
import { ManualClock } from '../node/support/manual-clock.js'
import { statusOf } from './group.js'
import type { Shortage } from '../../src/base/group-safety.js'
import type { StopView } from '../../src/formation/pure/stop-plan.js'
import type { StopPorts } from '../../src/formation/stop-notices.js'

/** Each letter is a member. */
interface Scene { shortages?: Record<string, Shortage>, voters: string, learners?: string, stopping: string, silent?: string, behind?: string, candidates?: string, minVoters?: number }

const members = (letters = ''): string[] => letters.split('').map(letter => `${letter}.1`)

function viewOf (scene: Scene): StopView {
  const [voters, learners, silent] = [scene.voters, scene.learners, scene.silent].map(letters => members(letters))
  const status = statusOf({ voters, learners, silent, state: Object.fromEntries(members(scene.behind).map(member => [member, 'snapshot'])) })
  const health = new MemberHealth(stewardDefaults)
  for (const member of members(scene.stopping)) health.announceStop(member, 1_000)
  health.observe(0, status)
  return {
    status,
    health,
    candidates: new Set(members(scene.candidates ?? scene.learners)),
    record: emptyRecord,
    shortages: new Map(Object.entries(scene.shortages ?? {})),
    options: { ...stewardDefaults, minVoters: scene.minVoters ?? 3 },
    liveMembers: new Set([...voters, ...learners].filter(member => !silent.includes(member)))
  }
}

/** Returns the voters after the plan, or undefined if there is none. */
function plan (scene: Scene): string | undefined {
  const view = viewOf(scene)
  const changes = planStop(view)?.changes
  expect(changes?.filter(({ op }) => op === 'remove') ?? []).toEqual([])
  return changes && votersAfter(view.status.configuration, changes).map(member => member[0]).join('')
}

describe('the plan for voters that stop', () => {
  it.each<[string, Scene, string | undefined]>([
    ['changes nothing for one of three', { voters: 'ABC', stopping: 'B' }, undefined],
    ['changes nothing for one of five', { voters: 'ABCDE', stopping: 'B' }, undefined],
    ['goes on with three of five, of which one may then fail', { voters: 'ABCDE', stopping: 'B', silent: 'C' }, 'ADE'],
    ['gives the vote to a learner that has just caught up', { voters: 'ABC', learners: 'D', stopping: 'B' }, 'ACD'],
    ['prefers a learner with disk space', { voters: 'ABC', learners: 'DE', stopping: 'B', shortages: { D: 'short' } }, 'ACE'],
    ['keeps a vote from a learner that is short of space', { voters: 'ABC', learners: 'D', stopping: 'B', shortages: { D: 'short' } }, undefined],
    ['saves the majority with a learner that is short of space, but not with a full one',
      { voters: 'ABC', learners: 'DE', stopping: 'BC', shortages: { D: 'full', E: 'short' } }, 'ACE'],
    ['replaces all old nodes in one change', { voters: 'ABC', learners: 'DEF', stopping: 'ABC' }, 'DEF'],
    ['replaces a voter that stops before one that is gone', { voters: 'ABC', learners: 'D', stopping: 'C', silent: 'B' }, 'ABD'],
    ['gives no vote to a learner that stops, lags, is silent or wants none',
      { voters: 'ABC', learners: 'DEFG', stopping: 'BD', behind: 'E', silent: 'F', candidates: 'DEF' }, undefined],
    ['shrinks five to three, and keeps the last one that stops', { voters: 'ABCDE', stopping: 'E', silent: 'CD' }, 'ABE'],
    ['shrinks seven to those that run', { voters: 'ABCDEFG', stopping: 'DEFG' }, 'ABC'],
    ['does not shrink below minVoters', { voters: 'ABC', stopping: 'B', silent: 'C' }, undefined],
    ['does not shrink if that leaves no majority either', { voters: 'ABCDE', stopping: 'BCDE' }, undefined],
    ['shrinks to the last member with minVoters 1', { voters: 'ABC', stopping: 'B', silent: 'C', minVoters: 1 }, 'A'],
    ['changes nothing when all stop', { voters: 'ABC', stopping: 'ABC', minVoters: 1 }, undefined],
    ['makes no change that cannot commit', { voters: 'ABCDE', stopping: 'B', silent: 'CDE', minVoters: 1 }, undefined]
  ])('%s', (_, scene, voters) => { expect(plan(scene)).toBe(voters) })

  it('does not count a member that has responded, and has gone silent since', () => {
    const view = viewOf({ voters: 'ABCDE', stopping: 'ABC', silent: 'BCDE', minVoters: 1 })
    expect(planStop({ ...view, liveMembers: new Set(members('ABC')) })).toBeUndefined()
  })

  it('waits for a learner that catches up, or may not have asked a new leader for its vote', () => {
    const scene = { voters: 'ABC', learners: 'D', stopping: 'B' }
    const waits = (more: Partial<Scene>, knowsCandidates = true): boolean => mayGainHeirs(viewOf({ ...scene, ...more }), knowsCandidates)
    expect([waits({ behind: 'D' }), waits({ candidates: '' }, false)]).toEqual([true, true])
    expect([waits({}), waits({ candidates: '' }), waits({ silent: 'D' }, false), waits({ learners: 'DE', behind: 'E' })]).toEqual([false, false, false, false])
  })
})

describe('the notice of a stop', () => {
  const shape = { voters: members('ABC') }

  it('fails in time if its change never commits', async () => {
    const clock = new ManualClock()
    const view = viewOf({ voters: 'ABC', learners: 'D', stopping: 'B' })
    const steward: StopPorts['steward'] = {
      storing: (live: ReadonlySet<string>) => live, leadingFor: 10_000,
      changed: () => {},
      view: () => ({ ...view, wall: 0, applicants: [] }),
      make: async (_plan, _status, signal) => await new Promise((_resolve, reject) => {
        signal?.addEventListener('abort', () => { reject(signal.reason as Error) })
      })
    }
    const failed = vi.fn()
    takeStopNotice({ clock, steward, group: { liveMembers: async () => view.liveMembers } }, 'B.1', 1_000).catch(failed)
    await clock.advance(1_100)
    expect(failed).toHaveBeenCalledWith(expect.any(UnavailableError))
  })

  it('ends after its time', () => {
    const { health } = viewOf({ voters: 'ABC', stopping: 'B' })
    expect([health.isActive('B.1'), health.untilNoticeEnds()]).toEqual([false, 1_000])
    health.observe(1_000, statusOf(shape))
    expect([health.isActive('B.1'), health.untilNoticeEnds()]).toEqual([true, Infinity])
  })

  it('ends with the silence of the member, which counts again as soon as it is back', () => {
    const { health } = viewOf({ voters: 'ABC', stopping: 'B' })
    health.observe(10, statusOf({ ...shape, silent: ['B.1'] }))
    expect([health.isStopping('B.1'), health.isActive('B.1')]).toEqual([false, false])
    health.observe(20, statusOf(shape))
    expect(health.isActive('B.1')).toBe(true)
  })
})
