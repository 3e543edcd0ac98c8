/**
 * Returns the first position from `low` to before `high` for which `isBefore` is false, or `high` if there is none. All positions for which
 * it is true must come first.
 */
export function binarySearch (low: number, high: number, isBefore: (position: number) => boolean): number {
  while (low < high) {
    const middle = (low + high) >>> 1
    if (isBefore(middle)) low = middle + 1
    else high = middle
  }
  return low
}
