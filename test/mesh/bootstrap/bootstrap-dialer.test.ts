import { generateKeyPair } from '@libp2p/crypto/keys'
import { peerIdFromPrivateKey } from '@libp2p/peer-id'
import { multiaddr } from '@multiformats/multiaddr'
import { TypedEventEmitter } from 'main-event'
import { describe, expect, it, vi } from 'vitest'
import { BootstrapError } from '../../../src/errors.js'
import { BootstrapDialer, parseBootstrap } from '../../../src/mesh/bootstrap/bootstrap-dialer.js'
import { ManualClock } from '../../node/support/manual-clock.js'
import type { BootstrapStatus } from '../../../src/api/api.js'
import type { ResolveName } from '../../../src/mesh/peers/dns-names.js'
import type { Multiaddr } from '@multiformats/multiaddr'
import type { Connection, Libp2pEvents, PeerId } from '@libp2p/interface'

const makePeer = async (): Promise<PeerId> => peerIdFromPrivateKey(await generateKeyPair('Ed25519'))
const [self, other] = await Promise.all([makePeer(), makePeer()])
const address = multiaddr(`/ip4/127.0.0.1/tcp/4001/p2p/${other.toString()}`)

interface World { clock: ManualClock, dialer: BootstrapDialer, dial: ReturnType<typeof vi.fn>, changes: BootstrapStatus[], logged: string[], lose: () => void, up: boolean, live: boolean }

function setup (addresses = [address], resolve?: ResolveName): World {
  const clock = new ManualClock()
  const events = new TypedEventEmitter<Libp2pEvents>()
  const world = { clock, changes: [] as BootstrapStatus[], logged: [] as string[], up: true, live: true } as unknown as World
  world.dial = vi.fn(async () => {
    if (!world.up) throw new Error('refused')
    world.live = true
    return { remotePeer: other } as unknown as Connection
  })
  world.lose = () => {
    world.live = false
    events.dispatchEvent(new CustomEvent('peer:disconnect', { detail: other }))
  }
  const log = Object.assign(() => {}, { error: (_format: string, message: string) => { world.logged.push(message) }, trace: () => {}, enabled: false, newScope: () => log }) as never
  world.dialer = new BootstrapDialer(addresses, {
    connectionManager: { openConnection: world.dial as never, getConnections: () => world.live ? [{} as Connection] : [] },
    resolve, events, self, clock, random: () => 0, log, onChange: status => { world.changes.push(status) }
  })
  return world
}

describe('BootstrapDialer', () => {
  it('identifies a node whose name and address have failed before, without their back-off, and dials no known node again', async () => {
    const ip = multiaddr('/ip4/10.0.0.2/tcp/4001')
    let exists = false
    const world = setup([multiaddr('/dns4/web-2/tcp/4001')], async () => exists ? [ip] : await Promise.reject(new Error('ENOTFOUND')))
    world.up = false
    world.dialer.start()
    await world.clock.advance(20_000)
    exists = true
    await world.dialer.identify()
    expect(world.dialer.entryPoints()).toEqual([{ address: `/dns4/web-2/tcp/4001 at ${ip.toString()}`, tried: true }])
    world.up = true
    await world.dialer.identify()
    expect(world.dialer.entryPoints()).toMatchObject([{ peer: other.toString() }])
    world.dial.mockClear()
    await world.dialer.identify()
    expect(world.dial).not.toHaveBeenCalled()
  })

  it('connects, and dials again when the connection is lost', async () => {
    const world = setup()
    world.dialer.start()
    await world.clock.advance(0)
    expect(world.changes).toEqual([{ address: address.toString(), connected: true, failures: 0 }])
    world.lose()
    expect(world.dialer.status()).toEqual([{ address: address.toString(), connected: false, failures: 0 }])
    await world.clock.advance(250)
    expect(world.dial).toHaveBeenCalledTimes(2)
    expect(world.dialer.status()[0]?.connected).toBe(true)
    world.dialer.stop()
  })

  it('keeps dialling an unreachable address, but dials and logs less and less often', async () => {
    const world = setup()
    world.up = false
    world.dialer.start()
    await world.clock.advance(10 * 60_000)
    const dials = world.dial.mock.calls.length
    expect(dials).toBeGreaterThan(120)
    expect(dials).toBeLessThan(300)
    expect(world.logged.length).toBeLessThan(10)
    expect(world.dialer.status()[0]?.error).toBeInstanceOf(BootstrapError)
    expect(world.dialer.status()[0]?.error?.message).toContain('refused')
    world.up = true
    await world.clock.advance(30_000)
    expect(world.dialer.status()).toEqual([{ address: address.toString(), connected: true, failures: 0 }])
    world.dialer.stop()
  })

  it('notices a connection that closed before it could listen for the event', async () => {
    const world = setup()
    world.dial.mockImplementationOnce(async () => {
      world.live = false
      return { remotePeer: other } as unknown as Connection
    })
    world.dialer.start()
    await world.clock.advance(250)
    expect(world.dial).toHaveBeenCalledTimes(2)
    world.dialer.stop()
  })

  it('does not dial itself, and stops dialling after stop()', async () => {
    const world = setup([multiaddr(`/ip4/127.0.0.1/tcp/4001/p2p/${self.toString()}`), address])
    world.up = false
    world.dialer.start()
    await world.clock.advance(0)
    expect(world.dial).toHaveBeenCalledTimes(1)
    world.dialer.stop()
    await world.clock.advance(60_000)
    expect(world.dial).toHaveBeenCalledTimes(1)
    expect(world.clock.pending).toBe(0)
  })
})

