/** A namespace without a key and an admission serves only its machine. The other machines here are in a network in memory. */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { noise } from '@chainsafe/libp2p-noise'
import { yamux } from '@chainsafe/libp2p-yamux'
import { identify } from '@libp2p/identify'
import { createLibp2p } from 'libp2p'
import { describe, expect, it, onTestFinished } from 'vitest'
import { createNode, EncryptionKeyError, generateEncryptionKey, InvalidArgumentError, raft } from '../../src/index.js'
import { KINDS } from '../../test/docs/either-kind.js'
import { ALONE, keepingWarnings, Nodes, WAIT } from '../kinds/kinds.js'
import { runCli } from '../support/cli-process.js'
import { memoryTransport } from '../support/mesh/memory-transport.js'
import { listenOn } from '../support/mesh/mesh-node.js'
import { MemoryNetwork } from '../support/mesh/network.js'
import type { CreateNodeOptions, RaftNode } from '../../src/index.js'

const [NS, OTHER, POOL] = ['/raft/orders', '/raft/other', '/raft/tenants']
const OPEN = { admission: 'open' } as const
const JOIN = { bootstrap: { mode: 'join', timeout: 300 } } as const
const ONLY_HERE = /serves only that peer's machine/
const encryptionKey = generateEncryptionKey()

/** Machines of one network. A node with `listen: []` only dials, so its options do not reach beyond its machine. */
async function machines (): Promise<{ directory: string, start: (name: string, options?: CreateNodeOptions) => Promise<RaftNode> }> {
  const [nodes, network] = [await Nodes.create(), new MemoryNetwork()]
  onTestFinished(nodes[Symbol.asyncDispose].bind(nodes))
  const start = async (name: string, options: CreateNodeOptions = {}): Promise<RaftNode> => {
    const host = network.addHost()
    const libp2p = { transports: [memoryTransport(host)] }
    const node = await createNode({ dataDir: join(nodes.directory, name), listen: listenOn(host), libp2p, ...options })
    onTestFinished(async () => { await node.stop() })
    return node
  }
  return { directory: nodes.directory, start }
}

describe('options that reach further', () => {
  // The node is alone, and listens on loopback. So nobody hears of this address.
  const announce = ['/ip4/192.0.2.1/tcp/4001']

  it.each(KINDS)('are refused by join and pool of %s, unless there is a key or an admission', async kind => {
    await using nodes = await Nodes.create()
    const node = await nodes.add(kind, 'a', { announce })
    await expect(node.join(NS, ALONE)).rejects.toThrow(InvalidArgumentError)
    await expect(node.join(NS)).rejects.toThrow(/announces .*an encryptionKey.* admission: 'open'.*rolling upgrade.*all nodes together/)
    await expect(node.pool(POOL, { namespaces: { encryptionKey } })).rejects.toThrow("set directory.admission: 'open'")
    for (const [i, options] of [OPEN, { encryptionKey }, { admission: () => true }].entries()) {
      await (await node.join(`${NS}${i}`, { ...ALONE, ...options })).set('a', 'b')
    }
    const pool = await node.pool(POOL, { replicas: 1, directory: { ...ALONE, ...OPEN } })
    await (await pool.open('acme')).set('a', 'b')
  })

  it('include listen and bootstrap', async () => {
    const { start } = await machines()
    const server = await start('server')
    await expect(server.join(NS)).rejects.toThrow('this node listens on /ip4/10.')
    await expect((await start('dialer', { listen: [], bootstrap: server.addresses() })).join(NS)).rejects.toThrow('this node connects to')
  })

  it.each([
    [['-n', NS, '--announce', ...announce], /--key-file.*--admission open.*needs that admission for a rolling upgrade/],
    [['--pool', POOL, '--announce', ...announce], /--key-file.*--admission open/],
    [['-n', NS, '--admission', 'open', '--mdns'], /--mdns .*add --listen/]
  ])('are refused by raftmesh start before it makes its directory: %j', async (args, message) => {
    await using nodes = await Nodes.create()
    const dataDir = join(nodes.directory, 'data')
    expect(await runCli(['start', '--data', dataDir, ...args])).toMatchObject({ code: 2, err: expect.stringMatching(message) })
    expect(existsSync(dataDir)).toBe(false)
  })
})

