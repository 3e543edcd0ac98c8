import { ConflictError } from '../../errors.js'
import { checkInteger, checkOptions } from '../../base/arguments.js'
import { equalBytes } from '../../base/bytes.js'
import { WaitQueue } from './wait-queue.js'
import { ownPrefix } from '../shared/names.js'
import { giveUpOnError } from './ticket.js'
import { retryTransient } from '../shared/waiting.js'
import { LinkedSignal } from '../../base/async/signals.js'
import { printAs } from '../../base/print-as.js'
import { keyInGroup } from '../shared/granting-group.js'
import type { Ticket } from './ticket.js'
import type { LeaseOptions, Row } from '../key-value.js'
import type { RecipeContext } from '../shared/context.js'
import type { AbortOptions } from '../../base/async/signals.js'

export const MAX_COUNT = 1_000
/** A round is named after the create revision of its last ticket. */
const ROUND = /^round (\d+)$/

/**
 * Makes `count` participants start together and finish together. Each participant takes a ticket for a wait queue. The last of the first
 * `count` waiting participants starts a round, by writing it into all their tickets in one transaction. Others wait for the next round. A
 * participant that dies loses its ticket when its lease ends.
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
      const ticket = await this.#queue.join(new TextEncoder().encode(String(this.count)), options)
      const round = await giveUpOnError(ticket, options.signal, async () => await this.#waitForRound(ticket, options.signal))
      this.#entered = { ticket, round }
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

  /** Waits until the ticket belongs to a round, and returns the round. */
  async #waitForRound (ticket: Ticket, caller: AbortSignal | undefined): Promise<Uint8Array> {
    using linked = new LinkedSignal([caller, ticket.signal])
    const { signal } = linked
    // The waiting tickets ahead only become fewer. So one that is not the last of its group never will be, and needs only its own row.
    for (let count = this.count; ;) {
      const { own, tickets, revision } = await retryTransient(this.context, signal, async () => {
        const view = await this.#queue.readAhead(ticket, { count, where: isWaiting }, { signal })
        if (!isWaiting(view.own) || count === 0) return view
        // The first participant determines the count.
        this.#checkCounts(view.tickets)
        // Only the last one of the group starts the round. If it dies before that, the next participant becomes the last one.
        if (view.tickets.length === count - 1) await this.#startRound([...view.tickets, view.own], ticket, signal)
        return view
      })
      if (!isWaiting(own)) return own.value
      if (tickets.length < count - 1) count = 0
      const ahead = count === 0 ? [] : tickets.slice(-count)
      await this.#queue.waitForChange([own, ...ahead].map(({ key }) => key), revision, signal)
    }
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

  /** Starts a round for the whole group or, if one of its participants has died in the meantime, for nobody. */
  async #startRound (group: readonly Row[], { lease: own }: Ticket, signal: AbortSignal): Promise<void> {
    const round = `round ${String(group.at(-1)?.createRevision)}`
    await this.context.kv.txn({
      compare: group.map(({ key, createRevision }) => ({ key: keyInGroup(key, own), createRevision, version: 1 })),
      then: group.map(({ key, lease }) => ({ type: 'set', key, value: round, lease }))
    }, { signal })
  }

  #checkCounts (ahead: readonly Row[]): void {
    for (const { value } of ahead) {
      const theirs = Number(new TextDecoder().decode(value))
      if (theirs !== this.count) {
        throw new ConflictError(`${this.#queue.what} waits for ${theirs} participants, not ${this.count}: all must pass the same count`)
      }
    }
  }
}

/** A participant writes its ticket once when it joins. The second write starts its round. */
function isWaiting ({ version }: Row): boolean { return version === 1 }
