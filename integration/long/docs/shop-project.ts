import { appendFile, mkdir, readFile, symlink } from 'node:fs/promises'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { expect } from 'vitest'

const root = fileURLToPath(new URL('../../..', import.meta.url))

/** The built command line, which the pages run as `npx raftmesh`. */
export const CLI = join(root, 'dist/src/cli/main.js')

/** Returns the text of a page under `docs/`. */
export async function readPage (path: string): Promise<string> { return await readFile(join(root, 'docs', path), 'utf8') }

/** Writes the files of the tutorial into a directory, and makes `raftmesh` the built package there. */
export async function writeShop (directory: string, tutorial: string): Promise<void> {
  // A link is enough here. `install.test.ts` runs the command that installs the package.
  await mkdir(join(directory, 'node_modules'))
  await symlink(root, join(directory, 'node_modules/raftmesh'), 'junction')
  await writeTutorialFiles(directory, tutorial)
}

/** Writes the files of the tutorial into a directory. */
export async function writeTutorialFiles (directory: string, tutorial: string): Promise<void> {
  // The first line of each block is a comment with the name of its file.
  const blocks = [...tutorial.matchAll(/^```js\n(\/\/ (\S+)\n[^]*?)^```$/mg)]
  expect(blocks).toHaveLength(tutorial.match(/^```(?:ts|js)$/mg)?.length ?? NaN)
  for (const [, code, name] of blocks) await appendFile(join(directory, name), code)
}
