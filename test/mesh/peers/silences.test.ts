import { beforeEach, describe, expect, it } from 'vitest'
import { pause } from '../../../src/base/async/signals.js'
import { Silences } from '../../../src/mesh/peers/silences.js'
import { ManualClock } from '../../formation/clock.js'
import { DialWorld, newPeer } from '../support/dial-world.js'
import type { EntryPoint } from '../../../src/formation/index.js'
import type { DialFailure } from '../../../src/mesh/peers/peer-dialer.js'
import type { CommandPort } from '../../../src/requests/protocol/requests.js'

const self = await newPeer()
const [hub, other, peer] = (await Promise.all([newPeer(), newPeer(), newPeer()])).map(String)
const ADDRESS = '/ip4/11.0.0.1/tcp/4001'
const PATIENCE = 60_000
const entry = (id: string): EntryPoint => ({ address: `/dns4/${id}`, peer: id, tried: true })

let clock: ManualClock
let world: DialWorld
let silences: Silences
let entries: EntryPoint[]
/** The peers that answer requests. */
let answering: Set<string>
/** The peers to which the bootstrap nodes are connected. Undefined: they do not know that question. */
let seen: Set<string> | undefined
let requests: number
let dialer: { failure?: DialFailure, isReturning: boolean, rechecks: number }

beforeEach(() => {
  clock = new ManualClock()
  world = new DialWorld(self)
  entries = [entry(hub)]
  answering = new Set([hub, other])
  seen = new Set()
  requests = 0
  dialer = { isReturning: false, rechecks: 0 }
  world.connect(hub, ADDRESS)
  const request: CommandPort['request'] = async (to, { introduce }, { timeoutMs, signal }) => {
    requests++
    if (!answering.has(to.toString())) {
      await pause(clock, timeoutMs, signal)
      throw new Error('no answer')
    }
    if (introduce === undefined) return { id: 1 }
    if (seen === undefined) throw new Error('unknown request')
    return { id: 1, introduction: { connected: seen.has(introduce.peer) } }
  }
  silences = new Silences({
    components: world.components, clock, port: { request }, entryPoints: () => entries, log: Object.assign(() => {}, { error: () => {} }) as never,
    dialer: { lastFailure: () => dialer.failure, isReturning: () => dialer.isReturning, recheck: () => { dialer.rechecks++ } }
  })
  silences.start()
  return () => { silences.stop() }
})

/** Makes an attempt each second, as a founding does. */
async function tryFor (ms: number, attempt = (): void => { silences.tried(peer, false) }): Promise<void> {
  for (let passed = 0; passed < ms; passed += 1_000) {
    attempt()
    await clock.advance(1_000)
  }
}

describe('the silence of a peer', () => {
  it('lasts as long as the attempts, and counts again with a later attempt', async () => {
    await tryFor(30_000)
    const ms = silences.ofPeer(peer)
    expect(ms).toBeGreaterThan(25_000)
    await clock.advance(5 * 60_000)
    expect(silences.ofPeer(peer)).toBe(0)
    await tryFor(1_000)
    expect(silences.ofPeer(peer)).toBeGreaterThanOrEqual(ms)
    expect(silences.ofPeer(peer)).toBeLessThanOrEqual(30_000)
  })

  it('is forgotten after ten minutes without an attempt, and leaves no timer', async () => {
    await tryFor(70_000)
    await clock.advance(11 * 60_000)
    expect(clock.pending).toBe(0)
    await tryFor(1_000)
    expect(silences.ofPeer(peer)).toBe(0)
  })

  it('grows without a founding if it is a bootstrap node, and then costs no more requests', async () => {
    entries.push(entry(peer))
    await clock.advance(70_000)
    const before = requests
    await clock.advance(30 * 60_000)
    expect(silences.ofPeer(peer)).toBeGreaterThanOrEqual(PATIENCE)
    expect(requests).toBe(before)
  })

  it('costs no request while peers answer', async () => {
    await tryFor(20_000, () => {
      silences.answered(hub)
      silences.tried(hub, false)
    })
    expect(requests).toBe(0)
  })

  it.each<[string, () => void]>([
    ['a response', () => { silences.answered(peer) }],
    ['a connection', () => { world.connect(peer, ADDRESS) }],
    ['a connection that has closed again', () => { world.events.safeDispatchEvent('peer:connect', { detail: { toString: () => peer } as never }) }],
    ['a dial that is accepted', () => { dialer.isReturning = true }]
  ])('ends with %s', async (_what, comeBack) => {
    await tryFor(70_000)
    expect(silences.ofPeer(peer)).toBeGreaterThanOrEqual(PATIENCE)
    comeBack()
    expect(silences.ofPeer(peer)).toBe(0)
  })

  it('counts beside an old connection, and ends when the peer answers there again', async () => {
    world.connect(peer, ADDRESS)
    await tryFor(70_000)
    await clock.advance(60_000)
    expect(silences.ofPeer(peer)).toBeGreaterThanOrEqual(PATIENCE)
    answering.add(peer)
    await clock.advance(5_000)
    await tryFor(1_000)
    expect(silences.ofPeer(peer)).toBe(0)
  })

  it('does not count a pause of this process', async () => {
    await tryFor(10_000)
    for (let i = 0; i < 10; i++) {
      clock.suspend(20_000)
      await tryFor(1_000)
    }
    expect(silences.ofPeer(peer)).toBeGreaterThan(0)
    expect(silences.ofPeer(peer)).toBeLessThanOrEqual(20_000)
  })

  it.each([true, false])('does not count while this node is cut off (its connections stay: %s)', async stay => {
    world.connect(other, ADDRESS)
    await tryFor(30_000)
    answering.delete(hub)
    if (!stay) await world.connections[0].close()
    await tryFor(120_000)
    answering.add(hub)
    if (!stay) world.connect(hub, ADDRESS)
    await tryFor(10_000)
    expect(silences.ofPeer(peer)).toBeGreaterThan(0)
    expect(silences.ofPeer(peer)).toBeLessThanOrEqual(15_000)
  })

  it('loses only the time of a short cut', async () => {
    await tryFor(30_000)
    answering.delete(hub)
    await tryFor(10_000)
    answering.add(hub)
    await tryFor(10_000)
    expect(silences.ofPeer(peer)).toBeGreaterThan(30_000)
    expect(silences.ofPeer(peer)).toBeLessThanOrEqual(40_000)
  })

  it.each([true, false])('counts on a node without bootstrap addresses only if another peer answers (%s)', async answers => {
    entries = []
    if (!answers) answering.clear()
    await tryFor(70_000)
    expect(silences.ofPeer(peer) >= PATIENCE).toBe(answers)
  })
})

