import { multiaddr } from '@multiformats/multiaddr'
import { expect, it } from 'vitest'
import { soleRelay } from '../../../src/node/health/relays.js'

const RELAY = '12D3KooWJWoaqZhDaoEFshF7Rh1bpY9ohihFhzcW6d69Lr2NASuq'
const direct = { remoteAddr: multiaddr(`/ip4/127.0.0.1/tcp/1/p2p/${RELAY}`) }
const relayed = { remoteAddr: direct.remoteAddr.encapsulate('/p2p-circuit') }

it('names a relay only if it carries every connection to a peer', () => {
  expect([[relayed], [relayed, direct], [direct], []].map(soleRelay)).toEqual([RELAY, undefined, undefined, undefined])
})
