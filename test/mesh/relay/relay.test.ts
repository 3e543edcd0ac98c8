import { multiaddr } from '@multiformats/multiaddr'
import { describe, expect, it } from 'vitest'
import { resolveRelay } from '../../../src/api/relay.js'
import { hex } from '../../../src/base/bytes.js'
import { EncryptionKey, generateEncryptionKey } from '../../../src/crypto/index.js'
import { relayOf } from '../../../src/mesh/libp2p/relay-address.js'
import { keyProof } from '../../../src/mesh/relay/key-proofs.js'
import { relayAddresses } from '../../../src/mesh/relay/reserve.js'
import { newPeer } from '../support/dial-world.js'
import type { RelayOptions } from '../../../src/api/node.js'

const [relay, peer, other] = [await newPeer(), await newPeer(), await newPeer()]
const at = (host: string, port = 4_001): string => `/ip4/${host}/tcp/${port}/p2p/${relay.toString()}`

describe('relays', () => {
  it.each([
    ['yes', /relay must be true, false or an object/], [null, /relay must be/], [{ circuits: 1 }, /circuits/],
    [{ maxCircuits: 0 }, /relay\.maxCircuits/], [{ maxReservations: 1.5 }, /relay\.maxReservations/], [{ encryptionKey: '' }, /at least 32 bytes/]
  ])('refuses the option %j', (option, message) => { expect(() => resolveRelay(option as RelayOptions)).toThrow(message) })

  it('is open only on request', () => {
    expect([resolveRelay(true)?.isOpen, resolveRelay({ open: true }, false)?.isOpen]).toEqual([false, true])
    expect(() => resolveRelay(true, false)).toThrow(/has no key.*open: true/)
    expect(() => resolveRelay({ encryptionKey: undefined })).toThrow('relay.encryptionKey is undefined')
    expect(() => resolveRelay({ encryptionKey: 'key', open: true })).toThrow('leave one out')
  })

  it('binds a proof to the key, the peer and the relay', () => {
    const [key, otherKey] = [new EncryptionKey(generateEncryptionKey()), new EncryptionKey(generateEncryptionKey())]
    const proofs = [
      keyProof(key, peer, relay), keyProof(otherKey, peer, relay), keyProof(key, other, relay), keyProof(key, peer, other), keyProof(key, relay, peer)
    ]
    expect(new Set(proofs.map(proof => hex(proof))).size).toBe(proofs.length)
  })

  it('finds the relay only in an address with exactly one', () => {
    const circuit = `${at('10.0.0.1')}/p2p-circuit`
    for (const text of [circuit, `${circuit}/p2p/${peer.toString()}`]) expect(String(relayOf(multiaddr(text))?.address)).toBe(at('10.0.0.1'))
    const others = [at('10.0.0.1'), '/p2p-circuit', '/ip4/10.0.0.1/tcp/1/p2p-circuit', `${circuit}/webrtc`, `${circuit}/p2p/${peer.toString()}/p2p-circuit`]
    expect(others.flatMap(text => relayOf(multiaddr(text)) ?? [])).toEqual([])
  })

  it.each([
    ['outbound', at('11.0.0.1'), [at('11.0.0.1')]],
    ['outbound', at('10.0.0.1'), [at('10.0.0.1'), at('11.0.0.2')]],
    ['inbound', at('10.0.0.1', 50_000), [at('11.0.0.2'), at('10.0.0.1')]]
  ] as const)('names a relay with an %s connection at %s', (direction, address, expected) => {
    const announced = [Uint8Array.of(255, 255), ...['127.0.0.1', '10.0.0.1', '11.0.0.2'].map(host => multiaddr(at(host)).bytes)]
    expect(relayAddresses({ direction, remoteAddr: multiaddr(address), remotePeer: relay }, announced).map(String)).toEqual(expected)
  })
})
