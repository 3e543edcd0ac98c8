import { TakenItem } from './queue-item.js'
import type { Clock, Timer } from '../../base/async/clock.js'

interface Done { readonly item: TakenItem, readonly onSent: () => void, readonly settle: (acking: Promise<void>) => void }

/**
 * Gathers the items whose handlers succeed in one turn of the event loop, so that their acknowledgements and the next take share a log
 * entry. A round ends early when no handler is running. It then leaves together with the other writes of this turn, such as pushes.
 */
export class ConsumerRounds {
  #running = 0
  #done: Done[] = []
  #end: Timer | undefined

  constructor (private readonly clock: Pick<Clock, 'setImmediate'>) {}

  handlerStarted (): void { this.#running++ }

  handlerEnded (): void { this.#running-- }

  /** Acknowledges an item at the end of the round, unless it has ended by then. Calls `onSent` when the request is on its way. */
  acknowledge (item: TakenItem, onSent: () => void): Promise<void> {
    return new Promise(settle => {
      this.#done.push({ item, onSent, settle })
      if (this.#running === 0) this.#send()
      else this.#end ??= this.clock.setImmediate(() => { this.#send() })
    })
  }

  #send (): void {
    const done = this.#done
    this.#done = []
    this.#end?.cancel()
    this.#end = undefined
    const acks = TakenItem.ackTogether(done.map(({ item }) => item))
    for (const [i, { onSent, settle }] of done.entries()) {
      settle(acks[i])
      onSent()
    }
  }
}
