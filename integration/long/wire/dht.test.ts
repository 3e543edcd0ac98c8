import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { kadDHT, passthroughMapper } from '@libp2p/kad-dht'
import { afterEach, expect, it } from 'vitest'
import { rendezvousCids } from '../../../src/formation/index.js'
import { createNode } from '../../../src/index.js'
import type { CreateNodeOptions, RaftNode } from '../../../src/index.js'
import type { Kad } from '../../../src/mesh/libp2p/kad.js'
import type { KadDHT } from '@libp2p/kad-dht'

const NS = '/raft/orders'
const [cid] = rendezvousCids(NS)
const soon = (): { signal: AbortSignal } => ({ signal: AbortSignal.timeout(60_000) })

const nodes: RaftNode[] = []
let directory: string | undefined
afterEach(async () => {
  await Promise.all(nodes.splice(0).map(async node => { await node.stop() }))
  if (directory !== undefined) await rm(directory, { recursive: true, force: true })
})

async function start (hub?: RaftNode, options: CreateNodeOptions = {}): Promise<RaftNode> {
  const node = await createNode({ listen: ['/ip4/127.0.0.1/tcp/0'], bootstrap: hub?.addresses() ?? [], ...options })
  nodes.push(node)
  return node
}

/** Returns the providers that `hub` names in its response to `asker`. Undefined if it does not respond. */
async function providersAt (hub: RaftNode, asker: RaftNode, key = cid): Promise<string[] | undefined> {
  for await (const event of (asker.libp2p.services['dht'] as KadDHT).findProviders(key, soon())) {
    if (event.name === 'PEER_RESPONSE' && event.from.equals(hub.peerId)) return event.providers.map(({ id }) => id.toString())
  }
  return undefined
}

it('a group that is founded by force is announced at once, unless it does not use the DHT', async () => {
  directory = await mkdtemp(join(tmpdir(), 'raftmesh-dht-'))
  const hub = await start()
  const [founder, asker] = [await start(hub, { dataDir: directory }), await start(hub, { listen: [] })]
  await (await founder.join('/raft/unlisted', { bootstrap: { mode: 'force' }, useDht: false })).waitForLeader()
  await founder.join(NS, { bootstrap: { mode: 'force' } })
  // The regular announcements begin after 15 s at the earliest.
  await expect.poll(async () => await providersAt(hub, asker), { timeout: 14_000 }).toEqual([founder.peerId.toString()])
  expect(await providersAt(hub, asker, rendezvousCids('/raft/unlisted')[0])).toEqual([])
})

it.each([
  ['the DHT of createNode', {}],
  ['a DHT of the program', { libp2p: { services: { dht: kadDHT({ protocol: '/raft/kad/1.0.0', clientMode: false, peerInfoMapper: passthroughMapper }) } } }]
])('a provider that died seven hours ago does not hide the living ones, in %s', async (_, options) => {
  const hub = await start(undefined, options as CreateNodeOptions)
  // A node that does not listen stays out of the routing table. The hub would otherwise dial it again, which renews its peer record.
  const dead = await start(hub, { listen: [], announce: [hub.addresses()[0].decapsulate('/p2p/' + hub.peerId.toString())] })
  await dead.libp2p.contentRouting.provide(cid, soon())
  const asker = await start(hub, { listen: [] })
  await expect.poll(async () => await providersAt(hub, asker), { timeout: 60_000 }).toEqual([dead.peerId.toString()])
  await Promise.all([dead.stop(), asker.stop()])
  await expect.poll(() => hub.libp2p.getConnections(), { timeout: 60_000 }).toEqual([])

  // The peer store does this after seven hours.
  await hub.libp2p.peerStore.delete(dead.peerId)
  const living = await start(hub)
  await living.libp2p.contentRouting.provide(cid, soon())
  const later = await start(hub, { listen: [] })
  await expect.poll(async () => await providersAt(hub, later), { timeout: 20_000 }).toEqual([living.peerId.toString()])
})

it('a peer that leaves the table keeps the tag of kad-dht only while a second DHT has it', async () => {
  const second = kadDHT({ protocol: '/shop/kad/1.0.0', datastorePrefix: '/shop', clientMode: false, peerInfoMapper: passthroughMapper })
  const options = { libp2p: { services: { second } } } as unknown as CreateNodeOptions
  const hub = await start(undefined, options)
  const peers = [await start(hub, options), await start(hub)]
  const tables = ['dht', 'second'].map(name => (hub.libp2p.services[name] as Kad).routingTable)
  await expect.poll(() => tables.map(({ size }) => size), { timeout: 60_000 }).toEqual([2, 1])
  const untagged = new Set<string>()
  hub.libp2p.addEventListener('peer:update', ({ detail: { peer, previous } }) => {
    if (previous?.tags.has('kad-peer') === true && !peer.tags.has('kad-peer')) untagged.add(peer.id.toString())
  })
  for (const { peerId } of peers) await tables[0].remove(peerId)
  expect([...untagged]).toEqual([peers[1].peerId.toString()])
})
