import { multiaddr } from '@multiformats/multiaddr'
import { createLibp2p } from 'libp2p'
import { beforeEach, describe, expect, it } from 'vitest'
import { ClosedError, UnavailableError } from '../../../src/errors.js'
import { signedAddressesFirst } from '../../../src/mesh/libp2p/address-order.js'
import { dialSettings } from '../../../src/mesh/libp2p/dial-settings.js'
import { PeerDialer } from '../../../src/mesh/peers/peer-dialer.js'
import { DialWorld, newPeer } from '../support/dial-world.js'
import type { DialSettings } from '../../../src/mesh/libp2p/dial-settings.js'
import type { Address } from '@libp2p/interface'

const [self, peer, relay] = await Promise.all([newPeer(), newPeer(), newPeer()])
const PUBLIC = '/ip4/11.0.0.1/tcp/4001'
const PRIVATE = '/ip4/192.168.1.2/tcp/4001'
const LOOPBACK = '/ip4/127.0.0.1/tcp/4001'
const CIRCUIT = `/ip4/11.0.0.9/tcp/4001/p2p/${relay.toString()}/p2p-circuit`

let world: DialWorld
let dialer: PeerDialer

beforeEach(() => {
  world = new DialWorld(self)
  dialer = new PeerDialer(world.components, world.clock)
})

/** Starts a dial, and resolves with its connection or its error. */
const open = async (options?: Parameters<PeerDialer['openConnection']>[1]): Promise<unknown> =>
  await dialer.openConnection(peer, options).catch((error: Error) => error)

describe("the options of libp2p's connection manager", () => {
  const configure = (options: object): void => {
    Object.assign(world.dialQueue, options)
    dialer.stop()
    dialer = new PeerDialer(world.components, world.clock)
  }

  it('are found in a real node', async () => {
    const addressSorter = (): 0 => 0
    const settingsOf = async (connectionManager: object): Promise<DialSettings> => {
      let found: object = {}
      const spy = (components: { connectionManager: object }): object => {
        found = components.connectionManager
        return {}
      }
      await createLibp2p({ start: false, connectionManager, services: { spy } })
      return dialSettings(found)
    }
    const stock = await settingsOf({ addressSorter: signedAddressesFirst })
    expect(stock).toMatchObject({ sorter: undefined, addressMs: undefined, dialMs: 10_000 })
    expect(['/dnsaddr/example.org', PUBLIC].map(address => stock.hasResolver(multiaddr(address)))).toEqual([true, false])
    expect(await settingsOf({ addressSorter, addressDialTimeout: 20_000, dialTimeout: 30_000 }))
      .toMatchObject({ sorter: addressSorter, addressMs: 20_000, dialMs: 30_000 })
  })

  it('order the addresses', async () => {
    const order = [LOOPBACK, PRIVATE, PUBLIC]
    configure({ addressSorter: (a: Address, b: Address) => order.indexOf(String(a.multiaddr)) - order.indexOf(String(b.multiaddr)) })
    world.store(peer, [PUBLIC, PRIVATE], [LOOPBACK])
    void open()
    await world.pass(1_000)
    expect(world.tried()).toEqual(order)
  })

  it('give a slow path more time for its answer and its handshake', async () => {
    configure({ addressDialTimeout: 30_000 })
    world.store(peer, [PUBLIC])
    const opening = open()
    await world.pass(12_000)
    world.dials[0].answer()
    await world.pass(12_000)
    expect(world.dials[0].connect()).toBe(await opening)
  })

  it('resolve a name before the gater sees it', async () => {
    configure({ resolvers: { own: { canResolve: () => true } } })
    world.gater.denyDialMultiaddr = address => !address.toString().startsWith('/ip4/')
    world.store(peer, ['/dns4/db.internal/tcp/4001'])
    void open()
    await world.pass()
    expect([world.tried(), world.queuedAddresses]).toEqual([[], [`/dns4/db.internal/tcp/4001/p2p/${peer.toString()}`]])
  })
})

