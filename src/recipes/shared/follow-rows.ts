import { byteString } from '../../base/bytes.js'
import { CompactedError } from '../../errors.js'
import { handleWatchError } from './waiting.js'
import type { Key, KeyValue, ReadOptions, Row, ScanOptions } from '../key-value.js'
import type { RecipeContext } from './context.js'

export interface RowFollower {
  /** Forget everything: all rows are reported again. */
  onReset?: () => void
  /** A row was read or has changed. `row` is undefined if it was deleted. */
  onChange: (key: Uint8Array, row: Row | undefined, revision: number) => void
  /** All rows and changes that are known so far have been reported. */
  onCaughtUp?: () => void
}

/** A stale scan costs no round trip, and the watch then delivers what is missing. But the follower first sees rows that may be old. */
interface FollowOptions extends Pick<ReadOptions, 'consistency'> { prefix: Key, signal: AbortSignal }

/** Like `rows`, but each page is a read of its own. For a search that mostly ends within the first page, and needs no view. */
export async function * scanRows (kv: Pick<KeyValue, 'scan'>, options: ScanOptions): AsyncGenerator<Row> {
  for (let { after } = options; ;) {
    const page = await kv.scan({ ...options, after })
    yield * page.rows
    if (page.next === undefined) return
    after = page.next
  }
}

/** Reports the rows of each page of a scan. Returns the revision after which a watch must start. */
async function scanPages (
  kv: Pick<KeyValue, 'scan'>, options: ScanOptions, onPage: (rows: readonly Row[], isFirst: boolean) => void
): Promise<number> {
  let revision = Infinity
  for (let after: Uint8Array | undefined; ;) {
    const page = await kv.scan({ ...options, after })
    onPage(page.rows, after === undefined)
    // Each page has its own revision, and stale reads may go to different members. Only changes after the lowest one are certainly missing.
    revision = Math.min(revision, page.revision)
    if (page.next === undefined) return revision
    after = page.next
  }
}

/** Reports all rows under a prefix, then each change. Rejects when the signal aborts, a read fails, or the watch has a gap. */
export async function scanThenWatch (kv: Pick<KeyValue, 'scan' | 'watch'>, options: FollowOptions, follower: RowFollower): Promise<never> {
  const scanned = new Map<string, number>()
  const start = await scanPages(kv, options, (rows, isFirst) => {
    if (isFirst) follower.onReset?.()
    for (const row of rows) {
      scanned.set(byteString(row.key), row.modRevision)
      follower.onChange(row.key, row, row.modRevision)
    }
  })
  // Some pages may already have changes that the watch reports. These must not take a row back to an older value.
  for (const [key, revision] of scanned) if (revision <= start) scanned.delete(key)
  return await watchAfter(kv, options, start, {
    onCaughtUp: () => follower.onCaughtUp?.(),
    onChange: (key, row, revision) => { if (revision > (scanned.get(byteString(key)) ?? 0)) follower.onChange(key, row, revision) }
  })
}

async function watchAfter (
  kv: Pick<KeyValue, 'watch'>, { prefix, signal }: FollowOptions, after: number, follower: RowFollower
): Promise<never> {
  await using watch = await kv.watch({ prefix, revision: after + 1, signal })
  for (;;) {
    follower.onCaughtUp?.()
    for (const { key, row, revision } of await watch.nextBatch()) follower.onChange(key, row, revision)
  }
}

/**
 * Like {@link scanThenWatch} with stale reads, and starts again after a gap or a transient error.
 *
 * @param after - a revision up to which no row matters to the follower. The first attempt then needs no scan.
 */
export async function followRows (
  context: RecipeContext, prefix: Key, signal: AbortSignal, follower: RowFollower, after?: number
): Promise<never> {
  for (let consistency: FollowOptions['consistency'] = 'stale', start = after; ; start = undefined) {
    try {
      if (start === undefined) await scanThenWatch(context.kv, { prefix, consistency, signal }, follower)
      else await watchAfter(context.kv, { prefix, signal }, start, follower)
    } catch (error) {
      await handleWatchError(context, error, signal)
      // A member that takes no entries would return the same old rows again, and the leader has no history that far back.
      consistency = error instanceof CompactedError ? 'linearizable' : 'stale'
    }
  }
}
