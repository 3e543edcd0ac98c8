import { generateKeyPair } from '@libp2p/crypto/keys'
import { peerIdFromPrivateKey } from '@libp2p/peer-id'
import { expect, it } from 'vitest'
import { MeetingPlaces } from '../../../src/node/peers/meeting-places.js'
import { ManualClock } from '../support/manual-clock.js'
import type { PeerId } from '@libp2p/interface'

const record = (n: number): Uint8Array => new Uint8Array([n])

it('a peer has one record, the newest, at all its places', () => {
  const places = new MeetingPlaces(new ManualClock(), { getConnections: () => [] })
  for (let i = 0; i < 10; i++) places.enter(`place ${i}`, 'a', { record: record(i), at: 0 })
  expect(places.enter('place 0', 'b', { record: record(0), at: 0 })).toEqual([{ peer: 'a', record: record(9), at: 0 }])
})

it('a peer that names many places does not make the node forget the others', () => {
  const places = new MeetingPlaces(new ManualClock(), { getConnections: () => [] })
  const visit = { record: record(1), at: 0 }
  places.enter('home', 'a', visit)
  for (let i = 0; i < 140_000; i++) places.enter(`place ${i}`, 'flood', visit)
  expect(places.at('home')).toEqual([{ peer: 'a', ...visit }])
  expect(places.at('place 0')).toEqual([])
  expect(places.at('place 139999')).toHaveLength(1)
})

it('the peers at one place are a bounded number, the last ones', () => {
  const places = new MeetingPlaces(new ManualClock(), { getConnections: () => [] })
  for (let i = 0; i < 100; i++) places.enter('home', `${i}`, { record: record(i), at: 0 })
  expect(places.at('home').map(({ peer }) => peer)).toEqual(Array.from({ length: 64 }, (_, i) => `${i + 36}`))
})

it('the id of a peer is parsed once, not for each place', async () => {
  const clock = new ManualClock()
  const parsed = new Set<PeerId | undefined>()
  const places = new MeetingPlaces(clock, {
    getConnections: peer => {
      parsed.add(peer)
      return [{}] as never
    }
  })
  const peer = peerIdFromPrivateKey(await generateKeyPair('Ed25519')).toString()
  for (let i = 0; i < 10; i++) places.enter(`place ${i}`, peer, { record: record(1), at: 0 })
  await clock.advance(60 * 60_000)
  for (let i = 0; i < 10; i++) expect(places.at(`place ${i}`)).toHaveLength(1)
  expect(parsed.size).toBe(1)
})
