import { spawn } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { EDITS, TESTED_RELEASE } from '../../../test/compatibility/old-programs/last-release.js'
import { root } from '../../../test/compatibility/old-version.js'

interface Report {
  readonly testResults: ReadonlyArray<{ readonly assertionResults: ReadonlyArray<{ readonly fullName: string, readonly status: string }> }>
}

/**
 * Runs a test file in the project of the last release, and throws its output if it fails. Resolves with the names of the tests that it has
 * skipped by itself, for example because a tool is missing.
 */
export async function runFile (project: string, file: string, signal?: AbortSignal): Promise<string[]> {
  const reportFile = join(project, `report-${randomUUID()}.json`)
  const args = ['run', join(project, file), '--reporter=default', '--reporter=json', `--outputFile=${reportFile}`]
  const child = spawn(process.execPath, [join(root, 'node_modules/vitest/vitest.mjs'), ...args], { cwd: project, signal })
  let output = ''
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (data: Buffer) => { output += data.toString() })
  const [code] = await once(child, 'close') as [number | null]
  if (code !== 0) throw new Error(`${file} of ${TESTED_RELEASE} has failed:\n${output}`)

  const { testResults } = JSON.parse(await readFile(reportFile, 'utf8')) as Report
  const skipped = testResults.flatMap(({ assertionResults }) => assertionResults).filter(({ status }) => status !== 'passed')
  const skippedByEdits = EDITS.filter(edit => edit.file === file && edit.to.startsWith('it.skip(')).length
  return skipped.length > skippedByEdits ? skipped.map(({ fullName }) => fullName) : []
}
