/** A map or a set, which has its keys in the order in which they were added. */
interface Ordered<K> { readonly size: number, keys: () => IterableIterator<K>, delete: (key: K) => boolean }

/** Deletes the entries that were added first, until at most `most` are left. To renew an entry, delete it and add it again. */
export function dropOldest<K> (entries: Ordered<K>, most: number): void {
  while (entries.size > most) entries.delete(entries.keys().next().value as K)
}

/** Like {@link dropOldest}, but deletes the entries that `isSpare` accepts before any other. */
export function dropSpareFirst<K> (entries: Ordered<K>, most: number, isSpare: (key: K) => boolean): void {
  for (const key of entries.keys()) {
    if (entries.size <= most) return
    if (isSpare(key)) entries.delete(key)
  }
  dropOldest(entries, most)
}
