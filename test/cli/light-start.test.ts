import { readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { expect, it } from 'vitest'

/** Returns the packages that are loaded together with a source file. */
function packagesOf (entry: string): string[] {
  const files = new Set([entry])
  const packages = new Set<string>()
  for (const file of files) {
    for (const [, specifier = ''] of readFileSync(file, 'utf8').matchAll(/^(?:import|export) (?!type )(?:(?:\{[^}]*\}|\*[^']*|\w+) from )?'([^']+)'/gm)) {
      if (specifier.startsWith('.')) files.add(join(dirname(file), specifier).replace(/\.js$/, '.ts'))
      else if (!specifier.startsWith('node:')) packages.add(specifier)
    }
  }
  return [...packages].sort()
}

it('loads no package for the help and the completion', () => {
  expect(packagesOf('src/cli/main.ts')).toEqual([])
  expect(packagesOf('src/create-node.ts')).toContain('libp2p')
})

it('loads one small package before spawnNode can start its child', () => {
  expect(packagesOf('src/spawn/index.ts')).toEqual(['race-signal'])
})
