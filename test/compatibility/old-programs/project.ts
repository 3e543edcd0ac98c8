/** Makes a project with the tests and examples of the last release, in which today's build replaces that release's sources. */
import { existsSync } from 'node:fs'
import { chmod, mkdir, readdir, readFile, symlink, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { extractCommit, listFiles, root } from '../old-version.js'
import { EDITS, MOVED, TESTED_RELEASE } from './last-release.js'
import { FOLDERS } from './trees.js'

// The bundler does not follow this import, so the tests run the file that the package ships.
const CLI = `const program = ${JSON.stringify(join(root, 'dist/src/cli/main.js'))}\nawait import(/* @vite-ignore */ program)\n`

/** Each test file has a run of its own, and only the first one bundles. */
const SETUP = `import { existsSync } from 'node:fs'
import { setup as bundle } from './integration/support/bundle.ts'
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

/** Fills an empty directory. */
export async function makeProject (directory: string): Promise<void> {
  // A test runs the command line as another user.
  await chmod(directory, 0o755)
  // The release's sources stay behind, so none of them can run.
  await extractCommit(TESTED_RELEASE, [...FOLDERS, 'tsconfig.json'], directory)
  await mkdir(join(directory, 'dist'))
  const files = { ...await keptModules(), 'src/cli/main.ts': CLI, 'vitest.config.js': CONFIG, 'setup.js': SETUP }
  for (const [file, text] of Object.entries(files)) {
    await mkdir(dirname(join(directory, file)), { recursive: true })
    await writeFile(join(directory, file), text)
  }
  for (const { file, from, to } of EDITS) {
    const text = await readFile(join(directory, file), 'utf8')
    if (!text.includes(from)) throw new Error(`Cannot edit the old ${file}: it does not contain ${from}`)
    await writeFile(join(directory, file), text.replaceAll(from, () => to))
  }
  // Some tests install the project as the package `raftmesh`, and compare the page that it serves with its source.
  for (const path of ['package.json', 'dist/src', 'src/gateway/dashboard']) await symlink(join(root, path), join(directory, path))
  await linkDependencies(directory)
}

/** Returns a replacement for each source of the release that today's build still has. */
async function keptModules (): Promise<Record<string, string>> {
  const current = (file: string): string => MOVED[file] ?? file
  const modules = (await listFiles(TESTED_RELEASE, ['src'])).filter(file => file.endsWith('.ts') && existsSync(join(root, current(file))))
  return Object.fromEntries(modules.map(file => [file, `export * from ${JSON.stringify(join(root, 'dist', current(file).replace(/ts$/, 'js')))}\n`]))
}

/** Links each package, because vitest writes its cache into `node_modules`. */
async function linkDependencies (directory: string): Promise<void> {
  await mkdir(join(directory, 'node_modules'))
  const packages = (await readdir(join(root, 'node_modules'))).filter(name => name === '.bin' || !name.startsWith('.'))
  for (const name of packages) await symlink(join(root, 'node_modules', name), join(directory, 'node_modules', name))
}
