import { beforeEach, expect, it } from 'vitest'
import { silentLog } from '../../../src/base/log.js'
import { rendezvousCids } from '../../../src/formation/index.js'
import { OtherRouter } from '../../../src/mesh/dht/other-router.js'
import { ManualClock } from '../../node/support/manual-clock.js'
import type { CID } from 'multiformats/cid'

const cids = Array.from({ length: 6 }, (_, i) => rendezvousCids(`/raft/${i}`)[0])

let clock: ManualClock
let provided: CID[]
let outcome: () => Promise<void>
let router: OtherRouter

beforeEach(() => {
  clock = new ManualClock()
  provided = []
  const provide = async (cid: CID): Promise<void> => {
    provided.push(cid)
    await outcome()
  }
  router = new OtherRouter({ provide, cancelReprovide: async () => {}, async * findProviders () {} }, clock, silentLog)
})

it('a router that hangs gets four queries at a time, and each queued key once', async () => {
  outcome = async () => { await new Promise(() => {}) }
  for (const cid of [...cids, cids[4], cids[4]]) router.announce(cid)
  router.withdraw(cids[5])
  expect(provided).toEqual(cids.slice(0, 4))
  await clock.advance(21_000)
  expect(provided).toEqual(cids.slice(0, 5))
})

it('a failed announcement is repeated until it works or is withdrawn', async () => {
  outcome = async () => { throw new Error('the router is down') }
  for (const cid of cids.slice(0, 2)) router.announce(cid)
  await clock.advance(1_000)
  router.withdraw(cids[1])
  outcome = async () => {}
  await clock.advance(10 * 60_000)
  expect(provided).toEqual([cids[0], cids[1], cids[0]])
})
