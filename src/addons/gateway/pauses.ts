import { setImmediate } from 'node:timers/promises'
import type { Clock } from '../../base/async/clock.js'

/** A longer gap between two ticks counts as a pause, in ms. */
const PAUSE_MS = 2_000
/** Time after a pause in which the gateway may still read requests that have arrived during it, in ms. */
const BACKLOG_MS = 10_000
/** Node needs some turns of the event loop to read the end of a connection after its request, and to report it as closed. */
const TURNS_TO_CLOSE = 5

/**
 * Notices that the process was stopped or blocked. The kernel accepts requests meanwhile. Their clients may have given up, and written
 * newer values through other nodes, which the old requests would overwrite.
 */
export class Pauses {
  #tickedAt: number
  #resumedAt = -Infinity

  constructor (private readonly clock: Clock) { this.#tickedAt = clock.now() }

  get isRecent (): boolean {
    this.tick()
    return this.#tickedAt - this.#resumedAt < BACKLOG_MS
  }

  /** Must be called every second. */
  tick (): void {
    const now = this.clock.now()
    if (now - this.#tickedAt > PAUSE_MS) this.#resumedAt = now
    this.#tickedAt = now
  }
}

/** Throws if the client had closed its connection before its request was read. */
export async function checkStillConnected (connection: AbortSignal): Promise<void> {
  for (let turn = 0; turn < TURNS_TO_CLOSE; turn++) await setImmediate()
  connection.throwIfAborted()
}
