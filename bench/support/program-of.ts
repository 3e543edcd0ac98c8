import { join } from 'node:path'

/** Returns the path of a program of the benchmark in a directory with compiled programs. */
export function programOf (root: string, program: string): string { return join(root, 'bench', program) }
