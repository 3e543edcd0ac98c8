import { generateKeyPair } from '@libp2p/crypto/keys'
import { peerIdFromPrivateKey } from '@libp2p/peer-id'
import { describe, expect, it, vi } from 'vitest'
import { NoLeaderError } from '../../../src/errors.js'
import { RequestLostError } from '../../../src/base/request-errors.js'
import { ClientRouting } from '../../../src/requests/client/client-routing.js'
import { ManualClock } from '../../node/support/manual-clock.js'
import type { PeerId } from '@libp2p/interface'

const makePeer = async (): Promise<PeerId> => peerIdFromPrivateKey(await generateKeyPair('Ed25519'))
const [a, b, c] = await Promise.all([makePeer(), makePeer(), makePeer()])

const setup = (): { clock: ManualClock, routing: ClientRouting } => {
  const clock = new ManualClock()
  return { clock, routing: new ClientRouting(clock, () => 0) }
}

describe('ClientRouting', () => {
  it('has no peers at first', () => {
    expect(setup().routing.pick()).toBeUndefined()
  })

  it("reports a peer's response only until the group has served a request, and a lost request longer", () => {
    const { routing } = setup()
    for (const peer of [a, b]) routing.add(peer)
    routing.note(a, new NoLeaderError('has not formed yet'))
    routing.note(b, new RequestLostError('is out of reach', false))
    expect(routing.report()).toMatch(/has not formed yet.*is out of reach/)
    routing.served(c)
    expect(routing.report()).toBe(`peer ${b.toString()}: is out of reach`)
  })

  it('prefers the leader, then peers that served a request, then all others', () => {
    const { routing } = setup()
    routing.add(a)
    routing.add(b)
    routing.served(b)
    expect(routing.pick()).toBe(b)
    routing.served(b)
    routing.leads(c)
    expect(routing.pick()?.toString()).toBe(c.toString())
    expect(routing.leader?.toString()).toBe(c.toString())
  })

  it('stays with the leader while it works', () => {
    const { routing } = setup()
    routing.served(a)
    routing.leads(b)
    routing.served(b)
    routing.served(a)
    expect(routing.pick()?.equals(b)).toBe(true)
  })

  it('rests a leader no longer after its tenth hiccup than after its first, but longer after ten in a row', async () => {
    const { clock, routing } = setup()
    routing.add(b)
    for (let i = 0; i < 10; i++) {
      routing.failed(b)
      await clock.advance(100)
      routing.leads(b)
      expect(routing.pick()).toBe(b)
      routing.served(routing.pick() as PeerId)
    }
    for (let i = 0; i < 10; i++) routing.failed(b)
    await clock.advance(100)
    expect(routing.pick()).toBeUndefined()
  })

  it('leaves the leader after a failure, and returns to it after a pause', async () => {
    const { clock, routing } = setup()
    routing.served(a)
    routing.leads(b)
    routing.failed(b)
    expect(routing.leader).toBeUndefined()
    expect(routing.pick()).toBe(a)
    routing.failed(a)
    expect(routing.pick()).toBeUndefined()
    await clock.advance(101)
    expect(routing.pick()).toBeDefined()
  })

  it('pauses longer after each failure, up to a limit', async () => {
    const { clock, routing } = setup()
    routing.add(a)
    const rests: number[] = []
    for (let i = 0; i < 12; i++) {
      routing.failed(a)
      let ms = 0
      for (; routing.pick() === undefined; ms += 50) await clock.advance(50)
      rests.push(ms)
    }
    expect(rests.slice(0, 4)).toEqual([100, 200, 400, 800])
    expect(rests.at(-1)).toBe(5_000)
  })

  it('ends the pause of a peer that connects again', () => {
    const { routing } = setup()
    routing.add(a)
    routing.failed(a)
    routing.seen(a)
    expect(routing.pick()).toBe(a)
  })

  it('no longer treats a peer as leader if that peer knows no leader', () => {
    const { routing } = setup()
    routing.served(a)
    routing.leads(b)
    routing.noLeader(b)
    expect(routing.leader).toBeUndefined()
  })

  it('wakes waiting requests when a peer is added, or when the first pause is over', async () => {
    const { clock, routing } = setup()
    const woken = vi.fn()
    const first = routing.change(10_000).then(woken)
    routing.add(a)
    await first
    routing.failed(a)
    const second = routing.change(10_000).then(woken)
    await clock.advance(100)
    await second
    expect(woken).toHaveBeenCalledTimes(2)
    const controller = new AbortController()
    const third = routing.change(10_000, controller.signal)
    controller.abort(new Error('stop'))
    await expect(third).rejects.toThrow('stop')
    expect(clock.pending).toBe(0)
  })

  describe('requests that any member can answer', () => {
    const names = new Map([[a.toString(), 'a'], [b.toString(), 'b'], [c.toString(), 'c']])
    const picked = (routing: ClientRouting, times: number): string => Array.from({ length: times }, () => names.get(routing.pickAny()?.toString() ?? '') ?? '-').join('')

    it('go to each member in turn, and to no other peer', () => {
      const { routing } = setup()
      routing.served(a)
      routing.leads(b)
      routing.add(c)
      expect(picked(routing, 4)).toBe('abab')
      routing.hosts(c)
      expect([...picked(routing, 3)].sort()).toEqual(['a', 'b', 'c'])
      // Their responses do not change where the other requests go.
      routing.served(c, true)
      routing.noLeader(b)
      expect(routing.pick()).toBe(a)
    })

    it('avoid a member for a long time after a failure, and for a short time if it is busy', async () => {
      const { clock, routing } = setup()
      for (const peer of [a, b, c]) routing.hosts(peer)
      routing.failed(b)
      await clock.advance(1_000)
      expect([...new Set(picked(routing, 6))].sort()).toEqual(['a', 'c'])
      await clock.advance(30_000)
      routing.busy(c)
      expect([...new Set(picked(routing, 6))].sort()).toEqual(['a', 'b'])
      await clock.advance(1_000)
      expect([...new Set(picked(routing, 6))].sort()).toEqual(['a', 'b', 'c'])
    })

    it('go to any known peer if there are no members left', () => {
      const { routing } = setup()
      routing.add(a)
      expect(picked(routing, 1)).toBe('a')
      routing.busy(a)
      expect(picked(routing, 1)).toBe('a')
      routing.failed(a, true)
      expect(picked(routing, 1)).toBe('-')
    })
  })

  it('stores a limited number of peers, and keeps those that serve requests', async () => {
    const { routing } = setup()
    routing.served(a)
    const many = await Promise.all(Array.from({ length: 300 }, makePeer))
    for (const peer of many) routing.add(peer)
    expect(routing.peers()).toEqual([a])
    expect(routing.pick()).toBe(a)
    routing.forget(a)
    expect(routing.peers().length).toBeLessThanOrEqual(256)
  })
})

