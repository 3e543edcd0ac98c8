/** Runs the commands that install raftmesh, as the pages give them, with each version of npm. */
import { mkdir, mkdtemp, readFile, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { delimiter, join } from 'node:path'
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest'
import { root } from '../../../test/compatibility/old-version.js'
import { checkQuickStart, checkReadme, killPrograms, readme } from '../../api/readme-programs.js'
import { runInProject, runWithOptions } from '../../support/projects.js'
import { commitWorkingTree } from './clone.js'
import { readPage } from './shop-project.js'

const INSTALL_MS = 15 * 60_000
const { version } = JSON.parse(await readFile(join(root, 'package.json'), 'utf8')) as { version: string }

/** Returns the lines of the first block of shell commands in a text, without their comments. */
function firstCommands (text: string): string[] {
  const block = /^```sh\n([^]*?)\n```$/m.exec(text)?.[1] ?? expect.fail('The text has no block of commands')
  return block.split('\n').map(line => line.replace(/\s+#.*/, ''))
}

const installing = await readPage('guide/installing.md')
const [pack, installTarball, demo, tests] = firstCommands(await readme())

/** Returns the commands that follow a sentence such as "With npm 10 and 11:". */
function gitCommands (major: number): string[] {
  const section = installing.slice(installing.indexOf('## From a git URL'))
  return firstCommands(section.split(new RegExp(`With npm [\\w ,]*\\b${major}\\b[\\w ,]*:`))[1] ?? '')
}

it('has the same commands for a tarball on each page', async () => {
  expect(installTarball).toContain(`raftmesh-${version}.tgz`)
  expect(firstCommands(installing)).toEqual([pack, installTarball])
  const quickStart = await readPage('guide/quick-start.md')
  expect(quickStart).toContain(`\`${pack}\``)
  expect(firstCommands(quickStart)).toContain(`npm init -y && ${installTarball}`)
})

describe.each([10, 11, 12])('npm %i', major => {
  let directory: string
  let clone: string
  let variables: NodeJS.ProcessEnv

  /** Runs a line of a page, and resolves with all that it prints. */
  async function shell (cwd: string, line: string): Promise<string> {
    return await runWithOptions({ cwd, variables }, 'sh', '-c', `exec 2>&1; ${line.replaceAll('/path/to/raftmesh', clone)}`)
      .catch((error: Error & { stdout: string }) => { throw new Error(error.message + error.stdout) })
  }

  async function makeProject (name: string): Promise<string> {
    const project = join(directory, name)
    await mkdir(project)
    await shell(project, 'npm init -y')
    return project
  }

  async function checkInstalled (project: string): Promise<void> {
    // `--no` keeps npx from fetching a package of that name if the install has no command.
    expect(await runWithOptions({ cwd: project, variables }, 'npx', '--no', '--', 'raftmesh', '--version')).toBe(`${version}\n`)
    await checkReadme(project)
    await checkQuickStart(project)
  }

  beforeAll(async () => {
    directory = await mkdtemp(join(tmpdir(), `raftmesh-npm-${major}-`))
    clone = join(directory, 'raftmesh')
    await commitWorkingTree(clone)
    const tools = join(directory, 'tools')
    await mkdir(tools)
    await runInProject(tools, 'npm', 'install', '--prefix', tools, '--no-audit', '--no-fund', `npm@${major}`)
    variables = {
      // `npm run` passes on its own settings and paths. The files with the machine's settings stay, because they name the registry.
      ...Object.fromEntries(Object.keys(process.env).filter(name => /^npm_(?!config_(registry|userconfig|cache)$)/.test(name)).map(name => [name, undefined])),
      npm_config_globalconfig: (await runInProject(root, 'npm', 'config', 'get', 'globalconfig')).trim(),
      PATH: [join(tools, 'node_modules/.bin'), process.env.PATH].join(delimiter)
    }
    expect(await runWithOptions({ cwd: clone, variables }, 'npm', '--version')).toMatch(new RegExp(`^${major}\\.`))
  }, INSTALL_MS)
  afterEach(killPrograms)
  afterAll(async () => { await rm(directory, { recursive: true, force: true }) }, INSTALL_MS)

  it('installs a tarball as the README says', async () => {
    expect(await shell(clone, pack), 'allowScripts names each install script').not.toMatch(/npm warn (install|allow)-scripts/)
    expect(await runInProject(clone, 'git', 'status', '--porcelain')).toBe('')
    const project = await makeProject('from-tarball')
    await shell(project, installTarball)
    await checkInstalled(project)
  }, INSTALL_MS)

  it('installs from a git URL as the guide says', async () => {
    const project = await makeProject('from-git')
    const commands = gitCommands(major)
    if (major === 12) await expect(shell(project, commands[commands.length - 1])).rejects.toThrow('EALLOWGIT')
    for (const line of commands) await shell(project, line)
    if (major === 12) await shell(project, 'npm ci')
    await checkInstalled(project)
  }, INSTALL_MS)

  // The first test has run `npm ci` with the others, and only npm 12 blocks install scripts.
  if (major === 12) {
    it('runs the demo as the README says', async () => {
      expect(await shell(clone, demo)).toContain('All checks passed')
    }, INSTALL_MS)

    // All of `npm test` would repeat the other parts of the release's proof.
    it('runs the tools of npm test, and a test that calls npm', async () => {
      expect(tests).toBe('npm ci && npm test')
      await shell(clone, 'npm ci && npm run build && npm run lint -- scripts')
      expect(await shell(clone, 'npm run test:sim --ignore-scripts -- --suite core --seed 1')).toContain('core')
      expect(await shell(clone, 'npx --no -- vitest run test/wire/generator.test.ts')).toMatch(/1 passed/)
    }, INSTALL_MS)
  }
})
