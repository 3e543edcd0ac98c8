import { TypedEventEmitter } from 'main-event'
import { logFailure } from './log.js'
import type { Log } from './log.js'
import type { EventHandler } from 'main-event'

type Listener = (event: Event) => unknown
type ListenerOptions = Parameters<EventTarget['addEventListener']>[2]

/**
 * An emitter that logs the errors of its listeners. EventTarget would end the process with them.
 *
 * The listeners of `failed` have no guard. Programs throw there on purpose, so that a supervisor restarts them.
 */
export class GuardedEmitter<Events extends Record<keyof Events, Event>> extends TypedEventEmitter<Events> {
  /** The same listener always has the same guard, so that it can be removed, and is not added twice. */
  readonly #guards = new WeakMap<object, Listener>()
  readonly #log: Log

  constructor (log: Log) {
    super()
    this.#log = log
  }

  override addEventListener<K extends keyof Events> (type: K, listener: EventHandler<Events[K]> | null, options?: ListenerOptions): void {
    super.addEventListener(type, type === 'failed' ? listener : this.#guard(listener), options)
  }

  override removeEventListener<K extends keyof Events> (
    type: K, listener?: EventHandler<Events[K]> | null, options?: ListenerOptions
  ): void {
    super.removeEventListener(type, type === 'failed' ? listener : this.#guard(listener), options)
  }

  #guard (listener: object | null | undefined): Listener | null {
    if (listener === null || listener === undefined) return null
    const guard = this.#guards.get(listener) ?? (event => this.#call(listener as Listener | { handleEvent: Listener }, event))
    this.#guards.set(listener, guard)
    return guard
  }

  async #call (listener: Listener | { handleEvent: Listener }, event: Event): Promise<void> {
    try {
      await (typeof listener === 'function' ? listener(event) : listener.handleEvent(event))
    } catch (error) {
      logFailure(this.#log, { kind: 'listener', source: event.type, message: `a listener for the event "${event.type}" failed`, error })
    }
  }
}
