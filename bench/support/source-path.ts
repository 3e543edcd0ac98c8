import { join } from 'node:path'
import { fileURLToPath } from 'node:url'

/** Returns the path of a file in the source folder `bench/`, also for a program that runs from `dist/` or `dist/bundled/`. */
export function sourcePath (file: string): string {
  const root = fileURLToPath(new URL('../..', import.meta.url)).replace(/[\\/]dist([\\/]bundled)?[\\/]$/, '')
  return join(root, 'bench', file)
}
