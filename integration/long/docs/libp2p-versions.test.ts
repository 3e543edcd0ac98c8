/** Installs the packed package into projects that have a libp2p of their own. They get the latest dependencies, and not those of our lock file. */
import { mkdtemp, rm, symlink } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { root } from '../../../test/compatibility/old-version.js'
import { packedWorkingTree, runInProject } from '../../support/projects.js'
import { compile, execute, INSTALL_MS, makeProject, ROUND_TRIP, testPatches, testPrograms, versionIn } from './libp2p-projects.js'

const LATEST_3 = ['libp2p@3', '@libp2p/tcp@11', '@libp2p/identify@4', '@chainsafe/libp2p-noise@17', '@chainsafe/libp2p-yamux@8']
const LOWEST_3 = ['libp2p@3.5.2', '@libp2p/tcp@11.0.30', '@libp2p/identify@4.1.19', '@chainsafe/libp2p-noise@17.0.0', '@chainsafe/libp2p-yamux@8.0.1']
const OLDER_3 = ['libp2p@3.3.11', '@libp2p/tcp@11.0.28', '@libp2p/identify@4.1.14', '@chainsafe/libp2p-noise@17.0.0', '@chainsafe/libp2p-yamux@8.0.1']
const LATEST_2 = ['libp2p@2', '@libp2p/tcp@10', '@libp2p/identify@3', '@chainsafe/libp2p-noise@16', '@chainsafe/libp2p-yamux@7']

let directory: string
let tarball: string

beforeAll(async () => {
  directory = await mkdtemp(join(tmpdir(), 'raftmesh-libp2p-versions-'))
  tarball = await packedWorkingTree()
}, INSTALL_MS)
afterAll(async () => { await rm(directory, { recursive: true, force: true }) })

describe.each([
  ['the latest libp2p 3, and then raftmesh', () => [LATEST_3, [tarball]]],
  ['raftmesh, and then the latest libp2p 3', () => [[tarball], LATEST_3]],
  ['the lowest supported libp2p, and then raftmesh', () => [LOWEST_3, [tarball]]]
])('a project that installs %s', (_, installs) => {
  let project: string
  beforeAll(async () => { project = await makeProject(directory, ...installs()) }, INSTALL_MS)

  testPrograms(() => project)
  testPatches(() => project)
})

describe('the package with the versions of the lock file, which spawnNode and the command line contain', () => {
  let project: string
  beforeAll(async () => {
    await runInProject(directory, 'tar', '-xf', tarball)
    // A program inside the package can import it by its name.
    project = join(directory, 'package')
    await symlink(join(root, 'node_modules'), join(project, 'node_modules'))
  })

  testPatches(() => project)
})

it('a project with libp2p 3.3 is told what to install for raft()', async () => {
  const project = await makeProject(directory, OLDER_3, [tarball])
  await compile(project, 'program', "await ownNode('service-data').catch(error => { console.log(String(error)) })")
  expect(await execute(project, 'program')).toMatch(/^InvalidArgumentError: .* a libp2p before 3\.5\.2: .* Install libp2p@\^3\.5\.2/)
}, INSTALL_MS)

describe('a project with libp2p 2', () => {
  let project: string
  beforeAll(async () => { project = await makeProject(directory, LATEST_2, [tarball]) }, INSTALL_MS)

  /** Returns what a program prints. It ignores the compiler's errors, which a program in JavaScript would not get. */
  async function outputOf (code: string): Promise<string> {
    await compile(project, 'program', code)
    return await execute(project, 'program')
  }

  const installed = async (name: string): Promise<string> => `${name} ${await versionIn(project, name)}`

  it('is told that raft() needs libp2p 3', async () => {
    expect(await outputOf("await ownNode('service-data').catch(error => { console.log(String(error)) })"))
      .toContain(`InvalidArgumentError: Cannot add raft() to a node of ${await installed('libp2p')}: raftmesh needs libp2p 3.5.2`)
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
