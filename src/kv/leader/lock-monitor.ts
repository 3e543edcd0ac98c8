import { hasPrefix } from '../../base/bytes.js'
import { visitKeyPages } from '../../machine/key-pages.js'
import type { Clock } from '../../base/async/clock.js'
import type { KvRow } from '../commands/kv-types.js'
import type { KvState } from '../../machine/types.js'

const LOCK_ROWS = new TextEncoder().encode('\0lock/')
/** Maximum number of locks in a reading. */
const MAX_READ = 100

export interface LockReading { readonly name: string, readonly heldMs: number }

interface Hold { readonly name: string, readonly since: number }

/** Finds the locks of a namespace that are held for the longest time. It reads their tickets again only after one has changed. */
export class LockMonitor {
  readonly close: () => void
  /** Undefined after a change. */
  #holds: Promise<Hold[]> | undefined

  constructor (private readonly state: Pick<KvState, 'rows' | 'observe'>, private readonly clock: Pick<Clock, 'wall'>) {
    this.close = state.observe({
      changed: changes => {
        if (this.#holds === undefined) return
        const isOfLock = changes.some(({ events }) => events.some(one => hasPrefix(one.type === 'put' ? one.row.key : one.key, LOCK_ROWS)))
        if (isOfLock) this.#holds = undefined
      }
    })
  }

  /** Returns the oldest holds, the oldest first. */
  async read (): Promise<LockReading[]> {
    const holds = await (this.#holds ??= this.#readHolds()).catch((error: unknown) => {
      this.#holds = undefined
      throw error
    })
    return holds.map(({ name, since }) => ({ name, heldMs: Math.max(0, this.clock.wall() - since) }))
  }

  async #readHolds (): Promise<Hold[]> {
    const holders = new Map<string, KvRow>()
    await visitKeyPages(this.state, LOCK_ROWS, ({ rows }) => {
      for (const row of rows) {
        const end = row.key.indexOf(0, LOCK_ROWS.length)
        const name = Buffer.from(row.key.subarray(LOCK_ROWS.length, end)).toString()
        if (end !== -1 && row.createRevision < (holders.get(name)?.createRevision ?? Infinity)) holders.set(name, row)
      }
    })
    const holds = [...holders].flatMap(([name, { modTime }]) => modTime === undefined ? [] : { name, since: modTime })
    return holds.sort((a, b) => a.since - b.since).slice(0, MAX_READ)
  }
}
