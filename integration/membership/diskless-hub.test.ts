import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { noise } from '@chainsafe/libp2p-noise'
import { yamux } from '@chainsafe/libp2p-yamux'
import { identify } from '@libp2p/identify'
import { tcp } from '@libp2p/tcp'
import { createLibp2p } from 'libp2p'
import { describe, expect, it, onTestFinished } from 'vitest'
import { createNode, raft, UnavailableError, UnknownNamespaceError } from '../../src/index.js'
import { resolveKeyRing } from '../../src/api/options.js'
import { startNode } from '../../src/create-node.js'
import { rendezvousDigests } from '../../src/formation/index.js'
import { nodeRequest } from '../../src/requests/protocol/requests.js'
import { COMMAND_PROTOCOL, TRANSPORT_PROTOCOL } from '../../src/wire/index.js'
import { runCli } from '../support/cli-process.js'
import { LocalNodes } from '../support/local-nodes.js'
import { keyOption } from '../../src/api/protections.js'
import type { InProcessNode } from '../../src/create-node.js'
import type { Cluster, CreateNodeOptions, RaftNode } from '../../src/index.js'
import type { Request, Response } from '../../src/wire/index.js'
import type { PeerId } from '@libp2p/interface'

const NAMESPACE = '/raft/t'
const KEY = 'ab'.repeat(32)
const TOKEN = 'an-operator-token-that-is-long-enough'
const listen = ['/ip4/127.0.0.1/tcp/0']

/** Options of a node that can dial only its hub, as if all nodes were behind home routers. */
const behind = (hub: RaftNode): CreateNodeOptions => ({
  bootstrap: hub.addresses(), libp2p: { connectionGater: { denyDialPeer: peer => !peer.equals(hub.peerId) } }
})

async function ask (from: InProcessNode, hub: RaftNode, body: Partial<Request>): Promise<Response> {
  await from.libp2p.dial(hub.addresses())
  return await from.raft.parts.node.port.request(hub.peerId, { ...nodeRequest(60_000, {}), ...body }, { timeoutMs: 60_000 })
}

/** Resolves with the phase `founded`, or with the first detail that says that the peer cannot be reached. */
async function outcome (cluster: Cluster, peer: PeerId): Promise<string> {
  return await new Promise(resolve => {
    cluster.addEventListener('formation', ({ detail: { phase, detail = '' } }) => {
      if (phase === 'founded') resolve(phase)
      else if (detail.includes('cannot reach') && detail.includes(peer.toString())) resolve(detail)
    })
  })
}