describe('a peer whose connection seems dead', () => {
  beforeEach(() => { world.store(peer, [PUBLIC]) })

  it('is dialled from a new socket each second, because the address of this node may change', async () => {
    const opening = dialer.openAnother(peer)
    await world.pass(2_500)
    expect(world.dials.map(({ at }) => at)).toEqual([0, 1_000, 2_000])
    const connection = world.dials[2].connect()
    expect(await opening).toBe(connection)
    await world.pass(10_000)
    expect(world.dials.map(({ signal }) => signal.aborted)).toEqual([true, true, false])
  })

  it('is not dialled again during a handshake, and no longer than any other peer', async () => {
    const failing = dialer.openAnother(peer).catch((error: unknown) => error)
    await world.pass(5_000)
    expect([await failing, world.dials.length]).toEqual([expect.any(UnavailableError), 5])
    void dialer.openAnother(peer).catch(() => {})
    await world.pass(500)
    world.dials[5].answer()
    await world.pass(4_000)
    expect(world.dials).toHaveLength(6)
  })
})

describe('a peer with several addresses', () => {
  it('is dialled at its relay and its unsigned address, however many private ones it has signed', async () => {
    world.store(peer, [...Array.from({ length: 40 }, (_, i) => `/ip4/172.17.${i}.1/tcp/1`), CIRCUIT], [PUBLIC])
    void open()
    await world.pass(2_000)
    expect(world.tried()).toHaveLength(26)
    expect(world.tried().slice(-2)).toEqual([PUBLIC, CIRCUIT])
  })

  it('is dialled at signed addresses, then at others, then through relays, without waiting for silent ones', async () => {
    world.store(peer, [CIRCUIT, LOOPBACK, PRIVATE], [PUBLIC])
    const opening = open()
    await world.pass(750)
    expect(world.dials.map(({ address, at }) => [address, at])).toEqual([[PRIVATE, 0], [LOOPBACK, 250], [PUBLIC, 500], [CIRCUIT, 750]])
    expect(world.dials[3].connect()).toBe(await opening)
    await world.pass()
    expect(world.dials.map(({ signal }) => signal.aborted)).toEqual([true, true, true, false])
  })

  it('is dialled at all of twenty addresses within a second', async () => {
    world.store(peer, Array.from({ length: 20 }, (_, i) => `/ip4/172.17.${i}.1/tcp/4001`))
    void open()
    await world.pass(1_000)
    expect(world.dials).toHaveLength(20)
  })

  it('is dialled at the next address as soon as one refuses, but not while a handshake is under way', async () => {
    world.store(peer, [PUBLIC, PRIVATE, LOOPBACK])
    void open()
    await world.pass()
    world.dials[0].refuse()
    await world.pass()
    world.dials[1].answer()
    await world.pass(950)
    expect(world.tried()).toEqual([PUBLIC, PRIVATE])
    await world.pass(50)
    expect(world.tried()).toEqual([PUBLIC, PRIVATE, LOOPBACK])
  })

  it('is dialled at once at an address that arrives during the dial, and once for all callers', async () => {
    world.store(peer, [PRIVATE])
    const openings = [open(), open()]
    await world.pass(50)
    world.store(peer, [PRIVATE, PUBLIC])
    await world.pass()
    expect(world.tried()).toEqual([PRIVATE, PUBLIC])
    const connection = world.dials[1].connect()
    expect(await Promise.all(openings)).toEqual([connection, connection])
  })

  it('is not dialled where this node listens, nor where the gater forbids it', async () => {
    world.listening.push(multiaddr(PRIVATE))
    world.gater.denyDialMultiaddr = address => address.toString().startsWith(PUBLIC)
    world.store(peer, [PUBLIC, PRIVATE])
    expect(await open()).toBeInstanceOf(UnavailableError)
    expect(dialer.lastFailure(peer.toString())?.reason).toBe(`${PUBLIC}: the connection gater denies it; ${PRIVATE}: this node listens there`)
    world.gater.denyDialPeer = () => true
    expect(await open({ addresses: [multiaddr(LOOPBACK)] })).toBeInstanceOf(UnavailableError)
    expect(world.dials).toEqual([])
  })
})

it('a connection from the peer ends the dial, but not a handshake that the peer may have finished', async () => {
  world.store(peer, [PUBLIC, PRIVATE])
  const opening = open()
  await world.pass(250)
  world.dials[1].answer()
  expect(world.connect(peer, PUBLIC)).toBe(await opening)
  await world.pass()
  expect(world.dials.map(({ signal }) => signal.aborted)).toEqual([true, false])
})

it('a handshake that ends with the stop leaves no open connection', async () => {
  world.store(peer, [PUBLIC])
  const opening = open()
  await world.pass()
  world.dials[0].answer()
  world.connect(peer, PRIVATE)
  await opening
  const late = world.dials[0].connect()
  dialer.stop()
  await world.pass()
  expect(late.status).toBe('aborted')
})

