/** Makes a project with the tests and examples of a release, in which today's build replaces that release's sources. */
import { existsSync } from 'node:fs'
import { chmod, mkdir, readdir, readFile, rm, symlink, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { extractCommit, listFiles, root } from '../old-version.js'
import { currentPath } from './moved-modules.js'

export interface Release {
  readonly commit: string
  /** The files and folders that the project takes from the release. They never include its sources, so none of those can run. */
  readonly taken: readonly string[]
  /** Folders whose programs the release bundles, but which need its internals. */
  readonly emptied?: readonly string[]
  /** The module that bundles the programs which the tests start. */
  readonly bundler: string
  /** The content of modules that today's build has in another place. Every other source stands for today's module at its `currentPath`. */
  readonly modules: Readonly<Record<string, string>>
  /** The reasons why files do not run, by the start of their path. */
  readonly excluded: Readonly<Record<string, string>>
  /** Changes of single expectations, so that the rest of their tests still runs. */
  readonly edits: ReadonlyArray<{ readonly file: string, readonly from: string, readonly to: string, readonly reason: string }>
}

/** Returns a module that exports all or some names of a module of today's build. */
export const reexport = (module: string, names = '*'): string => `export ${names} from ${JSON.stringify(join(root, 'dist', module))}\n`

// The bundler does not follow this import, so the tests run the file that the package ships.
const CLI = `const program = ${JSON.stringify(join(root, 'dist/src/cli/main.js'))}\nawait import(/* @vite-ignore */ program)\n`

/** Each test file has a run of its own, and only the first one bundles. */
const setupWith = (bundler: string): string => `import { existsSync } from 'node:fs'
import { setup as bundle } from './${bundler}'
export async function setup () { if (!existsSync('dist/bundled')) await bundle() }
`

const CONFIG = `export default {
  test: {
    globalSetup: 'setup.js',
    // Node loads the build as it is.
    server: { deps: { external: [/\\/dist\\/(src|test)\\//] } },
    // The release gives its long tests this much time.
    testTimeout: 30 * 60_000,
    hookTimeout: 120_000
  }
}
`

export function applyEdit (text: string, { file, from, to }: Release['edits'][number]): string {
  if (!text.includes(from)) throw new Error(`Cannot edit the old ${file}: it does not contain ${from}`)
  return text.replaceAll(from, () => to)
}

/** Fills an empty directory. */
export async function makeProject ({ commit, taken, emptied = [], bundler, modules, edits }: Release, directory: string): Promise<void> {
  // A test runs the command line as another user.
  await chmod(directory, 0o755)
  await extractCommit(commit, taken, directory)
  for (const folder of [...emptied, 'dist']) {
    await rm(join(directory, folder), { recursive: true, force: true })
    await mkdir(join(directory, folder))
  }
  const files = { ...await keptModules(commit), ...modules, 'src/cli/main.ts': CLI, 'vitest.config.js': CONFIG, 'setup.js': setupWith(bundler) }
  for (const [file, text] of Object.entries(files)) {
    await mkdir(dirname(join(directory, file)), { recursive: true })
    await writeFile(join(directory, file), text)
  }
  for (const edit of edits) await writeFile(join(directory, edit.file), applyEdit(await readFile(join(directory, edit.file), 'utf8'), edit))
  // Some tests install the project as the package `raftmesh`, and compare the page that it serves with its source.
  for (const path of ['package.json', 'dist/src', 'src/gateway/dashboard']) await symlink(join(root, path), join(directory, path))
  await linkDependencies(directory)
}

/** Returns a replacement for each source of the release that today's build still has. */
async function keptModules (commit: string): Promise<Record<string, string>> {
  const modules = (await listFiles(commit, ['src'])).filter(file => file.endsWith('.ts') && existsSync(join(root, currentPath(file))))
  return Object.fromEntries(modules.map(file => [file, reexport(currentPath(file).replace(/ts$/, 'js'))]))
}

/** Links each package, because vitest writes its cache into `node_modules`. */
async function linkDependencies (directory: string): Promise<void> {
  await mkdir(join(directory, 'node_modules'))
  const packages = (await readdir(join(root, 'node_modules'))).filter(name => name === '.bin' || !name.startsWith('.'))
  for (const name of packages) await symlink(join(root, 'node_modules', name), join(directory, 'node_modules', name))
}
