import { createHash } from 'node:crypto'
import { existsSync, readdirSync, statSync } from 'node:fs'
import { readFile, writeFile } from 'node:fs/promises'
import { join, relative } from 'node:path'
import { pathToFileURL } from 'node:url'
import { root } from '../../test/compatibility/old-version.js'
import { packageAlias } from './package-alias.js'

const output = join(root, 'dist/bundled')
const folders = ['src/cli', 'src/spawn', 'examples', 'demo', 'bench', 'test/support', 'integration']

/**
 * Bundles all programs that the tests start, before the first test. A bundled program needs a quarter of the CPU time to start, because
 * Node loads a few files and not eight hundred.
 *
 * The result has the folders of the sources, so that programs find each other. `programPath` returns their paths. It is kept until
 * a source changes, so several runs of Vitest can share it.
 */
export async function setup (): Promise<void> {
  const stamp = join(output, stampOfSources())
  if (existsSync(stamp)) return
  const { build } = await import('vite')
  const programs = filesIn(folders).filter(file => /(\/(main|server|reload|sample-service)|-process)\.ts$/.test(file)).map(file => file.slice(0, -'.ts'.length))
  await build({
    configFile: false,
    root,
    logLevel: 'warn',
    resolve: { alias: packageAlias },
    plugins: [{
      name: 'keep-urls',
      // Modules that several programs share end up in other files.
      transform: {
        filter: { id: /\.ts$/, code: 'import.meta.url' },
        handler: (code, id) => code.replaceAll('import.meta.url', JSON.stringify(pathToFileURL(join(output, relative(root, id)).replace(/ts$/, 'js'))))
      }
    }],
    ssr: { noExternal: true, external: ['classic-level', 'bullmq', 'etcd3'] },
    build: {
      ssr: true,
      target: 'node26',
      outDir: output,
      emptyOutDir: true,
      rolldownOptions: { input: Object.fromEntries(programs.map(program => [program, join(root, `${program}.ts`)])), output: { entryFileNames: '[name].js' } }
    }
  })
  // The CLI reads its version there, and `spawnNode` the path of its child.
  const manifest = await readFile(join(root, 'package.json'), 'utf8')
  await writeFile(join(output, 'package.json'), manifest.replace('./dist/src/spawn/member-process.js', './src/spawn/member-process.js'))
  await writeFile(stamp, '')
}

function filesIn (names: readonly string[]): string[] {
  return names.flatMap(folder => readdirSync(join(root, folder), { recursive: true, encoding: 'utf8' }).map(file => join(folder, file)))
}

/** Returns a name that changes with each file that a program may import, and with the place of the clone. */
function stampOfSources (): string {
  const sources = filesIn(['src', 'examples', 'demo', 'bench', 'test', 'integration']).filter(file => /(?<!\.test)\.(ts|js|json)$/.test(file))
  const hash = createHash('sha256').update(root)
  for (const file of [...sources, 'package.json', 'node_modules/.package-lock.json']) {
    const stats = statSync(join(root, file), { throwIfNoEntry: false })
    hash.update(`${file} ${stats?.size} ${stats?.mtimeMs}\n`)
  }
  return `made-from-${hash.digest('hex')}`
}
