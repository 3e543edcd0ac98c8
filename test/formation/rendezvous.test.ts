import { generateKeyPair } from '@libp2p/crypto/keys'
import { peerIdFromPrivateKey } from '@libp2p/peer-id'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { Deadlines, pause } from '../../src/base/async/signals.js'
import { Rendezvous, rendezvousCids } from '../../src/formation/rendezvous.js'
import { generateEncryptionKey, KeyRing } from '../../src/crypto/index.js'
import { ManualClock, quiet } from './clock.js'
import { SlowScheduler } from './slow-scheduler.js'
import { generator } from './world.js'
import type { Registration, Routing } from '../../src/formation/rendezvous.js'
import type { Logger, PeerId } from '@libp2p/interface'

async function peerId (): Promise<PeerId> { return peerIdFromPrivateKey(await generateKeyPair('Ed25519')) }

const silent: Logger = Object.assign(() => {}, { error: () => {}, trace: () => {}, enabled: false, newScope: () => silent })

/** A DHT whose behaviour the test decides. */
class FakeDht {
  providers: PeerId[] = []
  /** If true, queries fail. */
  lonely = false
  /** The result of `wholeMesh`. */
  whole: string[] | undefined
  countsSince = -Infinity
  isCutOff = false
  /** Length of a query, in ms. */
  delay = 0
  readonly provided: string[] = []
  readonly searched: string[] = []
  running = 0
  mostRunning = 0

  readonly withdrawn: string[] = []
  /** The queries that have worked, in the order of their end. */
  readonly done: string[] = []

  readonly routing: Routing = {
    announce: async (cid, signal) => {
      this.provided.push(cid.toString())
      await this.#query(signal)
      this.done.push('announce')
    },
    withdraw: async cid => { this.withdrawn.push(cid.toString()) },
    search: async (cid, signal, onFound) => {
      this.searched.push(cid.toString())
      await this.#query(signal)
      for (const id of this.providers) onFound(id)
      this.done.push('search')
    },
    wholeMesh: () => this.whole,
    countsSince: () => this.countsSince,
    isCutOff: () => this.isCutOff,
    onTurnover: undefined
  }

  async #query (signal: AbortSignal): Promise<void> {
    this.mostRunning = Math.max(this.mostRunning, ++this.running)
    try {
      if (this.delay > 0) await pause(clock, this.delay, signal)
      if (this.lonely) throw new Error('no peer has responded')
    } finally {
      this.running--
    }
  }
}

let dht: FakeDht
let clock: ManualClock
let deadlines: Deadlines
let scheduler: SlowScheduler
let rendezvous: Rendezvous
let found: string[]
let warnings: string[]

beforeEach(() => {
  dht = new FakeDht()
  clock = new ManualClock()
  deadlines = new Deadlines(clock)
  scheduler = new SlowScheduler(clock)
  found = []
  warnings = []
  rendezvous = new Rendezvous({ routing: dht.routing, clock, scheduler, deadlines, random: generator(1), log: silent })
  rendezvous.start()
})
afterEach(() => {
  rendezvous.stop()
  deadlines.close()
})

/** Adds a namespace, and waits until it may use the DHT. */
const enter = async (namespace = '/raft/test', keys?: KeyRing): Promise<Registration> => {
  const place = rendezvous.enter({ namespace, keys, headStartMs: 1_000, ...listening })
  await clock.advance(1_000)
  return place
}
const turnover = (): void => { dht.routing.onTurnover?.() }
const deaf = { onFound: () => {}, onContact: () => {}, isAlone: () => false, canWait: () => false, onUnsearched: (problem: string) => { warnings.push(problem) } }
const listening = { ...deaf, onFound: (peer: string) => { found.push(peer) }, onContact: (peer: string) => { found.push(`contact ${peer}`) } }
const enterMany = (count: number, seeker = deaf): Registration[] => {
  return Array.from({ length: count }, (_, i) => rendezvous.enter({ namespace: `/raft/${i}`, keys: undefined, headStartMs: 1_000, ...seeker }))
}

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

describe('a search whose queries wait for the scheduler', () => {
  const confirm = (): { isOver: boolean } => {
    const search = { isOver: false }
    scheduler.upkeepDelayMs = 20_000
    void rendezvous.enter({ namespace: '/raft/test', keys: undefined, headStartMs: 1e6, ...listening }).confirm(6_000)
      .then(() => { search.isOver = true })
    return search
  }

  it('does not end before it has found the other founder', async () => {
    dht.providers = [await peerId()]
    const search = confirm()
    await clock.advance(100_000, () => search.isOver)
    expect([search.isOver, found, warnings]).toEqual([true, dht.providers.map(String), []])
  })

  it('still ends if the DHT does not work', async () => {
    dht.lonely = true
    dht.delay = 2_000
    const search = confirm()
    await clock.advance(200_000, () => search.isOver)
    expect([search.isOver, warnings.length]).toEqual([true, 1])
  })
})

