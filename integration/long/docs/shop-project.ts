import { execFile } from 'node:child_process'
import { mkdir, readFile, symlink, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import ts from 'typescript'
import { filesOf } from '../../../test/docs/page-files.js'
import { stagesOfApp } from '../../../test/docs/path-program.js'

const root = fileURLToPath(new URL('../../..', import.meta.url))

/** The built command line, which the pages run as `npx raftmesh`. */
export const CLI = join(root, 'dist/src/cli/main.js')

/** Returns the text of a page under `docs/`. */
export async function readPage (path: string): Promise<string> { return await readFile(join(root, 'docs', path), 'utf8') }

/** Makes `raftmesh` the built package in a directory. */
export async function linkPackage (directory: string): Promise<void> {
  // A link is enough here. `install.test.ts` runs the command that installs the package.
  await mkdir(join(directory, 'node_modules'))
  await symlink(root, join(directory, 'node_modules/raftmesh'), 'junction')
}

/** Writes the files of the tutorial into a directory, and makes `raftmesh` the built package there. */
export async function writeShop (directory: string, tutorial: string): Promise<void> {
  await linkPackage(directory)
  await writeTutorialFiles(directory, tutorial)
}

/** Writes the files of the tutorial into a directory, as JavaScript. `tutorial.test.ts` runs the compiler as the page says. */
export async function writeTutorialFiles (directory: string, tutorial: string): Promise<void> {
  for (const [fileName, code] of filesOf(tutorial)) {
    await writeFile(join(directory, fileName.replace(/\.mts$/, '.mjs')), fileName.endsWith('.mts') ? toJavaScript(code) : code)
  }
}

/** Removes the types from the code of an `.mts` file. */
export function toJavaScript (code: string): string {
  return ts.transpileModule(code, { fileName: 'app.mts', compilerOptions: { target: ts.ScriptTarget.ES2024, module: ts.ModuleKind.NodeNext } }).outputText
}

/** Returns `app.mts` as it is after the pages on deploying, on monitoring and on backups. */
export async function readApps (): Promise<ReturnType<typeof stagesOfApp>> {
  return stagesOfApp(await readPage('guide/deploying.md'), await readPage('guide/monitoring.md'), await readPage('guide/backups.md'))
}

/** Compiles files with the `tsconfig.json` of the guide, in a directory that has raftmesh. Resolves with the compiler's errors. */
export async function compile (directory: string, files: Iterable<[name: string, code: string]>): Promise<string> {
  await symlink(join(root, 'node_modules/@types'), join(directory, 'node_modules/@types'), 'junction')
  const config = /^## TypeScript$[^]*?^```json\n([^]*?)^```$/m.exec(await readPage('guide/installing.md'))?.[1] ?? ''
  for (const [name, code] of [...files, ['tsconfig.json', config]]) await writeFile(join(directory, name), code)
  return await promisify(execFile)(join(root, 'node_modules/.bin/tsc'), [], { cwd: directory })
    .then(({ stdout }) => stdout, (error: Error & { stdout: string }) => error.message + error.stdout)
}
