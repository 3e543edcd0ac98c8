// Turns the compiled files in dist/src into the package: the entry points, a few chunks that they share, and the declarations that they
// refer to. Node spends more time on finding and linking seven hundred files than on running them.
//
// Only the package is built in this way. Tests and benchmarks import single compiled files, and would get a second copy of each class.
import { mkdirSync, readdirSync, readFileSync, rmdirSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, isAbsolute, join, posix, relative, resolve, sep } from 'node:path'
import { rolldown } from 'rolldown'

const OUTPUT = resolve('dist/src')
const { exports, imports, bin } = JSON.parse(readFileSync('package.json', 'utf8'))
const entries = Object.values(exports).filter(target => typeof target === 'object')

/** Bundles all entry points in one run, so that each module is in exactly one chunk. */
async function bundleEntries () {
  const bundle = await rolldown({
    input: Object.fromEntries(entries.map(({ default: path }) => [relative(OUTPUT, path).replaceAll(sep, '/').replace(/\.js$/, ''), path])),
    platform: 'node',
    // Programs share classes and state with the dependencies, such as libp2p's errors and prom-client's registry.
    external: id => !id.startsWith('.') && !isAbsolute(id),
    plugins: [{
      name: 'refuse-urls',
      transform: {
        // `imports` of package.json resolve alike from every chunk.
        filter: { id: /[\\/]dist[\\/]src[\\/]/, code: /import\.meta\.(url(?!\)\.resolve\('#)|dirname|filename)/ },
        handler (_code, id) { this.error(`${id} looks for a file beside it, but moves into a chunk. Embed the file in scripts/embed-files.js`) }
      }
    }]
  })
  const { output } = await bundle.generate({
    format: 'esm',
    chunkFileNames: 'chunk-[name]-[hash].js',
    // Errors take their `name` from their class.
    keepNames: true,
    minifyInternalExports: false,
    comments: { jsdoc: false },
    // The imports of a chunk run before its code. In a chunk of its own, the polyfill runs before libp2p.
    codeSplitting: {
      groups: [
        { name: 'polyfill', test: /[\\/]base[\\/]polyfill\.js$/ },
        // Each adapter uses other helpers, and each such set would be a file that every program loads.
        { name: 'helpers', test: /[\\/]src[\\/]base[\\/](arguments|caller-stack|failures|print-as|size-limits|warn|async[\\/]backoff)\.js$/ }
      ]
    }
  })
  await bundle.close()
  return output
}

/** Returns the declaration files that the entry points refer to, directly or through others. */
function usedDeclarations () {
  const used = new Set(entries.map(entry => resolve(entry.types)))
  for (const file of used) {
    const code = readFileSync(file, 'utf8').replaceAll(/^\s*\/\*\*[^]*?\*\//mg, '')
    for (const [, path] of code.matchAll(/(?:from |import |import\()['"](\.[^'"]*)\.js['"]/g)) used.add(resolve(dirname(file), `${path}.d.ts`))
  }
  return used
}

/** Returns the files that scripts/bundle-programs.js has written. */
function programs () {
  const chunks = join(OUTPUT, 'programs')
  return [...Object.values({ ...bin, ...imports }).map(path => resolve(path)), ...readdirSync(chunks).map(name => join(chunks, name))]
}

function removeAllBut (kept, folder) {
  for (const entry of readdirSync(folder, { withFileTypes: true })) {
    const path = join(folder, entry.name)
    if (entry.isDirectory()) removeAllBut(kept, path)
    else if (!kept.has(path)) rmSync(path)
  }
  if (readdirSync(folder).length === 0) rmdirSync(folder)
}

const chunks = await bundleEntries()
removeAllBut(new Set([...usedDeclarations(), ...programs()]), OUTPUT)
const polyfill = chunks.find(chunk => chunk.name === 'polyfill').fileName
for (const { fileName, code, isEntry } of chunks) {
  // The bundler does not keep the order of imports in an entry point that another one imports.
  const first = isEntry ? `import "./${posix.relative(posix.dirname(fileName), polyfill)}";\n` : ''
  mkdirSync(dirname(join(OUTPUT, fileName)), { recursive: true })
  writeFileSync(join(OUTPUT, fileName), first + code)
}
