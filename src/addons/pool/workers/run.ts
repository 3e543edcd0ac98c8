import { setMaxListeners } from 'node:events'
import { asError, ClosedError, isError, NamespaceDeletedError } from '../../../errors.js'
import { Backoff } from '../../../base/async/backoff.js'
import { LinkedSignal, pause } from '../../../base/async/signals.js'
import type { Client, PoolWorkFunction } from '../../../api/api.js'
import type { Timer } from '../../../base/async/clock.js'
import type { PoolPorts } from '../ports.js'

/** Pauses before a function that has thrown is called again. They begin anew after a call that has lasted for the longest one. */
const RESTART = { minMs: 1_000, maxMs: 60_000 }

export interface RunInit {
  readonly ports: Pick<PoolPorts, 'clock' | 'random'>
  readonly run: PoolWorkFunction
  readonly graceMs: number
  /** Must not throw. */
  readonly report: (error: Error, name: string) => void
}

/** The calls of a worker's function for one group of one name, from the first until {@link stop}. Each call has a handle of its own. */
export class Run {
  /** Resolves when the function has returned or is abandoned, and its handle is closed. Never rejects. */
  readonly ended: Promise<void>
  readonly #stopping = new AbortController()
  readonly #stopped = Promise.withResolvers<void>()
  readonly #overdue = Promise.withResolvers<void>()
  #graceTimer: Timer | undefined
  #handle: Client | undefined

  constructor (private readonly init: RunInit, readonly name: string, readonly clusterId: string, private readonly open: () => Client) {
    this.ended = this.#repeat().finally(() => { this.#graceTimer?.cancel() })
  }

  /** Aborts the function's signal. Its handle stays open until it returns, or for the grace time. */
  stop (reason: Error): void {
    if (this.#stopping.signal.aborted) return
    const { ports: { clock }, graceMs, report } = this.init
    this.#graceTimer = clock.setTimer(graceMs, () => {
      report(new ClosedError(`The function has not returned within ${graceMs} ms after its signal aborted, so its handle is closed, ` +
        'and another node may start it: let it return sooner, or raise the option grace'), this.name)
      this.#overdue.resolve()
    })
    this.#stopping.abort(reason)
    this.#stopped.resolve()
  }

  /** Stops, and closes the handle at once, because another node may take over at any moment. */
  cutOff (reason: Error): void {
    this.stop(reason)
    void this.#handle?.close()
  }

  async #repeat (): Promise<void> {
    const { ports: { clock, random }, report } = this.init
    const { signal } = this.#stopping
    const backoff = new Backoff(RESTART, random)
    // The function may stop its worker at once, which must know this run by then.
    await Promise.resolve()
    while (!signal.aborted) {
      const startedAt = clock.now()
      try {
        await this.#call()
      } catch (error) {
        if (!signal.aborted || !isCausedBy(error, signal)) report(asError(error), this.name)
        if (clock.now() - startedAt >= RESTART.maxMs) backoff.reset()
        await pause(clock, backoff.next(), signal).catch(() => { /* the run has stopped */ })
      }
    }
  }

  async #call (): Promise<void> {
    const failed = new AbortController()
    using linked = new LinkedSignal([this.#stopping.signal, failed.signal])
    // Each consumer and cron job of the function adds a listener.
    setMaxListeners(0, linked.signal)
    const { run } = this.init
    const handle = this.#handle = this.open()
    try {
      await Promise.race([run(handle, this.name, linked.signal), this.#overdue.promise])
      // A function may return after it has set up its work.
      await this.#stopped.promise
    } catch (error) {
      failed.abort(error)
      throw error
    } finally {
      await handle.close()
    }
  }
}

/** Whether an error is only the function's way to end after its signal has aborted. */
function isCausedBy (error: unknown, { reason }: AbortSignal): boolean {
  return error === reason || (isError(error) && error.cause === reason) || error instanceof ClosedError ||
    error instanceof NamespaceDeletedError
}