describe('ClientRouting with evidence against a peer', () => {
  function ledByA (): { clock: ManualClock, routing: ClientRouting, silent: Set<PeerId> } {
    const [clock, silent] = [new ManualClock(), new Set<PeerId>()]
    const routing = new ClientRouting(clock, () => 0, undefined, peer => silent.has(peer))
    for (const peer of [a, b, c]) routing.hosts(peer)
    routing.leads(a)
    return { clock, routing, silent }
  }

  it.each(['pick', 'pickToWait', 'pickToRenew', 'pickAny', 'pickSame'] as const)('avoids a silent peer in %s', pick => {
    const { routing, silent } = ledByA()
    expect(routing[pick]()).toBe(a)
    silent.add(a)
    for (let i = 0; i < 3; i++) expect([b, c]).toContain(routing[pick]())
  })

  it('returns to the leader when that is heard again', () => {
    const { routing, silent } = ledByA()
    silent.add(a)
    routing.served(b)
    expect(routing.hasBetterThan(a)).toBe(true)
    silent.clear()
    expect(routing.pick()).toBe(a)
  })

  it('leaves no peer if all are silent', () => {
    const { routing, silent } = ledByA()
    for (const peer of [a, b, c]) silent.add(peer)
    expect(routing.pick()).toBe(a)
    expect([a, b, c].filter(peer => routing.hasBetterThan(peer))).toEqual([])
  })

  it('lets members without a leader take turns, until one names a leader', async () => {
    const { clock, routing, silent } = ledByA()
    silent.add(a)
    for (const [peer, hasSaidSo] of [[b, false], [c, false], [b, true], [c, true]] as const) {
      expect(routing.pick()).toBe(peer)
      expect(routing.leaderless(peer)).toBe(hasSaidSo)
      await clock.advance(1)
    }
    routing.hasLeader(c)
    expect(routing.pick()).toBe(c)
  })

  it('counts a peer as deposed only for requests that left before', () => {
    const { clock, routing } = ledByA()
    routing.deposed(a.toString())
    expect([-1, 1].map(ms => routing.isDeposedSince(a, clock.now() + ms))).toEqual([true, false])
  })
})
