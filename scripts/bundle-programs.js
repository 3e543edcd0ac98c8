// Bundles the package's two programs with their dependencies: the command line, and the child of `spawnNode`. They share no classes with an
// application. Node then loads a few files and not eight hundred, which takes a quarter of the CPU time.
//
// The two entry files replace what the compiler wrote. The chunks that they share, and the licences, are in dist/src/programs.
import { readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join, relative, resolve, sep } from 'node:path'
import { build } from 'rolldown'
import { licencesOf } from './licences.js'

const CHUNKS = resolve('dist/src/programs')
rmSync(CHUNKS, { recursive: true, force: true })

const { output } = await build({
  input: { 'cli/main': 'src/cli/main.ts', 'spawn/member-process': 'src/spawn/member-process.ts' },
  platform: 'node',
  transform: { target: 'node26' },
  // classic-level loads a binary from its own folder.
  external: ['classic-level'],
  // Drops the sources of which nothing is used. Only the polyfill is imported for its effect. Dependencies keep their effects, unless their
  // package.json says that they have none.
  treeshake: { moduleSideEffects: id => id.includes('node_modules') ? undefined : resolve(id) === resolve('src/base/polyfill.ts') },
  // Merging moves code of the gateway into cli/main.js. A child that serves HTTP would then import that file, and so run the command line.
  experimental: { chunkOptimization: { mergeCommonChunks: false } },
  plugins: [{
    name: 'embedded-files',
    // The package lacks the sources of the dashboard. scripts/embed-files.js has put them into this module.
    load: { filter: { id: /[\\/]gateway[\\/]package-files\.ts$/ }, handler: () => readFileSync('dist/src/addons/gateway/package-files.js', 'utf8') }
  }, {
    name: 'keep-urls',
    // A module that reads a file beside it must still find it. All files of the bundle are one folder below dist/src.
    transform: {
      filter: { id: /[\\/]src[\\/].*\.ts$/, code: 'import.meta.url' },
      handler: (code, id) => {
        const compiled = `../${relative('src', id).replaceAll(sep, '/').replace(/ts$/, 'js')}`
        return code.replaceAll('import.meta.url', `new URL(${JSON.stringify(compiled)}, import.meta.url).href`)
      }
    }
  }],
  output: {
    dir: 'dist/src',
    format: 'esm',
    entryFileNames: '[name].js',
    chunkFileNames: 'programs/chunk-[name]-[hash].js',
    // Errors take their `name` from their class, and libp2p has classes with the same names as ours.
    keepNames: true,
    comments: { jsdoc: false, annotation: false }
  }
})

writeFileSync(join(CHUNKS, 'LICENSES.txt'), licencesOf(output.flatMap(chunk => chunk.moduleIds)))
