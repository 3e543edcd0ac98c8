import { describe, expect, it } from 'vitest'
import { systemClock } from '../../../src/base/async/clock.js'
import { Deadlines } from '../../../src/base/async/signals.js'
import { DiskFullError } from '../../../src/errors.js'
import { encodeBundle, encodeKvCommand } from '../../../src/kv/index.js'
import { MemberReads } from '../../../src/requests/member/member-reads.js'
import { EarlyAnswers } from '../../../src/requests/member/early-answers.js'
import { MemberWrites } from '../../../src/requests/member/member-writes.js'
import { leaderQueue } from '../../node/support/leader-queue.js'
import { ManualClock } from '../../node/support/manual-clock.js'
import { PendingWrite } from '../../../src/requests/protocol/pending-write.js'
import type { MemberWritesInit } from '../../../src/requests/member/member-writes.js'

describe('a write on a node that is not a member', () => {
  it('is sent through a member, within the time limit of its caller', async () => {
    const sent: unknown[] = []
    const send = async (...[, command, , options]: [string, Uint8Array, boolean, object]): Promise<object> => {
      sent.push([command, options])
      return { index: 1, result: command }
    }
    const operations = new MemberWrites({ member: { isGuest: true }, node: { clock: new ManualClock() }, guest: () => ({ send }) } as unknown as MemberWritesInit)
    const command = Uint8Array.of(1)
    // A session gives each attempt a shorter limit than the client has, so that it can send the write again.
    await operations.propose(PendingWrite.of(command), true, { timeoutMs: 300 })
    expect(sent).toEqual([[command, { signal: undefined, timeoutMs: 300 }]])
  })
})

it.each([
  ['no longer than the attempt of a write that its caller repeats', undefined, 2_000],
  ['until the timeout if the write has an id', 7, 10_000]
])('a follower waits for its leader %s', async (_, committed, expected) => {
  const waits: number[] = []
  const send = async (_peer: unknown, _call: unknown, { timeoutMs }: { timeoutMs: number }): Promise<object> => {
    waits.push(timeoutMs)
    return { proposed: { index: 1, result: Uint8Array.of(1), refused: [] } }
  }
  const init = {
    member: { checkOpen: () => {}, group: {} }, node: { self: 'self', clock: new ManualClock(), newId: () => 'id' }, route: { peer: 'leader', send },
    openGroup: () => ({ writes: { committedIn: () => committed, noteCommitted: () => {}, early: new EarlyAnswers() } })
  }
  const operations = new MemberWrites(init as unknown as MemberWritesInit)
  for (const attemptMs of [2_000, undefined]) await operations.propose(PendingWrite.of(Uint8Array.of(1)), true, { timeoutMs: 10_000, attemptMs })
  expect(waits).toEqual([expected, 10_000])
})

it('a leader that is short of space refuses commands one by one, and decides anew in the next attempt', async () => {
  const key = Uint8Array.of(1)
  const [put, del] = [encodeKvCommand({ type: 'put', key, value: key }), encodeKvCommand({ type: 'delete', key })]
  const log: Uint8Array[] = []
  let noSpace: Error | undefined = new DiskFullError('no room')
  const group = { propose: async ([entry]: Uint8Array[]) => [{ index: log.push(entry), result: entry }] }
  const queue = leaderQueue(systemClock, group as never)
  const operations = new MemberWrites({
    member: { checkOpen: () => {}, leading: true, group },
    node: { self: 'self', clock: systemClock, deadlines: new Deadlines(systemClock), space: { reports: { refusal: () => noSpace } } },
    options: { limits: {} },
    access: {},
    openGroup: () => ({ queue, membership: {} }),
    resuming: () => undefined,
    datesCheckedAfter: () => undefined
  } as unknown as MemberWritesInit)
  const bundle = encodeBundle([put, del, put, del])
  const write = PendingWrite.of(bundle)
  const { refused } = await operations.propose(write, true, { timeoutMs: 10_000 })
  expect(refused).toMatchObject([0, 2].map(position => ({ position, failure: { message: 'no room' } })))
  await expect(operations.propose(PendingWrite.of(put), true, { timeoutMs: 10_000 })).rejects.toBe(noSpace)
  noSpace = undefined
  await operations.propose(write, true, { timeoutMs: 10_000 })
  expect(log).toEqual([encodeBundle([del, del]), bundle])
  expect(log[1]).toBe(bundle)

  // An acknowledgement loses its result instead.
  noSpace = new DiskFullError('no room')
  const ack = { type: 'queue-ack', queue: 'q', lease: 1, items: [1] } as const
  await operations.propose(PendingWrite.of(encodeKvCommand({ ...ack, result: new Uint8Array(2_000) })), true, { timeoutMs: 10_000 })
  expect(log.at(-1)).toEqual(encodeKvCommand({ ...ack, result: 'disk' }))
})

it('a follower that lags in applying gives its watches to another member', () => {
  const group = { applyLagMs: 100 }
  const operations = new MemberReads({ openGroup: () => undefined, member: { leader: 'other', group }, node: {}, route: { check: () => {} } } as never)
  expect(operations.checkFollowing).not.toThrow()
  group.applyLagMs = 600
  expect(operations.checkFollowing).toThrow('overloaded')
})
