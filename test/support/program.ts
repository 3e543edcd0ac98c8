import { isAbsolute } from 'node:path'
import { fileURLToPath } from 'node:url'

/**
 * Returns the path of a compiled program of this repository, such as `examples/kv/main.js`. Tests run from the sources, and get the programs
 * that integration/support/bundle.ts has bundled. Absolute paths are returned unchanged.
 */
export function programPath (program: string): string {
  if (isAbsolute(program)) return program
  const compiled = import.meta.url.endsWith('.js') ? '../../' : '../../dist/bundled/'
  return fileURLToPath(new URL(compiled + program, import.meta.url))
}
