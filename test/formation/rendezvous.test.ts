import { generateKeyPair } from '@libp2p/crypto/keys'
import { peerIdFromPrivateKey } from '@libp2p/peer-id'
import { TypedEventEmitter } from 'main-event'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { Deadlines } from '../../src/base/async/deadlines.js'
import { Rendezvous, rendezvousCids } from '../../src/formation/rendezvous.js'
import { generateEncryptionKey, KeyRing } from '../../src/crypto/index.js'
import { ManualClock, quiet } from './clock.js'
import { generator } from './world.js'
import type { RendezvousPlace, RendezvousInit } from '../../src/formation/rendezvous.js'
import type { AbortOptions, Libp2pEvents, Logger, PeerId } from '@libp2p/interface'

async function peerId (): Promise<PeerId> { return peerIdFromPrivateKey(await generateKeyPair('Ed25519')) }

const silent: Logger = Object.assign(() => {}, { error: () => {}, trace: () => {}, enabled: false, newScope: () => silent })

/** A DHT whose behaviour the test decides. */
class FakeDht {
  providers: PeerId[] = []
  /** If true, the routing table is empty and calls hang until their signal aborts. */
  lonely = false
  /** Length of a query, in ms. */
  delay = 0
  readonly provided: string[] = []
  readonly searched: string[] = []
  running = 0
  mostRunning = 0

  readonly routing: RendezvousInit['routing'] = {
    provide: async (cid, options) => {
      this.provided.push(cid.toString())
      await this.#query(options)
    },
    findProviders: (cid, options) => {
      this.searched.push(cid.toString())
      return this.#find(options)
    }
  }

  async * #find (options?: AbortOptions): ReturnType<RendezvousInit['routing']['findProviders']> {
    await this.#query(options)
    for (const id of this.providers) yield { id, multiaddrs: [], routing: 'test' } as never
  }

  async #query (options?: AbortOptions): Promise<void> {
    this.mostRunning = Math.max(this.mostRunning, ++this.running)
    try {
      if (!this.lonely && this.delay === 0) return
      await new Promise<void>((resolve, reject) => {
        if (!this.lonely) clock.setTimer(this.delay, resolve)
        if (options?.signal === undefined) throw new Error('A call without a signal would hang for ever')
        options.signal.addEventListener('abort', () => { reject(options.signal!.reason as Error) })
      })
    } finally {
      this.running--
    }
  }
}

let dht: FakeDht
let clock: ManualClock
let deadlines: Deadlines
let events: TypedEventEmitter<Libp2pEvents>
let rendezvous: Rendezvous
let found: string[]

beforeEach(() => {
  dht = new FakeDht()
  clock = new ManualClock()
  deadlines = new Deadlines(clock)
  events = new TypedEventEmitter()
  found = []
  rendezvous = new Rendezvous({ routing: dht.routing, events, clock, deadlines, random: generator(1), log: silent })
  rendezvous.start()
})
afterEach(() => {
  rendezvous.stop()
  deadlines.close()
})

/** Adds a namespace, and waits until it may use the DHT. */
const enter = async (namespace = '/raft/test', keys?: KeyRing): Promise<RendezvousPlace> => {
  const place = rendezvous.enter({ namespace, keys, headStartMs: 1_000, onFound: peer => { found.push(peer) } })
  await clock.advance(1_000)
  return place
}
const identify = (peer: PeerId): void => { events.dispatchEvent(new CustomEvent('peer:identify', { detail: { peerId: peer } }) as Libp2pEvents['peer:identify']) }

describe('the DHT key of a namespace', () => {
  it('is different for each namespace', () => {
    const [test] = rendezvousCids('/raft/test')
    expect(rendezvousCids('/raft/test').map(String)).toEqual([String(test)])
    expect(rendezvousCids('/raft/cron')[0].equals(test)).toBe(false)
    expect(test.code).toBe(0x55)
  })

  it('depends on the encryption key, with one DHT key for each key of the ring', () => {
    const [one, two] = [generateEncryptionKey(), generateEncryptionKey()]
    const places = rendezvousCids('/raft/test', new KeyRing({ keys: [one, two] })).map(String)
    expect(places).toEqual([one, two].flatMap(key => rendezvousCids('/raft/test', new KeyRing(key)).map(String)))
    expect(new Set([...places, ...rendezvousCids('/raft/cron', new KeyRing(one)).map(String), ...rendezvousCids('/raft/test').map(String)]).size).toBe(4)
  })
})

