import { defaultLogger } from '@libp2p/logger'
import { peerIdFromString } from '@libp2p/peer-id'
import { expect, it } from 'vitest'
import { NoLeaderError, StorePoisonedError } from '../../src/errors.js'
import { encodeResponse } from '../../src/requests/protocol/query-codec.js'
import { FailedMemberError } from '../../src/requests/protocol/retry.js'
import { makeLocalClient } from '../../src/node/local-client.js'
import { ManualClock } from '../formation/clock.js'
import type { Client } from '../../src/requests/client/client.js'
import type { LocalClientInit } from '../../src/node/local-client.js'

function localClient (clock: ManualClock, serve: LocalClientInit['serve']): Client {
  const self = peerIdFromString('12D3KooWJWoaqZhDaoEFshF7Rh1bpY9ohihFhzcW6d69Lr2NASuq')
  return makeLocalClient({
    node: { self, clock, random: () => 0.5, newId: () => '0'.repeat(16), logger: defaultLogger() },
    namespace: '/raft/local',
    clusterId: new Uint8Array(16),
    principal: self.toString(),
    serve
  })
}

it('a local client reports the failure of its member at once', async () => {
  const cause = new StorePoisonedError('The disk has failed')
  const clock = new ManualClock()
  await using client = localClient(clock, async () => { throw new FailedMemberError('Ask another member', { cause }) })
  const write = client.set('key', 'value').catch((error: unknown) => error)
  await clock.advance(100)
  expect(await write).toBe(cause)
})

it('a local client serves the next request at once, however many have failed before', async () => {
  const clock = new ManualClock()
  await using client = localClient(clock, async ({ propose }) => {
    if (propose !== undefined) throw new NoLeaderError('There is no leader')
    return encodeResponse('row', { row: undefined, revision: 7, age: 0 })
  })
  const write = client.set('key', 'value').catch((error: unknown) => error)
  await clock.advance(4_000)
  let revision: number | undefined
  const read = client.read('key', { consistency: 'stale' }).then(result => { revision = result.revision })
  await clock.advance(1)
  expect(revision).toBe(7)
  await clock.advance(10_000)
  await read
  expect(await write).toBeInstanceOf(NoLeaderError)
})
