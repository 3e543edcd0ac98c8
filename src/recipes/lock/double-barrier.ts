import { ConflictError } from '../../errors.js'
import { traceCalls } from '../../base/caller-stack.js'
import { checkInteger, checkOptions } from '../../base/arguments.js'
import { equalBytes } from '../../base/bytes.js'
import { WaitQueue } from './wait-queue.js'
import { ownPrefix } from '../shared/names.js'
import { giveUpOnError } from './ticket.js'
import { retryTransient } from '../shared/waiting.js'
import { LinkedSignal } from '../../base/async/signals.js'
import { printAs } from '../../base/print-as.js'
import { BarrierEntry } from './barrier-entry.js'
import { noteKey, PRESENCE } from './roll-call.js'
import type { WithTicket } from './wait-queue.js'
import type { Ticket } from './ticket.js'
import type { LeaseOptions } from '../key-value.js'
import type { RecipeContext } from '../shared/context.js'
import type { AbortOptions } from '../../base/async/signals.js'

export const MAX_COUNT = 1_000
/** A round is named after the create revision of its last ticket. */
const ROUND = /^round (\d+)$/

/**
 * Makes `count` participants start together and finish together. A round starts when that many wait, and each has confirmed that it is
 * still there. Others wait for the next round. A participant that dies during a round has left it when its lease ends.
 */
export interface DoubleBarrier {
  readonly name: string
  readonly count: number
  /**
   * Waits until `count` participants have entered. The returned signal aborts if this one loses its ticket: the others may then leave
   * without it.
   */
  enter: (options?: LeaseOptions) => Promise<AbortSignal>
  /** Waits until all participants of the round have left or have died. */
  leave: (options?: AbortOptions) => Promise<void>
}

/** Creates a handle for one participant. */
export function doubleBarrier (context: RecipeContext, name: string, count: number): DoubleBarrier {
  return new TicketDoubleBarrier(context, name, checkInteger(count, 1, MAX_COUNT, 'count'))
}

class TicketDoubleBarrier implements DoubleBarrier {
  static { printAs(this, 'DoubleBarrier', ['name'], ['count']) }
  static { traceCalls(this.prototype) }

  readonly #queue: WaitQueue
  #entering = false
  #entered: { readonly ticket: Ticket, readonly round: Uint8Array } | undefined

  constructor (private readonly context: RecipeContext, readonly name: string, readonly count: number) {
    this.#queue = new WaitQueue(context, `The double barrier "${String(name)}"`, ownPrefix('barrier/all', name))
  }

  async enter (options: LeaseOptions = {}): Promise<AbortSignal> {
    checkOptions(options, ['ttl', 'signal'], 'the options of enter')
    if (this.#entering) {
      throw new ConflictError(
        `${this.#queue.what} was already entered with this object: leave first, or create another object for a second participant`
      )
    }
    this.#entering = true
    try {
      const ticket = await this.#queue.join(new TextEncoder().encode(String(this.count)), options, withNote)
      using linked = new LinkedSignal([options.signal, ticket.signal])
      const entry = new BarrierEntry(this.context, this.#queue, ticket, this.count, linked.signal)
      const round = await giveUpOnError(ticket, options.signal, async () => await entry.waitForRound())
      this.#entered = { ticket, round }
      ticket.isHeld = true
      return ticket.signal
    } catch (error) {
      this.#entering = false
      throw error
    }
  }

  async leave (options: AbortOptions = {}): Promise<void> {
    checkOptions(options, ['signal'], 'the options of leave')
    if (this.#entered === undefined) throw new ConflictError(`${this.#queue.what} was not entered: call enter first`)
    const { ticket, round } = this.#entered
    const signal = options.signal ?? this.context.signal
    await retryTransient(this.context, signal, async () => { await ticket.leave({ signal }) })
    await this.#waitForEnd(round, signal)
    this.#entered = undefined
    this.#entering = false
  }

  /**
   * Waits until no ticket of the round is left. It watches one at a time, from either end in turn. So few of them wake it, whether the
   * participants leave in the order of their arrival or in the opposite one.
   */
  async #waitForEnd (round: Uint8Array, signal: AbortSignal): Promise<void> {
    const last = Number(ROUND.exec(new TextDecoder().decode(round))?.[1] ?? Number.MAX_SAFE_INTEGER)
    for (let reverse = true; ; reverse = !reverse) {
      const { tickets, revision } = await retryTransient(this.context, signal,
        async () => await this.#queue.find(last, ({ value }) => equalBytes(value, round), reverse, { signal }))
      if (tickets.length === 0) return
      await this.#queue.waitForChange([tickets[0].key], revision, signal)
    }
  }
}

/** Writes the note twice: see `isWaiting`. */
const withNote: WithTicket = (ticket, lease) => {
  const write = { type: 'set' as const, key: noteKey(ticket), value: PRESENCE.here, lease }
  return [write, write]
}
