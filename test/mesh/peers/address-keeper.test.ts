import { generateKeyPair } from '@libp2p/crypto/keys'
import { peerIdFromPrivateKey, peerIdFromString } from '@libp2p/peer-id'
import { multiaddr } from '@multiformats/multiaddr'
import { createLibp2p } from 'libp2p'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { AddressKeeper } from '../../../src/mesh/peers/address-keeper.js'
import { MAX_ADDRESSES, readRecord, signRecord } from '../../../src/mesh/peers/peer-record.js'
import { ManualClock } from '../../node/support/manual-clock.js'
import type { Connection, Libp2pEvents, Peer, PeerStore, TypedEventTarget } from '@libp2p/interface'

const [own, key, other] = await Promise.all(Array.from({ length: 3 }, async () => await generateKeyPair('Ed25519')))
const peer = peerIdFromPrivateKey(key)
const address = (n: number): ReturnType<typeof multiaddr> => multiaddr(`/ip4/192.0.2.1/tcp/${n}`)
const HOUR = 60 * 60_000
const [one, two] = [address(1), address(2)]

let clock: ManualClock
let peerStore: PeerStore
let listening: Array<ReturnType<typeof multiaddr>>
let keeper: AddressKeeper
let events: TypedEventTarget<Libp2pEvents>
let connections: Array<Partial<Connection>>
const log = Object.assign(() => {}, { error: (...args: unknown[]) => { throw new Error(args.join(' ')) }, trace: () => {} }) as never
beforeEach(async () => {
  vi.useFakeTimers({ toFake: ['Date'] })
  clock = new ManualClock()
  const node = await createLibp2p({ start: false })
  peerStore = node.peerStore
  listening = [address(9)]
  connections = []
  const connectionManager = { getConnections: () => connections } as never
  const addressManager = { getAddresses: () => listening } as never
  events = node as never
  keeper = new AddressKeeper({ peerId: peerIdFromPrivateKey(own), privateKey: own, peerStore, events, connectionManager, addressManager }, clock, log)
})
afterEach(async () => {
  await keeper.stop()
  vi.useRealTimers()
})

const stored = async (): Promise<string[]> => (await peerStore.get(peer)).addresses.map(({ multiaddr, isCertified }) => `${String(multiaddr)}${isCertified ? '' : ' (not signed)'}`)

async function pass (minutes: number): Promise<void> {
  for (let i = 0; i < minutes; i++) {
    vi.setSystemTime(Date.now() + 60_000)
    await clock.advance(60_000)
    await keeper.written(peer)
  }
}

/** Moves the clocks, and fires no timer. */
function step (wallMs: number, monotonicMs = 0): void {
  vi.setSystemTime(Date.now() + wallMs)
  const [wall, now] = [clock.wall.bind(clock), clock.now.bind(clock)]
  Object.assign(clock, { wall: () => wall() + wallMs, now: () => now() + monotonicMs })
}

