/** Installs the packed package into projects that have a libp2p of their own. They get the latest dependencies, and not those of our lock file. */
import { mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { root } from '../../../test/compatibility/old-version.js'
import { packedWorkingTree, runInProject as run } from '../../support/projects.js'

const INSTALL_MS = 15 * 60_000
const LATEST_3 = ['libp2p@3', '@libp2p/tcp@11', '@libp2p/identify@4', '@chainsafe/libp2p-noise@17', '@chainsafe/libp2p-yamux@8']
const OLDER_3 = ['libp2p@3.1.0', '@libp2p/tcp@11.0.7', '@libp2p/identify@4.0.7', '@chainsafe/libp2p-noise@17.0.0', '@chainsafe/libp2p-yamux@8.0.1']
const LATEST_2 = ['libp2p@2', '@libp2p/tcp@10', '@libp2p/identify@3', '@chainsafe/libp2p-noise@16', '@chainsafe/libp2p-yamux@7']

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
const ROUND_TRIP = `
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
    ${ROUND_TRIP}`,
  // A patch leaves an object alone that it does not know, so only its traces show that it still applies.
  patches: `
    const [a, b] = [await createNode(), await createNode({ listen: ['/ip4/127.0.0.1/tcp/0'] })]
    const { maConn, muxer } = await a.libp2p.dial(b.addresses()) as any
    const traces = [[maConn, 'sendData'], [maConn, 'onData'], [muxer.maConn, 'send'], [muxer, '_newStream'], [muxer, 'sendFrame']]
    console.log(traces.filter(([part, name]) => Object.hasOwn(part, name)).map(([, name]) => name).join(' '))
    await a.stop()
    await b.stop()`
}

let directory: string
let tarball: string

beforeAll(async () => {
  directory = await mkdtemp(join(tmpdir(), 'raftmesh-libp2p-versions-'))
  tarball = await packedWorkingTree()
}, INSTALL_MS)
afterAll(async () => { await rm(directory, { recursive: true, force: true }) })

/** Makes a project with one install for each list of packages. Exact versions keep npm from updating those of an earlier install. */
async function makeProject (...installs: string[][]): Promise<string> {
  const project = await mkdtemp(join(directory, 'project-'))
  await writeFile(join(project, 'package.json'), JSON.stringify({ private: true, type: 'module' }))
  for (const packages of installs) await run(project, 'npm', 'install', '--save-exact', '--no-audit', '--no-fund', '--prefer-offline', ...packages)
  await mkdir(join(project, 'src'))
  return project
}

/** Writes a program and its JavaScript, and resolves with the compiler's errors. */
async function compile (project: string, name: string, code: string): Promise<string> {
  await writeFile(join(project, `src/${name}.ts`), `${IMPORTS}\n${code}`)
  const flags = ['--strict', '--skipLibCheck', '--module', 'nodenext', '--target', 'esnext', '--types', 'node', '--typeRoots', join(root, 'node_modules/@types')]
  return await run(project, join(root, 'node_modules/.bin/tsc'), ...flags, `src/${name}.ts`)
    .catch((error: Error & { stdout: string }) => `${error.message}${error.stdout}`)
}

const execute = async (project: string, name: string): Promise<string> => await run(project, process.execPath, `src/${name}.js`)

describe.each([
  ['the latest libp2p 3, and then raftmesh', () => [LATEST_3, [tarball]]],
  ['raftmesh, and then the latest libp2p 3', () => [[tarball], LATEST_3]],
  ['an older libp2p 3, and then raftmesh', () => [OLDER_3, [tarball]]]
])('a project that installs %s', (_, installs) => {
  let project: string
  beforeAll(async () => { project = await makeProject(...installs()) }, INSTALL_MS)

  it.each([['passes its modules to createNode', 'option'], ['adds raft() to its own node', 'service']] as const)('%s', async (_, name) => {
    expect(await compile(project, name, programs[name])).toBe('')
    expect(await execute(project, name)).toBe('300000 300000\n')
  }, 120_000)

  it('gets the patches', async () => {
    expect(await compile(project, 'patches', programs.patches)).toBe('')
    expect(await execute(project, 'patches')).toBe('sendData onData send _newStream sendFrame\n')
  }, 120_000)
})

describe('a project with libp2p 2', () => {
  let project: string
  beforeAll(async () => { project = await makeProject(LATEST_2, [tarball]) }, INSTALL_MS)

  /** Returns what a program prints. It ignores the compiler's errors, which a program in JavaScript would not get. */
  async function outputOf (code: string): Promise<string> {
    await compile(project, 'program', code)
    return await execute(project, 'program')
  }

  async function installed (name: string): Promise<string> {
    return `${name} ${(JSON.parse(await readFile(join(project, 'node_modules', name, 'package.json'), 'utf8')) as { version: string }).version}`
  }

  it('is told that raft() needs libp2p 3', async () => {
    expect(await outputOf("await ownNode('service-data').catch(error => { console.log(String(error)) })"))
      .toContain(`InvalidArgumentError: Cannot add raft() to a node of ${await installed('libp2p')}: raftmesh needs libp2p 3. Install libp2p@3`)
  }, 120_000)

  it.each([
    ['@libp2p/tcp', 'transports', 'transports: [tcp()]'],
    ['@chainsafe/libp2p-noise', 'connectionEncrypters', 'connectionEncrypters: [noise()]'],
    ['@chainsafe/libp2p-yamux', 'streamMuxers', 'streamMuxers: [yamux()]'],
    ['@libp2p/identify', 'services.identify', 'services: { identify: identify() }']
  ])('is told that createNode cannot use its %s, and can then open the data directory', async (name, option, code) => {
    const output = await outputOf(`
      await createNode({ dataDir: 'data', libp2p: { ${code} } }).catch(error => { console.log(String(error)) })
      await (await createNode({ dataDir: 'data' })).stop()`)
    expect(output).toContain(`InvalidArgumentError: Cannot use ${await installed(name)} in the option libp2p.${option}: it is made for libp2p 2`)
  }, 120_000)

  it('can use createNode without its modules', async () => {
    expect(await outputOf(`
      const host = await createNode({ dataDir: 'option-data', libp2p: { connectionManager: { maxConnections: 50 } } })
      const cluster = await host.join('/raft/demo', { bootstrap: { mode: 'force' } })
      const guest = await createNode({ bootstrap: host.addresses() })
      const client = guest.client('/raft/demo')
      ${ROUND_TRIP}`)).toBe('300000 300000\n')
  }, 120_000)
})
