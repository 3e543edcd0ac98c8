import { nameIn, versioned } from './directory.js'
import type { Versioned } from './directory.js'
import type { KeyValue } from '../api/api.js'

/** Receives rows by the rest of their keys, and undefined for a row that was deleted. */
export interface Follower {
  /** Called with all rows, at the beginning. */
  readonly loaded: (rows: Map<string, Versioned<unknown>>) => void
  readonly changed: (name: string, row: Versioned<unknown> | undefined) => void
}

/** Reports the rows with a prefix, and then their changes. Rejects when the signal aborts, or the watch has a gap. */
export async function follow (kv: KeyValue, prefix: string, follower: Follower, signal: AbortSignal): Promise<never> {
  const rows = new Map<string, Versioned<unknown>>()
  let page = await kv.scan({ prefix, signal })
  const { revision } = page
  for (;;) {
    for (const row of page.rows) rows.set(nameIn(row.key, prefix), versioned(row))
    if (page.next === undefined) break
    page = await kv.scan({ prefix, after: page.next, signal })
  }
  // Later pages may already have some of the changes that the watch reports. These must not take a row back to an older value.
  const newer = new Map([...rows].filter(([, row]) => row.revision > revision))
  await using watch = await kv.watch({ prefix, revision: revision + 1, signal })
  follower.loaded(rows)
  for (;;) {
    for (const event of await watch.nextBatch()) {
      const name = nameIn(event.key, prefix)
      if (event.revision <= (newer.get(name)?.revision ?? 0)) continue
      follower.changed(name, event.row === undefined ? undefined : versioned(event.row))
    }
  }
}
