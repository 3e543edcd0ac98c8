import { Backlog } from '../requests/handle/backlog.js'
import { ONE_UNIT } from '../requests/protocol/write-load.js'
import type { BacklogContext } from '../requests/handle/backlog.js'
import type { AskOptions } from '../requests/handle/handle.js'
import type { WindowLimits } from '../scheduling/work-window.js'
import type { Load } from '../requests/protocol/write-load.js'

/** Puts a {@link Backlog} before calls that are a request each, such as scans. */
export class SingleRequests {
  readonly #backlog: Backlog<Load, AskOptions>

  constructor (context: BacklogContext, window: WindowLimits) { this.#backlog = new Backlog(context, { window, loadOf: load => load }) }

  drain (): void { this.#backlog.drain() }

  /** Calls `makeRequest` when there is room, with the rest of the timeout. `size`: the bytes that the call keeps in memory. */
  run<O extends AskOptions, T> (makeRequest: (options: O) => Promise<T>, options: O, load = ONE_UNIT, size = 0): Promise<T> {
    return new Promise((resolve, reject) => {
      const { signal } = options
      this.#backlog.dispatch([{ options, calls: [{ input: load, size, signal, reject }] }], async request => {
        try {
          signal?.throwIfAborted()
          resolve(await makeRequest(request.options as O))
          return true
        } catch (error) {
          reject(error)
          return false
        }
      })
    })
  }
}
