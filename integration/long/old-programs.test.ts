/** Runs the tests of earlier releases against today's build. `-t 264c26f` selects a release, and `-t '264c26f.*gateway.test.ts'` a file. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtemp, readFile, realpath, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { isAbsolute, join } from 'node:path'
import { rolldown } from 'rolldown'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { listOldTests, makeProject } from '../../test/compatibility/old-programs/project.js'
import { RELEASES } from '../../test/compatibility/old-programs/releases.js'
import { hasCommit, root } from '../../test/compatibility/old-version.js'
import { DeadPorts } from '../support/dead-ports.js'

interface Report { numPassedTests: number, numTotalTests: number }

describe.for(RELEASES.map(release => [release.commit, release] as const))('the programs of %s', async ([commit, release]) => {
  if (!await hasCommit(commit)) {
    it.skip('need git, and a clone that has this commit')
    return
  }
  const all = await listOldTests(release)
  const excluded = Object.keys(release.excluded)
  const files = all.filter(file => !excluded.some(start => file.startsWith(start)))
  let directory: string

  beforeAll(async () => {
    directory = await realpath(await mkdtemp(join(tmpdir(), 'raftmesh-old-programs-')))
    await makeProject(release, directory)
  })
  afterAll(async () => { await rm(directory, { recursive: true }) })

  /** Runs a program of a dependency in the project, and fails with its output unless it succeeds. */
  async function runTool (program: string, args: readonly string[], signal: AbortSignal): Promise<void> {
    await using dead = await DeadPorts.open()
    const env = { ...process.env, DEAD_ADDRESS: dead.address }
    const child = spawn(process.execPath, [join(root, 'node_modules', program), ...args], { cwd: directory, env, signal })
    let output = ''
    for (const stream of [child.stdout, child.stderr]) stream.on('data', (data: Buffer) => { output += data.toString() })
    const [code] = await once(child, 'close') as [number | null]
    expect(code, output).toBe(0)
  }

  it('have a file for each exclusion', () => {
    expect(excluded.filter(start => !all.some(file => file.startsWith(start)))).toEqual([])
  })

  it('find every module and name that they import', async () => {
    const problems: string[] = []
    await using bundle = await rolldown({
      cwd: directory,
      input: files.map(file => join(directory, file)),
      platform: 'node',
      external: id => !id.startsWith('.') && !isAbsolute(id),
      onLog: (_level, { code, message }) => { if (code === 'UNRESOLVED_IMPORT' || code === 'IMPORT_IS_UNDEFINED') problems.push(message) }
    })
    await bundle.generate().catch((error: Error) => { problems.push(error.message) })
    expect(problems).toEqual([])
  })

  for (const file of files) {
    it(`pass ${file}`, async ({ signal }) => {
      const reportFile = join(directory, 'report.json')
      await runTool('vitest/vitest.mjs', ['run', join(directory, file), '--reporter=default', '--reporter=json', `--outputFile=${reportFile}`], signal)
      const { numPassedTests, numTotalTests } = JSON.parse(await readFile(reportFile, 'utf8')) as Report
      console.warn(`${file}: ${numPassedTests} of ${numTotalTests} tests ran`)
    })
  }
})
