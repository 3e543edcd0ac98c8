import { execFile } from 'node:child_process'
import { join } from 'node:path'
import { fileURLToPath, pathToFileURL } from 'node:url'
import { promisify } from 'node:util'
import type * as current from '../../src/index.js'

/** The main entry point of some version of the package. */
export type Raftmesh = typeof current

/** The version whose stored data, API and messages all later versions support. */
export const BASELINE = '078fb78'

const run = promisify(execFile)

/** Root of the repository, also for the compiled copy of this file. */
export const root = fileURLToPath(new URL(import.meta.url.endsWith('.js') ? '../../..' : '../..', import.meta.url))

/** Returns whether git is installed and this clone has the commit. */
export async function hasCommit (commit: string): Promise<boolean> {
  return await run('git', ['cat-file', '-e', commit], { cwd: root }).then(() => true, () => false)
}

/** Checks out a commit in the new directory `checkout` and builds it. Returns that directory. */
export async function buildCommit (commit: string, checkout: string): Promise<string> {
  console.warn(`Building ${commit} in ${checkout}`)
  await run('git', ['clone', '--no-checkout', root, checkout])
  await run('git', ['checkout', commit], { cwd: checkout })
  await run('npm', ['ci', '--include=dev'], { cwd: checkout })
  await run('npm', ['run', 'build'], { cwd: checkout })
  return checkout
}

/** Imports a module of a built checkout, such as `index.js`. */
export async function importBuilt<Module> (checkout: string, file: string): Promise<Module> {
  return await import(pathToFileURL(join(checkout, 'dist/src', file)).href) as Module
}
