/**
 * The ancestors of a group are the groups whose data it contains, through restores, recoveries and merges. Two groups with a common
 * ancestor are relatives. They never merge, because the import would repeat their common past.
 */

/** Maximum number of cluster ids in a list. It is sent with each change of the configuration. */
const MAX_ANCESTORS = 64

/**
 * Joins lists of cluster ids, which each begin with the oldest. A result that is too long loses its middle: the oldest ids are those that
 * most relatives share, and the newest are the most likely to still run.
 */
export function joinAncestors (...lists: ReadonlyArray<readonly string[] | undefined>): string[] {
  const longest = Math.max(0, ...lists.map(list => list?.length ?? 0))
  // The lists take turns, so that each keeps its oldest ids.
  const ids = [...new Set(Array.from({ length: longest }, (_, i) => lists.flatMap(list => list?.[i] ?? [])).flat())]
  return ids.length <= MAX_ANCESTORS ? ids : [...ids.slice(0, MAX_ANCESTORS / 2), ...ids.slice(-MAX_ANCESTORS / 2)]
}
