/** Installs the packed package with the lowest version that each range of `dependencies` allows. All other tests have newer ones. */
import { existsSync } from 'node:fs'
import { mkdtemp, readFile, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest'
import { root } from '../../../test/compatibility/old-version.js'
import { checkQuickStart, killPrograms } from '../../api/readme-programs.js'
import { packedWorkingTree } from '../../support/projects.js'
import { compile, execute, INSTALL_MS, makeProject, testPatches, testPrograms, versionIn } from './libp2p-projects.js'

const { dependencies } = JSON.parse(await readFile(join(root, 'package.json'), 'utf8')) as { dependencies: Record<string, string> }

const lowest = Object.entries(dependencies).map(([name, range]) => {
  const version = /^[~^]?(\d+\.\d+\.\d+)$/.exec(range)?.[1]
  if (version === undefined) throw new Error(`Cannot tell the lowest version of ${name} ${range}: add this form of a range to the test`)
  return [name, version] as const
})

/** Each defines `start`, which starts a node on a data directory. Its `join` finds the other members from their addresses. */
const STARTS = {
  createNode: `
    async function start (dataDir: string, bootstrap: string[]) {
      const node = await createNode({ dataDir, listen: ['127.0.0.1:0'], bootstrap })
      return { raft: node, addresses: node.addresses().map(String), stop: async () => { await node.stop() } }
    }`,
  // The settings of docs/guide/libp2p.md.
  'raft()': `
    import { loadOrCreateSelfKey } from '@libp2p/config'
    import { kadDHT, passthroughMapper } from '@libp2p/kad-dht'
    import { ping } from '@libp2p/ping'
    import { multiaddr } from '@multiformats/multiaddr'
    import { openNodeStore } from 'raftmesh'
    async function start (dataDir: string, bootstrap: string[]) {
      const store = await openNodeStore(dataDir)
      const node = await createLibp2p({
        privateKey: await loadOrCreateSelfKey(store.datastore),
        datastore: store.datastore,
        addresses: { listen: ['/ip4/127.0.0.1/tcp/0'] },
        transports: [tcp()],
        connectionEncrypters: [noise()],
        streamMuxers: [yamux()],
        connectionManager: { inboundConnectionThreshold: 256, maxIncomingPendingConnections: 256 },
        connectionMonitor: { abortConnectionOnPingFailure: false },
        services: {
          identify: identify(),
          ping: ping({ maxOutboundStreams: 8 }),
          dht: kadDHT({ protocol: '/raft/kad/1.0.0', clientMode: false, peerInfoMapper: passthroughMapper }),
          raft: raft({ store, entryPoints: () => bootstrap.map(address => ({ address, peer: address.split('/p2p/')[1], tried: true })) })
        }
      })
      for (const address of bootstrap) await node.dial(multiaddr(address))
      return { raft: node.services.raft, addresses: node.getMultiaddrs().map(String), stop: async () => { await node.stop(); await store.close() } }
    }`
}

/** Three nodes found a group from one address. The leader stops, misses a write, and comes back on another port. */
const FAILOVER = `
  const folders = ['a', 'b', 'c'].map(name => process.argv[2] + name)
  const first = await start(folders[0], [])
  const nodes = [first, await start(folders[1], first.addresses), await start(folders[2], first.addresses)]
  const join = async (node: typeof first) => await node.raft.join('/raft/demo', { bootstrap: { mode: 'expect', expect: 3 } })
  const members = await Promise.all(nodes.map(join))
  await members[0].set('before', 'x'.repeat(300_000))
  const leader = members.findIndex(member => member.isLeader())
  const other = (leader + 1) % 3
  await nodes[leader].stop()
  await members[other].set('after', 'y'.repeat(200_000))
  nodes[leader] = await start(folders[leader], nodes[other].addresses)
  members[leader] = await join(nodes[leader])
  for (const member of members) console.log((await member.getText('before'))?.length, (await member.getText('after'))?.length)
  await Promise.all(nodes.map(async node => { await node.stop() }))`

describe('a project with the lowest version of each dependency', () => {
  let directory: string
  let project: string

  beforeAll(async () => {
    directory = await mkdtemp(join(tmpdir(), 'raftmesh-lowest-versions-'))
    project = await makeProject(directory, [...lowest.map(([name, version]) => `${name}@${version}`), await packedWorkingTree()])
  }, INSTALL_MS)
  afterEach(killPrograms)
  afterAll(async () => { await rm(directory, { recursive: true, force: true }) })

  it('gives those versions to raftmesh', async () => {
    expect(await Promise.all(lowest.map(async ([name]) => [name, await versionIn(project, name)]))).toEqual(lowest)
    const ownCopies = lowest.filter(([name]) => existsSync(join(project, 'node_modules/raftmesh/node_modules', name)))
    expect(ownCopies).toEqual([])
  })

  testPrograms(() => project)
  testPatches(() => project)

  it.each(['createNode', 'raft()'] as const)('replaces a leader, and takes it back, with %s', async kind => {
    expect(await compile(project, 'failover', STARTS[kind] + FAILOVER)).toBe('')
    expect(await execute(project, 'failover', `${kind}-`)).toBe('300000 200000\n'.repeat(3))
  }, 120_000)

  it('runs the quick start', async () => { await checkQuickStart(project) }, 120_000)
})
