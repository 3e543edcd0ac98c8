import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { NO_NODE_FACTS } from '../../src/base/group-safety.js'
import { ClosedError, MembershipError, NotAuthorizedError, NotLeaderError, RemovedError } from '../../src/errors.js'
import { emptyRecord } from '../../src/formation/pure/group-record.js'
import { Steward } from '../../src/formation/steward.js'
import { takeStopNotice } from '../../src/formation/stop-notices.js'
import { ManualClock, quiet } from './clock.js'
import { FakeGroup, records } from './group.js'
import type { JoinClaim } from '../../src/formation/types.js'

let clock: ManualClock
let group: FakeGroup
let steward: Steward
let told: string[]
let admit: (claim: JoinClaim) => Promise<void>

let tolerance: number
let stalled: Set<string>

function claim (peer: string, incarnation: string, voter = true, byHand = false): JoinClaim {
  return { namespace: '/raft/test', clusterId: new Uint8Array(32), peer, incarnation, voter, addresses: [], nonce: new Uint8Array(16), configurationIndex: group.status().configurationIndex, byHand }
}

beforeEach(() => {
  clock = new ManualClock()
  group = new FakeGroup({ voters: ['A.1', 'B.1'] })
  told = []
  stalled = new Set()
  admit = async () => {}
  steward = new Steward({
    clock, random: () => 0, group, records, nodes: () => ({ ...NO_NODE_FACTS, stalled }), admit: async claim => { await admit(claim) },
    onFaultTolerance: now => { tolerance = now.faultTolerance }, onProgress: detail => { told.push(detail) }
  })
})
afterEach(async () => { await steward.close() })

