import { describe, expect, it } from 'vitest'
import { sizeOf } from '../../../src/storage/directory/disk-usage.js'

const [EXT4, FUSE, NFS, ZFS] = [0xef53, 0x65735546, 0x6969, 0x2fc12fc1]
const MIB = 1 << 20

describe('the size of a file system', () => {
  it.each([
    ['an ordinary disk', 'linux', { type: EXT4, bsize: 4_096 }, 4_096],
    ['a disk with large pages', 'linux', { type: EXT4, bsize: 65_536 }, 65_536],
    ['a mount of Docker Desktop', 'linux', { type: FUSE, bsize: MIB }, 4_096],
    ['an unknown type with huge blocks', 'linux', { type: 1, bsize: 2 * MIB, frsize: 0 }, 4_096],
    ['a mount whose unit Node reports', 'linux', { type: FUSE, bsize: 2 * MIB, frsize: 16_384 }, 16_384],
    ['NFS', 'linux', { type: NFS, bsize: MIB }, MIB],
    ['ZFS', 'linux', { type: ZFS, bsize: 131_072 }, 131_072],
    ['exFAT on macOS', 'darwin', { type: 30, bsize: 131_072 }, 131_072]
  ] as const)('has the right unit for %s', (_name, platform, stats, unit) => {
    expect(sizeOf({ ...stats, blocks: 50_000, bavail: 10_240 }, platform)).toEqual({ freeBytes: 10_240 * unit, totalBytes: 50_000 * unit })
  })

  it('is unknown without blocks or without their size', () => {
    for (const none of [{ blocks: 0 }, { bsize: 0 }]) expect(sizeOf({ type: FUSE, bsize: 512, blocks: 9, bavail: 9, ...none }, 'linux')).toBeUndefined()
  })
})