describe('a bootstrap address', () => {
  it('is silent only since it accepts connections, and no longer once it refuses them', async () => {
    const down = { address: ADDRESS, tried: true }
    entries = [entry(hub), down]
    await clock.advance(120_000)
    entries = [entry(hub), { ...down, isSilent: true }]
    expect(silences.ofAddress(ADDRESS)).toBe(0)
    await clock.advance(70_000)
    expect(silences.ofAddress(ADDRESS)).toBeGreaterThanOrEqual(PATIENCE)
    entries = [entry(hub), down]
    await clock.advance(1_000)
    expect(silences.ofAddress(ADDRESS)).toBe(0)
  })

  it('with a peer id that is not valid counts as not reached', async () => {
    entries.push(entry('no peer id'))
    await tryFor(70_000)
    expect([silences.ofPeer('no peer id'), silences.ofPeer(peer) >= PATIENCE]).toEqual([0, true])
  })

  it.each([false, true])('is reported once, until its node has been back (an old connection stays: %s)', async stays => {
    entries.push(entry(peer))
    if (stays) world.connect(peer, ADDRESS)
    const missed = [entry(peer).address]
    await tryFor(10_000)
    expect(silences.takeUnreported(missed)).toEqual(missed)
    await clock.advance(60_000)
    expect(silences.takeUnreported(missed)).toEqual([])
    answering.add(peer)
    world.connect(peer, ADDRESS)
    await clock.advance(10_000)
    expect(silences.takeUnreported(missed)).toEqual(missed)
  })
})

describe('a peer whose addresses other nodes hold', () => {
  async function isReplaced (): Promise<boolean> {
    silences.tried(peer, true)
    silences.isReplaced(peer)
    await clock.advance(1_000)
    return silences.isReplaced(peer)
  }

  beforeEach(() => { dialer.failure = { addresses: [ADDRESS], reason: 'taken', isTaken: true } })

  it('is replaced if no bootstrap node is connected to it', async () => {
    expect([await isReplaced(), dialer.rechecks, requests]).toEqual([true, 1, 1])
  })

  it.each<[string, () => void]>([
    ['a bootstrap node is connected to it', () => { seen?.add(peer) }],
    ['a bootstrap node does not know the question', () => { seen = undefined }],
    ['a bootstrap node does not answer', () => { answering.clear() }],
    ['no bootstrap node is connected', () => { world.connections = [] }],
    ['a bootstrap address was not tried yet', () => { entries.push({ address: ADDRESS, tried: false }) }],
    ['this node is connected to it', () => { world.connect(peer, ADDRESS) }],
    ['one of its addresses is only dead', () => { dialer.failure = { addresses: [ADDRESS], reason: 'refused', isTaken: false } }]
  ])('is not replaced if %s', async (_what, arrange) => {
    arrange()
    expect(await isReplaced()).toBe(false)
  })

  it('is no longer replaced a few seconds after it has connected to a bootstrap node', async () => {
    expect(await isReplaced()).toBe(true)
    seen?.add(peer)
    await clock.advance(5_000)
    expect(await isReplaced()).toBe(false)
  })
})

describe('the silence of the DHT', () => {
  it.each<[string, () => void]>([
    ['a query that works', () => { silences.dht.worked() }],
    ['the return of a peer', () => { silences.answered(peer) }]
  ])('ends with %s', async (_what, end) => {
    await tryFor(70_000, () => {
      silences.dht.tried()
      silences.tried(peer, false)
    })
    expect(silences.dht.ms()).toBeGreaterThanOrEqual(PATIENCE)
    end()
    expect(silences.dht.ms()).toBe(0)
  })
})
