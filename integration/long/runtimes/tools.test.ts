/** Installs the tarball with each package manager, and runs the calls of the tutorial with both kinds of node under the tools of the manual. */
import { spawnSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { copyFile, mkdir, mkdtemp, readFile, realpath, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, afterEach, beforeAll, describe, expect, it, vi } from 'vitest'
import { root } from '../../../test/compatibility/old-version.js'
import { firstProgram } from '../../api/readme-programs.js'
import { stopPm2AfterTest } from '../../support/pm2.js'
import { packedWorkingTree, runInProject, runWithOptions } from '../../support/projects.js'
import { readPage, writeTutorialFiles } from '../docs/shop-project.js'

const INSTALL_MS = 15 * 60_000
const WAIT = { timeout: 120_000, interval: 200 }
/** The versions in the table of platforms. */
const TOOLS = ['@yarnpkg/cli-dist@4.19', 'pnpm@12.30', 'jest@30.5', 'pm2@7.0', 'bun@1.5', 'postject@1.0.0-alpha.6']
const KINDS = ['createNode', 'spawnNode'] as const
const hasStrace = spawnSync('strace', ['-o', '/dev/null', 'true']).status === 0

/** Runs the tutorial's shop on one node in `folder`, until it has a backup. Then it starts the node again, and returns what that has. */
const CALLS = `
  import { once } from 'node:events'
  import { setTimeout as pause } from 'node:timers/promises'
  import { fillStock, scheduleReport, shipOrders, shopServer } from './shop.mjs'

  export async function runShop (kind, folder) {
    const { [kind]: start, ConflictError } = await (kind === 'spawnNode' ? import('raftmesh/spawn') : import('raftmesh'))
    const options = { dataDir: folder + '/data', listen: ['127.0.0.1:0'] }
    let node = await start(options)
    let cluster = await node.join('/raft/shop', { bootstrap: { mode: 'force' }, backups: { to: folder + '/backups', every: '15m' } })
    await fillStock(cluster)
    await scheduleReport(cluster)
    const shipping = shipOrders(cluster)
    // The workers of PM2 would share one port.
    const server = shopServer(cluster).listen({ port: 0, host: '127.0.0.1', exclusive: true })
    await once(server, 'listening')
    const { status } = await fetch('http://127.0.0.1:' + server.address().port + '/orders/17', { method: 'PUT' })
    server.close()
    server.closeAllConnections()
    await cluster.set('large', new Uint8Array(300_000).fill(7))
    const isConflict = await cluster.set('stock', '0', { version: 0 }).catch(error => error instanceof ConflictError)
    const isDone = async () => await cluster.json().get('orders/17') === 'shipped' && await cluster.get('report') !== undefined
    while (!await isDone() || cluster.stats().backups.last === undefined) {
      if (cluster.stats().backups.lastFailure !== undefined) throw new Error(JSON.stringify(cluster.stats().backups))
      await pause(100)
    }
    await node.shutdown()
    await shipping

    node = await start(options)
    cluster = await node.join('/raft/shop')
    const [stock, large] = [await cluster.json().get('stock'), await cluster.get('large')]
    await node.shutdown()
    return { status, isConflict, stock, large: large.filter(byte => byte === 7).length }
  }`
const EXPECTED = { status: 200, isConflict: true, stock: 99, large: 300_000 }

const FILES = {
  'calls.mjs': CALLS,
  // The result is in a file, because PM2 keeps the output of its workers.
  'run.mjs': `
    import { renameSync, writeFileSync } from 'node:fs'
    import { runShop } from './calls.mjs'
    const [kind, name] = process.argv.slice(2)
    const folder = name + (process.env.NODE_APP_INSTANCE ?? '')
    runShop(kind, folder).then(result => {
      writeFileSync(folder + '/result.part', JSON.stringify(result))
      renameSync(folder + '/result.part', folder + '/result.json')
    })`,
  'calls.test.mjs': `
    import { runShop } from './calls.mjs'
    test('the shop', async () => { expect(await runShop(process.env.KIND, process.env.FOLDER)).toEqual(${JSON.stringify(EXPECTED)}) }, 120_000)`,
  'jest.config.mjs': 'export default { transform: {}, testTimeout: 30_000 }'
}

let directory: string
let tarball: string
let variables: NodeJS.ProcessEnv
/** Ends the commands of a test that has timed out. */
let commands = new AbortController()

const projectOf = (manager: string): string => join(directory, manager)
const tool = (name: string): string => join(directory, 'tools/node_modules/.bin', name)
const runWith = async (own: NodeJS.ProcessEnv, manager: string, command: string, ...args: string[]): Promise<string> => {
  // Some tools print their errors to the standard output.
  return await runWithOptions({ cwd: projectOf(manager), variables: { ...variables, ...own }, signal: commands.signal }, command, ...args)
    .catch((error: Error & { stdout: string }) => { throw new Error(`${error.message}\n${error.stdout}`) })
}
const run = async (manager: string, command: string, ...args: string[]): Promise<string> => await runWith({}, manager, command, ...args)
const resultIn = async (manager: string, folder: string): Promise<unknown> => {
  return JSON.parse(await readFile(join(projectOf(manager), folder, 'result.json'), 'utf8'))
}

async function makeProject (name: string, files: Record<string, string>): Promise<void> {
  await mkdir(projectOf(name))
  for (const [file, text] of Object.entries({ 'package.json': '{ "private": true }', ...files })) await writeFile(join(projectOf(name), file), text)
}

beforeAll(async () => {
  directory = await realpath(await mkdtemp(join(tmpdir(), 'raftmesh-tools-')))
  variables = {
    YARN_NPM_REGISTRY_SERVER: (await runInProject(root, 'npm', 'config', 'get', 'registry')).trim(),
    YARN_GLOBAL_FOLDER: join(directory, 'yarn-global'),
    PM2_HOME: join(directory, 'pm2-home'),
    // The tools must not call their makers.
    YARN_ENABLE_TELEMETRY: '0',
    PM2_DISABLE_VERSION_CHECK: '1',
    PM2_DISCRETE_MODE: '1',
    DO_NOT_TRACK: '1'
  }
  tarball = await packedWorkingTree()
  // These two get their binaries in an install script, which npm 12 must be allowed to run.
  await makeProject('tools', { 'package.json': JSON.stringify({ private: true, allowScripts: { bun: true, pnpm: true } }) })
  await run('tools', 'npm', 'install', '--no-audit', '--no-fund', '--prefer-offline', ...TOOLS)
}, INSTALL_MS)
afterEach(() => {
  commands.abort()
  commands = new AbortController()
})
afterAll(async () => { await rm(directory, { recursive: true, force: true }) })

const managers = {
  npm: async () => await run('npm', 'npm', 'install', '--no-audit', '--no-fund', '--prefer-offline', tarball),
  pnpm: async () => await run('pnpm', tool('pnpm'), 'add', '--allow-build=classic-level', '--store-dir', join(directory, 'pnpm-store'), tarball),
  yarn: async () => await run('yarn', tool('yarn'), 'add', `raftmesh@file:${tarball}`)
}
const installs = new Map<string, Promise<void>>()

/** Makes the project of a package manager, once. */
async function install (manager: keyof typeof managers): Promise<void> {
  const make = async (): Promise<void> => {
    await makeProject(manager, FILES)
    await writeTutorialFiles(projectOf(manager), await readPage('tutorial.md'))
    await managers[manager]()
  }
  if (!installs.has(manager)) installs.set(manager, make())
  await installs.get(manager)
}

describe.each(['npm', 'pnpm', 'yarn'] as const)('an install with %s', manager => {
  beforeAll(async () => { await install(manager) }, INSTALL_MS)
  const node = async (...args: string[]): Promise<string> => {
    return await (manager === 'yarn' ? run(manager, tool('yarn'), 'node', ...args) : run(manager, process.execPath, ...args))
  }

  it.each(KINDS)('runs the tutorial with %s', async kind => {
    await node('run.mjs', kind, kind)
    expect(await resultIn(manager, kind)).toEqual(EXPECTED)
  }, 180_000)

  it('runs a node in a child process as printed', async () => {
    await writeFile(join(projectOf(manager), 'spawn.mjs'), `${firstProgram(await readPage('guide/own-process.md'))}console.log('ended')`)
    expect(await node('spawn.mjs')).toBe('ended\n')
  }, 180_000)
})

describe("Yarn's Plug'n'Play", () => {
  beforeAll(async () => { await install('yarn') }, INSTALL_MS)
  const yarn = async (...args: string[]): Promise<string> => await run('yarn', tool('yarn'), ...args)

  /** Runs Yarn, and resolves with the system calls that open and sync files. */
  async function traced (...args: string[]): Promise<string> {
    await run('yarn', 'strace', '-f', '-y', '--seccomp-bpf', '-e', 'trace=openat,fsync,fdatasync', '-o', 'trace', tool('yarn'), ...args)
    return await readFile(join(projectOf('yarn'), 'trace'), 'utf8')
  }
  const syncedIn = (trace: string): string[] => [...trace.matchAll(/ f(?:data)?sync\(\d+<([^>]+)>/g)].map(([, path]) => path)

  it('is the default', () => {
    expect(['.pnp.cjs', 'node_modules'].map(name => existsSync(join(projectOf('yarn'), name)))).toEqual([true, false])
  })

  it.skipIf(!hasStrace).each(KINDS)('syncs the files of %s (needs strace)', async kind => {
    const trace = await traced('node', 'run.mjs', kind, `traced-${kind}`)
    expect(trace).toMatch(/openat\(.*\/data\/[^"]*journal[^"]*", \S*O_DSYNC/i)
    const paths = [/\/data$/, /\/data\/.*journal/i, /\/data\/.*\.STOPPED\.new$/, /\/backups\/.*\.part$/, /\/backups\/[^.]*$/]
    expect(paths.filter(pattern => !syncedIn(trace).some(path => pattern.test(path)))).toEqual([])
  }, 180_000)

  it.skipIf(!hasStrace)('syncs a new key (needs strace)', async () => {
    expect(syncedIn(await traced('raftmesh', 'keygen', '--out', 'traced.key'))).toContain(join(projectOf('yarn'), 'traced.key'))
  })

  it('runs the commands that read and write files', async () => {
    await writeFile(join(projectOf('yarn'), 'commands.mjs'), `
      import { execFile } from 'node:child_process'
      import { promisify } from 'node:util'
      import { createNode } from 'raftmesh'
      const nodes = [await createNode({ dataDir: 'commands' })]
      for (const dataDir of ['second', 'third']) nodes.push(await createNode({ dataDir, bootstrap: nodes[0].addresses() }))
      const [cluster] = await Promise.all(nodes.map(node => node.join('/raft/shop', { bootstrap: { mode: 'expect', expect: 3 } })))
      await cluster.ready()
      await cluster.set('a', '1')
      console.log(cluster.stats().clusterId)
      for (const line of ['backup /raft/shop shop.backup', 'export /raft/shop shop.jsonl', 'import /raft/shop shop.jsonl --prefix copy/']) {
        await promisify(execFile)('raftmesh', [...line.split(' '), '--data', 'commands'])
      }
      await Promise.all(nodes.map(node => node.stop()))`)
    const clusterId = (await yarn('node', 'commands.mjs')).trim()
    await yarn('raftmesh', 'keygen', '--out', 'shop.key')
    await yarn('raftmesh', 'restore', 'shop.backup', '--namespace', '/raft/shop', '--data', 'restored')
    // A recovery copies the directory first.
    await yarn('exec', `echo ${clusterId} | raftmesh recover /raft/shop --data commands`)
    for (const dataDir of ['restored', 'commands']) expect(await yarn('raftmesh', 'inspect', '--data', dataDir)).toContain('/raft/shop')
  }, 180_000)

  it('gives the child the loader of Yarn, but no agent or inspector of the application', async () => {
    await writeFile(join(projectOf('yarn'), 'agent.cjs'), "if (require('node:worker_threads').isMainThread) console.log('agent')")
    await writeFile(join(projectOf('yarn'), 'agents.mjs'), `
      import { spawnNode } from 'raftmesh/spawn'
      process.on('warning', warning => console.log(warning.message))
      await (await spawnNode()).stop()`)
    const line = 'NODE_OPTIONS="$NODE_OPTIONS --require ./agent.cjs --inspect=127.0.0.1:0" node agents.mjs 2>&1'
    const printed = await yarn('exec', line)
    expect([printed.match(/^agent$/mg), printed.match(/Debugger listening/g)]).toEqual([['agent'], ['Debugger listening']])
  }, 180_000)
})

describe.each(KINDS)('%s', kind => {
  beforeAll(async () => { await install('npm') }, INSTALL_MS)

  it('runs the tutorial under Jest', async () => {
    const own = { KIND: kind, FOLDER: `jest-${kind}`, NODE_OPTIONS: '--experimental-vm-modules' }
    await runWith(own, 'npm', tool('jest'), '--cacheDirectory', join(directory, 'jest-cache'), 'calls.test.mjs')
  }, 180_000)

  it('runs the tutorial under vitest', async () => {
    const own = { KIND: kind, FOLDER: `vitest-${kind}` }
    await runWith(own, 'npm', join(root, 'node_modules/.bin/vitest'), 'run', '--globals', 'calls.test.mjs')
  }, 180_000)

  it('runs the tutorial in two workers of PM2', async () => {
    stopPm2AfterTest(tool('pm2'), variables)
    await run('npm', tool('pm2'), 'start', 'run.mjs', '--instances', '2', '--no-autorestart', '--merge-logs', '--error', `pm2-${kind}.log`, '--', kind, `pm2-${kind}`)
    expect(await run('npm', tool('pm2'), 'jlist')).toContain('"exec_mode":"cluster_mode"')
    await vi.waitFor(async () => {
      const results = await Promise.all([0, 1].map(async worker => await resultIn('npm', `pm2-${kind}${worker}`).catch(String)))
      expect(results, await readFile(join(projectOf('npm'), `pm2-${kind}.log`), 'utf8')).toEqual([EXPECTED, EXPECTED])
    }, WAIT)
  }, 180_000)

  it('runs the tutorial on Bun', async () => {
    await run('npm', tool('bun'), 'run.mjs', kind, `bun-${kind}`)
    expect(await resultIn('npm', `bun-${kind}`)).toEqual(EXPECTED)
  }, 180_000)
})

// On macOS and Windows, the copy of Node would need a new signature.
describe.skipIf(process.platform !== 'linux')('a single executable with raftmesh beside it', () => {
  /** Counts its copies, so that it cannot start itself without end. */
  const MAIN = `
    const depth = Number(process.env.DEPTH ?? 0)
    if (depth > 2) process.exit(1)
    process.env.DEPTH = depth + 1
    console.log('depth', depth)
    require('node:module').createRequire(process.execPath)('./calls.mjs').runShop(process.env.KIND, process.env.FOLDER)
      .then(result => console.log(JSON.stringify(result)), error => console.log(String(error)))`

  const builds = {
    node: async () => {
      await writeFile(join(projectOf('npm'), 'sea.json'), JSON.stringify({ main: 'main.cjs', output: 'sea.blob', disableExperimentalSEAWarning: true }))
      await run('npm', process.execPath, '--experimental-sea-config', 'sea.json')
      await copyFile(process.execPath, join(projectOf('npm'), 'node-app'))
      await run('npm', tool('postject'), 'node-app', 'NODE_SEA_BLOB', 'sea.blob', '--sentinel-fuse', 'NODE_SEA_FUSE_fce680ab2cc467b6e072b8b5df1996b2')
    },
    bun: async () => { await run('npm', tool('bun'), 'build', '--compile', '--compile-autoload-package-json', 'main.cjs', '--outfile', 'bun-app') }
  }

  // postject cannot change a Node that loads its code from a shared library, as that of conda-forge does.
  const isShared = Reflect.get(process.config.variables, 'node_shared') === true

  for (const runtime of ['node', 'bun'] as const) describe.skipIf(runtime === 'node' && isShared)(`of ${runtime}`, () => {
    beforeAll(async () => {
      await install('npm')
      await writeFile(join(projectOf('npm'), 'main.cjs'), MAIN)
      await builds[runtime]()
    }, INSTALL_MS)
    const start = async (kind: string): Promise<string> => {
      return await runWith({ KIND: kind, FOLDER: `${runtime}-app-${kind}` }, 'npm', `./${runtime}-app`)
    }

    it('runs the tutorial with createNode', async () => { expect(await start('createNode')).toContain(JSON.stringify(EXPECTED)) }, 180_000)

    it('refuses spawnNode, and does not start itself', async () => {
      expect(await start('spawnNode')).toMatch(/^depth 0\nUnavailableError: .*-app runs your application and not Node.*Use createNode\n$/)
    }, 180_000)
  })
})
