import { Key } from 'interface-datastore'
import { expect, it } from 'vitest'
import { DhtRecords } from '../../src/net/dht-records.js'

it('keeps a limited number of the newest DHT records, and refuses records that are too long', async () => {
  const records = new DhtRecords({ peerStore: { has: async () => true } })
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