describe('one namespace', () => {
  it('is announced and searched a second after it was joined, because most have a group by then', async () => {
    const other = await peerId()
    dht.providers = [other]
    rendezvous.enter({ namespace: '/raft/test', keys: undefined, headStartMs: 1_000, ...listening })
    turnover()
    await clock.advance(900)
    expect([dht.provided, dht.searched]).toEqual([[], []])
    await clock.advance(100)
    expect(dht.provided).toEqual(rendezvousCids('/raft/test').map(String))
    expect(found).toEqual([other.toString()])
  })

  it('is announced at once, and only once, if it has a group before that second is over', async () => {
    rendezvous.enter({ namespace: '/raft/test', keys: undefined, headStartMs: 1_000, ...deaf }).setSettled(true)
    await quiet()
    expect(dht.provided).toEqual(rendezvousCids('/raft/test').map(String))
    await clock.advance(120_000)
    expect(dht.provided).toHaveLength(1)
    expect(dht.searched.length).toBeGreaterThan(0)
  })

  it('is announced as soon as the first peer connects, if its group was founded without one', async () => {
    dht.lonely = true
    rendezvous.enter({ namespace: '/raft/test', keys: undefined, headStartMs: 1_000, ...deaf }).setSettled(true)
    await clock.advance(70_000)
    dht.lonely = false
    turnover()
    await clock.advance(300)
    expect(dht.done).toContain('announce')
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
    expect(dht.withdrawn).toEqual(both)
  })

  it('tries again after a failure, and at once when the first peer connects', async () => {
    dht.lonely = true
    await enter()
    await clock.advance(30_000)
    expect(dht.searched.length).toBeGreaterThan(3)
    dht.lonely = false
    const other = await peerId()
    dht.providers = [other]
    const announced = dht.provided.length
    turnover()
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
      turnover()
      await clock.advance(250)
    }
    expect(found).toContain(other.toString())
  })

  it('is searched often at first, rarely when it has a group, and often again on request', async () => {
    const place = await enter()
    await clock.advance(8_000)
    const eager = dht.searched.length
    expect(eager).toBeGreaterThan(3)
    place.setSettled(true)
    await clock.advance(60 * 60_000)
    expect(dht.searched.length - eager).toBeLessThan(15)
    expect(dht.provided.length).toBeGreaterThanOrEqual(4)
    const settled = dht.searched.length
    place.setSettled(false)
    await clock.advance(8_000)
    expect(dht.searched.length - settled).toBeGreaterThan(3)
  })

  it('causes no requests after it is closed', async () => {
    dht.delay = 5_000
    const place = await enter()
    place.close()
    await quiet()
    expect(dht.running).toBe(0)
    turnover()
    await clock.advance(60_000)
    expect([dht.provided.length, dht.searched.length]).toEqual([1, 0])
    expect(dht.withdrawn).toEqual(dht.provided)
    expect(clock.pending).toBe(0)
  })
})

