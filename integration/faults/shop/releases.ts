import { existsSync } from 'node:fs'
import { cp, mkdir, rm, symlink, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { extractCommit, root } from '../../../test/compatibility/old-version.js'
import { copyWorkingTree, runInProject } from '../../support/projects.js'

/** The shop with one version of raftmesh, installed from its tarball. */
export interface Release {
  readonly name: string
  readonly program: string
  readonly commandLine: string
  readonly hasSpawnNode: boolean
}

/** Installs the package of a commit, or of the working tree, in a folder of `directory`. It uses an installation that is there already. */
export async function install (directory: string, commit: string | undefined): Promise<Release> {
  const name = commit ?? 'working-tree'
  const project = join(directory, name)
  const installed = join(project, 'node_modules/raftmesh')
  if (!existsSync(installed)) {
    // Packing replaces `dist`, from which this run is started.
    const source = join(directory, `${name}-source`)
    await rm(source, { recursive: true, force: true })
    await Promise.all([source, project].map(async folder => await mkdir(folder, { recursive: true })))
    await (commit === undefined ? copyWorkingTree(source) : extractCommit(commit, [], source))
    await symlink(join(root, 'node_modules'), join(source, 'node_modules'))
    const tarball = (await runInProject(source, 'npm', 'pack', '--silent', '--pack-destination', project)).trim()
    await writeFile(join(project, 'package.json'), JSON.stringify({ name: 'shop', private: true, type: 'module' }))
    await runInProject(project, 'npm', 'install', '--prefer-offline', '--no-audit', '--no-fund', `./${tarball}`)
    await rm(source, { recursive: true })
  }
  await cp(join(root, 'dist/integration/faults/shop/app'), join(project, 'app'), { recursive: true })
  return {
    name,
    program: join(project, 'app/shop.js'),
    commandLine: join(installed, 'dist/src/cli/main.js'),
    hasSpawnNode: existsSync(join(installed, 'dist/src/spawn/index.js'))
  }
}
