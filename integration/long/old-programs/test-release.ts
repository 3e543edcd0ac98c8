import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtemp, readFile, realpath, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { isAbsolute, join } from 'node:path'
import { rolldown } from 'rolldown'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { makeProject } from '../../../test/compatibility/old-programs/project.js'
import { NOT_APPLICABLE, RELEASES } from '../../../test/compatibility/old-programs/releases.js'
import { selectFiles } from '../../../test/compatibility/old-programs/selection.js'
import { hasCommit, root } from '../../../test/compatibility/old-version.js'
import { DeadPorts } from '../../support/dead-ports.js'
import type { Release } from '../../../test/compatibility/old-programs/project.js'

interface Report {
  readonly numPassedTests: number
  readonly testResults: ReadonlyArray<{ readonly assertionResults: ReadonlyArray<{ readonly fullName: string, readonly status: string }> }>
}

/** Runs the tests of an earlier release against today's build. `-t '264c26f.*gateway.test.ts'` selects a file. */
export function testRelease (commit: string): void {
  const release = RELEASES.find(candidate => candidate.commit === commit)
  if (release === undefined) throw new Error(`${commit} is no release: add it to test/compatibility/old-programs/releases.ts`)
  describe(`the programs of ${commit}`, async () => {
    if (await hasCommit(commit)) await defineTests(release)
    else it.skip('need git, and a clone that has this commit')
  })
}

async function defineTests (release: Release): Promise<void> {
  const { all, files, distinct } = await selectFiles(release)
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
    expect(Object.keys(release.excluded).filter(start => !all.some(file => file.startsWith(start)))).toEqual([])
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

  for (const file of process.env.ALL_OLD_FILES === '1' ? files : distinct) {
    it(`pass ${file}`, async ({ signal, skip }) => {
      const reportFile = join(directory, 'report.json')
      await runTool('vitest/vitest.mjs', ['run', join(directory, file), '--reporter=default', '--reporter=json', `--outputFile=${reportFile}`], signal)
      const { numPassedTests, testResults } = JSON.parse(await readFile(reportFile, 'utf8')) as Report
      const skipped = testResults.flatMap(({ assertionResults }) => assertionResults)
        .filter(({ fullName, status }) => status !== 'passed' && !NOT_APPLICABLE.test(fullName))
      const skippedByEdits = release.edits.filter(edit => edit.file === file && edit.to.startsWith('it.skip(')).length
      // The file has skipped tests by itself, for example because a tool is missing.
      if (skipped.length > skippedByEdits) skip(`${numPassedTests} tests ran, but not: ${skipped.map(({ fullName }) => fullName).join('; ')}`)
    })
  }
}