describe('a founder', () => {
  /** Returns the outcomes of its wait: empty while it lasts, and then the last warning, if there is one. */
  function confirm (place: Registration, limitMs = 60_000): Array<string | undefined> {
    const outcomes: Array<string | undefined> = []
    void place.confirm(limitMs).then(() => outcomes.push(warnings.at(-1)))
    return outcomes
  }

  it('waits until it has announced itself and then searched', async () => {
    dht.lonely = true
    dht.delay = 100
    const outcomes = confirm(await enter())
    await clock.advance(20_000)
    expect(outcomes).toEqual([])
    dht.lonely = false
    dht.providers = [await peerId()]
    while (outcomes.length === 0) await clock.advance(50)
    expect(outcomes).toEqual([undefined])
    expect(dht.done.slice(dht.done.indexOf('announce'))).toContain('search')
    expect(found).toContain(dht.providers[0].toString())
  })

  it('does not wait for a search that it has just made, but repeats an old one', async () => {
    const place = await enter()
    dht.lonely = true
    const first = confirm(place)
    await clock.advance(11_000)
    const second = confirm(place)
    await clock.advance(5_000)
    expect([first, second]).toEqual([[undefined], []])
  })

  it('is part of a backlog with many others, also while queries fail, but not after a wait in vain', async () => {
    Object.assign(dht, { lonely: true, delay: 1_000 })
    const places = enterMany(200)
    const states: boolean[] = []
    const note = async (ms: number): Promise<void> => {
      await clock.advance(ms)
      states.push(rendezvous.hasBacklog)
    }
    confirm(places[0])
    await note(0)
    for (const place of places.slice(1, 20)) confirm(place)
    await note(50_000)
    for (const place of places.slice(20)) confirm(place)
    await note(11_000)
    dht.lonely = false
    await note(2_000)
    await note(50_000)
    expect(states).toEqual([false, true, false, true, false])
  })

  describe('on a node whose queries have failed for long', () => {
    let failedMs: number

    beforeEach(() => {
      rendezvous.stop()
      failedMs = 60_000
      const silence = { tried: () => {}, worked: () => { failedMs = 0 }, ms: () => failedMs }
      rendezvous = new Rendezvous({ routing: dht.routing, silence, clock, scheduler, deadlines, random: generator(1), log: silent })
    })

    it.each([0, 60 * 60_000])('makes one fresh attempt, and warns (queries take %i ms)', async delay => {
      Object.assign(dht, { lonely: true, delay })
      const outcomes = confirm(enterMany(1)[0])
      await clock.advance(2_900)
      expect(outcomes).toEqual([])
      await clock.advance(500)
      expect(outcomes).toEqual([expect.stringContaining('after 60000 ms')])
    })

    it('waits for its search if the announcement works', async () => {
      dht.delay = 2_500
      const outcomes = confirm(enterMany(1)[0])
      await clock.advance(5_100)
      expect([outcomes, dht.done.slice(0, 2)]).toEqual([[undefined], ['announce', 'search']])
    })

    it('repeats the attempt if this process was paused during it', async () => {
      dht.lonely = true
      const outcomes = confirm(enterMany(1)[0])
      await clock.advance(100)
      clock.suspend(10_000)
      await clock.advance(2_000)
      expect(outcomes).toEqual([])
    })
  })

  it('learns the reason when the time is over', async () => {
    dht.lonely = true
    const outcomes = confirm(await enter())
    await clock.advance(61_000)
    expect(outcomes).toEqual(['no peer has responded, after 60000 ms'])
  })

  it.each([[false, undefined], [true, 'no peer has responded, after 600 ms']])('with a short limit waits for slow queries until one fails (%s)', async (lonely, outcome) => {
    Object.assign(dht, { lonely, delay: 2_000 })
    const outcomes = confirm(enterMany(1)[0], 600)
    await clock.advance(lonely ? 2_100 : 4_100)
    expect(outcomes).toEqual([outcome])
  })

  it('goes on searching and warning after that, until a search has worked', async () => {
    dht.lonely = true
    const place = await enter()
    confirm(place)
    await clock.advance(61_000)
    place.setSettled(true)
    await clock.advance(12 * 60_000)
    expect([warnings.length, place.lacksSearch]).toEqual([2, true])
    dht.lonely = false
    dht.providers = [await peerId()]
    await clock.advance(70_000)
    expect([place.lacksSearch, found.length > 0]).toEqual([false, true])
    dht.lonely = true
    await clock.advance(60 * 60_000)
    expect([warnings.length, place.lacksSearch]).toEqual([2, false])
  })

  it('lacks no search if there is nobody to ask, but warns at once if it has lost all its peers', async () => {
    dht.lonely = true
    dht.whole = []
    const place = await enter()
    expect(place.lacksSearch).toBe(false)
    await place.confirm(60_000)
    expect(warnings).toEqual([])
    dht.isCutOff = true
    await place.confirm(60_000)
    expect([warnings, place.lacksSearch]).toEqual([['this node has lost all its peers of the DHT'], true])
  })

  it('announces itself and searches again if its queries did not know a bootstrap node', async () => {
    const place = await enter()
    await clock.advance(10)
    dht.countsSince = clock.now()
    dht.done.length = 0
    await Promise.all([place.confirm(60_000), clock.advance(10)])
    expect(dht.done).toEqual(['announce', 'search'])
  })

  it('waits only once if no query of any namespace ends', async () => {
    dht.delay = 60 * 60_000
    const outcomes = enterMany(1_000).map(place => confirm(place))
    await clock.advance(61_000)
    expect(outcomes.flat()).toHaveLength(1_000)
    expect(warnings).toHaveLength(1_000)
  })

  it('is not slowed down by a hundred others', async () => {
    dht.delay = 100
    const outcomes = enterMany(100).map(place => confirm(place))
    await clock.advance(5_000)
    expect(outcomes.flat()).toEqual(outcomes.map(() => undefined))
  })

  it('does not count the time for which its queries wait behind those of other namespaces', async () => {
    dht.delay = 2_000
    const places = enterMany(200)
    const outcomes = places.map(place => confirm(place, 10_000))
    await clock.advance(10 * 60_000)
    expect(outcomes).toEqual(places.map(() => [undefined]))
  })

  it('asks the whole mesh instead, as soon as the query of any namespace has seen it', async () => {
    dht.delay = 100
    const others = enterMany(1_000)
    const outcomes = [...others, await enter()].map(place => confirm(place))
    dht.whole = ['hub']
    await clock.advance(500)
    expect(outcomes.flat()).toHaveLength(1_001)
    expect(found).toEqual(['contact hub'])
  })
})

