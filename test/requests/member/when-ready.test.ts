import { expect, it } from 'vitest'
import { errorFromWire } from '../../../src/errors.js'
import { whenReady } from '../../../src/requests/member/when-ready.js'
import { emptyStats } from '../../../src/requests/protocol/group-view.js'
import { ManualClock } from '../../node/support/manual-clock.js'

const alone = { members: () => [], candidates: { candidates: () => [] } }
const well = { stats: () => emptyStats('/raft/t', 'follower') }

it.each([[true, /2 groups are named/], [false, /^ready$/]])('a group that comes into sight during the wait counts if withoutSplit is %s', async (withoutSplit, outcome) => {
  const list: unknown[] = []
  const status = { id: 'a.1', configurationPending: false, configuration: { voters: ['a.1'], outgoing: [], learners: [], learnersNext: [] } }
  const parts = {
    member: { namespace: '/raft/t', clusterId: 'aa', state: 'leader', checkOpen: () => {}, group: { status: () => status } },
    access: {},
    peers: { ...alone, otherGroups: { list } },
    node: { clock: new ManualClock() },
    options: { requestMs: 1_000 },
    reads: { readIndex: async () => list.push({ clusterId: 'bb', peers: ['b'] }) },
    admin: { readiness: async () => ({ ready: true }) }
  } as unknown as Parameters<typeof whenReady>[0]
  expect(await whenReady(parts, well, { timeoutMs: 0, withoutSplit }).then(() => 'ready', (error: Error) => error.message)).toMatch(outcome)
})

it('names the cause of a failed look, and not the time that was left for it', async () => {
  const status = { id: 'a.1', configurationPending: false, configuration: { voters: ['a.1'], outgoing: [], learners: [], learnersNext: [] } }
  const parts = {
    member: { namespace: '/raft/t', state: 'follower', checkOpen: () => {}, group: { status: () => status } },
    formation: {},
    peers: alone,
    node: { clock: new ManualClock() },
    options: { requestMs: 1_000 },
    access: {},
    reads: { readIndex: async () => { throw errorFromWire('NoLeaderError', 'a read in /raft/t gave up after 1 ms: /raft/t has no leader', undefined, { reason: '/raft/t has no leader' }) } }
  } as unknown as Parameters<typeof whenReady>[0]
  await expect(whenReady(parts, well, { timeoutMs: 0 })).rejects.toThrow(/ is not ready on this node after 0 ms: \/raft\/t has no leader$/)
})
