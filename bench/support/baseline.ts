import { existsSync } from 'node:fs'
import { cp, mkdtemp, rm, symlink } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { programPath } from '../../test/support/program.js'
import { UsageError } from './options.js'

/** `root` is the directory with the compiled programs. */
export interface BaselinePrograms extends AsyncDisposable { readonly root: string }

/**
 * Combines the programs of this benchmark with the library of another built copy of the repository, in a temporary directory. The programs
 * of that copy may not know the newer loads.
 */
export async function programsForBaseline (baseline: string): Promise<BaselinePrograms> {
  if (!existsSync(resolve(baseline, 'dist/src/index.js'))) {
    throw new UsageError(`--baseline: "${baseline}" is not a built copy of this repository. Run "npm ci" and "npm run build" there.`)
  }
  const directory = await mkdtemp(join(tmpdir(), 'raftmesh-baseline-'))
  const root = join(directory, 'dist')
  for (const folder of ['bench', 'test/support', 'integration/support/overload', 'integration/support/neighbours']) {
    await cp(programPath(folder), join(root, folder), { recursive: true })
  }
  await cp(resolve(baseline, 'package.json'), join(directory, 'package.json'))
  for (const folder of ['dist/src', 'node_modules']) await symlink(resolve(baseline, folder), join(directory, folder), 'junction')
  return { root, [Symbol.asyncDispose]: async () => { await rm(directory, { recursive: true, force: true }) } }
}