describe('one namespace', () => {
  it('is announced and searched a second after it was joined, because most have a group by then', async () => {
    const other = await peerId()
    dht.providers = [other]
    rendezvous.enter({ namespace: '/raft/test', keys: undefined, headStartMs: 1_000, onFound: peer => { found.push(peer) } })
    identify(other)
    await clock.advance(900)
    expect([dht.provided, dht.searched]).toEqual([[], []])
    await clock.advance(100)
    expect(dht.provided).toEqual(rendezvousCids('/raft/test').map(String))
    expect(found).toEqual([other.toString()])
  })

  it('is announced at once, and only once, if it has a group before that second is over', async () => {
    identify(await peerId())
    rendezvous.enter({ namespace: '/raft/test', keys: undefined, headStartMs: 1_000, onFound: () => {} }).setSettled(true)
    await quiet()
    expect(dht.provided).toEqual(rendezvousCids('/raft/test').map(String))
    await clock.advance(120_000)
    expect(dht.provided).toHaveLength(1)
  })

  it('is announced as soon as the first peer connects, if its group was founded without one', async () => {
    dht.lonely = true
    rendezvous.enter({ namespace: '/raft/test', keys: undefined, headStartMs: 1_000, onFound: () => {} }).setSettled(true)
    await clock.advance(2_000)
    dht.lonely = false
    identify(await peerId())
    await clock.advance(300)
    expect([dht.provided.length, dht.running]).toEqual([2, 0])
  })

  it('is announced and searched with a new key as soon as the key ring has it', async () => {
    const keys = new KeyRing(generateEncryptionKey())
    const [first] = rendezvousCids('/raft/test', keys).map(String)
    const place = await enter('/raft/test', keys)
    expect([dht.provided, dht.searched]).toEqual([[first], [first]])
    keys.add(generateEncryptionKey())
    await quiet()
    const both = rendezvousCids('/raft/test', keys).map(String)
    expect([dht.provided.slice(1), dht.searched.slice(1)]).toEqual([both, both])
    place.close()
    keys.add(generateEncryptionKey())
    await quiet()
    expect(dht.provided).toHaveLength(3)
  })

  it('does not hang without peers, and tries again when the first peer connects', async () => {
    dht.lonely = true
    await enter()
    expect(dht.running).toBe(2)
    await clock.advance(30_000)
    expect(dht.searched.length).toBeGreaterThan(3)
    dht.lonely = false
    const other = await peerId()
    dht.providers = [other]
    const announced = dht.provided.length
    identify(other)
    await clock.advance(300)
    expect(found).toEqual([other.toString()])
    expect(dht.provided.length).toBeGreaterThan(announced)
  })

  it('is announced and searched although new peers turn up all the time', async () => {
    dht.delay = 600
    const other = await peerId()
    dht.providers = [other]
    await enter()
    for (let i = 0; i < 40; i++) {
      identify(other)
      await clock.advance(250)
    }
    expect(found).toContain(other.toString())
  })

  it('is searched often at first, rarely when it has a group, and often again on request', async () => {
    const place = await enter()
    await clock.advance(2_000)
    const eager = dht.searched.length
    expect(eager).toBeGreaterThan(3)
    place.setSettled(true)
    await clock.advance(60 * 60_000)
    expect(dht.searched.length - eager).toBeLessThan(150)
    expect(dht.provided.length).toBeGreaterThanOrEqual(4)
    const settled = dht.searched.length
    place.setSettled(false)
    await clock.advance(2_000)
    expect(dht.searched.length - settled).toBeGreaterThan(3)
  })

  it('causes no requests after it is closed', async () => {
    dht.lonely = true
    const place = await enter()
    place.close()
    await quiet()
    expect(dht.running).toBe(0)
    identify(await peerId())
    await clock.advance(60_000)
    expect([dht.provided.length, dht.searched.length]).toEqual([1, 1])
    expect(clock.pending).toBe(0)
  })
})

describe('a thousand namespaces', () => {
  const all = Array.from({ length: 1_000 }, (_, i) => `/raft/${i}`)

  it('share a limited number of queries, and are all processed', async () => {
    dht.lonely = true
    for (const namespace of all) rendezvous.enter({ namespace, keys: undefined, headStartMs: 1_000, onFound: () => {} })
    await clock.advance(5_000)
    expect(dht.mostRunning).toBeLessThanOrEqual(4)
    dht.lonely = false
    await clock.advance(10 * 60_000)
    expect(new Set(dht.provided).size).toBe(1_000)
    expect(new Set(dht.searched).size).toBe(1_000)
  })

  it('cause at most one query in five seconds when they have groups, with at most two timers', async () => {
    for (const namespace of all) rendezvous.enter({ namespace, keys: undefined, headStartMs: 1_000, onFound: () => {} }).setSettled(true)
    await clock.advance(60_000)
    const before = dht.provided.length + dht.searched.length
    identify(await peerId())
    await clock.advance(600_000)
    expect(dht.provided.length + dht.searched.length - before).toBeLessThanOrEqual(121)
    expect(clock.pending).toBeLessThanOrEqual(2)
  })

  it('cause few queries when they start with groups, and do not hold up a group that is founded later', async () => {
    const found = (namespace: string): void => { rendezvous.enter({ namespace, keys: undefined, headStartMs: 1_000, onFound: () => {} }).setSettled(true) }
    for (const namespace of all) found(namespace)
    await clock.advance(60_000)
    expect(dht.provided.length + dht.searched.length).toBeLessThan(60)
    found('/raft/new')
    await quiet()
    expect(dht.provided.at(-1)).toBe(rendezvousCids('/raft/new')[0].toString())
  })

  it('let one that has lost its leader go first, although it waits for its turn already', async () => {
    const places = all.map(namespace => rendezvous.enter({ namespace, keys: undefined, headStartMs: 1_000, onFound: () => {} }))
    for (const place of places) place.setSettled(true)
    await clock.advance(60_000)
    const last = places[999]
    const [cid] = rendezvousCids('/raft/999').map(String)
    expect(dht.searched).not.toContain(cid)
    last.setSettled(false)
    await clock.advance(5_000)
    expect(dht.searched.filter(searched => searched === cid).length).toBeGreaterThan(3)
  })

  it('give priority to a namespace without a group', async () => {
    for (const namespace of all) rendezvous.enter({ namespace, keys: undefined, headStartMs: 1_000, onFound: () => {} }).setSettled(true)
    await clock.advance(10_000)
    await enter('/raft/new')
    await clock.advance(200)
    expect(dht.searched).toContain(rendezvousCids('/raft/new')[0].toString())
  })
})
