import { readdir, stat, statfs } from 'node:fs/promises'
import { join } from 'node:path'
import { SEGMENTS_FOLDER } from './store-directory.js'
import type { StatsFs } from 'node:fs'

/** Size of a file system, and the part of it that this user may still fill. */
export interface DiskSize { readonly freeBytes: number, readonly totalBytes: number }

/** Returns the size of the file system that has `path`. Undefined if it reports none, as some network file systems do. */
export async function diskSize (path: string): Promise<DiskSize | undefined> {
  return sizeOf(await statfs(path), process.platform)
}

/** The result of `statfs`. Only newer versions of Node report `frsize`. */
type BlockCounts = Pick<StatsFs, 'type' | 'bsize' | 'blocks' | 'bavail'> & { readonly frsize?: number | undefined }

export function sizeOf (counts: BlockCounts, platform: NodeJS.Platform): DiskSize | undefined {
  const { bavail, blocks } = counts
  const unit = blockSizeOf(counts, platform)
  return blocks > 0 && unit > 0 ? { freeBytes: Math.max(0, bavail) * unit, totalBytes: blocks * unit } : undefined
}

const MAX_PLAUSIBLE_BLOCK = 64 << 10
const USUAL_BLOCK = 4 << 10
/** Types of Linux file systems that do count in larger blocks: NFS, ZFS, CephFS, SMB (two), GPFS and BeeGFS. */
const LARGE_BLOCK_TYPES: readonly number[] = [0x6969, 0x2fc12fc1, 0x00c36400, 0xff534d42, 0xfe534d42, 0x47504653, 0x19830326]

/**
 * Returns the unit of the counts. On Linux that is `frsize`, and `bsize` is only the best size of a transfer. The mounts of Docker Desktop
 * name 1 MiB there, and count in 4 KiB (nodejs/node#62277). A guess that is too small is the safer error, because the disk cannot run full.
 */
function blockSizeOf ({ type, bsize, frsize = 0 }: BlockCounts, platform: NodeJS.Platform): number {
  if (frsize > 0) return frsize
  return platform !== 'linux' || bsize <= MAX_PLAUSIBLE_BLOCK || LARGE_BLOCK_TYPES.includes(type) ? bsize : USUAL_BLOCK
}

/** Returns the size of the files in a directory whose names `matches` accepts. Of its subdirectories, only the segments count. */
export async function directoryBytes (path: string, matches: (name: string) => boolean = () => true): Promise<number> {
  return await bytesBelow(path, matches, false)
}

async function bytesBelow (path: string, matches: (name: string) => boolean, isSegments: boolean): Promise<number> {
  let bytes = 0
  for (const entry of await readdir(path, { withFileTypes: true })) {
    if (!matches(entry.name)) continue
    try {
      const counts = isSegments || entry.name === SEGMENTS_FOLDER
      if (entry.isFile()) bytes += (await stat(join(path, entry.name))).size
      else if (entry.isDirectory() && counts) bytes += await bytesBelow(join(path, entry.name), () => true, true)
    } catch (error) {
      // The store deletes files at any time.
      if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error
    }
  }
  return bytes
}
