import { scanThenWatch } from '../../recipes/shared/follow-rows.js'
import { nameIn, versioned } from './directory.js'
import type { Versioned } from './directory.js'
import type { KeyValue } from '../../api/api.js'

/** Receives rows by the rest of their keys, and undefined for a row that was deleted. */
export interface Follower {
  /** Called with all rows, at the beginning. */
  readonly loaded: (rows: Map<string, Versioned<unknown>>) => void
  readonly changed: (name: string, row: Versioned<unknown> | undefined) => void
}

/** Reports the rows with a prefix, and then their changes. Rejects when the signal aborts, or the watch has a gap. */
export async function follow (kv: KeyValue, prefix: string, follower: Follower, signal: AbortSignal): Promise<never> {
  let loading: Map<string, Versioned<unknown>> | undefined = new Map()
  return await scanThenWatch(kv, { prefix, signal }, {
    onChange: (key, row) => {
      if (loading !== undefined && row !== undefined) loading.set(nameIn(key, prefix), versioned(row))
      else follower.changed(nameIn(key, prefix), row === undefined ? undefined : versioned(row))
    },
    onCaughtUp: () => {
      if (loading !== undefined) follower.loaded(loading)
      loading = undefined
    }
  })
}
