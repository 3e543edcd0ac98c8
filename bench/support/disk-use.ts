import { lstatSync, readdirSync } from 'node:fs'
import { join } from 'node:path'

const BLOCK_BYTES = 512

/** Returns the bytes that a file or a directory takes on the disk, as `du` does. A running member may delete files meanwhile. */
export function diskUse (path: string, counted = new Set<number>()): number {
  try {
    const stats = lstatSync(path)
    if (counted.has(stats.ino)) return 0
    counted.add(stats.ino)
    const names = stats.isDirectory() ? readdirSync(path) : []
    return names.reduce((sum, name) => sum + diskUse(join(path, name), counted), stats.blocks * BLOCK_BYTES)
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return 0
    throw error
  }
}
