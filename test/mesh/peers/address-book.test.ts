import { generateKeyPair } from '@libp2p/crypto/keys'
import { peerIdFromPrivateKey } from '@libp2p/peer-id'
import { multiaddr } from '@multiformats/multiaddr'
import { TypedEventEmitter } from 'main-event'
import { beforeEach, describe, expect, it, vi } from 'vitest'
import { prefixRange } from '../../../src/base/bytes.js'
import { AddressBook, storedAddresses } from '../../../src/mesh/peers/address-book.js'
import { signRecord } from '../../../src/mesh/peers/peer-record.js'
import { firstKey, MemoryOrderedStore, nodeKey } from '../../../src/storage/index.js'
import { ManualClock, settle } from '../../node/support/manual-clock.js'
import type { AddressKeeper, AddressUser } from '../../../src/mesh/peers/address-keeper.js'
import type { GroupMembers } from '../../../src/mesh/peers/stored-members.js'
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
let learn: ReturnType<typeof vi.fn<AddressKeeper['learn']>>
let met: Map<string, Uint8Array>
let kept: AddressUser
let onDisk: string[]
let others: string[] | undefined

const NS = '/raft/a'
const HOUR = 60 * 60_000
const group = (peers: string[], clusterId = '01'): GroupMembers => ({ clusterId, peers })

beforeEach(() => {
  store = new MemoryOrderedStore()
  clock = new ManualClock()
  events = new TypedEventEmitter()
  learn = vi.fn<AddressKeeper['learn']>(async () => true)
  met = new Map()
  onDisk = [NS]
  others = []
})

async function open (): Promise<AddressBook> {
  const get = async (peer: PeerId): Promise<unknown> => {
    const peerRecordEnvelope = met.get(peer.toString())
    if (peerRecordEnvelope === undefined) throw new Error('not found')
    return { peerRecordEnvelope }
  }
  const log = Object.assign(() => {}, { error: (...args: unknown[]) => { throw new Error(args.join(' ')) }, trace: () => {} }) as never
  const book = new AddressBook({
    store, peerStore: { get } as unknown as PeerStore, keeper: { learn, keep: user => { kept = user } }, events, clock, self, log,
    storedNamespaces: async () => onDisk, otherPeers: async () => others
  })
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
    book.enter(NS).set(group([self, a].map(String)))
    for (const peer of [a, b]) book.setName(peer.toString(), 'web')
    await book.stop()
    const again = await open()
    expect([a, b].map(peer => again.nameOf(peer.toString()))).toEqual(['web', undefined])
  })

  it('remembers the addresses of members after a restart, and adds them to the peer store', async () => {
    const book = await open()
    met.set(a.toString(), await recordOf(a, address(1)))
    book.enter(NS).set(group([self, a, b].map(String)))
    await settle()
    await update(b, [address(2), address(3)])
    expect(list(book, a)).toEqual(['/ip4/127.0.0.1/tcp/1'])
    expect(list(book, b)).toEqual(['/ip4/127.0.0.1/tcp/2', '/ip4/127.0.0.1/tcp/3'])
    await book.stop()
    expect(learn).not.toHaveBeenCalled()

    const again = await open()
    expect(list(again, b)).toEqual(['/ip4/127.0.0.1/tcp/2', '/ip4/127.0.0.1/tcp/3'])
    expect(learn.mock.calls.map(([peer]) => (peer as PeerId).toString()).sort()).toEqual([a.toString(), b.toString()].sort())
    expect([...kept.peers()].sort()).toEqual([a.toString(), b.toString()].sort())
    await again.stop()
    expect(clock.pending).toBe(0)
  })

  it('updates the addresses of members, and stores no other peers', async () => {
    const book = await open()
    book.enter(NS).set(group([a.toString()]))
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
    book.enter(NS).set(group([a.toString()]))
    const planted = Array.from({ length: 200 }, (_, i) => address(1_000 + i))
    await update(a, [], planted)
    expect(list(book, a)).toEqual([])
    await update(a, [address(1)], planted)
    expect(list(book, a)).toEqual(['/ip4/127.0.0.1/tcp/1'])
    await book.stop()
  })

  it('starts although the peer store takes no addresses', async () => {
    const book = await open()
    book.enter(NS).set(group([a, b].map(String)))
    await update(a, [address(1)])
    await update(b, [address(2)])
    await book.stop()
    learn.mockRejectedValueOnce(new Error('the disk is full'))
    await (await open()).stop()
    expect(learn).toHaveBeenCalledTimes(2)
  })

  it('keeps nobody of a group that changes its members while it closes', async () => {
    const book = await open()
    const booked = book.enter(NS)
    booked.leave()
    booked.set(group([a.toString()]))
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

describe('a peer in the address book', () => {
  /** Returns a book in which `a` and `b` are members of a group. */
  async function withMembers (): Promise<[AddressBook, ReturnType<AddressBook['enter']>]> {
    const book = await open()
    const booked = book.enter(NS)
    booked.set(group([self, a, b].map(String)))
    await update(a, [address(1)])
    await update(b, [address(2)])
    book.setName(b.toString(), 'web')
    return [book, booked]
  }

  /** Returns the peers that are on disk after some hours. */
  async function storedAfter (book: AddressBook, hours: number): Promise<PeerId[]> {
    for (let i = 0; i < hours; i++) await clock.advance(HOUR)
    await book.stop()
    const stored = await storedAddresses(store)
    return [a, b].filter(peer => stored.has(peer.toString()))
  }

  it('is deleted with its name two hours after it has left its last group', async () => {
    const [book, booked] = await withMembers()
    booked.set(group([self, a].map(String)))
    await clock.advance(HOUR)
    expect(list(book, b)).toHaveLength(1)
    expect(await storedAfter(book, 1)).toEqual([a])
    expect([...kept.peers()]).toEqual([a.toString()])
    expect((await open()).nameOf(b.toString())).toBeUndefined()
  })

  it('stays while its namespace is on disk, also if that is not opened after a restart', async () => {
    const [book, booked] = await withMembers()
    booked.leave()
    expect(await storedAfter(book, 3)).toEqual([a, b])
    expect(await storedAfter(await open(), 3)).toEqual([a, b])
    onDisk = []
    expect(await storedAfter(await open(), 3)).toEqual([])
    expect(await firstKey(store, prefixRange(nodeKey('members/')))).toBeUndefined()
  })

  it('stays while this node joins its group again, and has no configuration', async () => {
    const [book, booked] = await withMembers()
    booked.set(group([]))
    expect(await storedAfter(book, 3)).toEqual([a, b])
  })

  it('stays while the disk has a namespace that only an earlier version has opened', async () => {
    const [book, booked] = await withMembers()
    booked.set(group([self, a].map(String)))
    onDisk.push('/raft/old')
    expect(await storedAfter(book, 3)).toEqual([a, b])
  })

  it.each([['it is a bootstrap node or in a pool', [b.toString()]], ['the nodes of a pool are not known', undefined]])('stays while %s', async (_, peers) => {
    const [book, booked] = await withMembers()
    booked.set(group([self, a].map(String)))
    others = peers
    expect(await storedAfter(book, 3)).toEqual([a, b])
  })

  it('stays for a month after a recovery has replaced its group', async () => {
    const [book, booked] = await withMembers()
    booked.set(group([self.toString()], '02'))
    booked.set(group([self, a].map(String), '02'))
    expect(await storedAfter(book, 29 * 24)).toEqual([a, b])
    expect(await storedAfter(await open(), 2 * 24)).toEqual([a])
  })
})
