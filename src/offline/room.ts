import { diskSize } from '../storage/index.js'
import type { DiskRoom, NodeStore } from '../storage/index.js'

/** Returns the room for the store of a node that is not running. Such a node keeps no reserve. */
export async function roomOf ({ dataDir, store }: NodeStore): Promise<DiskRoom> {
  let bytes = Infinity
  const measure = async (): Promise<void> => {
    // As on a running node, a disk that cannot be measured counts as having room.
    bytes = await diskSize(dataDir).then(size => size?.freeBytes ?? Infinity, () => Infinity)
  }
  const reclaim = async (): Promise<void> => {
    const { signal } = new AbortController()
    await store.releaseFiles({ slackBytes: 0, signal })
    const ranges = await store.findGarbage({ thorough: false, random: Math.random, signal })
    for (const range of ranges) await store.compactGarbage(range, { signal })
  }
  await measure()
  return { bytes: () => bytes, measure, reclaim, headroomCheck: () => () => true }
}