describe('the address of a peer that another peer reports', () => {
  it('is accepted only with the signature of its owner', async () => {
    const genuine = await signRecord(key, [one], 1n)
    const forged = genuine.slice()
    forged[forged.length - 1] ^= 1
    for (const record of [new Uint8Array(0), Uint8Array.of(1, 2, 3), forged, await signRecord(other, [two], 2n)]) expect(await keeper.learn(peer, record)).toBe(false)
    await expect(stored()).rejects.toThrow()
    expect(await keeper.learn(peer, genuine)).toBe(true)
    expect(await stored()).toEqual([String(one)])
  })

  it('replaces older addresses, but never newer ones', async () => {
    await keeper.learn(peer, await signRecord(key, [one], 5n))
    expect(await keeper.learn(peer, await signRecord(key, [two], 4n))).toBe(false)
    expect(await stored()).toEqual([String(one)])
    expect(await keeper.learn(peer, await signRecord(key, [two], 6n))).toBe(true)
    expect(await stored()).toEqual([String(two)])
  })

  it('does not replace a newer record from libp2p', async () => {
    await peerStore.consumePeerRecord(await signRecord(key, [two], 9n))
    await keeper.learn(peer, await signRecord(key, [one], 8n))
    expect(await stored()).toEqual([String(two)])
  })

  it('is stored only up to a limit', async () => {
    await keeper.learn(peer, await signRecord(key, Array.from({ length: 200 }, (_, i) => address(i + 1)), 1n))
    await keeper.note(peer, Array.from({ length: 200 }, (_, i) => address(i + 1_000)))
    await keeper.note(peer, Array.from({ length: 200 }, (_, i) => address(i + 2_000)))
    expect(await stored()).toHaveLength(2 * MAX_ADDRESSES)
  })

  it('displaces the oldest unsigned one at the limit, but no signed one', async () => {
    await keeper.learn(peer, await signRecord(key, [one], 1n))
    for (let i = 0; i < MAX_ADDRESSES; i++) await keeper.note(peer, [address(100 + i)])
    expect(await keeper.note(peer, [address(100)])).toBe(false)
    expect(await keeper.note(peer, [two])).toBe(true)
    const addresses = await stored()
    expect(addresses).toHaveLength(MAX_ADDRESSES + 1)
    expect(addresses).toEqual(expect.arrayContaining([String(one), ...[two, address(100)].map(each => `${String(each)} (not signed)`)]))
  })

  it('includes the public and relayed ones of a host with many private networks', async () => {
    const bridges = Array.from({ length: 40 }, (_, i) => multiaddr(`/ip4/172.17.${i}.1/tcp/1`))
    const useful = ['/ip4/11.0.0.1/tcp/1', `/ip4/11.0.0.9/tcp/1/p2p/${peerIdFromPrivateKey(other).toString()}/p2p-circuit`]
    const all = [multiaddr('/ip4/127.0.0.1/tcp/1'), ...bridges, ...useful.map(text => multiaddr(`${text}/p2p/${peer.toString()}`))]
    const signed = readRecord(peer, await signRecord(key, all, 1n))?.addresses.map(String)
    expect(signed).toEqual([...bridges.slice(0, MAX_ADDRESSES - 2).map(String), ...useful])
  })

  it('is written to the peer store once, even if many namespaces receive it at the same time', async () => {
    const save = vi.spyOn(peerStore, 'save')
    const record = await signRecord(key, [one], 1n)
    const told = await Promise.all(Array.from({ length: 50 }, async () => await keeper.learn(peer, record)))
    expect(told.filter(Boolean)).toEqual([true])
    expect(await keeper.learn(peer, await signRecord(key, [one], 2n))).toBe(false)
    expect(save).toHaveBeenCalledTimes(1)
  })

  it('is stored at the next attempt after a failure', async () => {
    vi.spyOn(peerStore, 'save').mockRejectedValueOnce(new Error('disk full'))
    const record = await signRecord(key, [one], 1n)
    await expect(keeper.learn(peer, record)).rejects.toThrow('disk full')
    expect(await keeper.learn(peer, record)).toBe(true)
  })

  it('stays in the peer store while it is reported, although the store forgets addresses after an hour', async () => {
    const record = await signRecord(key, [one], 1n)
    for (let i = 0; i < 8; i++) {
      await keeper.learn(peer, record)
      await pass(21)
      expect(await stored()).toEqual([String(one)])
    }
    await pass(61)
    expect(await stored()).toEqual([])
    await keeper.learn(peer, record)
    expect(await stored()).toEqual([String(one)])
  })
})

