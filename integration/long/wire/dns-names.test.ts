import dns from 'node:dns'
import { mkdtemp, rm } from 'node:fs/promises'
import { isIP } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { multiaddr } from '@multiformats/multiaddr'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { findFreePorts } from '../../../examples/shared/free-ports.js'
import { RemoteNode } from '../../../src/cli/remote-node.js'
import { createNode } from '../../../src/index.js'
import { inClosedNetwork } from '../../support/closed-network.js'
import type { Parsed } from '../../../src/cli/command.js'
import type { Cluster, CreateNodeOptions, JoinOptions, RaftNode } from '../../../src/index.js'
import type { LookupOptions } from 'node:dns'

const NS = '/raft/orders'
const HOSTS = ['127.0.0.2', '127.0.0.3', '127.0.0.4']
const soon = (): { signal: AbortSignal } => ({ signal: AbortSignal.timeout(60_000) })

let directory: string
let port: number
/** The only names that exist. No query leaves this process. */
const names = new Map<string, readonly string[]>()
const nodes = new Set<RaftNode>()

function lookup (host: string, ...rest: unknown[]): void {
  const options = rest[0] as LookupOptions
  const callback = rest.at(-1) as (error: Error | null, ...found: unknown[]) => void
  const found = (isIP(host) === 0 ? names.get(host) ?? [] : [host]).map(address => ({ address, family: 4 }))
  if (found.length === 0) setImmediate(callback, new Error(`getaddrinfo ENOTFOUND ${host}`))
  else if (options.all === true) setImmediate(callback, null, found)
  else setImmediate(callback, null, found[0].address, 4)
}

beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), 'raftmesh-names-'))
  port = await findFreePorts()
  names.clear()
  vi.spyOn(dns, 'lookup').mockImplementation(lookup as never)
})
afterEach(async () => {
  await Promise.all([...nodes].map(stop))
  vi.restoreAllMocks()
  await rm(directory, { recursive: true, force: true })
})

const named = (name: string): string => `/dns4/${name}/tcp/${port}`

async function start (name: string, host: string, options: CreateNodeOptions = {}): Promise<RaftNode> {
  const node = inClosedNetwork(await createNode({ dataDir: join(directory, name), listen: [`/ip4/${host}/tcp/${port}`], ...options }))
  nodes.add(node)
  return node
}

async function stop (node: RaftNode): Promise<void> {
  nodes.delete(node)
  await node.stop()
}

/** Each node has a name of its own here, because each machine's resolver has its own order. */
const nameAt = (host: string): string => `all-${HOSTS.indexOf(host)}.test`
const startAt = async (name: string, host: string): Promise<RaftNode> => await start(name, host, { bootstrap: [named(nameAt(host))] })
const listAll = (): void => { for (const host of HOSTS) names.set(nameAt(host), [host, ...HOSTS.filter(other => other !== host)]) }

async function expectOneGroup (clusters: readonly Cluster[]): Promise<void> {
  await Promise.all(clusters.map(async cluster => await cluster.waitForLeader(soon())))
  expect(new Set(clusters.map(cluster => cluster.clusterId)).size).toBe(1)
}

// macOS has only one loopback address.
describe.skipIf(process.platform === 'darwin')('a name with several addresses', () => {
  it('gives one group, although each node finds its own address first, and two nodes can swap their addresses', async () => {
    const options: JoinOptions = { bootstrap: { timeout: 500 } }
    listAll()
    const three = await Promise.all(HOSTS.map(async (host, i) => await startAt(`node${i}`, host)))
    const clusters = await Promise.all(three.map(async node => await node.join(NS, options)))
    await expectOneGroup(clusters)
    expect(three[0].bootstrap()).toEqual([{ address: named(nameAt(HOSTS[0])), connected: true, failures: 0 }])

    await Promise.all(three.slice(0, 2).map(stop))
    const swapped = await Promise.all([startAt('node0', HOSTS[1]), startAt('node1', HOSTS[0])])
    await expectOneGroup([clusters[2], ...await Promise.all(swapped.map(async node => await node.join(NS, options)))])
  })

  it('gives one group if it has only the own address at first', async () => {
    for (const host of HOSTS) names.set(nameAt(host), [host])
    const three = await Promise.all(HOSTS.map(async (host, i) => await startAt(`node${i}`, host)))
    // Each node has found out that the name leads only to itself.
    await expect.poll(() => three.flatMap(node => node.bootstrap()), { timeout: 60_000 }).toEqual([])
    const joining = Promise.all(three.map(async node => await node.join(NS, { bootstrap: { timeout: 2_000, threshold: 0.2 } })))
    listAll()
    await expectOneGroup(await joining)
  })

  it('leads a client, a dial of a member and --peer to the right node, wherever it is in the list', async () => {
    names.set('all.test', ['127.0.0.5', ...HOSTS])
    await start('other', HOSTS[0])
    const member = await start('member', HOSTS[1], { announce: [named('all.test')] })
    await (await member.join(NS, { preset: 'local', bootstrap: { mode: 'force' } })).set('key', 'value')
    const outsider = await createNode()
    nodes.add(outsider)

    await outsider.libp2p.peerStore.merge(member.peerId, { multiaddrs: member.addresses() })
    expect((await outsider.libp2p.dial(member.peerId, soon())).remotePeer.toString()).toBe(member.peerId.toString())
    await outsider.libp2p.hangUp(member.peerId)

    const client = outsider.client(NS, { peers: [multiaddr(`${named('all.test')}/p2p/${member.peerId.toString()}`)] })
    expect(await client.get('key')).toEqual(new TextEncoder().encode('value'))

    const parsed = { list: () => [named('all.test')], text: () => undefined, number: () => undefined } as unknown as Parsed
    await using remote = await RemoteNode.connect(parsed, { ...soon(), timeoutMs: 10_000 })
    const commands = await remote.client(NS, { encryptionKey: undefined, timeoutMs: 10_000, ...soon() })
    expect(await commands.get('key')).toEqual(new TextEncoder().encode('value'))
  })
})
