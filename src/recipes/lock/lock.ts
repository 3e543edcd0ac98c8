import { checkOptions } from '../../base/arguments.js'
import { WaitQueue } from './wait-queue.js'
import { ownPrefix } from '../shared/names.js'
import { HeldTicket } from './ticket.js'
import { takeIfFree, takeTurn } from './turns.js'
import type { Held } from './ticket.js'
import type { TurnRequest, TurnOptions } from './turns.js'
import type { LeaseOptions } from '../key-value.js'
import type { RecipeContext } from '../shared/context.js'
import type { AbortOptions } from '../../base/async/signals.js'

export type LockOptions = TurnOptions

/** A lock that this process holds. See {@link Held}. */
export interface Lock extends Held {
  /** Releases the lock to the next waiter. Does nothing if its lease has ended. */
  release: (options?: AbortOptions) => Promise<void>
}

/** A lock has a single holder, whose ticket needs no value. */
const TURN: TurnRequest = { value: new Uint8Array(0), permits: 1 }

/**
 * Waits for its turn, then holds the lock until it is released or its lease is lost. First come, first served. The token is the revision at
 * which the holder joined the wait queue, so each holder's token is greater than all previous ones.
 */
export async function lock (context: RecipeContext, name: string, options: LockOptions = {}): Promise<Lock> {
  checkOptions(options, ['ttl', 'signal', 'wait'], 'the options of a lock')
  return new HeldTicket(context, name, await takeTurn(context, waitQueueOf(context, name), TURN, options))
}

/** Acquires the lock if nobody holds it or waits for it. Otherwise returns undefined. */
export async function tryLock (context: RecipeContext, name: string, options: LeaseOptions = {}): Promise<Lock | undefined> {
  checkOptions(options, ['ttl', 'signal'], 'the options of a lock')
  const ticket = await takeIfFree(context, waitQueueOf(context, name), TURN, options)
  return ticket === undefined ? undefined : new HeldTicket(context, name, ticket)
}

function waitQueueOf (context: RecipeContext, name: string): WaitQueue {
  return new WaitQueue(context, `The lock "${String(name)}"`, ownPrefix('lock', name))
}
