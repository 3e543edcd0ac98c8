import { withSummary } from '../../base/print-as.js'
import { checkOptions } from '../../base/arguments.js'
import { ownPrefix } from '../shared/names.js'
import { hasShutDown, retryTransient, slowDown, watchUntil } from '../shared/waiting.js'
import type { RecipeContext } from '../shared/context.js'
import type { AbortOptions } from '../../base/async/signals.js'

/**
 * A gate that processes wait at until somebody opens it. It is a key without a lease, so it stays closed when the process that closed it
 * dies. Anyone can open it. (Unrelated to `barrier()` of a cluster, which waits until local state is up to date.)
 */
export interface NamedBarrier {
  readonly name: string
  /** Closes the gate. Does nothing if it is already closed. */
  hold: (options?: AbortOptions) => Promise<void>
  /** Opens the gate. Does nothing if it is already open. */
  release: (options?: AbortOptions) => Promise<void>
  /** Waits until the gate is open. Also resolves if the gate was opened during the wait and closed again. */
  wait: (options?: AbortOptions) => Promise<void>
}

/** Creates a handle for a gate. */
export function namedBarrier (context: RecipeContext, name: string): NamedBarrier {
  const { kv } = context
  const key = ownPrefix('barrier/one', name)
  return withSummary('NamedBarrier', ['name'], {
    name,
    // `hold` and `release` are not retried when their outcome is unknown. A delayed repetition could close a gate that was opened since.
    async hold (options) {
      checkOptions(options, ['signal'], 'the options of hold')
      await kv.txn({ compare: [{ key, exists: false }], then: [{ type: 'set', key, value: '' }] }, options)
    },
    async release (options) {
      checkOptions(options, ['signal'], 'the options of release')
      await kv.delete(key, options)
    },
    async wait (options) {
      checkOptions(options, ['signal'], 'the options of wait')
      if (hasShutDown(context)) await slowDown()
      const signal = options?.signal ?? context.signal
      let closed: number | undefined
      for (;;) {
        const { row, revision } = await retryTransient(context, signal, async () => await kv.read(key, { signal }))
        // The key was created anew, so the gate was opened in between, and the watch missed it because the history was compacted.
        if (row === undefined || (closed !== undefined && row.createRevision !== closed)) return
        closed = row.createRevision
        if (await watchUntil(context, { key }, revision, signal, batch => batch.some(({ type }) => type === 'delete'))) return
      }
    }
  })
}