it('the stop ends a handshake that has outlasted its dial', async () => {
  world.store(peer, [PUBLIC])
  const opening = open()
  await world.pass()
  world.dials[0].answer()
  world.connect(peer, PRIVATE)
  await opening
  await world.pass()
  expect(world.dials[0].signal.aborted).toBe(false)
  dialer.stop()
  expect(world.dials[0].signal.aborted).toBe(true)
})

it('a dial of another service gets a head start', async () => {
  world.queued.push(peer)
  world.store(peer, [PUBLIC])
  void open()
  await world.pass(250)
  expect(world.dials.map(({ at }) => at)).toEqual([250])
})

it('a direct connection is chosen before a newer relayed one', async () => {
  const direct = world.connect(peer, PUBLIC)
  await world.pass(50)
  world.connect(peer, CIRCUIT)
  expect(await open()).toBe(direct)
})

it('a connection that its relay limits is closed, and is no success', async () => {
  world.store(peer, [CIRCUIT])
  const opening = open()
  await world.pass()
  const limited = world.dials[0].connect({ seconds: 120 })
  expect(String(await opening)).toContain('the relay limits')
  expect(limited.status).toBe('closed')
})

it('the last failure names the addresses and the reasons, until the peer connects', async () => {
  world.store(peer, [PUBLIC, PRIVATE])
  const opening = open()
  await world.pass(250)
  world.dials[1].refuse()
  await world.pass(5_000)
  expect(await opening).toBeInstanceOf(UnavailableError)
  expect(dialer.lastFailure(peer.toString()))
    .toEqual({ addresses: [PUBLIC, PRIVATE], reason: `${PUBLIC}: no answer within 5000 ms; ${PRIVATE}: refused`, isTaken: false, wasAccepted: false })
  world.connect(peer, PUBLIC)
  expect(dialer.lastFailure(peer.toString())).toBeUndefined()
})

it('a dial ends when its last caller gives up, or when the node stops', async () => {
  world.store(peer, [PUBLIC])
  const callers = [new AbortController(), new AbortController()]
  const openings = callers.map(async ({ signal }) => await open({ signal }))
  await world.pass()
  callers[0].abort(new Error('enough'))
  expect(await openings[0]).toEqual(new Error('enough'))
  await world.pass()
  expect(world.dials[0].signal.aborted).toBe(false)
  callers[1].abort()
  await world.pass()
  expect(world.dials[0].signal.aborted).toBe(true)
  const last = open()
  await world.pass()
  dialer.stop()
  expect(await last).toBeInstanceOf(ClosedError)
  await world.pass()
  expect(world.dials[1].signal.aborted).toBe(true)
})

describe('an address at which another peer answers', () => {
  const OTHER_PEER = Object.assign(new Error('Unexpected Peer'), { name: 'EncryptionFailedError' })

  /** Dials each second, as a link might. Returns the seconds at which the address was really tried. */
  async function dialFor (seconds: number, error: Error): Promise<number[]> {
    const before = world.dials.length
    for (let second = 0; second < seconds; second++) {
      const opening = open()
      await world.pass()
      world.dials.at(-1)?.refuse(error)
      expect(String(await opening)).toContain(`${PUBLIC}: ${error.message}`)
      await world.pass(1_000)
    }
    return world.dials.slice(before).map(({ at }) => at / 1_000)
  }

  beforeEach(() => { world.store(peer, [PUBLIC]) })

  it('is tried more and more rarely, but at least once in a minute', async () => {
    expect(await dialFor(200, OTHER_PEER)).toEqual([0, 5, 15, 35, 75, 135, 195])
  })

  it('is tried again for a founding, but at most once in five seconds', async () => {
    await dialFor(40, OTHER_PEER)
    dialer.recheck(peer.toString())
    expect(await dialFor(1, OTHER_PEER)).toEqual([40])
    dialer.recheck(peer.toString())
    expect(await dialFor(5, OTHER_PEER)).toEqual([45])
  })

  it.each([[OTHER_PEER, true], [new Error('refused'), false]])('makes the peer look replaced only if all its addresses are taken (%s)', async (error, isTaken) => {
    world.listening.push(multiaddr(PRIVATE))
    world.store(peer, [PUBLIC, PRIVATE])
    await dialFor(1, error)
    expect(dialer.lastFailure(peer.toString())?.isTaken).toBe(isTaken)
  })

  it('is no sign that the peer returns, unlike an address that has refused before and accepts now', async () => {
    const states: boolean[] = []
    for (const error of [new Error('refused'), new Error('no handshake'), new Error('no handshake'), OTHER_PEER]) {
      const opening = open()
      await world.pass()
      if (error.message !== 'refused') world.dials.at(-1)?.answer()
      states.push(dialer.isReturning(peer.toString()))
      world.dials.at(-1)?.refuse(error)
      await opening
    }
    expect(states).toEqual([false, true, false, false])
  })

  it('is the only kind that pauses', async () => {
    expect(await dialFor(3, Object.assign(new Error('read ECONNRESET'), { name: 'EncryptionFailedError' }))).toEqual([0, 1, 2])
  })

  it('does not hold up a new address of the peer, a dial of the other peer, or a dial back', async () => {
    await dialFor(1, OTHER_PEER)
    world.store(peer, [PUBLIC, PRIVATE])
    world.store(relay, [PUBLIC])
    void open()
    await world.pass()
    for (const dial of [dialer.openConnection(relay), dialer.dialBack(peer, [multiaddr(PUBLIC)])]) dial.catch(() => {})
    await world.pass()
    expect(world.tried()).toEqual([PUBLIC, PRIVATE, PUBLIC, PUBLIC])
  })

  it('is tried at once after the peer has been connected', async () => {
    await dialFor(1, OTHER_PEER)
    await world.connect(peer, PUBLIC).close()
    expect(await dialFor(1, OTHER_PEER)).toEqual([1])
  })
})

