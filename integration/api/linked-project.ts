import { mkdir, mkdtemp, rm, symlink } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { afterEach, beforeEach } from 'vitest'
import { killPrograms } from './readme-programs.js'

export const root = fileURLToPath(new URL('../..', import.meta.url))

export let directory: string

/** Gives each test a directory in which `raftmesh` is the built package, and ends its programs. */
export function useLinkedProject (): void {
  beforeEach(async () => {
    directory = await mkdtemp(join(tmpdir(), 'raftmesh-quick-start-'))
    // A link is enough here. `long/install.test.ts` runs the same programs from a real install.
    await mkdir(join(directory, 'node_modules'))
    await symlink(root, join(directory, 'node_modules/raftmesh'))
  })
  afterEach(async () => {
    await killPrograms()
    await rm(directory, { recursive: true, force: true })
  })
}
