import { execFile } from 'node:child_process'
import { existsSync } from 'node:fs'
import { cp, mkdir, mkdtemp, readdir, readFile, rm, symlink, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath, pathToFileURL } from 'node:url'
import { promisify } from 'node:util'
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest'
import { checkQuickStart, firstProgram, killPrograms, readme } from '../../api/readme-programs.js'

const root = fileURLToPath(new URL('../../..', import.meta.url))
/** Without the variables that `npm run` sets, which describe this project and not the new one. */
const env = Object.fromEntries(Object.entries(process.env).filter(([name]) => !/^(npm_(package|lifecycle|config_local)_|INIT_CWD$)/.test(name)))

let directory: string
/** A repository with the files of the working tree. Packing replaces `dist`, which other tests use. */
let clone: string

/** Runs a command, and resolves with its standard output. */
async function run (cwd: string, command: string, ...args: string[]): Promise<string> {
  return (await promisify(execFile)(command, args, { cwd, env })).stdout
}

beforeAll(async () => {
  directory = await mkdtemp(join(tmpdir(), 'raftmesh-install-'))
  clone = join(directory, 'raftmesh')
  const files = (await run(root, 'git', 'ls-files', '-z', '--cached', '--others', '--exclude-standard')).split('\0')
  for (const file of files) if (file !== '' && existsSync(join(root, file))) await cp(join(root, file), join(clone, file))
  await run(clone, 'git', 'init')
  await run(clone, 'git', 'add', '--all')
  await run(clone, 'git', '-c', 'user.name=test', '-c', 'user.email=test@example.com', '-c', 'commit.gpgsign=false', 'commit', '-qm', 'Test')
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
  tarball: async () => join(directory, (await run(clone, 'npm', 'pack', '--silent', '--pack-destination', directory)).trim())
}

describe.each(['git', 'tarball'] as const)('an install from %s into an empty folder', source => {
  let app: string

  beforeAll(async () => {
    app = join(directory, source)
    await mkdir(app)
    await run(app, 'npm', 'init', '-y')
    await run(app, 'npm', 'install', '--no-audit', '--no-fund', '--prefer-offline', await sources[source]())
  }, 15 * 60_000)

  it('has every entry point, and no compiled tests', async () => {
    const installed = join(app, 'node_modules/raftmesh')
    const { exports } = JSON.parse(await readFile(join(installed, 'package.json'), 'utf8')) as { exports: Record<string, string | Record<string, string>> }
    const files = Object.values(exports).flatMap(target => typeof target === 'string' ? [target] : Object.values(target))
    expect(files.filter(file => !existsSync(join(installed, file)))).toEqual([])
    expect(await readdir(join(installed, 'dist'))).toEqual(['src'])
  })

  it('runs the first example of the README as printed', async () => {
    await writeFile(join(app, 'app.mjs'), firstProgram(await readme()))
    expect(await run(app, process.execPath, 'app.mjs')).toContain('hello')
  }, 120_000)

  it('runs the quick start', async () => { await checkQuickStart(app) }, 120_000)

  it('runs npx raftmesh', async () => {
    const { version } = JSON.parse(await readFile(join(root, 'package.json'), 'utf8')) as { version: string }
    // `--no` keeps npx from fetching a package of that name if the install has no command.
    const raftmesh = async (...args: string[]): Promise<string> => await run(app, 'npx', '--no', '--', 'raftmesh', ...args)
    expect(await raftmesh('--version')).toBe(`${version}\n`)
    // This command loads the binary of LevelDB, and reads what the quick start has stored.
    expect(await raftmesh('inspect', '--data', './a')).toContain('/raft/demo')
  })
})
