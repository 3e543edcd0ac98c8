/** Helps to pack the package, and to install it in another project. */
import { execFile } from 'node:child_process'
import { createHash } from 'node:crypto'
import { existsSync, readFileSync } from 'node:fs'
import { cp, mkdir, rename, rm, symlink } from 'node:fs/promises'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { cached } from '../../test/compatibility/cache.js'
import { builtCheckout, extractCommit, fullHash, ownVariables, root } from '../../test/compatibility/old-version.js'

const TARBALL = 'raftmesh.tgz'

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

/** Returns the paths of the working tree's files that git does not ignore. */
async function listWorkingTree (): Promise<string[]> {
  const files = (await runInProject(root, 'git', 'ls-files', '-z', '--cached', '--others', '--exclude-standard')).split('\0')
  return files.filter(file => file !== '' && existsSync(join(root, file))).sort()
}

/** Copies the files of the working tree that git does not ignore. */
export async function copyWorkingTree (to: string): Promise<void> {
  for (const file of await listWorkingTree()) await cp(join(root, file), join(to, file))
}

function hashFiles (directory: string, files: readonly string[]): string {
  const hash = createHash('sha256')
  for (const file of files) {
    const content = readFileSync(join(directory, file))
    hash.update(`${file}\0${content.length}\0`).update(content)
  }
  return hash.digest('hex')
}

/** Returns the path of the working tree's tarball, which other tests share. Each state of the files is packed once. */
export async function packedWorkingTree (): Promise<string> {
  const files = await listWorkingTree()
  const hash = hashFiles(root, files)
  // The tarball bundles dependencies, and npm lists the installed ones in this file.
  const installed = hashFiles(root, ['node_modules/.package-lock.json'].filter(file => existsSync(join(root, file)))).slice(0, 16)
  return await packed(`tree-${hash}-${installed}`, async source => {
    await copyWorkingTree(source)
    if (hashFiles(source, files) !== hash) throw new Error('Cannot pack the working tree: a file changed while it was copied. Run the test again.')
    await symlink(join(root, 'node_modules'), join(source, 'node_modules'))
  })
}

/** Returns the path of a commit's tarball, which other tests share. It bundles the dependencies of that commit. */
export async function packedCommit (commit: string): Promise<string> {
  const hash = await fullHash(commit)
  return await packed(hash, async source => {
    await extractCommit(hash, [], source)
    await symlink(join(await builtCheckout(commit), 'node_modules'), join(source, 'node_modules'))
  })
}

/** Packs a copy of the sources, because packing replaces `dist`, which other tests use. */
async function packed (key: string, writeSources: (directory: string) => Promise<void>): Promise<string> {
  const entry = await cached(`tarball-${key}`, async directory => {
    const source = join(directory, 'source')
    await mkdir(source)
    await writeSources(source)
    const tarball = (await runInProject(source, 'npm', 'pack', '--silent')).trim()
    await rename(join(source, tarball), join(directory, TARBALL))
    await rm(source, { recursive: true })
  })
  return join(entry, TARBALL)
}
