import { peerIdFromString } from '@libp2p/peer-id'
import { describe, expect, it } from 'vitest'
import { HOP_PROTOCOL } from '../../src/mesh/relay/circuit.js'
import { foreignRelayCheck } from '../../src/mesh/foreign-relays.js'
import { COMMAND_PROTOCOL } from '../../src/wire/index.js'

const A = '12D3KooWGC6SmnNVLgYMbNVBuBdtKAxVrQFZPGSPKBXZ5EXnTZUe'
const B = '12D3KooWHjXsaeRZE7h6L9zKYZc4pQB6BGXUaXi5o4A1yr1RjpXZ'
const DHT = '/raft/kad/1.0.0'

function warningsFor (bootstrap: Array<string | undefined>, identified: Array<[peer: string, ...protocols: string[]]>): string[] {
  const warnings: string[] = []
  const check = foreignRelayCheck({
    dhtProtocol: DHT,
    entryPoints: () => bootstrap.map(peer => ({ address: 'an address', tried: true, ...(peer === undefined ? {} : { peer }) })),
    warn: message => { warnings.push(message) }
  })
  for (const [peer, ...protocols] of identified) check({ peerId: peerIdFromString(peer), protocols })
  return warnings
}

describe('the check for relays of another libp2p', () => {
  it('warns once when all bootstrap addresses lead to such relays', () => {
    expect(warningsFor([A, B], [[A, HOP_PROTOCOL], [B, HOP_PROTOCOL], [A, HOP_PROTOCOL]])).toEqual([expect.stringContaining(B)])
  })

  it('is silent while another bootstrap address may lead to raftmesh', () => {
    expect(warningsFor([A, B], [[A, HOP_PROTOCOL]])).toEqual([])
    expect(warningsFor([A, undefined], [[A, HOP_PROTOCOL]])).toEqual([])
  })

  it.each([COMMAND_PROTOCOL, DHT])('is silent about a relay that serves %s', protocol => {
    expect(warningsFor([A], [[A, HOP_PROTOCOL, protocol]])).toEqual([])
  })

  it('is silent about a relay that is no bootstrap node', () => {
    expect(warningsFor([], [[A, HOP_PROTOCOL]])).toEqual([])
  })
})