describe('the addresses of a peer', () => {
  async function expectForHours (hours: number, addresses: string[]): Promise<void> {
    for (let minute = 0; minute < hours * 60; minute++) {
      await pass(1)
      expect(await stored()).toEqual(addresses)
    }
  }

  it('stay without a gap while it is connected, and its row leaves the store some hours afterwards', async () => {
    await peerStore.consumePeerRecord(await signRecord(key, [one], 1n))
    await peerStore.merge(peer, { protocols: ['/x'], tags: { mine: { value: 7 } }, metadata: { name: Uint8Array.of(1) } })
    const { protocols, tags, metadata } = await peerStore.get(peer)
    const seen: number[] = []
    events.addEventListener('peer:update', ({ detail }) => { seen.push(detail.peer.addresses.length) })
    connections = [{ remotePeer: peer, direction: 'inbound' }]
    keeper.start()
    await expectForHours(8, [String(one)])
    expect(seen).not.toContain(0)
    expect(await peerStore.get(peer)).toMatchObject({ protocols, tags, metadata })

    connections = []
    const remove = vi.spyOn((peerStore as unknown as { store: { datastore: { delete: () => void } } }).store.datastore, 'delete')
    await pass(61)
    expect(await stored()).toEqual([])
    await pass(6 * 60)
    expect(remove).toHaveBeenCalledTimes(1)
  })

  it('are renewed when it connects shortly before they expire', async () => {
    await peerStore.consumePeerRecord(await signRecord(key, [one], 1n))
    keeper.start()
    await pass(59)
    events.safeDispatchEvent('peer:identify', { detail: { peerId: peer } })
    await keeper.written(peer)
    await pass(30)
    expect(await stored()).toEqual([String(one)])
  })

  it('stay while a part of the node needs them, and return after the machine has slept', async () => {
    const record = await signRecord(key, [one], 1n)
    keeper.keep({ peers: () => [peer.toString()], recordOf: () => record })
    keeper.start()
    await expectForHours(2, [String(one)])
    step(10 * HOUR)
    await peerStore.delete(peer)
    await expectForHours(1, [String(one)])
  })

  it('lose those that it has not signed, unless this node is connected there', async () => {
    await peerStore.consumePeerRecord(await signRecord(key, [one], 1n))
    await keeper.note(peer, [two, address(3)])
    connections = [{ remotePeer: peer, direction: 'outbound', remoteAddr: two.encapsulate(`/p2p/${peer.toString()}`) }]
    keeper.start()
    await expectForHours(2, [String(one), `${String(two)} (not signed)`])
  })

  it('return when the DHT names them after a signed record has replaced them', async () => {
    await keeper.note(peer, [two])
    await keeper.learn(peer, await signRecord(key, [one], 1n))
    await keeper.note(peer, [one, two])
    expect(await stored()).toEqual([String(one), `${String(two)} (not signed)`])
  })

  it('return when the DHT names them after they have expired', async () => {
    await keeper.note(peer, [one])
    await pass(61)
    expect(await stored()).toEqual([])
    await keeper.note(peer, [one])
    expect(await stored()).toEqual([`${String(one)} (not signed)`])
  })

  it.each([
    ['steps ahead by an hour', HOUR, 0], ['steps ahead by a day', 24 * HOUR, 0], ['was not read for a day', 24 * HOUR, 24 * HOUR],
    ['steps back by a day', -24 * HOUR, 0]
  ])('stay with their row when the wall clock %s, and those of other peers still expire', async (_, wallMs, monotonicMs) => {
    const stranger = peerIdFromPrivateKey(other)
    await peerStore.consumePeerRecord(await signRecord(key, [one], 1n))
    await peerStore.merge(peer, { protocols: ['/x'], tags: { mine: { value: 7 } } })
    connections = [{ remotePeer: peer, direction: 'inbound' }]
    keeper.start()
    await pass(15)
    await keeper.note(stranger, [two])
    const save = vi.spyOn(peerStore, 'save')
    step(wallMs, monotonicMs)
    expect(await peerStore.get(peer)).toMatchObject({ addresses: [{ multiaddr: one }], protocols: ['/x'], tags: new Map([['mine', { value: 7 }]]) })
    await clock.advance(0)
    await keeper.written(peer)
    expect(save).toHaveBeenCalledTimes(1)
    expect(await keeper.note(stranger, [two])).toBe(true)
    await expectForHours(2, [String(one)])
    expect((await peerStore.get(stranger)).addresses).toEqual([])
  })

  it('all stay if it does not run raftmesh, also with a record that raftmesh cannot read', async () => {
    await peerStore.consumePeerRecord(await signRecord(key, [one], 1n))
    await peerStore.merge(peer, { protocols: ['/x'], multiaddrs: [two] })
    connections = [{ remotePeer: peer, direction: 'inbound' }]
    keeper.start()
    await expectForHours(1, [String(one), `${String(two)} (not signed)`])
    const peerRecordEnvelope = new Uint8Array(5_000)
    await peerStore.patch(peer, { peerRecordEnvelope })
    await pass(21)
    expect((await peerStore.get(peer)).peerRecordEnvelope).toEqual(peerRecordEnvelope)
  })

  it('are written without the loss of an RSA key', async () => {
    const rsa = await generateKeyPair('RSA', 1_024)
    const id = peerIdFromString(peerIdFromPrivateKey(rsa).toString())
    await peerStore.save(id, { publicKey: rsa.publicKey })
    await keeper.note(id, [one])
    expect((await peerStore.get(id)).id.publicKey?.equals(rsa.publicKey)).toBe(true)
  })

  it('are not swept away if it returns while the sweep reads its expired row', async () => {
    await peerStore.merge(peer, { protocols: ['/old'] })
    vi.setSystemTime(Date.now() + 7 * HOUR)
    const { datastore } = (peerStore as unknown as { store: { datastore: { _all: () => Iterable<unknown> | AsyncIterable<unknown> } } }).store
    const rows = [...datastore._all() as Iterable<unknown>]
    const read = vi.spyOn(datastore, '_all').mockImplementation(async function * () {
      await peerStore.merge(peer, { protocols: ['/new'] })
      yield * rows
    })
    keeper.start()
    await pass(2)
    expect(read).toHaveBeenCalled()
    expect((await peerStore.get(peer)).protocols).toEqual(['/new'])
  })

  it('are written without undoing a change that comes at the same moment, not even briefly', async () => {
    await keeper.learn(peer, await signRecord(key, [one], 1n))
    const rows: Peer[] = []
    events.addEventListener('peer:update', ({ detail }) => { rows.push(detail.peer) })
    const save = peerStore.save.bind(peerStore)
    vi.spyOn(peerStore, 'save').mockImplementationOnce(async (...args) => {
      const changing = peerStore.merge(peer, { protocols: ['/x'], tags: { mine: { value: 7, ttl: 5_000 } }, metadata: { name: Uint8Array.of(1) } })
      return (await Promise.all([save(...args), changing]))[0]
    })
    await keeper.learn(peer, await signRecord(key, [two], 2n))
    expect(await stored()).toEqual([String(two)])
    expect(rows.map(({ protocols, tags, metadata }) => [...protocols, ...tags.keys(), ...metadata.keys()].join())).toEqual(['/x,mine,name', '/x,mine,name'])
    await pass(1)
    expect((await peerStore.get(peer)).tags.size).toBe(0)
  })
})

