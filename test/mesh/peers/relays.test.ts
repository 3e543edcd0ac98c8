import { multiaddr } from '@multiformats/multiaddr'
import { expect, it } from 'vitest'
import { carryingRelay, relaysOf } from '../../../src/mesh/peers/relays.js'

const RELAY = '12D3KooWJWoaqZhDaoEFshF7Rh1bpY9ohihFhzcW6d69Lr2NASuq'
const direct = { remoteAddr: multiaddr(`/ip4/127.0.0.1/tcp/1/p2p/${RELAY}`) }
const relayed = { remoteAddr: direct.remoteAddr.encapsulate('/p2p-circuit') }

it('names a relay only if no connection to a peer is direct', () => {
  expect([[relayed], [relayed, direct], [direct], []].map(carryingRelay)).toEqual([RELAY, undefined, undefined, undefined])
})

it('lists each relay of a node once', () => {
  expect(relaysOf([direct, relayed, relayed].map(({ remoteAddr }) => remoteAddr))).toEqual([RELAY])
})
