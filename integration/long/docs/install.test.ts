import { existsSync } from 'node:fs'
import { mkdir, mkdtemp, readdir, readFile, rm, stat, symlink, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { dirname, join, relative } from 'node:path'
import { fileURLToPath, pathToFileURL } from 'node:url'
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest'
import { checkQuickStart, checkReadme, killPrograms, start } from '../../api/readme-programs.js'
import { packedWorkingTree, runInProject as run } from '../../support/projects.js'
import { commitWorkingTree } from './clone.js'
import { entrySources } from '../../support/package-alias.js'

const root = fileURLToPath(new URL('../../..', import.meta.url))

const manifest = JSON.parse(await readFile(join(root, 'package.json'), 'utf8')) as {
  version: string, exports: Record<string, string | Record<string, string>>, peerDependencies?: Record<string, string>
}
/** Entry points, such as `raftmesh/gateway`. */
const entries = Object.keys(manifest.exports).filter(path => path !== './package.json').map(path => `raftmesh${path.slice(1)}`)

let directory: string
/** A repository with the files of the working tree. */
let clone: string

/** Runs the code as an ES module, and resolves with the JSON that it prints. */
async function evaluate (cwd: string, code: string): Promise<unknown> {
  return JSON.parse(await run(cwd, process.execPath, '--input-type=module', '--eval', code))
}

async function filesIn (folder: string): Promise<string[]> {
  const found = await readdir(folder, { recursive: true, withFileTypes: true })
  return found.filter(entry => entry.isFile()).map(entry => relative(folder, join(entry.parentPath, entry.name))).sort()
}

beforeAll(async () => {
  directory = await mkdtemp(join(tmpdir(), 'raftmesh-install-'))
  clone = join(directory, 'raftmesh')
  await commitWorkingTree(clone)
  await symlink(join(root, 'node_modules'), join(clone, 'node_modules'))
})
afterEach(killPrograms)
afterAll(async () => { await rm(directory, { recursive: true, force: true }) })

describe('a clone', () => {
  it('is not built by its own install', async () => {
    await rm(join(clone, 'dist'), { recursive: true, force: true })
    await run(clone, 'npm', 'run', 'prepare')
    expect(existsSync(join(clone, 'dist'))).toBe(false)
  })
})

const sources = {
  git: async () => `git+${pathToFileURL(clone).href}`,
  tarball: packedWorkingTree
}

describe.each(['git', 'tarball'] as const)('an install from %s into an empty folder', source => {
  let app: string
  let installed: string

  beforeAll(async () => {
    app = join(directory, source)
    installed = join(app, 'node_modules/raftmesh')
    await mkdir(app)
    await run(app, 'npm', 'init', '-y')
    // For npm 12. npm-versions.test.ts tests the settings that each version needs.
    if (source === 'git') await writeFile(join(app, '.npmrc'), 'allow-git=root\n')
    await run(app, 'npm', 'install', '--no-audit', '--no-fund', '--prefer-offline', await sources[source]())
  }, 15 * 60_000)

  it('has every entry point, and no compiled tests', async () => {
    const files = Object.values(manifest.exports).flatMap(target => typeof target === 'string' ? [target] : Object.values(target))
    expect(files.filter(file => !existsSync(join(installed, file)))).toEqual([])
    expect(await readdir(join(installed, 'dist'))).toEqual(['src'])
  })

  it('has the licences of the packages that it bundles', async () => {
    expect(await readFile(join(installed, 'dist/src/programs/LICENSES.txt'), 'utf8')).toMatch(/^libp2p 3\./m)
  })

  it('runs the first example of the README as printed', async () => {
    await checkReadme(app)
  }, 120_000)

  it('runs the quick start', async () => { await checkQuickStart(app) }, 120_000)

  it('runs npx raftmesh', async () => {
    // `--no` keeps npx from fetching a package of that name if the install has no command.
    const raftmesh = async (...args: string[]): Promise<string> => await run(app, 'npx', '--no', '--', 'raftmesh', ...args)
    expect(await raftmesh('--version')).toBe(`${manifest.version}\n`)
    // This command loads the binary of LevelDB, and reads what the example of the README has stored.
    expect(await raftmesh('inspect', '--data', './data/a')).toContain('/raft/shop')
  })

  it('serves the dashboard from the command line', async () => {
    const [, url = ''] = await start(app, 'node node_modules/raftmesh/dist/src/cli/main.js dev --port 0').until(/Dashboard: (\S+)/)
    expect(await (await fetch(url)).text()).toContain('<title>')
  }, 120_000)

  it('takes less than 16 MiB in blocks of 4 KiB', async () => {
    const sizes = await Promise.all((await filesIn(installed)).map(async file => (await stat(join(installed, file))).size))
    expect(sizes.reduce((sum, size) => sum + Math.ceil(size / 4096) * 4096, 0)).toBeLessThan(16 * 2 ** 20)
  })

  it('has every file that its pages link to', async () => {
    const targets: string[] = []
    for (const page of (await filesIn(installed)).filter(file => file.endsWith('.md'))) {
      const text = (await readFile(join(installed, page), 'utf8')).replaceAll(/^```[^]*?^```$/mg, '')
      for (const [, link = ''] of text.matchAll(/\]\((?!https?:)([^)#\s]+)/g)) targets.push(join(dirname(page), link))
    }
    expect(targets).toContain('src/wire/command/command.proto')
    expect(targets.filter(target => !existsSync(join(installed, target)))).toEqual([])
  })

  it('names no source map, because it has neither maps nor the sources for them', async () => {
    const naming: string[] = []
    for (const file of await filesIn(join(installed, 'dist'))) {
      if (/^\/\/# sourceMappingURL=/m.test(await readFile(join(installed, 'dist', file), 'utf8'))) naming.push(file)
    }
    expect(naming).toEqual([])
  })

  it('loads a few files of its own at the import, the polyfill before any dependency, and nothing that is rare', async () => {
    const scripts = await evaluate(app, `
      import { Session } from 'node:inspector'
      const session = new Session()
      const urls = []
      session.connect()
      session.on('Debugger.scriptParsed', ({ params }) => urls.push(params.url))
      session.post('Debugger.enable')
      await import('raftmesh')
      console.log(JSON.stringify(urls))`) as string[]
    const from = (name: string): string[] => scripts.filter(url => url.includes(`/node_modules/${name}/`))
    expect(from('raftmesh').length).toBeLessThan(20)
    // Dependencies are not bundled, so that the program has the same classes.
    for (const name of ['raftmesh', 'libp2p', '@libp2p/interface', '@multiformats/multiaddr']) expect(from(name), name).not.toEqual([])
    expect(['zod', 'hono', 'prom-client', 'aws4fetch', '@exodus/bytes', '@libp2p/mdns', '@libp2p/config', '@libp2p/circuit-relay-v2'].flatMap(from)).toEqual([])
    expect(await readFile(join(installed, 'dist/src/index.js'), 'utf8')).toMatch(/^import "\.\/chunk-polyfill-/)
  })

  it('shares its classes between entry points, and keeps their names', async () => {
    expect(await evaluate(app, `
      import { InvalidArgumentError, migrationReport } from 'raftmesh'
      import { RaftmeshRateLimitStore } from 'raftmesh/express-rate-limit'
      import { RaftmeshSessionStore } from 'raftmesh/express-session'
      import { gateway, serveHttp } from 'raftmesh/gateway'
      import { RaftmeshStore } from 'raftmesh/keyv'
      import { RaftmeshCoordinator } from 'raftmesh/node-cron'
      import { testMesh } from 'raftmesh/testing'
      const mesh = await testMesh({ nodes: 1 })
      const { node, cluster } = mesh.at(0)
      const wrong = { unknown: true }
      const errors = await Promise.all([
        async () => new RaftmeshStore(cluster, wrong), async () => new RaftmeshCoordinator(cluster, wrong), async () => gateway(node, wrong),
        () => testMesh(wrong), () => migrationReport(wrong),
        async () => new RaftmeshSessionStore(cluster, wrong), async () => new RaftmeshRateLimitStore(cluster, wrong)
      ].map(call => call().catch(error => error)))
      await cluster.set('greeting', 'hello')
      const web = await serveHttp(node, { secret: false, port: 0 })
      const [value, page] = await Promise.all(['/v1/kv/greeting', '/'].map(async path => (await fetch(web.url + path)).text()))
      await web.close()
      await mesh.close()
      console.log(JSON.stringify({
        names: errors.map(error => error instanceof InvalidArgumentError && error.name), stack: errors[0].stack, value, page
      }))`)
    ).toEqual({
      names: Array(7).fill('InvalidArgumentError'),
      stack: expect.stringMatching(/at checkOptions [^]*at new RaftmeshStore /),
      value: expect.stringContaining('hello'),
      page: expect.stringContaining('<title>')
    })
  }, 120_000)

  describe('with its optional peer dependencies', () => {
    beforeAll(async () => {
      for (const name of Object.keys(manifest.peerDependencies ?? {})) {
        const path = join(app, 'node_modules', name)
        await mkdir(dirname(path), { recursive: true })
        if (!existsSync(path)) await symlink(join(root, 'node_modules', name), path)
      }
    })

    it.each(entries)('gives CommonJS the exports of %s under the names that they have in the sources', async entry => {
      const names = (module: object): unknown => Object.fromEntries(Object.entries(module).map(([key, value]) => [key, value?.name ?? null]))
      const code = `console.log(JSON.stringify(Object.entries(require('${entry}')).map(([key, value]) => [key, { name: value?.name }])))`
      const required = Object.fromEntries(JSON.parse(await run(app, process.execPath, '--eval', code)) as Array<[string, object]>)
      expect(names(required)).toEqual(names(await import(entrySources[entry]) as object))
    })

    it.each(['types.mts', 'types.cts'])('has all declarations of its types for %s', async file => {
      const imports = entries.map((entry, i) => `export * as entry${i} from '${entry}'`)
      await writeFile(join(app, file), [...imports, "import { createNode } from 'raftmesh'", 'void createNode({ dataDir: 1 })'].join('\n'))
      const flags = ['--noEmit', '--strict', '--module', 'nodenext', '--target', 'esnext', '--types', 'node']
      const printed = await run(app, join(root, 'node_modules/.bin/tsc'), ...flags, '--typeRoots', join(root, 'node_modules/@types'), file)
        .catch((error: { stdout: string }) => error.stdout)
      const errors = printed.split('\n').filter(line => /^(types\.[cm]ts|node_modules\/raftmesh\/|error)/.test(line))
      expect(errors).toEqual([expect.stringContaining("Type 'number' is not assignable to type 'string'")])
    })
  })
})

it('passes publint and attw', async () => {
  const printed = await run(clone, 'npm', 'run', 'check:package', '--', await packedWorkingTree())
    .catch((error: { stdout: string, stderr: string }) => { throw new Error(error.stdout + error.stderr) })
  for (const entry of entries) expect(printed).toContain(`"${entry}"`)
})

it('is the same package from git and from a tarball', async () => {
  const [git, tarball] = await Promise.all(Object.keys(sources).map(async source => {
    const files = await filesIn(join(directory, source, 'node_modules/raftmesh'))
    // A chunk's name has a hash of its content. Those of the programs contain the paths of dependencies, which are linked for the tarball.
    return files.map(file => file.replace(/(programs\/chunk-.*)-[\w-]{8}\.js$/, '$1')).sort()
  }))
  expect(git).toEqual(tarball)
})
