/** A map or a set, which has its keys in the order in which they were added. */
interface Ordered<K> { readonly size: number, keys: () => Iterator<K>, delete: (key: K) => boolean }

/** Deletes the entries that were added first, until at most `most` are left. To renew an entry, delete it and add it again. */
export function dropOldest<K> (entries: Ordered<K>, most: number): void {
  while (entries.size > most) entries.delete(entries.keys().next().value as K)
}
