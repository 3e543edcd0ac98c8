import { describe, expect, it, vi } from 'vitest'
import { editAsLeader } from '../../../src/member/leader/leader-edits.js'
import { ProvisionalTimer } from '../../../src/recovery/merge/provisional-timer.js'
import { decodePolicy, encodePolicy, provisionalPolicy } from '../../../src/access/policy.js'
import { ManualClock } from '../../node/support/manual-clock.js'
import { silentLog } from '../../../src/base/log.js'
import type { GroupHandle } from '../../../src/engine/index.js'
import type { RaftStatus } from '../../../src/raft/types.js'

interface Setup {
  turn: { ms: number },
  clock: ManualClock,
  provisionalTimer: ProvisionalTimer,
  group: GroupHandle,
  changeMembers: ReturnType<typeof vi.fn>,
  others: unknown[],
  search: { isMissing: boolean },
  state: { policy: string }
}

function setup (): Setup {
  const clock = new ManualClock()
  const state = { policy: encodePolicy(provisionalPolicy) }
  const others: unknown[] = []
  const turn = { ms: 0 }
  const search = { isMissing: false }
  const changeMembers = vi.fn(async (_changes: unknown, { policy }: { policy: string }) => { state.policy = policy })
  const group = { changeMembers } as unknown as GroupHandle
  const provisionalTimer = new ProvisionalTimer({
    clock,
    openedAt: clock.now(),
    phaseMs: 1_000,
    takeTurn: () => turn.ms,
    isProvisional: () => decodePolicy(state.policy).provisional === true,
    hasRival: () => others.length > 0,
    lacksSearch: () => search.isMissing,
    editPolicy: async (group, edit) => {
      await editAsLeader({
        namespace: '/raft/t',
        clock,
        log: silentLog,
        leads: () => true,
        configurationSettled: async () => ({ configuration: { voters: ['a.1'], outgoing: [], learners: [], learnersNext: [], policy: state.policy }, configurationIndex: 4 } as unknown as RaftStatus)
      }, group, edit)
    }
  })
  return { turn, clock, provisionalTimer, group, changeMembers, others, search, state }
}

describe('a provisional group', () => {
  it('is established by its leader after a minute, with a committed change', async () => {
    const { clock, provisionalTimer, group, changeMembers, state } = setup()
    provisionalTimer.lead(group, true)
    await clock.advance(59_000)
    expect(changeMembers).not.toHaveBeenCalled()
    await clock.advance(2_000)
    expect(changeMembers).toHaveBeenCalledExactlyOnceWith([], { expectedIndex: 4, policy: state.policy })
    expect(decodePolicy(state.policy)).toEqual({ authorized: [], roles: [] })
    provisionalTimer.lead(group, false)
    provisionalTimer.lead(group, true)
    expect(clock.pending).toBe(0)
  })

  it('waits for its turn among the other groups of the node, and not at all once it has lost the leadership', async () => {
    const { turn, clock, provisionalTimer, group, changeMembers } = setup()
    turn.ms = 30_000
    provisionalTimer.lead(group, true)
    await clock.advance(89_000)
    expect(changeMembers).not.toHaveBeenCalled()
    provisionalTimer.lead(group, false)
    await clock.advance(60_000)
    expect(changeMembers).not.toHaveBeenCalled()
    provisionalTimer.lead(group, true)
    await clock.advance(91_000)
    expect(changeMembers).toHaveBeenCalledTimes(1)
  })

  it('stays provisional while another group with its name is visible', async () => {
    const { clock, provisionalTimer, group, changeMembers, others } = setup()
    others.push({})
    provisionalTimer.lead(group, true)
    await clock.advance(300_000)
    expect(changeMembers).not.toHaveBeenCalled()
    others.pop()
    await clock.advance(5_000)
    expect(changeMembers).toHaveBeenCalledTimes(1)
  })

  it('stays provisional without a search of the DHT, until the nodes that a search finds have had time to answer', async () => {
    const { clock, provisionalTimer, group, changeMembers, search } = setup()
    search.isMissing = true
    provisionalTimer.lead(group, true)
    await clock.advance(299_999)
    search.isMissing = false
    await clock.advance(4_000)
    expect(changeMembers).not.toHaveBeenCalled()
    await clock.advance(2_000)
    expect(changeMembers).toHaveBeenCalledTimes(1)
  })

  it('is established after ten minutes without a search', async () => {
    const { clock, provisionalTimer, group, changeMembers, search } = setup()
    search.isMissing = true
    provisionalTimer.lead(group, true)
    await clock.advance(599_000)
    expect(changeMembers).not.toHaveBeenCalled()
    await clock.advance(2_000)
    expect(changeMembers).toHaveBeenCalledTimes(1)
  })

  it('is not changed by a member that no longer leads', async () => {
    const { clock, provisionalTimer, group, changeMembers } = setup()
    provisionalTimer.lead(group, true)
    provisionalTimer.lead(group, false)
    await clock.advance(300_000)
    expect(changeMembers).not.toHaveBeenCalled()
  })
})
