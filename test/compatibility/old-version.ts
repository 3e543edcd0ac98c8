import { execFile } from 'node:child_process'
import { rm } from 'node:fs/promises'
import { createRequire } from 'node:module'
import { join, resolve } from 'node:path'
import { fileURLToPath, pathToFileURL } from 'node:url'
import { promisify } from 'node:util'
import { cached } from './cache.js'
import type * as current from '../../src/index.js'

/** The main entry point of some version of the package. */
export type Raftmesh = typeof current

/** Version 0.8.0. Programs that follow its docs keep working, and its groups upgrade node by node. */
export const LAST_RELEASE = '56d97544'
export const LAST_COMMAND_SET = 15

/** Version 0.7.0, the newest one whose members and clients are refused. */
export const REFUSED_RELEASE = 'b9e3c4c'

/** The release that wrote the fixtures of format 5. */
export const FORMAT_5_RELEASE = '078fb78'

/** Version 0.2.0, with command set 10. A test lets it write data. */
export const SET_10_RELEASE = 'b6c138e'

/** The last commit with format 2 of the data directory. */
export const OLDER_COMMIT = '39b0141'

/** The variable that can name a built checkout, for each release that tests run. */
const CHECKOUT_VARIABLES: ReadonlyMap<string, string> = new Map([
  [SET_10_RELEASE, 'SET_10_CHECKOUT'],
  [REFUSED_RELEASE, 'REFUSED_RELEASE_CHECKOUT'],
  [LAST_RELEASE, 'LAST_RELEASE_CHECKOUT']
])

const run = promisify(execFile)

/** Root of the repository, also for the compiled and the bundled copy of this file. */
export const root = fileURLToPath(import.meta.url.replace(/(dist\/(bundled\/)?)?test\/compatibility\/[^/]+$/, ''))

/** Returns whether git is installed and this clone has the commit. */
export async function hasCommit (commit: string): Promise<boolean> {
  return await run('git', ['cat-file', '-e', commit], { cwd: root }).then(() => true, () => false)
}

/** Writes these files and folders of a commit into an existing directory. */
export async function extractCommit (commit: string, paths: readonly string[], directory: string): Promise<void> {
  await run('git', ['archive', '--output', join(directory, 'commit.tar'), commit, ...paths], { cwd: root })
  await run('tar', ['-xf', 'commit.tar'], { cwd: directory })
  await rm(join(directory, 'commit.tar'))
}

/** Returns the paths of the files that a commit has in these folders. */
export async function listFiles (commit: string, folders: readonly string[]): Promise<string[]> {
  return (await run('git', ['ls-tree', '-r', '--name-only', commit, ...folders], { cwd: root })).stdout.trimEnd().split('\n')
}

/** Returns the full hash of a commit or tag. */
export async function fullHash (commit: string): Promise<string> {
  return (await run('git', ['rev-parse', '--verify', `${commit}^{commit}`], { cwd: root })).stdout.trim()
}

/** Returns the environment without the variables that `npm run` sets, which describe this project and not another one. */
export function ownVariables (): NodeJS.ProcessEnv {
  return Object.fromEntries(Object.entries(process.env).filter(([name]) => {
    return !/^(npm_(package|lifecycle|config_local)_|npm_config_ignore_scripts$|INIT_CWD$)/.test(name)
  }))
}

function givenCheckout (commit: string): string | undefined {
  const variable = CHECKOUT_VARIABLES.get(commit)
  return variable === undefined ? undefined : process.env[variable]
}

/** Returns whether {@link builtCheckout} can provide this commit. */
export async function hasCheckout (commit: string): Promise<boolean> {
  return givenCheckout(commit) !== undefined || await hasCommit(commit)
}

/**
 * Returns the directory of a built checkout, which other tests share: do not write into it.
 *
 * A variable such as `LAST_RELEASE_CHECKOUT` can name it. Otherwise the commit is built once, into the cache.
 */
export async function builtCheckout (commit: string): Promise<string> {
  const given = givenCheckout(commit)
  if (given !== undefined) return resolve(given)
  const hash = await fullHash(commit)
  return await cached(`checkout-${hash}-${process.platform}-${process.arch}`, async checkout => {
    console.warn(`Building ${commit}`)
    await extractCommit(hash, [], checkout)
    const options = { cwd: checkout, env: ownVariables() }
    await run('npm', ['ci', '--include=dev', '--prefer-offline', '--no-audit'], options)
    await run('npm', ['run', 'build'], options)
  })
}

/** Imports an entry point of a built checkout, such as `raftmesh/gateway`. */
export async function importEntry<Module> (checkout: string, name: string): Promise<Module> {
  return await import(pathToFileURL(createRequire(join(checkout, 'package.json')).resolve(name)).href) as Module
}

/** Imports a module of a built checkout, such as `index.js`. */
export async function importBuilt<Module> (checkout: string, file: string): Promise<Module> {
  return await import(pathToFileURL(join(checkout, 'dist/src', file)).href) as Module
}
