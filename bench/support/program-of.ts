import { existsSync } from 'node:fs'
import { basename, join } from 'node:path'

/** Returns the path of a program of the benchmark in a built copy of this repository. Older copies have no folders in `bench/`. */
export function programOf (root: string, program: string): string {
  const path = join(root, 'bench', program)
  return existsSync(path) ? path : join(root, 'bench', basename(program))
}