describe('Steward', () => {
  it('adds a third node as a learner, so that it cannot block the quorum, and promotes it after it has kept up', async () => {
    steward.setLeading(true)
    await steward.join(claim('C', '1'))
    expect(group.changes).toEqual([['add-learner C.1']])
    await clock.advance(1_500)
    expect(group.changes).toHaveLength(1)
    await clock.advance(2_000)
    expect(group.changes).toEqual([['add-learner C.1'], ['add-voter C.1']])
    expect(group.expected).toEqual([1, 2]) // each change is for the configuration that it was planned for
    expect(told.join('\n')).toMatch(/a node asks to join: add-learner C\.1\na learner has kept up: add-voter C\.1/)
  })

  it('refuses nodes that are not admitted, and requests for an older or newer configuration', async () => {
    steward.setLeading(true)
    admit = async () => { throw new NotAuthorizedError('not on the list') }
    await expect(steward.join(claim('C', '1'))).rejects.toThrow(NotAuthorizedError)
    admit = async () => {}
    const recorded = claim('C', '1')
    await steward.join(recorded)
    group.shape = { voters: ['A.1', 'B.1'], configurationIndex: 3 } // the node was removed
    await expect(steward.join(recorded)).rejects.toThrow('sign a new request')
    await expect(steward.join({ ...recorded, configurationIndex: 4 })).rejects.toThrow(MembershipError)
    // The configuration changes during the admission.
    admit = async () => { group.shape = { ...group.shape, configurationIndex: 5 } }
    await expect(steward.join(claim('C', '1'))).rejects.toThrow(MembershipError)
    expect(group.changes).toEqual([['add-learner C.1']])
  })

  it('refuses a node that is too old for the command set, also if that was required while the node waited', async () => {
    steward.setLeading(true)
    group.shape = { ...group.shape, pending: true }
    const giveUp = new AbortController()
    const waiting = steward.join(claim('C', '1'), { signal: giveUp.signal })
    await clock.advance(1_000)
    group.shape = { ...group.shape, pending: false, commandSet: 2 }
    await clock.advance(5_000)
    giveUp.abort(new Error('given up'))
    await expect(waiting).rejects.toThrow('given up')
    await expect(steward.join(claim('C', '1'))).rejects.toThrow(/knows command set 1, and the group requires 2\. Upgrade that node/)
    expect(group.changes).toEqual([])
    await steward.join({ ...claim('C', '1'), commandSet: 2 })
    expect(group.changes).toEqual([['add-learner C.1']])
  })

  it('does not add a member again that was removed directly after its addition', async () => {
    steward.setLeading(true)
    const changeMembers = group.changeMembers.bind(group)
    group.changeMembers = async (changes, options) => {
      const index = await changeMembers(changes, options)
      // The removal comes immediately after the addition.
      group.shape = { voters: ['A.1', 'B.1'], pending: true, configurationIndex: 3 }
      return index
    }
    await steward.join(claim('C', '1'))
    group.shape = { voters: ['A.1', 'B.1'], configurationIndex: 3 }
    await clock.advance(30_000)
    expect(group.changes).toEqual([['add-learner C.1']])
  })

  it('does not promote a learner that wants no vote', async () => {
    steward.setLeading(true)
    await steward.join(claim('C', '1', false))
    await clock.advance(600_000)
    expect(group.changes).toEqual([['add-learner C.1']])
  })

  it('forgets a request for a vote that is not repeated', async () => {
    group.shape = { voters: ['A.1', 'B.1'], learners: ['C.1'], silent: ['C.1'] }
    steward.setLeading(true)
    await steward.join(claim('C', '1'))
    await clock.advance(100_000)
    group.shape = { ...group.shape, silent: [] }
    await clock.advance(60_000)
    // Only the start and the end of the absence were recorded.
    expect(group.changes).toEqual([[], []])
    await steward.join(claim('C', '1'))
    await clock.advance(3_000)
    expect(group.changes.at(-1)).toEqual(['add-voter C.1'])
  })

  it('answers a member at once, and a new node only after its change has committed', async () => {
    steward.setLeading(true)
    await steward.join(claim('B', '1'))
    expect(group.changes).toEqual([])
    group.instant = false
    let joined = 0
    const waiting = [steward.join(claim('C', '1')), steward.join(claim('C', '1'))].map(async join => { await join; joined++ })
    await quiet()
    expect(group.changes).toEqual([['add-learner C.1']])
    expect(joined).toBe(0)
    group.calls[0].apply()
    await Promise.all(waiting)
    expect(joined).toBe(2)
  })

  it('makes one change at a time, and tries again after a failure', async () => {
    group.instant = false
    steward.setLeading(true)
    const first = steward.join(claim('C', '1'))
    await quiet()
    const second = steward.join(claim('D', '1'))
    await quiet()
    expect(group.calls).toHaveLength(1)
    group.calls[0].fail(new MembershipError('another change is under way'))
    group.instant = true
    await clock.advance(1_000)
    await Promise.all([first, second])
    expect(group.changes).toEqual([['add-learner C.1'], ['add-learner C.1', 'add-learner D.1']])
    expect(told[0]).toMatch(/could not be changed: another change is under way/)
  })

  it('names the leader in its error if it does not lead', async () => {
    group.shape = { ...group.shape, role: 'follower', leader: 'B.1' }
    await expect(steward.join(claim('C', '1'))).rejects.toMatchObject({ name: 'NotLeaderError', leader: 'B' })
  })

  it('ends waiting requests when its leadership ends, and leaves no timer', async () => {
    group.instant = false
    steward.setLeading(true)
    const waiting = expect(steward.join(claim('C', '1'))).rejects.toThrow(NotLeaderError)
    await quiet()
    steward.setLeading(false)
    await waiting
    await quiet()
    expect(clock.pending).toBe(0)
    steward.setLeading(true)
    const closing = expect(steward.join(claim('C', '1'))).rejects.toThrow(ClosedError)
    await steward.close()
    await closing
    await expect(steward.join(claim('C', '1'))).rejects.toThrow(ClosedError)
    expect(clock.pending).toBe(0)
  })

  it('stops waiting when the signal of the request aborts', async () => {
    group.shape = { ...group.shape, pending: true }
    steward.setLeading(true)
    const abort = new AbortController()
    const waiting = expect(steward.join(claim('C', '1'), { signal: abort.signal })).rejects.toThrow('enough')
    await quiet()
    abort.abort(new Error('enough'))
    await waiting
    group.shape = { ...group.shape, pending: false }
    await clock.advance(5_000)
    expect(group.changes).toEqual([])
  })

  it('does not replace a responding incarnation because of an old request, and does not add itself twice', async () => {
    steward.setLeading(true)
    await clock.advance(1_000)
    await expect(steward.join(claim('B', '0'))).rejects.toThrow(/is a member with another incarnation that answers/)
    await expect(steward.join(claim('A', '0'))).rejects.toThrow(MembershipError)
    expect(group.changes).toEqual([])
  })

  it('replaces a voter with a lost disk as soon as the old incarnation does not respond', async () => {
    group.shape = { voters: ['A.1', 'B.1', 'C.1'] }
    steward.setLeading(true)
    await clock.advance(1_000)
    await expect(steward.join(claim('C', '2'))).rejects.toThrow(/another incarnation that answers/)
    group.shape = { ...group.shape, silent: ['C.1'] }
    await steward.join(claim('C', '2'))
    await clock.advance(5_000)
    expect(group.changes).toEqual([['remove C.1', 'add-learner C.2'], ['add-voter C.2']])
  })

  it('refuses a node that an operator has removed, until a person sends it', async () => {
    group.shape = { voters: ['A.1', 'B.1'], policy: JSON.stringify({ ...emptyRecord, removed: ['C.1'] }) }
    steward.setLeading(true)
    await expect(steward.join(claim('C', '2'))).rejects.toThrow(RemovedError)
    expect(group.changes).toEqual([])
    await steward.join(claim('C', '2', true, true))
    expect(group.changes).toEqual([['add-learner C.2']])
    expect(records.read(group.status().configuration).removed).toEqual([])
  })

  it('makes no change that could not commit, for example after a recent failure of a voter', async () => {
    group.shape = { voters: ['A.1', 'B.1'], learners: ['C.1'] }
    steward.setLeading(true)
    await steward.join(claim('C', '1'))
    group.liveMembers = async () => new Set(['A.1', 'C.1'])
    await clock.advance(10_000)
    expect(group.changes).toEqual([])
  })

  it('does not replace a voter that answers in the last moment', async () => {
    group.shape = { voters: ['A.1', 'B.1', 'C.1'], learners: ['D.1'] }
    steward.setLeading(true)
    await steward.join(claim('D', '1'))
    await quiet()
    group.shape = { ...group.shape, silent: ['C.1'] }
    const { liveMembers } = FakeGroup.prototype
    let asked = 0
    group.liveMembers = async () => {
      asked++
      group.shape = { ...group.shape, silent: [] }
      return await liveMembers.call(group)
    }
    await clock.advance(15_000)
    expect([asked > 0, group.changes.flat().filter(change => change.endsWith('C.1'))]).toEqual([true, []])
  })

  it('reports how many voters may fail', async () => {
    group.shape = { voters: ['A.1', 'B.1', 'C.1'] }
    steward.setLeading(true)
    await quiet()
    expect(tolerance).toBe(1)
    group.shape = { ...group.shape, silent: ['C.1'] }
    steward.changed()
    await clock.advance(1)
    expect(tolerance).toBe(0)
  })

  it('gives no grace to a voter that it has never heard', async () => {
    group.shape = { voters: ['A.1', 'B.1', 'C.1'], silent: ['C.1'] }
    steward.setLeading(true)
    await quiet()
    expect(tolerance).toBe(0)
  })

  it.each([[true, []], [false, [0]]])('counts a voter only after its first reply, and waits for that if its link is up: %s', async (isLinked, expected) => {
    group.shape = { voters: ['A.1', 'B.1', 'C.1'], unheard: ['C.1'] }
    const measured: number[] = []
    await using leader = new Steward({
      clock, random: () => 0, group, records, admit: async () => {}, onProgress: () => {},
      isLinked: member => member === 'C.1' && isLinked, onFaultTolerance: ({ faultTolerance }) => { measured.push(faultTolerance) }
    })
    leader.setLeading(true)
    await clock.advance(1)
    expect(new Set(measured)).toEqual(new Set(expected))
    group.shape = { ...group.shape, unheard: [] }
    leader.changed()
    await clock.advance(1)
    expect(measured.at(-1)).toBe(1)
  })

  describe('in a quiet group', () => {
    it('has no timer while nothing is due', async () => {
      group.shape = { voters: ['A.1', 'B.1', 'C.1'], quiesced: true }
      steward.setLeading(true)
      await clock.advance(1)
      expect(clock.pending).toBe(0)
    })

    it('checks only when something is due while a member is down, and still replaces and removes it in time', async () => {
      group.shape = { voters: ['A.1', 'B.1', 'C.1'], learners: ['D.1'], quiesced: true }
      steward.setLeading(true)
      await steward.join(claim('D', '1'))
      await clock.advance(10_000)
      expect([clock.pending, tolerance]).toEqual([0, 1])
      group.shape = { ...group.shape, silent: ['C.1'] }
      steward.changed()
      await clock.advance(3_000)
      expect([group.changes, tolerance]).toEqual([[], 0])
      await clock.advance(8_000)
      expect([group.changes, tolerance]).toEqual([[['add-learner C.1', 'add-voter D.1']], 1])
      let looks = 0
      const { status } = FakeGroup.prototype
      group.status = () => { looks++; return status.call(group) }
      await clock.advance(23 * 60 * 60_000)
      expect(looks).toBeLessThan(20)
      await clock.advance(2 * 60 * 60_000)
      expect(group.changes.at(-1)).toEqual(['remove C.1'])
    })

    it('records an absence some time in the next two hours, because thousands of groups may have lost the same node', async () => {
      const recordedAfter = async (random: number): Promise<number> => {
        group = new FakeGroup({ voters: ['A.1', 'B.1', 'C.1'], silent: ['C.1'], quiesced: true })
        await using steward = new Steward({ clock, random: () => random, group, records, admit: async () => {}, onFaultTolerance: () => {}, onProgress: () => {} })
        const since = clock.now()
        steward.setLeading(true)
        await clock.advance(3 * 60 * 60_000, () => group.changes.length > 0)
        return Math.round((clock.now() - since) / 60_000)
      }
      expect([await recordedAfter(0), await recordedAfter(0.5), await recordedAfter(1)]).toEqual([1, 61, 121])
    })

    it('does not count the time in which the process was suspended', async () => {
      group.shape = { voters: ['A.1', 'B.1', 'C.1'], learners: ['D.1'], quiesced: true }
      steward.setLeading(true)
      await steward.join(claim('D', '1'))
      await clock.advance(10_000)
      group.shape = { ...group.shape, silent: ['C.1'] }
      steward.changed()
      await clock.advance(1_000)
      clock.suspend(60_000)
      await clock.advance(1)
      expect(group.changes).toEqual([])
    })

    it('does not count that time either if it was making a change', async () => {
      group.shape = { voters: ['A.1', 'B.1', 'C.1'], learners: ['D.1'], quiesced: true }
      steward.setLeading(true)
      await steward.join(claim('D', '1'))
      await clock.advance(10_000)
      group.shape = { ...group.shape, silent: ['C.1'] }
      const { liveMembers } = FakeGroup.prototype
      group.liveMembers = async () => {
        group.liveMembers = liveMembers
        clock.suspend(60_000)
        return await liveMembers.call(group)
      }
      await steward.join(claim('E', '1', false))
      await clock.advance(1)
      expect(group.changes).toEqual([['add-learner E.1']])
    })

    it('wakes the group for a member that seems dead, but sends a request', async () => {
      group.shape = { voters: ['A.1', 'B.1'], learners: ['C.1'], silent: ['C.1'], quiesced: true }
      steward.setLeading(true)
      let wakes = 0
      group.liveMembers = async () => {
        wakes++
        return new Set(['A.1', 'B.1', 'C.1'])
      }
      await steward.join(claim('B', '1'))
      expect(wakes).toBe(0)
      await steward.join(claim('C', '1'))
      expect(wakes).toBe(1)
    })
  })

  describe('readiness', () => {
    const readiness = async (): Promise<boolean> => (await steward.readiness()).ready

    it('is true with three responding voters, and false directly after one of them has failed', async () => {
      group.shape = { voters: ['A.1', 'B.1', 'C.1'] }
      steward.setLeading(true)
      await clock.advance(6_000)
      expect(await readiness()).toBe(true)
      group.liveMembers = async () => new Set(['A.1', 'B.1'])
      expect(await steward.readiness()).toEqual({ ready: false, faultTolerance: 0, why: expect.stringMatching(/no voter may fail now: node C does not answer/) as string })
    })

    it('is false while a node with a lost disk is still a learner', async () => {
      group.shape = { voters: ['A.1', 'B.1'], learners: ['C.2'] }
      steward.setLeading(true)
      // This is also true before the node responds, and before the leader knows whether it wants a vote.
      group.liveMembers = async () => new Set(['A.1', 'B.1'])
      expect(await readiness()).toBe(false)
      await steward.join(claim('C', '2'))
      await clock.advance(1_000)
      expect(await readiness()).toBe(false)
      group.liveMembers = async () => new Set(['A.1', 'B.1', 'C.2'])
      expect(await readiness()).toBe(false)
      await clock.advance(3_000)
      expect(group.changes).toEqual([['add-voter C.2']])
      expect(await readiness()).toBe(true)
    })

    it('does not wait for learners that want no vote or are gone', async () => {
      group.shape = { voters: ['A.1', 'B.1'], learners: ['C.1', 'D.1'], silent: ['D.1'] }
      steward.setLeading(true)
      await steward.join(claim('C', '1', false))
      await steward.join(claim('D', '1', true))
      expect(await readiness()).toBe(false)
      await clock.advance(15_000)
      expect(await readiness()).toBe(true)
    })

    it('is true for a group of one, or of two that respond', async () => {
      group.shape = { voters: ['A.1'] }
      steward.setLeading(true)
      expect(await readiness()).toBe(true)
      group.shape = { voters: ['A.1', 'B.1'] }
      expect(await readiness()).toBe(true)
      group.liveMembers = async () => new Set(['A.1'])
      expect(await readiness()).toBe(false)
    })
  })
})

