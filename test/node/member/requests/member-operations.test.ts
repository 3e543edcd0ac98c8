import { describe, expect, it } from 'vitest'
import { MemberOperations } from '../../../../src/node/member/requests/member-operations.js'
import { ManualClock } from '../../support/manual-clock.js'
import type { MemberOperationsInit } from '../../../../src/node/member/requests/member-operations.js'

describe('a write on a node that is not a member', () => {
  it('is sent through a member, within the time limit of its caller', async () => {
    const sent: unknown[] = []
    const send = async (...[, command, , options]: [string, Uint8Array, boolean, object]): Promise<object> => {
      sent.push([command, options])
      return { index: 1, result: command }
    }
    const operations = new MemberOperations({ member: { isGuest: true }, node: { clock: new ManualClock() }, guest: () => ({ send }) } as unknown as MemberOperationsInit)
    const command = Uint8Array.of(1)
    // A session gives each attempt a shorter limit than the client has, so that it can send the write again.
    await operations.propose(command, true, { timeoutMs: 300 })
    expect(sent).toEqual([[command, { signal: undefined, timeoutMs: 300 }]])
  })
})

it('a follower waits for its leader no longer than the attempt of a write that its caller repeats', async () => {
  const waits: number[] = []
  const send = async (_peer: unknown, _call: unknown, { timeoutMs }: { timeoutMs: number }): Promise<object> => {
    waits.push(timeoutMs)
    return { proposed: { index: 1, result: Uint8Array.of(1), refused: [] } }
  }
  const init = { member: { checkOpen: () => {} }, node: { clock: new ManualClock() }, route: { peer: 'leader', send } }
  const operations = new MemberOperations(init as unknown as MemberOperationsInit)
  for (const attemptMs of [2_000, undefined]) await operations.propose(Uint8Array.of(1), true, { timeoutMs: 10_000, attemptMs })
  expect(waits).toEqual([2_000, 10_000])
})