describe.concurrent('a node that listens, and has no data directory', () => {
  it.for([['without', undefined], ['with', KEY]])('is a witness of a peer that cannot be dialled, %s a key', async ([, encryptionKey], { expect }) => {
    await using hub = await createNode({ listen })
    await using nodes = await LocalNodes.start([])
    const [first, second] = [await nodes.add('first', behind(hub)), await nodes.add('second', behind(hub))]
    await second.join(NAMESPACE, { ...keyOption(encryptionKey), bootstrap: { mode: 'join' } })
    await using visitor = await startNode({})
    const findHosts = { places: rendezvousDigests(NAMESPACE, resolveKeyRing(encryptionKey)) }
    await expect.poll(async () => (await ask(visitor, hub, { findHosts })).hosts?.peers, { timeout: 60_000 }).toHaveLength(1)
    const cluster = await first.join(NAMESPACE, { ...keyOption(encryptionKey), bootstrap: { timeout: 300 } })
    expect(await outcome(cluster, second.peerId)).toMatch(/relay/)
    await second.stop()
    expect(await cluster.waitForLeader()).toEqual(first.peerId)
  })

  it('names the hosts of a namespace to a client, and says where it sees them', async ({ expect }) => {
    await using hub = await createNode({ listen })
    await using nodes = await LocalNodes.start([])
    const member = await nodes.add('member', { bootstrap: hub.addresses() })
    await member.join(NAMESPACE, { useDht: false, bootstrap: { mode: 'force' } }).then(async cluster => await cluster.set('k', 'v'))
    await using visitor = await startNode({ bootstrap: hub.addresses() })
    expect(await visitor.client(NAMESPACE).getText('k')).toBe('v')
    expect((await ask(visitor, hub, { introduce: { peer: member.peerId.toString() } })).introduction?.connected).toBe(true)
  })

  it('tells the command line that it hosts nothing', async ({ expect }) => {
    await using hub = await createNode({ listen })
    const { code, err } = await runCli(['get', NAMESPACE, 'k', '--peer', String(hub.addresses()[0])])
    expect([code, err]).toEqual([1, expect.stringContaining('has no data directory, so it does not host /raft/t')])
  })

  it('refuses all other requests, also those of an operator, and reveals nothing of a pool that it uses', async ({ expect }) => {
    await using nodes = await LocalNodes.start(['member'])
    await nodes.all[0].pool(NAMESPACE, { directory: { bootstrap: { mode: 'force' } } })
    await using hub = await createNode({ listen, bootstrap: nodes.all[0].addresses(), operatorToken: TOKEN })
    await (await hub.pool(NAMESPACE)).list()
    await using visitor = await startNode({})
    const places = rendezvousDigests(NAMESPACE, undefined)
    const forNode = [{ poolQuestion: { pool: NAMESPACE, probe: true } }, { safeToStop: {} }, { readKnownGroup: { places } }]
    for (const body of forNode) {
      await expect(ask(visitor, hub, { ...body, operatorToken: TOKEN })).rejects.toSatisfy(error => {
        return error instanceof UnavailableError && error.message.includes('no data directory')
      })
    }
    for (const body of [{ members: {} }, { passTo: '', members: {} }]) {
      await expect(ask(visitor, hub, { ...body, namespace: NAMESPACE, operatorToken: TOKEN })).rejects.toThrow(UnknownNamespaceError)
    }
    const { met } = await ask(visitor, hub, { meet: { places, reports: [], record: new Uint8Array(0) } })
    expect(met?.dormant).toBe(false)
    expect(hub.libp2p.getProtocols()).not.toContain(TRANSPORT_PROTOCOL)
  })
})

it('a node that does not listen serves no requests', async () => {
  await using node = await createNode({})
  expect(node.libp2p.getProtocols()).not.toContain(COMMAND_PROTOCOL)
})

it.for([[listen], [[]]])("a program's own libp2p node serves requests while it runs, if it listens (%j)", async ([addresses]) => {
  const node = await createLibp2p({
    addresses: { listen: addresses }, transports: [tcp()], connectionEncrypters: [noise()], streamMuxers: [yamux()],
    services: { identify: identify(), raft: raft() }
  })
  const served = (): string[] => node.getProtocols().filter(name => name.startsWith('/raft/'))
  const whileRunning = served()
  await node.stop()
  expect([whileRunning, served()]).toEqual([addresses.length > 0 ? [COMMAND_PROTOCOL] : [], []])
})

it('a libp2p node serves the namespaces of its service with a disk, beside services without one', async () => {
  const dataDir = await mkdtemp(join(tmpdir(), 'raftmesh-services-'))
  const node = await createLibp2p({
    addresses: { listen }, transports: [tcp()], connectionEncrypters: [noise()], streamMuxers: [yamux()],
    services: { identify: identify(), before: raft(), member: raft({ dataDir }), after: raft() }
  })
  onTestFinished(async () => {
    await node.stop()
    await rm(dataDir, { recursive: true, force: true })
  })
  await (await node.services.member.join(NAMESPACE, { bootstrap: { mode: 'force' } })).set('key', 'value')
  await using other = await createNode({ bootstrap: node.getMultiaddrs() })
  expect(await other.client(NAMESPACE).keys()).toEqual(['key'])
})
