import { generateKeyPair } from '@libp2p/crypto/keys'
import { peerIdFromPrivateKey } from '@libp2p/peer-id'
import { multiaddr } from '@multiformats/multiaddr'
import { TypedEventEmitter } from 'main-event'
import { beforeEach, describe, expect, it, vi } from 'vitest'
import { AddressBook } from '../../../src/net/peers/address-book.js'
import { signRecord } from '../../../src/net/peers/peer-record.js'
import { MemoryOrderedStore, nodeKey } from '../../../src/storage/index.js'
import { ManualClock, settle } from '../../node/support/manual-clock.js'
import type { AddressNotes } from '../../../src/net/peers/address-notes.js'
import type { Libp2pEvents, PeerId, PeerStore } from '@libp2p/interface'
import type { Multiaddr } from '@multiformats/multiaddr'

const keys = await Promise.all(Array.from({ length: 3 }, async () => await generateKeyPair('Ed25519')))
const [self, a, b] = keys.map(key => peerIdFromPrivateKey(key))
const address = (port: number): Multiaddr => multiaddr(`/ip4/127.0.0.1/tcp/${port}`)
let seq = 0n
const recordOf = async (peer: PeerId, ...addresses: Multiaddr[]): Promise<Uint8Array> => await signRecord(keys[[self, a, b].findIndex(other => other.equals(peer))], addresses, ++seq)

let store: MemoryOrderedStore
let clock: ManualClock
let events: TypedEventEmitter<Libp2pEvents>
let learn: ReturnType<typeof vi.fn<AddressNotes['learn']>>
let met: Map<string, Uint8Array>

beforeEach(() => {
  store = new MemoryOrderedStore()
  clock = new ManualClock()
  events = new TypedEventEmitter()
  learn = vi.fn<AddressNotes['learn']>(async () => true)
  met = new Map()
})

async function open (): Promise<AddressBook> {
  const get = async (peer: PeerId): Promise<unknown> => {
    const peerRecordEnvelope = met.get(peer.toString())
    if (peerRecordEnvelope === undefined) throw new Error('not found')
    return { peerRecordEnvelope }
  }
  const log = Object.assign(() => {}, { error: (...args: unknown[]) => { throw new Error(args.join(' ')) }, trace: () => {} }) as never
  const book = new AddressBook({ store, peerStore: { get } as unknown as PeerStore, notes: { learn }, events, clock, self, log })
  await book.start()
  return book
}

/** Reports new addresses of a peer. `planted` are addresses that the peer has not signed. */
async function update (peer: PeerId, signed: Multiaddr[], planted: Multiaddr[] = []): Promise<void> {
  const addresses = [...signed, ...planted].map(multiaddr => ({ multiaddr, isCertified: signed.includes(multiaddr) }))
  const peerRecordEnvelope = signed.length === 0 ? undefined : await recordOf(peer, ...signed)
  events.dispatchEvent(new CustomEvent('peer:update', { detail: { peer: { id: peer, addresses, peerRecordEnvelope } } }) as never)
}

const list = (book: AddressBook, peer: PeerId): string[] => book.addressesOf(peer.toString()).map(String)

describe('AddressBook', () => {
  it('remembers the names of members after a restart, and of no other peers', async () => {
    const book = await open()
    book.enter().set([self, a].map(String))
    for (const peer of [a, b]) book.setName(peer.toString(), 'web')
    await book.stop()
    const again = await open()
    expect([a, b].map(peer => again.nameOf(peer.toString()))).toEqual(['web', undefined])
  })

  it('remembers the addresses of members after a restart, and adds them to the peer store', async () => {
    const book = await open()
    met.set(a.toString(), await recordOf(a, address(1)))
    book.enter().set([self, a, b].map(String))
    await settle()
    await update(b, [address(2), address(3)])
    expect(list(book, a)).toEqual(['/ip4/127.0.0.1/tcp/1'])
    expect(list(book, b)).toEqual(['/ip4/127.0.0.1/tcp/2', '/ip4/127.0.0.1/tcp/3'])
    await book.stop()
    expect(learn).not.toHaveBeenCalled()

    const again = await open()
    expect(list(again, b)).toEqual(['/ip4/127.0.0.1/tcp/2', '/ip4/127.0.0.1/tcp/3'])
    expect(learn.mock.calls.map(([peer]) => (peer as PeerId).toString()).sort()).toEqual([a.toString(), b.toString()].sort())
    learn.mockClear()
    // The peer store forgets addresses after an hour.
    await clock.advance(61 * 60_000)
    expect(learn.mock.calls.length).toBeGreaterThanOrEqual(4)
    await again.stop()
    expect(clock.pending).toBe(0)
  })

  it('updates the addresses of members, and stores no other peers', async () => {
    const book = await open()
    book.enter().set([a.toString()])
    await update(a, [address(1)])
    await update(a, [address(9)])
    await update(a, []) // an update without addresses changes nothing
    await update(b, [address(2)])
    expect(list(book, a)).toEqual(['/ip4/127.0.0.1/tcp/9'])
    expect(list(book, b)).toEqual([])
    await book.stop()
    expect(list(await open(), a)).toEqual(['/ip4/127.0.0.1/tcp/9'])
  })

  it('stores only addresses that the member has signed', async () => {
    const book = await open()
    book.enter().set([a.toString()])
    const planted = Array.from({ length: 200 }, (_, i) => address(1_000 + i))
    await update(a, [], planted)
    expect(list(book, a)).toEqual([])
    await update(a, [address(1)], planted)
    expect(list(book, a)).toEqual(['/ip4/127.0.0.1/tcp/1'])
    await book.stop()
  })

  it('starts although the peer store takes no addresses', async () => {
    const book = await open()
    book.enter().set([a, b].map(String))
    await update(a, [address(1)])
    await update(b, [address(2)])
    await book.stop()
    learn.mockRejectedValueOnce(new Error('the disk is full'))
    await (await open()).stop()
    expect(learn).toHaveBeenCalledTimes(2)
  })

  it('keeps nobody of a group that changes its members while it closes', async () => {
    const book = await open()
    const group = book.enter()
    group.leave()
    group.set([a.toString()])
    await update(a, [address(1)])
    expect(list(book, a)).toEqual([])
    await book.stop()
  })

  it('ignores records that it cannot read', async () => {
    const record = await recordOf(a, address(1))
    const entries = [[a.toString(), record.subarray(1)], [b.toString(), record], ['nobody', record]] as const
    await store.batch(entries.map(([peer, value]) => ({ type: 'put', key: nodeKey(`address/${peer}`), value })), { sync: true })
    const book = await open()
    expect([a, b].flatMap(peer => list(book, peer))).toEqual([])
    await book.stop()
  })
})
