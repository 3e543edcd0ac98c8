import { describe, expect, it } from 'vitest'
import { DiskFullError } from '../../src/errors.js'
import { RoomGuard, UNLIMITED_ROOM, WORKING_BYTES } from '../../src/storage/index.js'
import type { RoomClaim } from '../../src/storage/index.js'

const MIB = 1 << 20

function diskOf (free: number) {
  const disk = { free, measured: free, garbage: 0, now: 0, measurements: 0 }
  const measure = async (): Promise<void> => {
    disk.measured = disk.free
    disk.measurements++
  }
  const reclaim = async (): Promise<void> => {
    disk.free += disk.garbage
    disk.garbage = 0
    await measure()
  }
  const room = { ...UNLIMITED_ROOM, bytes: () => disk.measured, measure, reclaim }
  const guard = new RoomGuard(room, { now: () => disk.now }, () => new DiskFullError('no room'))
  /** Writes one MiB in each ms, which takes `ratio` MiB of the disk. Returns how many the guard has allowed. */
  const write = async (claim: RoomClaim, count: number, ratio = 1): Promise<number> => {
    for (let done = 0; done < count; done++, disk.now++) {
      if (await claim.take(MIB).then(() => false, (error: unknown) => error instanceof DiskFullError)) return done
      disk.free -= ratio * MIB
      disk.garbage += ratio * MIB
    }
    return count
  }
  return { disk, guard, write, measure }
}

describe('the guard of the room', () => {
  it('lets a stream take half of the room, and any other state all but the working space', async () => {
    for (const [spare, expected] of [[Infinity, 50], [undefined, 100 - WORKING_BYTES / MIB]] as const) {
      const { guard, write } = diskOf(100 * MIB)
      expect(await write(guard.begin(0, spare), 200)).toBe(expected)
    }
  })

  it('counts what the store has made of the writes', async () => {
    const { guard, write } = diskOf(100 * MIB)
    expect(await write(guard.begin(0, Infinity), 400, 0.1)).toBe(400)
  })

  it('does not count the writes of other namespaces', async () => {
    const { disk, guard, write, measure } = diskOf(100 * MIB)
    const claim = guard.begin(0, Infinity)
    await write(claim, 1)
    disk.free = 20 * MIB
    await measure()
    expect(await write(claim, 5)).toBe(5)
  })

  it('refuses at once what cannot fit, and lets a small state onto a nearly full disk', async () => {
    const { guard, write } = diskOf(4 * MIB)
    expect(() => guard.begin(5 * MIB)).toThrow(DiskFullError)
    expect(await write(guard.begin(MIB), 1)).toBe(1)
  })

  it('pauses until the space has returned, and ten times as long as the attempt took', async () => {
    for (const [returnsAt, endsAt] of [[100, 550], [2_000, 2_000]]) {
      const { disk, guard, write } = diskOf(100 * MIB)
      const claim = guard.begin(0, Infinity)
      await write(claim, 200)
      disk.now = returnsAt
      expect(() => guard.begin(0)).toThrow(DiskFullError)
      await claim.giveBack()
      disk.now = endsAt - 1
      if (returnsAt < endsAt) expect(() => guard.begin(0)).toThrow(DiskFullError)
      disk.now = endsAt
      expect(await write(guard.begin(0, Infinity), 200)).toBe(50)
    }
  })

  it('ends the pause when the room has doubled', async () => {
    const { disk, guard, write } = diskOf(100 * MIB)
    await write(guard.begin(0, Infinity), 200)
    disk.measured = disk.free = 199 * MIB
    expect(() => guard.begin(0)).toThrow(DiskFullError)
    disk.measured = disk.free = 200 * MIB
    expect(await write(guard.begin(0, Infinity), 200)).toBe(100)
  })

  it.each([100_000 * MIB, Infinity])('seldom measures a room of %d bytes', async free => {
    const { disk, guard, write } = diskOf(free)
    expect(await write(guard.begin(0, Infinity), 160)).toBe(160)
    expect(disk.measurements).toBeLessThan(16)
  })
})
