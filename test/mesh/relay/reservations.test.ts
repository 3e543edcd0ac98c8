import { defaultLogger } from '@libp2p/logger'
import { pbStream, streamPair } from '@libp2p/utils'
import { expect, it, onTestFinished } from 'vitest'
import { DialWorld, newPeer } from '../support/dial-world.js'
import { HOP_PROTOCOL } from '../../../src/mesh/relay/circuit.js'
import { HopMessage, Status } from '../../../src/mesh/relay/pb/circuit.js'
import { Reservations } from '../../../src/mesh/relay/reservations.js'
import type { Connection, PeerId, Stream } from '@libp2p/interface'

const [self, bootstrap] = [await newPeer(), await newPeer()]

/** Returns a stream to a relay that grants the reservation. */
async function newStream (): Promise<Stream> {
  const [near, far] = await streamPair({ delay: 0 })
  const messages = pbStream(far).pb(HopMessage)
  const reservation = { expire: 0n, addrs: [] }
  void messages.read().then(async () => { await messages.write({ type: HopMessage.Type.STATUS, status: Status.OK, reservation }) })
  return near
}

/** Returns a node's reservations, and a function that lets a relay connect to it. */
function hiddenNode (): { reservations: Reservations, meet: (relay: PeerId) => Promise<Connection> } {
  const world = new DialWorld(self)
  const components = { ...world.components, addressManager: { getAddresses: () => [] }, peerStore: { get: async () => undefined, patch: async () => {} } }
  const context = { components, clock: world.clock, log: defaultLogger().forComponent('test'), signal: new AbortController().signal }
  const open = async (relay: PeerId): Promise<Connection> => {
    return world.connections.find(({ remotePeer }) => remotePeer.equals(relay)) ?? await Promise.reject(new Error('it is gone'))
  }
  const reservations = new Reservations(context as never, { open, keep: () => {} } as never, { load: async () => {} } as never, {
    onChange: () => {}, isBootstrap: peer => peer === bootstrap.toString()
  })
  onTestFinished(async () => { await reservations.stop() })
  const meet = async (peerId: PeerId): Promise<Connection> => {
    const connection = world.connect(peerId, '/ip4/127.0.0.1/tcp/1', { id: peerId.toString(), direction: 'outbound', newStream })
    world.events.safeDispatchEvent('peer:identify', { detail: { peerId, protocols: [HOP_PROTOCOL] } })
    await expect.poll(() => reservations.reservedRelays, { interval: 2 }).toContain(peerId.toString())
    return connection
  }
  return { reservations, meet }
}

it('a bootstrap node that is a relay gets a place although three other relays came first', async () => {
  const { reservations, meet } = hiddenNode()
  for (let i = 0; i < 3; i++) await meet(await newPeer())
  await meet(bootstrap)
  expect([reservations.reservedRelays.length, reservations.addresses.length]).toEqual([3, 3])
  expect(reservations.addresses.join()).toContain(bootstrap.toString())
})

it('relays that came and went do not keep out a new one', async () => {
  const { reservations, meet } = hiddenNode()
  for (let i = 0; i < 16; i++) await (await meet(await newPeer())).close()
  await meet(bootstrap)
  expect(String(reservations.addresses[0])).toContain(bootstrap.toString())
})
