import { beforeEach, expect, it } from 'vitest'
import { DirectPaths } from '../../../src/mesh/peers/direct-paths.js'
import { PeerDialer } from '../../../src/mesh/peers/peer-dialer.js'
import { watchProgramStreams } from '../../../src/mesh/peers/program-streams.js'
import { DialWorld, newPeer } from '../support/dial-world.js'
import type { Log } from '../../../src/base/log.js'
import type { Connection, StreamMiddleware } from '@libp2p/interface'

const [self, peer, relay, otherRelay] = await Promise.all([newPeer(), newPeer(), newPeer(), newPeer()])
const DIRECT = '/ip4/192.168.1.2/tcp/4001'
const [CIRCUIT, OTHER_CIRCUIT] = [relay, otherRelay].map(id => `/ip4/198.51.100.9/tcp/4001/p2p/${id.toString()}/p2p-circuit`)
const LANE = { protocol: '/raft/v1/transport' }

let world: DialWorld
let dialer: PeerDialer
let paths: DirectPaths
let left: Connection[]

beforeEach(() => {
  world = new DialWorld(self)
  const { components, clock } = world
  dialer = new PeerDialer(components, clock)
  left = []
  paths = new DirectPaths({ components, dialer, clock, random: () => 1, log: (() => {}) as unknown as Log, leave: old => { left.push(old) } })
  paths.start()
  world.store(peer, [DIRECT, CIRCUIT, OTHER_CIRCUIT])
})

it('a relayed peer is dialled directly with growing pauses, and that is no failure to reach it', async () => {
  world.connect(peer, CIRCUIT, { streams: [LANE] })
  await world.pass(1_000_000)
  expect(world.dials.map(({ at }) => at / 1_000)).toEqual([10, 30, 70, 150, 310, 610, 910])
  expect(new Set(world.tried())).toEqual(new Set([DIRECT]))
  expect(dialer.lastFailure(peer.toString())).toBeUndefined()
  paths.stop()
  expect(world.clock.pending).toBe(0)
})

it('a relayed peer is dialled soon after it has a new direct address', async () => {
  world.connect(peer, CIRCUIT, { streams: [LANE] })
  world.store(peer, [DIRECT, CIRCUIT])
  await world.pass(2_000)
  expect(world.dials).toEqual([])
  world.store(peer, ['/ip4/10.0.0.2/tcp/4001', CIRCUIT])
  await world.pass(1_000)
  expect(world.tried()).toEqual(['/ip4/10.0.0.2/tcp/4001'])
})

it('a relayed connection takes no new requests once there is a direct one, and is closed after its last stream', async () => {
  const relayed = world.connect(peer, CIRCUIT, { streams: [LANE] })
  await world.pass(10_000)
  const direct = world.dials[0].connect()
  direct.streams.push(LANE as never)
  expect(left).toEqual([relayed])
  await world.pass(10_000)
  expect(relayed.status).toBe('open')
  relayed.streams.pop()
  await world.pass(60_000)
  expect([relayed.status, direct.status, world.dials.length, world.clock.pending]).toEqual(['closed', 'open', 1, 0])
})

it('a relayed connection stays for as long as the program opens short streams on it', async () => {
  let watch: StreamMiddleware | undefined
  watchProgramStreams({ use: (middleware: StreamMiddleware) => { watch = middleware } } as never, world.clock)
  const relayed = world.connect(peer, CIRCUIT)
  world.connect(peer, DIRECT, { streams: [LANE] })
  const stream = async (protocol: string): Promise<void> => {
    await watch?.(Object.assign(new EventTarget(), { protocol }) as never, relayed, () => {})
    await world.pass(60_000)
  }
  for (let i = 0; i < 10; i++) await stream('/shop/chat/1.0.0')
  expect(relayed.status).toBe('open')
  for (let i = 0; i < 6; i++) await stream('/ipfs/ping/1.0.0')
  expect(relayed.status).toBe('closed')
})

it('direct connections cost no timer, and the relayed ones of other services are left alone', async () => {
  world.connect(relay, DIRECT, { streams: [LANE] })
  expect(world.clock.pending).toBe(0)
  const foreign = [world.connect(peer, CIRCUIT), world.connect(peer, OTHER_CIRCUIT)]
  await world.pass(60_000)
  expect([world.dials, foreign.map(({ status }) => status)]).toEqual([[], ['open', 'open']])
})

it('a second connection to a silent peer tries the other relay before the present one', async () => {
  world.connect(peer, CIRCUIT)
  const opening = dialer.openAnother(peer)
  await world.pass(500)
  expect(world.tried()).toEqual([DIRECT, OTHER_CIRCUIT, CIRCUIT])
  expect(world.dials[1].connect()).toBe(await opening)
})

it('requests leave a silent relay once another path works, and its connection stays open', async () => {
  const silent = world.connect(peer, CIRCUIT, { streams: [LANE] })
  paths.bypass(otherRelay)
  await world.pass(500)
  expect(world.dials).toEqual([])
  paths.bypass(relay)
  await world.pass(500)
  expect(left).toEqual([])
  const other = world.dials[world.tried().indexOf(OTHER_CIRCUIT)].connect()
  await world.pass()
  expect([left, silent.status]).toEqual([[silent], 'open'])
  expect(await dialer.openConnection(peer)).toBe(other)
  paths.bypass(relay)
  await world.pass(500)
  expect(world.dials).toHaveLength(3)
})

it('requests leave the older connections through a relay when one of them is aborted', async () => {
  const connect = async (address: string): Promise<Connection> => {
    await world.pass(1)
    return world.connect(peer, address, { streams: [LANE] })
  }
  const [idle, ofLanes, ofRequests] = [await connect(CIRCUIT), await connect(CIRCUIT), await connect(CIRCUIT)]
  await connect(OTHER_CIRCUIT)
  await connect(CIRCUIT)
  await idle.close()
  expect(left).toEqual([])
  ofLanes.abort(new Error('the relay is silent'))
  expect([left, ofRequests.status]).toEqual([[ofRequests], 'open'])
})