describe('the address record for other peers', () => {
  it('is the record that the peer has signed', async () => {
    expect(await keeper.recordOf(peer.toString())).toBeUndefined()
    const record = await signRecord(key, [one], 1n)
    await keeper.learn(peer, record)
    expect(await keeper.recordOf(peer.toString())).toEqual(record)
  })

  it('is read once for simultaneous requests', async () => {
    const get = vi.spyOn(peerStore, 'get')
    await Promise.all([keeper.recordOf(peer.toString()), keeper.recordOf(peer.toString())])
    expect(get).toHaveBeenCalledTimes(1)
  })

  it('of this node is newer than its last one, although the wall clock has stepped back', async () => {
    const seq = async (): Promise<bigint> => readRecord(peerIdFromPrivateKey(own), await keeper.own())?.seq ?? 0n
    const before = await seq()
    await pass(1)
    step(-HOUR)
    listening = [address(10)]
    expect(await seq()).toBeGreaterThan(before)
  })

  it('of this node contains its current addresses', async () => {
    const self = peerIdFromPrivateKey(own)
    const addresses = async (): Promise<string[] | undefined> => readRecord(self, await keeper.recordOf(self.toString()) ?? new Uint8Array(0))?.addresses.map(String)
    expect(await addresses()).toEqual([String(address(9))])
    listening = [multiaddr(`${String(address(10))}/p2p/${self.toString()}`)]
    expect(await addresses()).toEqual([String(address(10))])
  })
})
