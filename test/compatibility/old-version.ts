import { execFile } from 'node:child_process'
import { join } from 'node:path'
import { fileURLToPath, pathToFileURL } from 'node:url'
import { promisify } from 'node:util'
import type * as current from '../../src/index.js'

/** The main entry point of some version of the package. */
export type Raftmesh = typeof current

/** The version whose stored data, API and messages all later versions support. */
export const BASELINE = '078fb78'

/** The release with format 6 and command set 5. All later versions support it too. */
export const SET_5_RELEASE = '13e678f'

/** The release with format 6 and command set 7. All later versions support it too. */
export const SET_7_RELEASE = '264c26f'

/** Version 0.2.0, with format 6 and command set 10. All later versions support it too. */
export const SET_10_RELEASE = 'b6c138e'

/** Version 0.3.0, with format 6 and command set 11. All later versions support it too. */
export const SET_11_RELEASE = 'afcfc12'

export const LAST_RELEASE = SET_11_RELEASE

const run = promisify(execFile)

/** Root of the repository, also for the compiled copy of this file. */
export const root = fileURLToPath(new URL(import.meta.url.endsWith('.js') ? '../../..' : '../..', import.meta.url))

/** Returns whether git is installed and this clone has the commit. */
export async function hasCommit (commit: string): Promise<boolean> {
  return await run('git', ['cat-file', '-e', commit], { cwd: root }).then(() => true, () => false)
}

/** Writes these files and folders of a commit into an existing directory. */
export async function extractCommit (commit: string, paths: readonly string[], directory: string): Promise<void> {
  await run('git', ['archive', '--output', join(directory, 'commit.tar'), commit, ...paths], { cwd: root })
  await run('tar', ['-xf', 'commit.tar'], { cwd: directory })
}

/** Returns the paths of the files that a commit has in these folders. */
export async function listFiles (commit: string, folders: readonly string[]): Promise<string[]> {
  return (await run('git', ['ls-tree', '-r', '--name-only', commit, ...folders], { cwd: root })).stdout.trimEnd().split('\n')
}

/** Checks out a commit in the new directory `checkout` and builds it. Returns that directory. */
export async function buildCommit (commit: string, checkout: string): Promise<string> {
  console.warn(`Building ${commit} in ${checkout}`)
  await run('git', ['clone', '--no-checkout', root, checkout])
  await run('git', ['checkout', commit], { cwd: checkout })
  await run('npm', ['ci', '--include=dev', '--prefer-offline', '--no-audit'], { cwd: checkout })
  await run('npm', ['run', 'build'], { cwd: checkout })
  return checkout
}

/** Imports a module of a built checkout, such as `index.js`. */
export async function importBuilt<Module> (checkout: string, file: string): Promise<Module> {
  return await import(pathToFileURL(join(checkout, 'dist/src', file)).href) as Module
}
