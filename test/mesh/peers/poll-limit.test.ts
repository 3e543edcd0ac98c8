import { expect, it } from 'vitest'
import { BusyError } from '../../../src/errors.js'
import { PollLimit } from '../../../src/mesh/peers/poll-limit.js'

it.each([['one peer', 1], ['all peers', 8]])('holds back only the namespace that fills the limit of %s', (_, peers) => {
  const limit = new PollLimit(16)
  const leaves = Array.from({ length: 16 * peers }, (_, i) => limit.enter(`peer${i % peers}`, '/raft/busy'))
  const peer = peers === 1 ? 'peer0' : 'another'
  expect(() => limit.enter(peer, '/raft/busy')).toThrow(BusyError)
  leaves.push(limit.enter(peer, '/raft/quiet'))
  for (const leave of leaves) leave()
  expect([limit.waiting, limit.refused]).toEqual([0, 1])
})
