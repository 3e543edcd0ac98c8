import type { GroupEvents } from '../loop/types.js'

interface Queued { readonly type: keyof GroupEvents, readonly event: { readonly detail: unknown } }
type Listener = (event: never) => void

/**
 * Queues a group's events and emits them at the end of a turn. A listener may call any method of the group, and the core must not be called
 * while it is in the middle of something else.
 *
 * This is no EventTarget, which takes 2 KB for each of thousands of groups.
 */
export class GroupEventQueue {
  /** The type of each listener, and then the listener. An object for each pair would take 40 bytes more. */
  #listening: ReadonlyArray<keyof GroupEvents | Listener> = []
  readonly #queued: Queued[] = []

  add<K extends keyof GroupEvents> (type: K, listener: (event: GroupEvents[K]) => void): void {
    this.#listening = this.#listening.concat(type, listener)
  }

  remove<K extends keyof GroupEvents> (type: K, listener: (event: GroupEvents[K]) => void): void {
    const at = this.#listening.findIndex((each, i) => each === listener && this.#listening[i - 1] === type)
    if (at > 0) this.#listening = this.#listening.filter((_, i) => i !== at && i !== at - 1)
  }

  push<K extends keyof GroupEvents> (type: K, detail: GroupEvents[K]['detail']): void {
    if (this.#listening.includes(type)) this.#queued.push({ type, event: { detail } })
  }

  flush (): void {
    if (this.#queued.length === 0) return
    for (const { type, event } of this.#queued.splice(0)) {
      const listening = this.#listening
      for (let i = 0; i < listening.length; i += 2) if (listening[i] === type) call(listening[i + 1] as Listener, event)
    }
  }
}

/** An error of a listener is a bug. It ends the process, but only after the other listeners were called. */
function call (listener: Listener, event: Queued['event']): void {
  try {
    listener(event as never)
  } catch (error) {
    queueMicrotask(() => { throw error })
  }
}
