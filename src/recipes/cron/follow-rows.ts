import { handleWatchError } from '../shared/waiting.js'
import type { Key, Row } from '../key-value.js'
import type { RecipeContext } from '../shared/context.js'

export interface Follower {
  /** Forget everything: all rows are reported again. */
  onReset: () => void
  /** A row was read or has changed. `row` is undefined if it was deleted. */
  onChange: (key: Uint8Array, row: Row | undefined, revision: number) => void
  /** All rows and changes that are known so far have been reported. */
  onCaughtUp: () => void
}

/**
 * Reports all rows under a prefix, then each change, until `signal` aborts. Throws errors that a retry does not help against. A change may
 * be reported twice, because the pages of a scan have different revisions, and the watch starts at the lowest one. So a follower must
 * ignore changes that are not newer than what it has.
 */
export async function followRows (context: RecipeContext, prefix: Key, signal: AbortSignal, follower: Follower): Promise<void> {
  for (;;) {
    try {
      const revision = await load(context, prefix, signal, follower)
      await using watch = await context.kv.watch({ prefix, revision: revision + 1, signal })
      for (;;) {
        for (const { key, row, revision } of await watch.nextBatch()) follower.onChange(key, row, revision)
        follower.onCaughtUp()
      }
    } catch (error) {
      await handleWatchError(context, error, signal)
    }
  }
}

/** Reports all rows. Returns the revision after which the watch must start. */
async function load ({ kv }: RecipeContext, prefix: Key, signal: AbortSignal, follower: Follower): Promise<number> {
  let first: number | undefined
  for (let after: Uint8Array | undefined; ;) {
    // A stale read is enough and costs no round trip: the watch then delivers what is missing.
    const page = await kv.scan({ prefix, after, consistency: 'stale', signal })
    if (first === undefined) follower.onReset()
    // A client may get the next page from another member, which is further behind.
    first = Math.min(first ?? page.revision, page.revision)
    for (const row of page.rows) follower.onChange(row.key, row, row.modRevision)
    if (page.next === undefined) break
    after = page.next
  }
  follower.onCaughtUp()
  return first
}
