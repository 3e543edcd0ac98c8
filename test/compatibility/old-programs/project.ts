/** Makes a project with the tests and examples of {@link BASELINE}, in which today's build replaces that release's sources. */
import { mkdir, readdir, readFile, rm, symlink, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { BASELINE, extractCommit, listFiles, root } from '../old-version.js'
import { EDITS } from './differences.js'

/** Returns a module that exports all or some names of a module of today's build. */
const reexport = (module: string, names = '*'): string => `export ${names} from ${JSON.stringify(join(root, 'dist', module))}\n`

/** Modules of the release that its tests import, with their new content. All its other sources are missing, so none of them can run. */
const REPLACEMENTS: Readonly<Record<string, string>> = {
  'src/index.ts': reexport('src/index.js'),
  'src/keys/index.ts': reexport('src/index.js'),
  'src/gateway/index.ts': reexport('src/gateway/index.js'),
  // The bundler does not follow this import, so the tests run the file that the package ships.
  'src/cli/main.ts': `const program = ${JSON.stringify(join(root, 'dist/src/cli/main.js'))}\nawait import(/* @vite-ignore */ program)\n`,
  // Some tests run the command line in their own process.
  'src/cli/args.ts': reexport('src/cli/args.js'),
  'src/cli/client-commands.ts': reexport('src/cli/args.js', '{ execute as runClientCommand }'),
  'src/cli/start.ts': reexport('src/cli/commands/start.js'),
  // Tests of the public API prepare or examine their data with these internals.
  'src/async/clock.ts': reexport('src/base/async/clock.js'),
  'src/machine/kv-command.ts': reexport('src/machine/kv/definitions/kv-command.js'),
  'src/machine/kv-result.ts': reexport('src/machine/kv/definitions/kv-result.js'),
  'src/service/protocol/kv-results.ts': reexport('src/node/protocol/kv-results.js'),
  ...Object.fromEntries([
    'src/errors', 'src/offline/inspect', 'src/offline/node-identity', 'src/offline/recover', 'src/offline/restore',
    'src/recipes/cron/cron', 'src/storage/index', 'test/storage/support'
  ].map(module => [`${module}.ts`, reexport(`${module}.js`)]))
}

const CONFIG = `export default {
  test: {
    globalSetup: 'integration/bundle.ts',
    // Node loads the build as it is.
    server: { deps: { external: [/\\/dist\\/(src|test)\\//] } },
    // The release gives its long tests this much time.
    testTimeout: 30 * 60_000,
    hookTimeout: 120_000
  }
}
`

const TAKEN = ['integration', 'examples', 'docs', 'test/recipes/support', 'README.md', 'tsconfig.json']

/** Returns the paths of the release's integration tests, with those of its examples. */
export async function listOldTests (): Promise<string[]> {
  return (await listFiles(BASELINE, ['integration', 'examples'])).filter(file => file.endsWith('.test.ts'))
}

/** Fills an empty directory. */
export async function makeProject (directory: string): Promise<void> {
  await extractCommit(BASELINE, TAKEN, directory)
  // The release bundles every program in these folders, but these programs need its internals.
  await rm(join(directory, 'integration/faults'), { recursive: true })
  for (const folder of ['integration/faults', 'bench', 'dist']) await mkdir(join(directory, folder))

  for (const [file, text] of Object.entries({ ...REPLACEMENTS, 'vitest.config.js': CONFIG })) {
    await mkdir(dirname(join(directory, file)), { recursive: true })
    await writeFile(join(directory, file), text)
  }
  for (const { file, from, to } of EDITS) {
    const text = await readFile(join(directory, file), 'utf8')
    if (!text.includes(from)) throw new Error(`Cannot edit ${file} of ${BASELINE}: it does not contain ${from}`)
    await writeFile(join(directory, file), text.replaceAll(from, () => to))
  }
  // Some tests install the project as the package `raftmesh`.
  for (const path of ['package.json', 'dist/src']) await symlink(join(root, path), join(directory, path))
  await linkDependencies(directory)
}

/** Links each package, because vitest writes its cache into `node_modules`. */
async function linkDependencies (directory: string): Promise<void> {
  await mkdir(join(directory, 'node_modules'))
  const packages = (await readdir(join(root, 'node_modules'))).filter(name => !name.startsWith('.'))
  for (const name of packages) await symlink(join(root, 'node_modules', name), join(directory, 'node_modules', name))
}
