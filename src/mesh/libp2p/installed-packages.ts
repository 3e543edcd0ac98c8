/** The objects of libp2p do not tell their version, so this file finds their packages among those of the program. */
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'

export interface InstalledPackage {
  readonly version: string
  /** The major version of `@libp2p/interface` that the package depends on. */
  readonly major: number
}

/**
 * Returns the package `name` if `instance` comes from it, and it is made for another major version of libp2p than `expected`. Returns
 * undefined in doubt, as in a bundle or without the right to read the files.
 */
export function findOtherMajor (name: string, instance: object, expected: number): InstalledPackage | undefined {
  try {
    const starts = [process.cwd(), dirname(resolve(process.argv[1] ?? 'program'))]
    for (const project of new Set(starts.flatMap(ancestors))) {
      const folder = join(project, 'node_modules', name)
      const found = readPackage(folder)
      // A program may have several versions of a package, and pass the right one.
      if (found !== undefined && found.major !== expected && definesClass(folder, instance)) return found
    }
  } catch {
    // The check only improves an error, so it must not cause one.
  }
  return undefined
}

function ancestors (folder: string): string[] { return dirname(folder) === folder ? [folder] : [folder, ...ancestors(dirname(folder))] }

function readPackage (folder: string): InstalledPackage | undefined {
  const file = join(folder, 'package.json')
  if (!existsSync(file)) return undefined
  const { version, dependencies } = JSON.parse(readFileSync(file, 'utf8')) as { version: string, dependencies?: Record<string, string> }
  const major = /^[~^]?(\d+)\.[\w.-]+$/.exec(dependencies?.['@libp2p/interface'] ?? '')?.[1]
  return major === undefined ? undefined : { version, major: Number(major) }
}

/** Compares the source text, because these packages do not export their classes. */
function definesClass (folder: string, instance: object): boolean {
  const source = String(instance.constructor)
  const code = join(folder, 'dist/src')
  return readdirSync(code, { recursive: true, encoding: 'utf8' })
    .some(file => file.endsWith('.js') && readFileSync(join(code, file), 'utf8').includes(source))
}
