import { existsSync, readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'

// In the built package, scripts/embed-files.js replaces this module with one that contains the files. Keep their exports the same.

/**
 * Returns the content of a file of this package. `path` begins at the root of the package, whose distance differs between the sources, the
 * compiled code and a bundle.
 */
export function readPackageFile (path: string): Buffer {
  let folder = dirname(fileURLToPath(import.meta.url))
  for (;;) {
    const file = join(folder, path)
    if (existsSync(file)) return readFileSync(file)
    const parent = dirname(folder)
    if (parent === folder) throw new Error(`The package is incomplete: it has no ${path}`)
    folder = parent
  }
}

/** Version of this package. */
export function packageVersion (): string {
  return (JSON.parse(readPackageFile('package.json').toString()) as { version?: string }).version ?? 'unknown'
}
