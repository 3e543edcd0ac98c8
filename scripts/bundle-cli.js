// Bundles the command line into dist/src/cli/main.js and chunks beside it, in place of what the compiler wrote there. Node then loads a few
// files and not eight hundred, which takes a quarter of the CPU time.
import { readdirSync, readFileSync, rmSync } from 'node:fs'
import { join, relative, resolve, sep } from 'node:path'
import { build } from 'rolldown'

const output = resolve('dist/src/cli')
for (const name of readdirSync(output)) if (name.startsWith('chunk-')) rmSync(join(output, name))

await build({
  input: { main: 'src/cli/main.ts' },
  platform: 'node',
  transform: { target: 'node20' },
  // It loads a binary from its own folder.
  external: ['classic-level'],
  // Drops all modules of which nothing is used, such as most of libp2p from commands that need no network. Only this one is imported for its
  // effect.
  treeshake: { moduleSideEffects: id => resolve(id) === resolve('src/base/polyfill.ts') },
  plugins: [{
    name: 'embedded-files',
    // The package lacks the sources of the dashboard. scripts/embed-files.js has put them into this module.
    load: { filter: { id: /[\\/]gateway[\\/]package-files\.ts$/ }, handler: () => readFileSync('dist/src/gateway/package-files.js', 'utf8') }
  }, {
    name: 'keep-urls',
    // A module that reads a file beside it must still find it from here.
    transform: {
      filter: { id: /[\\/]src[\\/].*\.ts$/, code: 'import.meta.url' },
      handler: (code, id) => {
        const compiled = relative(output, resolve('dist', relative('.', id))).replaceAll(sep, '/').replace(/ts$/, 'js')
        return code.replaceAll('import.meta.url', `new URL(${JSON.stringify(compiled)}, import.meta.url).href`)
      }
    }
  }],
  output: { dir: output, format: 'esm', entryFileNames: '[name].js', chunkFileNames: 'chunk-[name]-[hash].js', comments: { jsdoc: false, annotation: false } }
})
