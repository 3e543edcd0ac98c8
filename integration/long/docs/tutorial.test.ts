import { execFile } from 'node:child_process'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { afterEach, describe, expect, it } from 'vitest'
import { findFreePorts } from '../../../examples/shared/free-ports.js'
import { KINDS, withKind } from '../../../test/docs/either-kind.js'
import { filesOf } from '../../../test/docs/page-files.js'
import { checkQuickStart, killPrograms, start, withPorts } from '../../api/readme-programs.js'
import { CLI, compile, linkPackage, readPage } from './shop-project.js'
import type { Kind } from '../../../test/docs/either-kind.js'

let project: string
/** The text of the tutorial, with free ports in place of 3001 to 3003 and 4001 to 4003. */
let tutorial: string

async function writeProject (kind: Kind): Promise<void> {
  tutorial = withPorts(await readPage('tutorial.md'), await findFreePorts())
  project = await mkdtemp(join(tmpdir(), 'raftmesh-tutorial-'))
  await linkPackage(project)
  expect(await compile(project, filesOf(withKind(tutorial, kind)))).toBe('')
}

afterEach(async () => {
  await killPrograms()
  await rm(project, { recursive: true })
})

/** Runs Node in the project, and resolves with its standard output. */
async function node (...args: string[]): Promise<string> { return (await promisify(execFile)(process.execPath, args, { cwd: project })).stdout }

/** Runs the tutorial's line that begins with `npx raftmesh COMMAND`. */
async function raftmesh (command: string): Promise<string> {
  const line = new RegExp(`^npx raftmesh (${command} .*)$`, 'm').exec(tutorial)?.[1] ?? ''
  return await node(CLI, ...line.split(' '))
}

type Program = ReturnType<typeof start>

async function printed (programs: readonly Program[], pattern: string): Promise<void> {
  await Promise.any(programs.map(async ({ until }) => await until(new RegExp(pattern))))
}

/** Waits until one of the programs has reported for a tick that comes after the call. */
async function nextReport (programs: readonly Program[]): Promise<void> {
  // The tick after the next one: a run of the next one may have been assigned already.
  const earliest = (Math.floor(Date.now() / 5_000) + 2) * 5_000
  await printed(programs, `reported at (${Array.from({ length: 24 }, (_, i) => new Date(earliest + i * 5_000).toISOString()).join('|')})`)
}

describe('the tutorial', () => {
  it.each(KINDS)('has a shop with %s that takes an order once, and goes on when a process is killed', async kind => {
    await writeProject(kind)
    const lines = tutorial.match(/^node app\.mjs .*$/mg) ?? []
    expect(lines).toHaveLength(3)
    const programs = lines.map(line => start(project, line))
    const starts = await Promise.all(programs.map(async ({ until }) => (await until(/^running$/m)).input))
    expect(starts.filter(output => output.includes('filled the stock'))).toHaveLength(1)

    const urls = [...tutorial.matchAll(/^curl -f -X PUT (\S+)$/mg)].map(([, url]) => url)
    expect(urls).toHaveLength(2)
    for (const url of urls) expect((await fetch(url, { method: 'PUT' })).status).toBe(200)
    expect(await raftmesh('get')).toBe('99\n')
    await printed(programs, 'shipping 17')
    await nextReport(programs)
    expect(await raftmesh('cron history')).toContain('done')

    const [killed, ...others] = programs
    killed.child.kill('SIGKILL')
    await killed.exit
    await nextReport(others)
    expect((await fetch(urls[1].replace(/17$/, '18'), { method: 'PUT' })).status).toBe(200)
    await printed(others, 'shipping 18')

    const restarted = start(project, lines[0] as string)
    expect((await restarted.until(/^running$/m)).input).not.toContain('filled the stock')
    expect(await raftmesh('get')).toBe('98\n')

    for (const { child, exit } of [restarted, ...others]) {
      child.kill(child === restarted.child ? 'SIGINT' : 'SIGTERM')
      expect(await exit).toEqual([0, null])
    }
  }, 240_000)

  it('has a test that passes', async () => {
    await writeProject('spawnNode')
    expect(await node('--test', '--test-reporter', 'tap', 'shop.test.mjs')).toContain('# pass 1\n')
  }, 120_000)
})

it('the quick start also runs with spawnNode', async () => {
  await writeProject('spawnNode')
  await checkQuickStart(project, 'spawnNode')
})
