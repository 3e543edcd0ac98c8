import { generateKeyPair } from '@libp2p/crypto/keys'
import { peerIdFromPrivateKey } from '@libp2p/peer-id'
import { expect, it } from 'vitest'
import { RendezvousTable } from '../../../src/mesh/peers/rendezvous-table.js'
import { ManualClock } from '../../node/support/manual-clock.js'
import type { PeerId } from '@libp2p/interface'

const record = (n: number): Uint8Array => new Uint8Array([n])

it('a peer has one record, the newest, at all its keys', () => {
  const table = new RendezvousTable(new ManualClock(), { getConnections: () => [] })
  for (let i = 0; i < 10; i++) table.enter(`key ${i}`, 'a', { record: record(i), at: 0 })
  expect(table.enter('key 0', 'b', { record: record(0), at: 0 })).toEqual([{ peer: 'a', record: record(9), at: 0 }])
})

it('a peer that names many keys does not make the node forget the others', () => {
  const table = new RendezvousTable(new ManualClock(), { getConnections: () => [] })
  const visit = { record: record(1), at: 0 }
  table.enter('home', 'a', visit)
  for (let i = 0; i < 140_000; i++) table.enter(`key ${i}`, 'flood', visit)
  expect(table.at('home')).toEqual([{ peer: 'a', ...visit }])
  expect(table.at('key 0')).toEqual([])
  expect(table.at('key 139999')).toHaveLength(1)
})

it.each([0, 3, 100])('the peers at one key are a bounded number: the connected ones (%i), and the last ones', async connected => {
  const peers = await Promise.all(Array.from({ length: 100 }, async () => peerIdFromPrivateKey(await generateKeyPair('Ed25519')).toString()))
  const table = new RendezvousTable(new ManualClock(), { getConnections: peer => peers.indexOf(String(peer)) < connected ? [{}] as never : [] })
  for (const peer of peers) table.enter('home', peer, { record: record(1), at: 0 })
  expect(table.at('home').map(({ peer }) => peer)).toEqual(connected === 3 ? [...peers.slice(0, 3), ...peers.slice(-61)] : peers.slice(-64))
})

it('the id of a peer is parsed once, not for each key', async () => {
  const clock = new ManualClock()
  const parsed = new Set<PeerId | undefined>()
  const table = new RendezvousTable(clock, {
    getConnections: peer => {
      parsed.add(peer)
      return [{}] as never
    }
  })
  const peer = peerIdFromPrivateKey(await generateKeyPair('Ed25519')).toString()
  for (let i = 0; i < 10; i++) table.enter(`key ${i}`, peer, { record: record(1), at: 0 })
  await clock.advance(60 * 60_000)
  for (let i = 0; i < 10; i++) expect(table.at(`key ${i}`)).toHaveLength(1)
  expect(parsed.size).toBe(1)
})
