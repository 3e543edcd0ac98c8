import { expect, it } from 'vitest'
import { GroupMembers } from '../../../src/engine/group/group-members.js'

it('takes the round trip of the slowest voter that a majority needs', () => {
  const configuration = { voters: ['a.1', 'b.1', 'c.1'], outgoing: [], learners: ['d.1'], learnersNext: [] }
  const members = new GroupMembers('a.1', configuration, { index: 1, members: new Set(configuration.voters) })
  const distances: Record<string, number> = { b: 20, c: 200, d: 300 }
  const without = (...down: string[]): number =>
    members.majorityRoundTripMs({ isUp: peer => !down.includes(peer), roundTripMs: peer => distances[peer] ?? 0 })
  expect([without(), without('b'), without('b', 'c')]).toEqual([20, 200, 0])
})
