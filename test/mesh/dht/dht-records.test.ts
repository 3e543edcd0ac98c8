import { generateKeyPair } from '@libp2p/crypto/keys'
import { peerIdFromPrivateKey } from '@libp2p/peer-id'
import { Key } from 'interface-datastore'
import { expect, it, vi } from 'vitest'
import { systemClock } from '../../../src/base/async/clock.js'
import { DhtRecords } from '../../../src/mesh/dht/dht-records.js'

const [self, ...peers] = await Promise.all(Array.from({ length: 31 }, async () => peerIdFromPrivateKey(await generateKeyPair('Ed25519'))))

it('keeps a limited number of the newest DHT records, and refuses records that are too long', async () => {
  const records = new DhtRecords({ peerId: self, peerStore: { has: async () => true } })
  const value = Uint8Array.of(1)
  const key = (i: number): Key => new Key(`/dht/provider/place/${i}`)
  for (let i = 0; i < 20_000; i++) {
    records.put(key(i), value)
    // A record that is announced repeatedly stays.
    records.put(key(0), value)
  }
  expect([0, 1, 3_000, 19_999].map(i => records.has(key(i)))).toEqual([true, false, false, true])
  const kept: Key[] = []
  for await (const key of records.queryKeys({})) kept.push(key)
  expect(kept).toHaveLength(16_384)
  expect(() => records.put(key(1), new Uint8Array(1_025))).toThrow(RangeError)
})

it('names live providers before lost ones, the newest first, and too few to end a search', async () => {
  const records = new DhtRecords({ peerId: self, peerStore: { has: async peer => !peer.equals(peers[2]) } })
  const names = peers.map(String)
  const announced: string[] = []
  records.follow({
    onProvider: peer => { announced.push(peer) },
    stateOf: peer => names.indexOf(peer) < 3 ? 'live' : peer === names[29] ? 'gone' : 'lost'
  })
  const keyOf = (peer: string): Key => new Key(`/dht/provider/place/${peer}`)
  for (const peer of [self.toString(), ...names, names[0]]) records.put(keyOf(peer), Uint8Array.of(1))
  const named: string[] = []
  for await (const { key } of records.query({ prefix: '/dht/provider/place' })) named.push(key.baseNamespace())
  expect(named).toEqual([names[0], names[1], self.toString(), ...names.slice(14, 29).reverse()])
  expect(announced).toEqual([...names, names[0]])
  expect(records.hasProvider(names[0])).toBe(true)
  records.delete(keyOf(names[0]))
  expect(records.hasProvider(names[0])).toBe(false)
})

it('shows a record to the sweep of kad-dht only after a day of monotonic time', async () => {
  const records = new DhtRecords({ peerId: self, peerStore: { has: async () => true } })
  using now = vi.spyOn(systemClock, 'now').mockReturnValue(0)
  records.put(new Key('/dht/provider/place/old'), Uint8Array.of(1))
  now.mockReturnValue(25 * 60 * 60_000)
  records.put(new Key('/dht/provider/place/new'), Uint8Array.of(1))
  const swept: string[] = []
  for await (const { key } of records.query({ prefix: '/dht/provider' })) swept.push(key.baseNamespace())
  expect(swept).toEqual(['old'])
})
