import { execFile } from 'node:child_process'
import { mkdir, mkdtemp, readFile, rm, symlink, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest'
import { findFreePorts } from '../../../examples/shared/free-ports.js'
import { killPrograms, start } from '../../api/readme-programs.js'

const root = fileURLToPath(new URL('../../..', import.meta.url))
const CUSTOMERS = ['ada', 'bob', 'cleo']

let project: string
/** The text of the tutorial, with free ports in place of 4001 to 4003. */
let tutorial: string

beforeAll(async () => {
  const first = await findFreePorts()
  tutorial = (await readFile(join(root, 'docs/tutorial.md'), 'utf8')).replaceAll(/\b400([123])\b/g, (_, last: string) => String(first + Number(last)))
  project = await mkdtemp(join(tmpdir(), 'raftmesh-tutorial-'))
  // A link is enough here. `install.test.ts` runs the command that installs the package.
  await mkdir(join(project, 'node_modules'))
  await symlink(root, join(project, 'node_modules/raftmesh'), 'junction')
  // The first line of each block is a comment with the name of its file.
  const files = [...tutorial.matchAll(/^```js\n(\/\/ (\S+)\n[^]*?)^```$/mg)]
  expect(files).toHaveLength(tutorial.match(/^```(?:ts|js)$/mg)?.length ?? NaN)
  for (const [, code, name] of files) await writeFile(join(project, name), code)
})
afterEach(killPrograms)
afterAll(async () => { await rm(project, { recursive: true }) })

/** Runs Node in the project, and resolves with its standard output. */
async function node (...args: string[]): Promise<string> { return (await promisify(execFile)(process.execPath, args, { cwd: project })).stdout }

/** Runs the tutorial's line that begins with `npx raftmesh COMMAND`. */
async function raftmesh (command: string): Promise<string> {
  const line = new RegExp(`^npx raftmesh (${command} .*)$`, 'm').exec(tutorial)?.[1] ?? ''
  return await node(join(root, 'dist/src/cli/main.js'), ...line.split(' '))
}

type Program = ReturnType<typeof start>

/** Waits until the programs have billed every customer in a run that began after the call. Resolves with the period of that run. */
async function nextRun (programs: readonly Program[]): Promise<string> {
  // The tick after the next one: a run of the next one may have been assigned already.
  const earliest = (Math.floor(Date.now() / 5_000) + 2) * 5_000
  const periods = Array.from({ length: 24 }, (_, i) => new Date(earliest + i * 5_000).toISOString())
  const printed = async (pattern: string): Promise<RegExpExecArray> => await Promise.any(programs.map(async ({ until }) => await until(new RegExp(pattern))))
  const [, period] = await printed(`started the run of (${periods.join('|')})`)
  for (const name of CUSTOMERS) await printed(`billed ${name} for ${period}`)
  return period
}

describe('the tutorial', () => {
  it('has a service that goes on when a process is killed', async () => {
    const lines = tutorial.match(/^node main\.mjs .*$/mg) ?? []
    expect(lines).toHaveLength(3)
    const programs = lines.map(line => start(project, line))
    const starts = await Promise.all(programs.map(async ({ until }) => (await until(/^running$/m)).input))
    expect(starts.filter(output => output.includes('created the customers'))).toHaveLength(1)
    const before = await nextRun(programs)
    expect((await raftmesh('members')).match(/12D3KooW\w+/g)?.length).toBeGreaterThanOrEqual(3)
    expect(await raftmesh('cron history')).toContain('done')

    const [killed, ...others] = programs
    killed.child.kill('SIGKILL')
    await killed.exit
    const during = await nextRun(others)

    const restarted = start(project, lines[0] as string)
    expect((await restarted.until(/^running$/m)).input).not.toContain('created the customers')
    const invoices = [before, during].flatMap(period => CUSTOMERS.map(name => `invoices/${period}/${name}`))
    expect((await raftmesh('keys')).split('\n')).toEqual(expect.arrayContaining(invoices))

    for (const { child, exit } of [restarted, ...others]) {
      child.kill(child === restarted.child ? 'SIGINT' : 'SIGTERM')
      expect(await exit).toEqual([0, null])
    }
  }, 240_000)

  it('has a test that passes', async () => {
    expect(await node('--test', '--test-reporter', 'tap')).toContain('# pass 1\n')
  }, 120_000)
})
