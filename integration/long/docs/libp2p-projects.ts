/** Projects that install the package with other versions of libp2p, and the programs that they must be able to run. */
import { mkdtemp, readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { root } from '../../../test/compatibility/old-version.js'
import { runInProject as run } from '../../support/projects.js'

export const INSTALL_MS = 15 * 60_000

const IMPORTS = `
  import { createNode, raft } from 'raftmesh'
  import { noise } from '@chainsafe/libp2p-noise'
  import { yamux } from '@chainsafe/libp2p-yamux'
  import { identify } from '@libp2p/identify'
  import { tcp } from '@libp2p/tcp'
  import { createLibp2p } from 'libp2p'
  const ownNode = async (dataDir?: string) => await createLibp2p({
    addresses: { listen: ['/ip4/127.0.0.1/tcp/0'] },
    transports: [tcp()],
    connectionEncrypters: [noise()],
    streamMuxers: [yamux()],
    services: { identify: identify(), raft: raft({ dataDir }) }
  })`

/** The value takes many frames. */
export const ROUND_TRIP = `
  await client.set('large', 'x'.repeat(300_000))
  console.log((await cluster.getText('large'))?.length, (await client.getText('large'))?.length)
  await guest.stop()
  await host.stop()`

const programs = {
  option: `
    const host = await createNode({ dataDir: 'option-data', libp2p: { transports: [tcp()] } })
    const cluster = await host.join('/raft/demo', { bootstrap: { mode: 'force' } })
    const libp2p = { transports: [tcp()], connectionEncrypters: [noise()], streamMuxers: [yamux()], services: { identify: identify() } }
    const guest = await createNode({ bootstrap: host.addresses(), libp2p })
    const client = guest.client('/raft/demo')
    ${ROUND_TRIP}`,
  service: `
    const [host, guest] = [await ownNode('service-data'), await ownNode()]
    const cluster = await host.services.raft.join('/raft/demo', { bootstrap: { mode: 'force' } })
    const client = guest.services.raft.client('/raft/demo', { peers: host.getMultiaddrs() })
    ${ROUND_TRIP}`
}

/** Prints which patches have left their trace, and which internals are as `src/mesh/libp2p/` expects them. */
const TRACES = `
  const patchLibp2p = process.argv[2] === 'on'
  const [a, b] = [await createNode({ patchLibp2p, limits: { connections: 50 } }), await createNode({ listen: ['/ip4/127.0.0.1/tcp/0'] })]
  const connection = await a.libp2p.dial(b.addresses()) as any
  const stream = await connection.newStream('/ipfs/ping/1.0.0')
  const { maConn, muxer } = connection
  const { components, contentRouting, peerStore, services: { dht } } = a.libp2p as any
  const { connectionManager, addressManager } = components
  const { dialQueue } = connectionManager
  const has = (part: object, ...names: string[]) => names.every(name => Object.hasOwn(part, name))
  const patches = {
    corkSocket: has(maConn, 'sendData', 'send'),
    raiseHighWaterMark: maConn.socket.writableHighWaterMark === 2 ** 20,
    reuseDecoderError: !has(muxer.maConn.decoder.lengthDecoder, 'bytes'),
    addNoiseShortcuts: has(maConn, 'onData') && has(muxer.maConn, 'send', 'encrypt'),
    addYamuxShortcuts: has(muxer.maConn, 'onData') && has(muxer, '_newStream') && has(stream, 'send', 'sendData'),
    manageWindows: has(muxer, 'ping') && has(stream, 'sendWindowUpdate'),
    guardMuxers: has(muxer, 'sendFrame'),
    gateConnections: has(connectionManager, 'getConnections'),
    filterNewPeers: has(dht, 'onPeerConnect'),
    setRefreshInterval: dht.routingTableRefresh.refreshInterval === 30 * 60_000
  }
  const internals = {
    guardAverages: dht.network.timeout.next.alpha(0, 3_600_000) === 0,
    extendAges: ['maxAddressAge', 'maxPeerAge'].every(age => Object.getOwnPropertyDescriptor(peerStore.store, age)?.get !== undefined),
    noiseCiphers: ['encrypt', 'decrypt'].every(name => typeof muxer.maConn.handshake[name] === 'function'),
    endAddressTimer: typeof addressManager._updatePeerStoreAddresses.stop === 'function',
    chooseProviders: typeof dht.providers.getProviders === 'function',
    splitRouters: contentRouting.routers.includes(dht[Symbol.for('@libp2p/content-routing')]),
    dialSettings: has(dialQueue, 'addressSorter', 'addressDialTimeout', 'dialTimeout', 'resolvers'),
    bytesReceived: maConn.socket.bytesRead > 0
  }
  console.log(JSON.stringify({ patches, internals }))
  await a.stop()
  await b.stop()`

/** Makes a project with one install for each list of packages. Exact versions keep npm from updating those of an earlier install. */
export async function makeProject (directory: string, ...installs: string[][]): Promise<string> {
  const project = await mkdtemp(join(directory, 'project-'))
  await writeFile(join(project, 'package.json'), JSON.stringify({ private: true, type: 'module' }))
  for (const packages of installs) await run(project, 'npm', 'install', '--save-exact', '--no-audit', '--no-fund', '--prefer-offline', ...packages)
  return project
}

/** Returns the version of a package in the `node_modules` of a folder. */
export async function versionIn (folder: string, name: string): Promise<string> {
  return (JSON.parse(await readFile(join(folder, 'node_modules', name, 'package.json'), 'utf8')) as { version: string }).version
}

/** Writes a program and its JavaScript, and resolves with the compiler's errors. */
export async function compile (project: string, name: string, code: string): Promise<string> {
  await writeFile(join(project, `${name}.ts`), `${IMPORTS}\n${code}`)
  const flags = ['--strict', '--skipLibCheck', '--module', 'nodenext', '--target', 'esnext', '--types', 'node', '--typeRoots', join(root, 'node_modules/@types')]
  return await run(project, join(root, 'node_modules/.bin/tsc'), ...flags, `${name}.ts`)
    .catch((error: Error & { stdout: string }) => `${error.message}${error.stdout}`)
}

/** Runs a program of {@link compile}, and resolves with its output. */
export async function execute (project: string, name: string, ...args: string[]): Promise<string> {
  return await run(project, process.execPath, `${name}.js`, ...args)
}

/** Adds the tests of a project's own modules, in `createNode` and beside `raft()`. */
export function testPrograms (project: () => string): void {
  it.each([['passes its modules to createNode', 'option'], ['adds raft() to its own node', 'service']] as const)('%s', async (_, name) => {
    expect(await compile(project(), name, programs[name])).toBe('')
    expect(await execute(project(), name)).toBe('300000 300000\n')
  }, 120_000)
}

/** Adds a test of the patches. A patch leaves an object alone that it does not know, so only its traces show that it still applies. */
export function testPatches (project: () => string): void {
  it('gets the patches', async () => {
    expect(await compile(project(), 'traces', TRACES)).toBe('')
    const traces = async (state: string): Promise<Record<'patches' | 'internals', object>> => JSON.parse(await execute(project(), 'traces', state))
    const namesWith = (value: boolean, found: object): string[] => Object.entries(found).filter(entry => entry[1] === value).map(([name]) => name)
    const { patches, internals } = await traces('on')
    expect(namesWith(true, { ...patches, ...internals })).toEqual(Object.keys({ ...patches, ...internals }))
    expect(namesWith(false, (await traces('off')).patches), 'libp2p alone leaves none of these traces').toEqual(Object.keys(patches))
  }, 120_000)
}
