import { printAs, withSummary } from '../../base/print-as.js'
import { ConflictError } from '../../errors.js'
import { checkInteger, checkOptions } from '../../base/arguments.js'
import { WaitQueue } from './wait-queue.js'
import { MAX_LISTED_TICKETS } from '../../kv/rules/wait-queue.js'
import { semaphorePrefix } from '../shared/names.js'
import { PermitCounter } from './permit-counter.js'
import { HeldTicket } from './ticket.js'
import { takeIfFree, takeTurn } from './turns.js'
import type { Held } from './ticket.js'
import type { TurnRequest, TurnOptions } from './turns.js'
import type { LeaseOptions, Row } from '../key-value.js'
import type { RecipeContext } from '../shared/context.js'
import type { AbortOptions } from '../../base/async/signals.js'

export const MAX_PERMITS = 10_000

class HeldPermit extends HeldTicket {
  static { printAs(this, 'Permit', ['token'], ['name']) }
}

/**
 * A permit that this process holds. See {@link Held}. Its token is greater than those of all earlier holders, some of which may still hold
 * theirs.
 */
export interface Permit extends Held {
  /** Releases the permit to the next waiter. Does nothing if its lease has ended. */
  release: (options?: AbortOptions) => Promise<void>
}

/** A lock that up to `permits` holders share. */
export interface Semaphore {
  readonly name: string
  readonly permits: number
  /** Waits for its turn and acquires a permit. First come, first served. */
  acquire: (options?: TurnOptions) => Promise<Permit>
  /** Acquires a permit if one is free. Otherwise returns undefined. */
  tryAcquire: (options?: LeaseOptions) => Promise<Permit | undefined>
}

/**
 * Creates a semaphore. Each ticket in the wait queue contains the number of permits, and a caller with another number gets no ticket.
 * So all current users agree on it, and an unused semaphore leaves no data. To change the number, all users must release first.
 */
export function semaphore (context: RecipeContext, name: string, permits: number): Semaphore {
  const what = `The semaphore "${String(name)}"`
  const prefix = semaphorePrefix(name)
  const value = new TextEncoder().encode(String(checkInteger(permits, 1, MAX_PERMITS, 'permits')))
  // With fewer permits, the result of the join tells whether one is free.
  const counter = permits > MAX_LISTED_TICKETS ? new PermitCounter(context, name, permits) : undefined
  const turn: TurnRequest = { value, permits, counter, check: others => { checkSameNumber(what, permits, others) } }
  const queue = new WaitQueue(context, what, prefix)
  return withSummary('Semaphore', ['name', 'permits'], {
    name,
    permits,
    async acquire (options = {}) {
      checkOptions(options, ['ttl', 'signal', 'wait'], 'the options of a permit')
      return new HeldPermit(context, name, await takeTurn(context, queue, turn, options))
    },
    async tryAcquire (options = {}) {
      checkOptions(options, ['ttl', 'signal'], 'the options of a permit')
      const ticket = await takeIfFree(context, queue, turn, options)
      return ticket === undefined ? undefined : new HeldPermit(context, name, ticket)
    }
  })
}

function checkSameNumber (what: string, permits: number, others: readonly Row[]): void {
  for (const { value } of others) {
    const theirs = new TextDecoder().decode(value)
    if (theirs !== String(permits)) {
      throw new ConflictError(`${what} is in use with ${theirs} permits, not ${permits}: all users must pass the same number`)
    }
  }
}
