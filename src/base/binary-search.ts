// The code is in the core, which needs it too and imports nothing from outside itself.
import { binarySearch } from '../raft/binary-search.js'

export { binarySearch }

/** Returns the position of the first string at or after `text` in a sorted list. */
export const lowerBound = (sorted: readonly string[], text: string): number => binarySearch(0, sorted.length, at => sorted[at] < text)
