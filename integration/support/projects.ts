/** Helps to pack the package, and to install it in another project. */
import { execFile } from 'node:child_process'
import { existsSync } from 'node:fs'
import { cp, symlink } from 'node:fs/promises'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { root } from '../../test/compatibility/old-version.js'

/** Without the variables that `npm run` sets, which describe this project and not the new one. */
const ownVariables = (): NodeJS.ProcessEnv => Object.fromEntries(Object.entries(process.env).filter(([name]) => {
  return !/^(npm_(package|lifecycle|config_local)_|npm_config_ignore_scripts$|INIT_CWD$)/.test(name)
}))

/** Runs a command, and resolves with its standard output. */
export async function runInProject (cwd: string, command: string, ...args: string[]): Promise<string> {
  return await runWithOptions({ cwd }, command, ...args)
}

interface RunOptions {
  readonly cwd: string
  readonly variables?: NodeJS.ProcessEnv
  /** Ends the command. */
  readonly signal?: AbortSignal
}

/** Like {@link runInProject}, with options. */
export async function runWithOptions ({ cwd, variables, signal }: RunOptions, command: string, ...args: string[]): Promise<string> {
  return (await promisify(execFile)(command, args, { cwd, env: { ...ownVariables(), ...variables }, signal })).stdout
}

/** Copies the files of the working tree that git does not ignore. */
export async function copyWorkingTree (to: string): Promise<void> {
  const files = (await runInProject(root, 'git', 'ls-files', '-z', '--cached', '--others', '--exclude-standard')).split('\0')
  for (const file of files) if (file !== '' && existsSync(join(root, file))) await cp(join(root, file), join(to, file))
}

/** Packs the working tree into a directory, and resolves with the path of the tarball. */
export async function packWorkingTree (directory: string): Promise<string> {
  // Packing replaces `dist`, which other tests use.
  const source = join(directory, 'source')
  await copyWorkingTree(source)
  await symlink(join(root, 'node_modules'), join(source, 'node_modules'))
  return join(directory, (await runInProject(source, 'npm', 'pack', '--silent', '--pack-destination', directory)).trim())
}
