import { CompactedError, messageOf, UnavailableError } from '../../errors.js'
import { NEW_VIEW, VIEW_IDLE_MS } from '../protocol/list-view.js'
import { spanAfter } from './kv-operations.js'
import type { TaskLimit } from '../../scheduling/task-limit.js'
import type { Timer } from '../../base/async/clock.js'
import type { Answer, Query } from '../protocol/queries.js'
import type { Row } from '../../recipes/key-value.js'
import type { AskOptions, HandleContext } from './handle-context.js'

/** Time between two renewals of a view, in ms. */
const RENEW_MS = VIEW_IDLE_MS / 4
/** How often `keys` begins again after it has lost its view. */
const RESTARTS = 3

export interface Lister {
  readonly namespace: string
  readonly ask: (query: Query<'rows'>, options?: AskOptions) => Promise<Answer<'rows'>>
}

export interface ListInit {
  readonly handle: Lister
  readonly context: Pick<HandleContext, 'clock' | 'log' | 'signal'>
  /** The query for the first page. */
  readonly query: Query<'rows'>
  readonly options: AskOptions | undefined
  /** Maximum number of rows in all pages. */
  readonly total?: number
}

/**
 * Returns the pages of a list, all as of the revision of the first one.
 *
 * @throws CompactedError if the member's view is lost, and the rest of the list has changed
 */
export async function * listPages (init: ListInit): AsyncGenerator<Answer<'rows'>> {
  const { handle, query, options, total = Infinity } = init
  let { span } = query
  let held: HeldView | undefined
  // A list with a small limit needs a view only if its page turns out to be too large in bytes.
  let wantsView = total > query.limit
  try {
    for (let left = total; left > 0;) {
      const plain = { ...query, span, limit: Math.min(query.limit, left) }
      const view = held?.name ?? (wantsView && left === total ? NEW_VIEW : undefined)
      // The view is as new as the caller has asked for, so its pages need no leader.
      const page = await handle.ask({ ...plain, view, ...held && { consistency: 'stale' } }, options)
      const isComplete = !page.more || page.rows.length === left
      const mustRepeat = !wantsView && !isComplete
      wantsView = true
      if (page.more && page.view !== undefined) (held ??= new HeldView(init)).name = page.view
      else {
        held?.stop()
        held = undefined
      }
      if (mustRepeat) continue
      // Before the caller gets the rows, because it may write into their keys.
      if (!isComplete) span = spanAfter(span, Uint8Array.from(lastKey(page.rows)), query.reverse)
      left = isComplete ? 0 : left - page.rows.length
      yield page
    }
  } finally {
    held?.close()
  }
}

/**
 * Returns all rows of a list, mapped. The caller has seen none of them, so a list that has lost its view begins again. It does that within
 * `restarts`, because the cause may be too many lists at a time.
 */
export async function wholeList<T> (init: ListInit, map: (row: Row) => T, restarts: () => TaskLimit): Promise<T[]> {
  const read = async (): Promise<T[]> => {
    const found: T[] = []
    for await (const { rows } of listPages(init)) for (const row of rows) found.push(map(row))
    return found
  }
  for (let tries = 0; ; tries++) {
    try {
      return await (tries === 0 ? read() : restarts().run(read, init.options?.signal))
    } catch (error) {
      if (!(error instanceof CompactedError) || tries === RESTARTS) throw error
    }
  }
}

/** Renews a view for as long as its list refers to this object. The view of an iterator that was dropped expires at its member. */
class HeldView {
  name = NEW_VIEW
  #timer: Timer

  constructor (private readonly init: ListInit) { this.#timer = HeldView.#renewLater(new WeakRef(this), init) }

  static #renewLater (weak: WeakRef<HeldView>, init: ListInit): Timer {
    return init.context.clock.setTimer(RENEW_MS, () => {
      const held = weak.deref()
      if (held === undefined) return
      if (init.options?.signal?.aborted === true || init.context.signal.aborted) return held.close()
      held.#send(true)
      held.#timer = HeldView.#renewLater(weak, init)
    })
  }

  stop (): void { this.#timer.cancel() }

  close (): void {
    this.stop()
    this.#send(false)
  }

  /** A failure needs no handling: the view expires, and the next page finds out whether that matters. */
  #send (keepsView: boolean): void {
    const { handle, query, options, context: { log, signal } } = this.init
    if (signal.aborted) return
    handle.ask({ ...query, limit: 1, keysOnly: true, consistency: 'stale', view: this.name, keepsView }, { peer: options?.peer })
      .catch((error: unknown) => { log('cannot renew or close the view of a list: %s', messageOf(error)) })
  }
}

/** Returns the key to go on from. A page that claims more rows but contains none would loop forever. */
export function lastKey (rows: readonly Row[]): Uint8Array {
  const last = rows.at(-1)
  if (last === undefined) {
    throw new UnavailableError('A peer sent an empty page, and says that there are more rows: it may run an incompatible version')
  }
  return last.key
}
