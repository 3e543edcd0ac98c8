import { isAbsolute } from 'node:path'
import { fileURLToPath } from 'node:url'

/** Returns the URL of a file beside the source of a module, such as a web page. The compiler does not copy these to `dist`. */
export function besideSource (moduleUrl: string, file: string): URL {
  return new URL(file, moduleUrl.replace(/\/dist\/(bundled\/)?(?=examples\/[^]*$)/, '/'))
}

/**
 * Returns the path of a compiled program of this repository, such as `examples/kv/main.js`. Tests run from the sources, and get the programs
 * that integration/support/bundle.ts has bundled. Absolute paths are returned unchanged.
 */
export function programPath (program: string): string {
  if (isAbsolute(program)) return program
  const compiled = import.meta.url.endsWith('.js') ? '../../' : '../../dist/bundled/'
  return fileURLToPath(new URL(compiled + program, import.meta.url))
}
