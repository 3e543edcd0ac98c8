import { copyWorkingTree, runInProject as run } from '../../support/projects.js'

/** Makes a git repository whose only commit has the files of the working tree. */
export async function commitWorkingTree (clone: string): Promise<void> {
  await copyWorkingTree(clone)
  await run(clone, 'git', 'init')
  await run(clone, 'git', 'add', '--all')
  await run(clone, 'git', '-c', 'user.name=test', '-c', 'user.email=test@example.com', '-c', 'commit.gpgsign=false', 'commit', '-qm', 'Test')
}