describe('a thousand namespaces', () => {
  const all = Array.from({ length: 1_000 }, (_, i) => `/raft/${i}`)

  it('share a limited number of queries, and are all processed', async () => {
    dht.delay = 2_000
    for (const namespace of all) rendezvous.enter({ namespace, keys: undefined, headStartMs: 1_000, ...deaf })
    await clock.advance(5_000)
    expect(dht.mostRunning).toBeLessThanOrEqual(4)
    dht.delay = 0
    await clock.advance(10 * 60_000)
    expect(new Set(dht.provided).size).toBe(1_000)
    expect(new Set(dht.searched).size).toBe(1_000)
  })

  it.each([[undefined, 1_000], [['hub'], 50]])('that know no other node search at once, unless the mesh is small: %j', async (whole, most) => {
    dht.whole = whole
    dht.delay = 10
    enterMany(1_000, { ...deaf, isAlone: () => true })
    await clock.advance(10_000)
    expect(new Set(dht.provided).size).toBeLessThanOrEqual(most)
    expect(new Set(dht.searched).size === 1_000).toBe(whole === undefined)
  })

  it('make only the queries of founders while they can wait, and the others afterwards', async () => {
    let canWait = true
    const [first] = enterMany(100, { ...deaf, canWait: () => canWait })
    await Promise.all([first.confirm(60_000), clock.advance(60_000)])
    expect(dht.done).toEqual(['announce', 'search'])
    canWait = false
    await clock.advance(120_000)
    expect(new Set(dht.searched).size).toBe(100)
  })

  it('cause at most one query in five seconds when they have groups, with at most two timers', async () => {
    for (const namespace of all) rendezvous.enter({ namespace, keys: undefined, headStartMs: 1_000, ...deaf }).setSettled(true)
    await clock.advance(60_000)
    const before = dht.provided.length + dht.searched.length
    turnover()
    await clock.advance(600_000)
    expect(dht.provided.length + dht.searched.length - before).toBeLessThanOrEqual(121)
    expect(clock.pending).toBeLessThanOrEqual(2)
  })

  it('cause few queries when they start with groups, and do not hold up a group that is founded later', async () => {
    const found = (namespace: string): void => { rendezvous.enter({ namespace, keys: undefined, headStartMs: 1_000, ...deaf }).setSettled(true) }
    for (const namespace of all) found(namespace)
    await clock.advance(60_000)
    expect(dht.provided.length + dht.searched.length).toBeLessThan(60)
    found('/raft/new')
    await quiet()
    expect(dht.provided.at(-1)).toBe(rendezvousCids('/raft/new')[0].toString())
  })

  it('let one that has lost its leader go first, although it waits for its turn already', async () => {
    const places = all.map(namespace => rendezvous.enter({ namespace, keys: undefined, headStartMs: 1_000, ...deaf }))
    for (const place of places) place.setSettled(true)
    await clock.advance(60_000)
    const last = places[999]
    const [cid] = rendezvousCids('/raft/999').map(String)
    expect(dht.searched).not.toContain(cid)
    last.setSettled(false)
    await clock.advance(8_000)
    expect(dht.searched.filter(searched => searched === cid).length).toBeGreaterThan(3)
  })

  it('give priority to a namespace without a group', async () => {
    for (const namespace of all) rendezvous.enter({ namespace, keys: undefined, headStartMs: 1_000, ...deaf }).setSettled(true)
    await clock.advance(10_000)
    await enter('/raft/new')
    await clock.advance(200)
    expect(dht.searched).toContain(rendezvousCids('/raft/new')[0].toString())
  })
})