describe('a connection that the node has dialed', () => {
  it('serves no client and no new member, but the namespaces that are open', async () => {
    const { start } = await machines()
    const [stranger, home] = [await start('stranger'), await start('home', { listen: [] })]
    const cluster = await home.join(NS, ALONE)
    await cluster.set('a', 'b')
    await (await home.join(OTHER, { ...ALONE, ...OPEN })).set('a', 'b')
    await home.libp2p.dial(stranger.addresses())
    const peers = [home.peerId]
    expect(await stranger.client(OTHER, { peers }).getText('a')).toBe('b')
    await expect(stranger.client(NS, { peers }).set('a', 'c')).rejects.toThrow(ONLY_HERE)
    // `join` itself does not wait for a node that is none of its bootstrap nodes.
    const joining = async (): Promise<void> => { await (await stranger.join(NS, { ...JOIN, ...OPEN })).ready() }
    await expect(joining()).rejects.toThrow(EncryptionKeyError)
    expect([await cluster.getText('a'), cluster.members().length]).toEqual(['b', 1])
  })

  it('does not lead the node into a group elsewhere', async () => {
    const { start } = await machines()
    const warnings: string[] = []
    const [stranger, home] = [await start('stranger'), await start('home', { listen: [], logger: keepingWarnings(warnings) })]
    await home.libp2p.dial(stranger.addresses())
    const theirs = await stranger.join(NS, { ...ALONE, ...OPEN })
    await theirs.set('a', 'theirs')
    const ours = await home.join(NS, { bootstrap: { timeout: 300 } })
    await ours.set('a', 'ours')
    expect(ours.clusterId).not.toBe(theirs.clusterId)
    expect(await theirs.getText('a')).toBe('theirs')
    await home.libp2p.hangUp(stranger.peerId)
    await home.libp2p.dial(stranger.addresses())
    await expect.poll(() => warnings.join(), WAIT).toMatch(ONLY_HERE)
  })

  it.each([['without', {}], ['with', OPEN]])('treats the namespaces of a pool as their directory %s an admission', async (_, admission) => {
    const { start } = await machines()
    const [stranger, home] = [await start('stranger'), await start('home', { listen: [] })]
    const pool = await home.pool(POOL, { replicas: 1, directory: { ...ALONE, ...admission } })
    await (await pool.open('acme')).set('a', 'b')
    await home.libp2p.dial(stranger.addresses())
    for (const namespace of [POOL, `${POOL}/acme`]) {
      const reading = expect(stranger.client(namespace, { peers: [home.peerId] }).get('absent'))
      await (admission === OPEN ? reading.resolves.toBeUndefined() : reading.rejects.toThrow(ONLY_HERE))
    }
  })

  it('is checked on a libp2p node of the program, too', async () => {
    const [nodes, network] = [await Nodes.create(), new MemoryNetwork()]
    onTestFinished(nodes[Symbol.asyncDispose].bind(nodes))
    const [stranger, home] = await Promise.all([true, false].map(async listens => {
      const host = network.addHost()
      const node = await createLibp2p({
        addresses: { listen: listens ? listenOn(host) : [] }, transports: [memoryTransport(host, true)],
        connectionEncrypters: [noise()], streamMuxers: [yamux()],
        services: { identify: identify(), raft: raft({ dataDir: join(nodes.directory, host.ip), logger: keepingWarnings([]) }) }
      })
      onTestFinished(async () => { await node.stop() })
      return node
    }))
    await expect(stranger.services.raft.join(NS)).rejects.toThrow('this node listens on')
    await (await home.services.raft.join(NS, ALONE)).set('a', 'b')
    await home.dial(stranger.getMultiaddrs())
    await expect(stranger.services.raft.client(NS, { peers: [home.peerId] }).get('a')).rejects.toThrow(ONLY_HERE)
  })
})

it('a connection through a relay on this machine is remote', async () => {
  await using nodes = await Nodes.create()
  const relay = await nodes.add('createNode', 'relay', { relay: { encryptionKey } })
  const home = await nodes.add('createNode', 'home', { listen: [] })
  await (await home.join(OTHER, { ...ALONE, encryptionKey })).set('a', 'b')
  await (await home.join(NS, ALONE)).set('a', 'b')
  await expect.poll(() => home.addresses().length, WAIT).toBeGreaterThan(0)
  await using stranger = await createNode({ bootstrap: relay.addresses() })
  const peers = home.addresses()
  expect(await stranger.client(OTHER, { peers, encryptionKey }).getText('a')).toBe('b')
  await expect(stranger.client(NS, { peers }).get('a')).rejects.toThrow(ONLY_HERE)
})

it('an admission function without a key also decides about clients on other machines', async () => {
  const { start } = await machines()
  const member = await start('member')
  const [friend, stranger, joiner] = await Promise.all(['friend', 'stranger', 'joiner'].map(async name => await start(name, { bootstrap: member.addresses() })))
  const admission = async ({ peer }: { peer: string }): Promise<boolean> => peer !== stranger.peerId.toString()
  const cluster = await member.join(NS, { ...ALONE, admission })
  await cluster.set('secret', 'tea')

  await expect(stranger.client(NS).get('secret')).rejects.toMatchObject({ name: 'NotAuthorizedError' })
  await expect(stranger.client(NS).set('secret', 'coffee')).rejects.toMatchObject({ name: 'NotAuthorizedError' })
  await friend.client(NS).set('by friend', 'x')
  await (await joiner.join(NS, { ...JOIN, admission })).set('by joiner', 'x')
  await cluster.setRole(stranger.peerId, 'read', { prefix: 'by ' })
  expect(await stranger.client(NS).keys({ prefix: 'by ' })).toEqual(['by friend', 'by joiner'])
  expect(await cluster.getText('secret')).toBe('tea')
})