describe('a member with a stalled disk', () => {
  async function lead (voters: string[], learners: string[], stalledPeer: string): Promise<void> {
    group.shape = { voters, learners }
    stalled.add(stalledPeer)
    steward.setLeading(true)
    for (const learner of learners) await steward.join(claim(learner[0], '1'))
  }

  const five = ['A.1', 'B.1', 'C.1', 'D.1', 'E.1']

  it('loses its vote to a learner after replaceMs', async () => {
    await lead(five, ['F.1'], 'C')
    await clock.advance(9_000)
    expect(group.changes).toEqual([])
    await clock.advance(3_000)
    expect(group.changes).toEqual([['add-learner C.1', 'add-voter F.1']])
    expect(told.join()).toContain('a voter has been silent or stalled for 10 s')
  })

  it('keeps its vote if the disk recovers in time', async () => {
    await lead(five, ['F.1'], 'C')
    await clock.advance(8_000)
    stalled.clear()
    await clock.advance(60_000)
    expect(group.changes).toEqual([])
  })

  it('gets no vote as a learner, and does not keep it from another learner', async () => {
    await lead(['A.1', 'B.1'], ['C.1', 'D.1'], 'C')
    await clock.advance(5_000)
    expect(group.changes).toEqual([['add-voter D.1']])
  })

  it('does not count as running when other voters stop', async () => {
    group.shape = { voters: five, silent: ['E.1'] }
    stalled.add('B')
    steward.setLeading(true)
    await takeStopNotice({ clock, group, steward }, 'D.1', 1_000)
    expect(group.status().configuration.voters).toEqual(['A.1', 'C.1', 'D.1'])
  })
})

describe('the last voter, whose connected learner is silent', () => {
  it.each([
    ['has closed the group', async (): Promise<boolean> => true, 'stops'],
    ['still has the group', async (): Promise<boolean> => false, 'waits'],
    ['is blocked', async (): Promise<boolean> => await new Promise(() => {}), 'waits']
  ])('waits for it unless it has closed the group: its node %s', async (_, hasClosed, expected) => {
    group.shape = { voters: ['A.1'], learners: ['B.1'], silent: ['B.1'] }
    steward.setLeading(true)
    let outcome = 'waits'
    const notice = takeStopNotice({ clock, group, steward, isConnected: () => true, hasClosed }, 'A.1', 5_000)
    void notice.then(() => { outcome = 'stops' }, () => { outcome = 'gives up' })
    await clock.advance(4_000)
    expect(outcome).toBe(expected)
  })
})
