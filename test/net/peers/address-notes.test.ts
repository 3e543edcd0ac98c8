import '../../../src/base/polyfill.js'
import { generateKeyPair } from '@libp2p/crypto/keys'
import { peerIdFromPrivateKey } from '@libp2p/peer-id'
import { multiaddr } from '@multiformats/multiaddr'
import { createLibp2p } from 'libp2p'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { AddressNotes } from '../../../src/net/peers/address-notes.js'
import { MAX_ADDRESSES, readRecord, signRecord } from '../../../src/net/peers/peer-record.js'
import { ManualClock } from '../../node/support/manual-clock.js'
import type { PeerStore } from '@libp2p/interface'

const [own, key, other] = await Promise.all(Array.from({ length: 3 }, async () => await generateKeyPair('Ed25519')))
const peer = peerIdFromPrivateKey(key)
const address = (n: number): ReturnType<typeof multiaddr> => multiaddr(`/ip4/192.0.2.1/tcp/${n}`)
const [one, two] = [address(1), address(2)]

let clock: ManualClock
let peerStore: PeerStore
let listening: Array<ReturnType<typeof multiaddr>>
let notes: AddressNotes
beforeEach(async () => {
  vi.useFakeTimers({ toFake: ['Date'] })
  clock = new ManualClock()
  peerStore = (await createLibp2p({ start: false })).peerStore
  listening = [address(9)]
  notes = new AddressNotes({ peerId: peerIdFromPrivateKey(own), privateKey: own, peerStore, addressManager: { getAddresses: () => listening } as never }, clock)
})
afterEach(() => { vi.useRealTimers() })

const stored = async (): Promise<string[]> => (await peerStore.get(peer)).addresses.map(({ multiaddr, isCertified }) => `${String(multiaddr)}${isCertified ? '' : ' (not signed)'}`)

async function pass (minutes: number): Promise<void> {
  vi.setSystemTime(Date.now() + minutes * 60_000)
  await clock.advance(minutes * 60_000)
}

describe('the address of a peer that another peer reports', () => {
  it('is accepted only with the signature of its owner', async () => {
    const genuine = await signRecord(key, [one], 1n)
    const forged = genuine.slice()
    forged[forged.length - 1] ^= 1
    for (const record of [new Uint8Array(0), Uint8Array.of(1, 2, 3), forged, await signRecord(other, [two], 2n)]) expect(await notes.learn(peer, record)).toBe(false)
    await expect(stored()).rejects.toThrow()
    expect(await notes.learn(peer, genuine)).toBe(true)
    expect(await stored()).toEqual([String(one)])
  })

  it('replaces older addresses, but never newer ones', async () => {
    await notes.learn(peer, await signRecord(key, [one], 5n))
    expect(await notes.learn(peer, await signRecord(key, [two], 4n))).toBe(false)
    expect(await stored()).toEqual([String(one)])
    expect(await notes.learn(peer, await signRecord(key, [two], 6n))).toBe(true)
    expect(await stored()).toEqual([String(two)])
  })

  it('does not replace a newer record from libp2p', async () => {
    await peerStore.consumePeerRecord(await signRecord(key, [two], 9n))
    await notes.learn(peer, await signRecord(key, [one], 8n))
    expect(await stored()).toEqual([String(two)])
  })

  it('is stored only up to a limit', async () => {
    await notes.learn(peer, await signRecord(key, Array.from({ length: 200 }, (_, i) => address(i + 1)), 1n))
    await notes.note(peer, Array.from({ length: 200 }, (_, i) => address(i + 1_000)))
    await notes.note(peer, Array.from({ length: 200 }, (_, i) => address(i + 2_000)))
    expect(await stored()).toHaveLength(2 * MAX_ADDRESSES)
  })

  it('is written to the peer store once, even if many namespaces receive it at the same time', async () => {
    const patch = vi.spyOn(peerStore, 'patch')
    const record = await signRecord(key, [one], 1n)
    const told = await Promise.all(Array.from({ length: 50 }, async () => await notes.learn(peer, record)))
    expect(told.filter(Boolean)).toEqual([true])
    expect(await notes.learn(peer, await signRecord(key, [one], 2n))).toBe(false)
    expect(patch).toHaveBeenCalledTimes(1)
  })

  it('is stored at the next attempt after a failure', async () => {
    vi.spyOn(peerStore, 'patch').mockRejectedValueOnce(new Error('disk full'))
    const record = await signRecord(key, [one], 1n)
    await expect(notes.learn(peer, record)).rejects.toThrow('disk full')
    expect(await notes.learn(peer, record)).toBe(true)
  })

  it('stays in the peer store while it is reported, although the store forgets addresses after an hour', async () => {
    const record = await signRecord(key, [one], 1n)
    for (let i = 0; i < 8; i++) {
      await notes.learn(peer, record)
      await pass(21)
      expect(await stored()).toEqual([String(one)])
    }
    await pass(61)
    expect(await stored()).toEqual([])
    await notes.learn(peer, record)
    expect(await stored()).toEqual([String(one)])
  })
})

describe('the address record for other peers', () => {
  it('is the record that the peer has signed', async () => {
    expect(await notes.recordOf(peer.toString())).toBeUndefined()
    const record = await signRecord(key, [one], 1n)
    await notes.learn(peer, record)
    expect(await notes.recordOf(peer.toString())).toEqual(record)
  })

  it('is read once for simultaneous requests', async () => {
    const get = vi.spyOn(peerStore, 'get')
    await Promise.all([notes.recordOf(peer.toString()), notes.recordOf(peer.toString())])
    expect(get).toHaveBeenCalledTimes(1)
  })

  it('of this node contains its current addresses', async () => {
    const self = peerIdFromPrivateKey(own)
    const addresses = async (): Promise<string[] | undefined> => readRecord(self, await notes.recordOf(self.toString()) ?? new Uint8Array(0))?.addresses.map(String)
    expect(await addresses()).toEqual([String(address(9))])
    listening = [multiaddr(`${String(address(10))}/p2p/${self.toString()}`)]
    expect(await addresses()).toEqual([String(address(10))])
  })
})
