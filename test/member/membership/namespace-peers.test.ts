import { generateKeyPair } from '@libp2p/crypto/keys'
import { peerIdFromPrivateKey } from '@libp2p/peer-id'
import { beforeEach, expect, it } from 'vitest'
import { NamespacePeers } from '../../../src/member/membership/namespace-peers.js'
import { ManualClock } from '../../node/support/manual-clock.js'
import type { Seeker } from '../../../src/formation/rendezvous.js'
import type { NamespacePeersInit } from '../../../src/member/membership/namespace-peers.js'
import type { Presence } from '../../../src/mesh/peers/peer-exchange.js'

const self = peerIdFromPrivateKey(await generateKeyPair('Ed25519'))

let told: string[]
/** Peers without a connection. */
let apart: Set<string>
let presence: Presence
let seeker: Seeker

beforeEach(() => {
  told = []
  apart = new Set()
  const exchange = {
    enter: (entered: Presence) => { presence = entered },
    tell: (peer: string) => { told.push(peer) },
    isApart: (peer: string) => apart.has(peer)
  }
  const rendezvous = { enter: (entered: Seeker) => { seeker = entered } }
  new NamespacePeers({
    member: { namespace: '/raft/x', groupId: undefined, group: undefined },
    node: { self, clock: new ManualClock(), exchange, rendezvous },
    options: { useDht: true, keys: undefined, bootstrap: { timeout: 10_000, threshold: 3, mode: 'auto' } },
    onOtherGroups: () => {}
  } as unknown as NamespacePeersInit).start()
})

it('a peer that could not be reached is contacted again when it is named again', () => {
  apart.add('b')
  presence.onNamed('b', true)
  presence.onNamed('b', false)
  seeker.onFound('b')
  expect(told).toEqual(['b', 'b', 'b'])
  apart.clear()
  presence.onNamed('b', false)
  seeker.onFound('b')
  expect(told).toHaveLength(3)
})