describe('entry points', () => {
  it('include the node that was reached at an address, also after it disconnected', async () => {
    const anonymous = multiaddr('/ip4/127.0.0.1/tcp/4001')
    const world = setup([anonymous])
    expect(world.dialer.entryPoints()).toEqual([{ address: anonymous.toString(), tried: false }])
    world.dialer.start()
    await world.clock.advance(0)
    world.lose()
    expect(world.dialer.entryPoints()).toEqual([{ address: anonymous.toString(), peer: other.toString(), tried: true }])
    world.dialer.stop()
  })

  it('do not include addresses of this node itself', async () => {
    const world = setup()
    world.dial.mockRejectedValue(new AggregateError([new Error('Can not dial self')], 'all dials failed'))
    world.dialer.start()
    await world.clock.advance(60_000)
    expect(world.dialer.entryPoints()).toEqual([])
    expect(world.dial).toHaveBeenCalledTimes(1)
    world.dialer.stop()
  })
})

describe('a name', () => {
  const name = multiaddr('/dns/all.test/tcp/4001')
  const [one, two, three, six] = ['/ip4/127.0.0.1', '/ip4/127.0.0.2', '/ip4/127.0.0.3', '/ip6/::1'].map(host => multiaddr(`${host}/tcp/4001`))

  /** `listed`: the addresses of the name. `listening`: the node at each address. A test may change both. */
  async function start (listed: Multiaddr[], listening: Map<Multiaddr, PeerId>): Promise<World & { peers: () => unknown[] }> {
    const world = setup([name], async () => {
      if (listed.length === 0) throw new Error('ENOTFOUND')
      return [...listed]
    })
    world.dial.mockImplementation(async (target: Multiaddr) => {
      const remotePeer = listening.get(target)
      if (remotePeer === undefined || remotePeer === self) throw new Error(remotePeer === self ? 'Can not dial self' : 'refused')
      return { remotePeer }
    })
    world.dialer.start()
    await world.clock.advance(0)
    return Object.assign(world, { peers: () => world.dialer.entryPoints().map(({ peer }) => peer) })
  }

  it('is an entry point for each address except the own one, and has one status', async () => {
    const world = await start([one, two, three], new Map([[one, self], [two, other]]))
    expect(world.peers()).toEqual([other.toString(), undefined])
    expect(world.dialer.status()).toEqual([{ address: name.toString(), connected: true, failures: 0 }])
    world.dialer.stop()
    expect(world.clock.pending).toBe(0)
  })

  it('is resolved again: new addresses are dialled, and old ones no longer', async () => {
    const listed = [one, three]
    const world = await start(listed, new Map([[one, self], [two, other]]))
    listed[1] = two
    await world.clock.advance(5_000)
    world.dial.mockClear()
    await world.clock.advance(60_000)
    expect(world.peers()).toEqual([other.toString()])
    expect(world.dial.mock.calls.map(([target]) => target as Multiaddr)).not.toContain(three)
  })

  it('counts as a missing node until it is resolved, and keeps its addresses when the resolver fails later', async () => {
    const listed: Multiaddr[] = []
    const world = await start(listed, new Map([[two, other]]))
    expect(world.dialer.entryPoints()).toEqual([{ address: name.toString(), tried: true }])
    expect(world.dialer.status()[0]?.error?.message).toContain('ENOTFOUND')
    listed.push(two)
    await world.clock.advance(5_000)
    listed.pop()
    await world.clock.advance(60_000)
    expect(world.peers()).toEqual([other.toString()])
  })

  it('finds another node at an address that was the own one', async () => {
    const listening = new Map([[one, self]])
    const world = await start([one], listening)
    expect(world.peers()).toEqual([])
    listening.set(one, other)
    await world.clock.advance(1_000)
    expect(world.peers()).toEqual([other.toString()])
  })

  it('counts a host once if it has addresses of both IP versions', async () => {
    expect((await start([six, one], new Map([[one, self]]))).peers()).toEqual([])
    expect((await start([six, one], new Map([[six, other]]))).peers()).toEqual([other.toString()])
    expect((await start([six, one], new Map())).peers()).toEqual([undefined])
  })
})

describe('a name whose lookups fail', () => {
  async function start (lookupMs: number): Promise<World & { lookupsIn: (ms: number) => Promise<number> }> {
    let lookups = 0
    const world: World = setup([multiaddr('/dns4/a.test/tcp/1')], async () => {
      lookups++
      return await new Promise((_resolve, reject) => world.clock.setTimer(lookupMs, () => { reject(new Error('no address')) }))
    })
    world.dialer.start()
    await world.clock.advance(lookupMs)
    return Object.assign(world, {
      lookupsIn: async (ms: number) => {
        const before = lookups
        await world.clock.advance(ms)
        return lookups - before
      }
    })
  }

  it('slowly is tried rarely while the node is connected', async () => {
    const world = await start(10_000)
    world.dialer.entryPoints()
    expect(await world.lookupsIn(90_000)).toBe(0)
    expect(await world.lookupsIn(20_000)).toBe(1)
  })

  it('slowly is tried soon once the node has lost its connections', async () => {
    const world = await start(10_000)
    world.lose()
    expect(await world.lookupsIn(5_000)).toBe(1)
  })

  it('at once is tried soon', async () => {
    expect(await (await start(5)).lookupsIn(5_000)).toBeGreaterThan(2)
  })
})

describe('parseBootstrap', () => {
  it('refuses a list with one address that is not valid', () => {
    expect(() => parseBootstrap([address.toString(), '/ip4/1.2.3.4/tcp/5/p2p/bob'])).toThrow(BootstrapError)
    expect(() => parseBootstrap(['a', address])).toThrow(/"a" is not a multiaddr/)
  })

  it('ignores blank entries, and accepts an empty list', () => {
    expect(parseBootstrap(['', address.toString(), ' '])).toEqual([address])
    expect(parseBootstrap([])).toEqual([])
  })
})
