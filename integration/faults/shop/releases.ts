import { existsSync } from 'node:fs'
import { cp, mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { root } from '../../../test/compatibility/old-version.js'
import { packedCommit, packedWorkingTree, runInProject } from '../../support/projects.js'

/** The shop with one version of raftmesh, installed from its tarball. */
export interface Release {
  readonly name: string
  readonly program: string
  readonly commandLine: string
}

/** Installs the package of a commit, or of the working tree, in a folder of `directory`. It uses an installation that is there already. */
export async function install (directory: string, commit: string | undefined): Promise<Release> {
  const name = commit ?? 'working-tree'
  const project = join(directory, name)
  const installed = join(project, 'node_modules/raftmesh')
  if (!existsSync(installed)) {
    const tarball = await (commit === undefined ? packedWorkingTree() : packedCommit(commit))
    await mkdir(project, { recursive: true })
    await writeFile(join(project, 'package.json'), JSON.stringify({ name: 'shop', private: true, type: 'module' }))
    await runInProject(project, 'npm', 'install', '--prefer-offline', '--no-audit', '--no-fund', tarball)
  }
  await cp(join(root, 'dist/integration/faults/shop/app'), join(project, 'app'), { recursive: true })
  return { name, program: join(project, 'app/shop.js'), commandLine: join(installed, 'dist/src/cli/main.js') }
}
