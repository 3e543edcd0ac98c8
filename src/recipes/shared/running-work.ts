import { setMaxListeners } from 'node:events'

/** A position in the wait queue of a lock, a semaphore, an election or a barrier. */
export interface HeldPosition {
  /** Whether its turn has come, so that the program works under it. */
  readonly isHeld: boolean
  /** Whether it is held, and the program is expected to release it soon. A leader ends only when its signal aborts. */
  readonly isSection: boolean
  /** Whether it is a candidacy or a leadership, which lasts until something ends it. */
  readonly isRole: boolean
  /** Whether the program has released it, and the group has not confirmed that yet. */
  readonly isLeaving: boolean
  readonly isOver: boolean
  /** Names it and its namespace within a sentence, such as `the lock "backup" of /raft/shop`. */
  readonly label: string
  /** Aborts the holder's signal, but keeps the position. */
  warn: () => void
  giveUp: () => Promise<void>
}

const MIN_PRUNED = 64

/**
 * The consumers, cron workers and locks of one node, so that a shutdown can end them in order.
 *
 * A request that acquires or frees something is counted in `requests`, and the shutdown waits for it. If its response comes when the node
 * takes no more, the caller gets nothing, and another such request gives it back.
 */
export class RunningWork {
  readonly #stopping = new AbortController()
  readonly #overdue = new AbortController()
  readonly #closed = new AbortController()
  readonly #positions = new Set<HeldPosition>()
  #pruneAt = MIN_PRUNED
  /** Number of consumers and cron workers that have not ended. */
  workers = 0
  /** Number of handlers that run, including those that a consumer has abandoned. */
  handlers = 0
  /** Number of requests in flight that acquire or free a position, items, or the row of a cron worker. */
  requests = 0
  /** Whether no more campaigns may begin, although other positions may still be taken. */
  hasResigned = false

  constructor () { setMaxListeners(0, this.#stopping.signal, this.#overdue.signal, this.#closed.signal) }

  /** Aborts when no more items and ticks are to be taken. */
  get stopping (): AbortSignal { return this.#stopping.signal }
  /** Aborts when running handlers are to give up. */
  get overdue (): AbortSignal { return this.#overdue.signal }
  /** Aborts when no more positions and items may be taken, by any caller. */
  get closed (): AbortSignal { return this.#closed.signal }
  get isClosed (): boolean { return this.#closed.signal.aborted }
  get positions (): HeldPosition[] { return [...this.#positions].filter(({ isOver }) => !isOver) }

  stopTaking (): void { this.#stopping.abort() }
  abortHandlers (reason: Error): void { this.#overdue.abort(reason) }
  close (): void { this.#closed.abort() }

  /** Returns whether it is too late for a new position. `isRole`: see {@link HeldPosition.isRole}. */
  refuses (isRole: boolean): boolean { return this.isClosed || (isRole && this.hasResigned) }

  add (position: HeldPosition): void {
    // Its request was in flight when the others were warned. The call that waits with it gives it up.
    if (this.refuses(position.isRole)) position.warn()
    this.#positions.add(position)
    if (this.#positions.size < this.#pruneAt) return
    // A lost position is reported only when its holder checks it, so the set is pruned here.
    for (const old of this.#positions) if (old.isOver) this.#positions.delete(old)
    this.#pruneAt = Math.max(MIN_PRUNED, 2 * this.#positions.size)
  }

  delete (position: HeldPosition): void { this.#positions.delete(position) }
}

/** Counts a worker, a handler or a request while it runs. */
export async function counted<T> (
  work: RunningWork | undefined, what: 'workers' | 'handlers' | 'requests', run: () => T | Promise<T>
): Promise<T> {
  if (work === undefined) return await run()
  work[what]++
  try {
    return await run()
  } finally {
    work[what]--
  }
}