describe('a peer without an address', () => {
  it('is dialled as soon as somebody has named its address, although the DHT still searches for it', async () => {
    const opening = open()
    await world.pass(250)
    expect(world.searches).toHaveLength(1)
    world.store(peer, [PUBLIC])
    await world.pass()
    world.dials[0].refuse()
    expect(String(await opening)).toContain(`${PUBLIC}: refused`)
  })

  it('is not searched if its address arrives a moment later', async () => {
    const opening = open()
    await world.pass(100)
    world.store(peer, [PUBLIC])
    await world.pass(1_000)
    expect(world.dials[0].connect()).toBe(await opening)
    expect(world.searches).toEqual([])
  })

  it('is dialled after the DHT has found its address', async () => {
    const opening = open()
    await world.pass(250)
    world.searches[0].resolve({ multiaddrs: [multiaddr(PUBLIC)] })
    await world.pass()
    expect(world.dials[0].connect()).toBe(await opening)
  })

  it('is not dialled if the DHT finds none', async () => {
    const opening = open()
    await world.pass(250)
    world.searches[0].reject(new Error('not found'))
    expect(await opening).toBeInstanceOf(UnavailableError)
    expect(dialer.lastFailure(peer.toString())).toEqual({ addresses: [], reason: 'no address is known, and the DHT has none: not found', isTaken: false, wasAccepted: false })
  })
})

describe('the address that has worked', () => {
  const bridges = Array.from({ length: 30 }, (_, i) => `/ip4/172.${16 + i % 16}.${i}.1/tcp/4001`)

  it('is tried first, also if it is beyond those that a dial takes', async () => {
    world.store(peer, [...bridges, PRIVATE])
    dialer.working.set(peer.toString(), multiaddr(PRIVATE))
    void open()
    await world.pass(1_000)
    expect(world.tried().slice(0, 2)).toEqual([PRIVATE, bridges[0]])
  })

  it('is that of the last dial', async () => {
    world.store(peer, [PUBLIC, PRIVATE])
    const opening = open()
    await world.pass(1_000)
    world.dials[1].connect()
    await opening
    await world.pass()
    expect(String(dialer.working.of(peer.toString()))).toBe(PRIVATE)
  })

  it('is the announced one from which the peer has dialled, and never one at a relay', () => {
    const dialFrom = (address: string): string => {
      dialer.working.setInbound(peer.toString(), multiaddr(address), [CIRCUIT, ...bridges, PRIVATE].map(each => multiaddr(each)))
      return String(dialer.working.of(peer.toString()))
    }
    expect([CIRCUIT, '/ip4/11.0.0.9/tcp/50000', '/ip4/192.168.1.2/tcp/50000'].map(dialFrom)).toEqual(['undefined', 'undefined', PRIVATE])
  })
})
