import { ClosedError, messageOf, UnavailableError } from '../../errors.js'
import { CutOffLimit, notAcquired } from './cut-off-limit.js'
import { giveUpOnError } from './ticket.js'
import { warnOfLongWait } from './long-wait.js'
import { LinkedSignal } from '../../base/async/signals.js'
import { checkWait } from '../../base/arguments.js'
import { graceOf } from '../shared/lease-ttl.js'
import { waitAfterDrain } from '../shared/waiting.js'
import type { WaitQueue, TurnRule } from './wait-queue.js'
import type { Ticket } from './ticket.js'
import type { LeaseOptions } from '../key-value.js'
import type { RecipeContext } from '../shared/context.js'
import type { Duration } from '../../base/values.js'

export interface TurnOptions extends LeaseOptions {
  /**
   * Maximum time in ms to wait for those ahead, then UnavailableError is thrown. Counts from when it is known that others are ahead, so a
   * free lock is acquired even with `wait: 0`. The error has the `code` `NOT_FREE`, unless the group does not respond. A node that knows
   * that it is cut off gives up when this time is over. Default: no limit.
   */
  wait?: Duration | undefined
}

/** Minimum time to join the wait queue and read it. Even a caller with a short `wait` must be able to get a free lock. */
const JOIN_TIMEOUT_MS = 10_000
/** After a longer wait than this many ms, the holder records when its turn came. A shorter wait counts as part of the hold. */
const LONG_WAIT_MS = 5_000

/** `wait` is over because others were ahead. It has no `code` if the group has stopped responding since. */
export class WaitOverError extends UnavailableError { static override readonly name: string = 'UnavailableError' }

/** The rule of a wait queue, and the value for the ticket. */
export interface TurnRequest extends TurnRule { readonly value: Uint8Array }

const tooLateFor = ({ what }: WaitQueue): string => `${what} is not acquired: this node is shutting down`
const notFree = ({ what }: WaitQueue, wait: number): string => `${what} was not free within ${wait} ms`
const NO_RESPONSE = 'the group does not respond, so it is unknown whether others still hold it'

/** Joins the wait queue and waits for this participant's turn. If the caller gives up, by `signal` or `wait`, the ticket is given up. */
export async function takeTurn (
  context: RecipeContext, queue: WaitQueue, turn: TurnRequest, { wait: given, ttl, signal }: TurnOptions
): Promise<Ticket> {
  const wait = given === undefined ? undefined : checkWait(given, 'wait')
  signal?.throwIfAborted()
  if (wait === undefined || !Number.isFinite(wait)) return await queueUp(context, queue, turn, { ttl, signal })
  if (context.work?.refuses(queue.isRole) === true) {
    await waitAfterDrain(context, wait, signal)
    throw new UnavailableError(tooLateFor(queue))
  }
  using limit = new CutOffLimit(context, queue.what, signal, wait)
  const onWait = (): void => { limit.restart(() => new WaitOverError(`${notFree(queue, wait)}: ${NO_RESPONSE}`)) }
  const taking = queueUp(context, queue, turn, { ttl, signal: limit.signal, wait, onWait })
  return await limit.race(taking, async ticket => { await ticket.giveUp() })
}

/** `wait` is finite. `onWait` is called when it begins, because others are ahead. */
async function queueUp (
  context: RecipeContext, queue: WaitQueue, turn: TurnRequest,
  { wait, ttl, signal, onWait }: LeaseOptions & { wait?: number, onWait?: () => void }
): Promise<Ticket> {
  const { clock } = context
  const limited = (ms: number, late: () => Error): LinkedSignal | undefined => {
    if (wait === undefined) return undefined
    const linked = new LinkedSignal([signal])
    linked.limit(clock, ms, late)
    return linked
  }

  const unanswered = (): Error => notAcquired(context, queue.what, 'the group did not respond in time')
  using joinLimit = limited(Math.max(wait ?? 0, JOIN_TIMEOUT_MS), unanswered)
  const joining = joinLimit?.signal ?? signal
  const askedAt = clock.now()
  const position = await queue.enter(turn.value, turn, { ttl, signal: joining })
  const { ticket } = position
  const ahead = await giveUpOnError(ticket, joining, async () => await queue.inTheWay(position, turn, joining))
  if (ahead === undefined) return await hold(context, queue, turn, ticket, { ttl, signal })

  ticket.hasWaited = true
  onWait?.()
  using waitLimit = limited(wait ?? 0, () => new WaitOverError(notFree(queue, wait ?? 0)))
  const waiting = waitLimit?.signal ?? signal
  // A candidate is meant to wait for as long as the leader lives.
  const endWarning = waitLimit === undefined && !queue.isRole ? warnOfLongWait(context, queue, ticket, turn.permits) : undefined
  let responds = false
  try {
    await giveUpOnError(ticket, waiting, async () => {
      await queue.waitForTurn(ticket, ahead, turn, waiting).catch((error: unknown) => {
        // A silent watch can mean a holder or an outage. A response to the revocation shows that the group works.
        if (waiting?.aborted === true) ticket.lease.revoke().then(() => { responds = true }, () => { /* logged by `giveUp` */ })
        throw error
      })
    })
  } catch (error) {
    if (!(error instanceof WaitOverError) || error === signal?.reason) throw error
    if (responds) throw Object.assign(new WaitOverError(`${error.message}: others hold it or wait for it`), { code: 'NOT_FREE' })
    throw new WaitOverError(`${error.message}: ${NO_RESPONSE}`)
  } finally {
    endWarning?.()
  }
  const held = await hold(context, queue, turn, ticket, { ttl, signal })
  if (!queue.isRole && clock.now() - askedAt > LONG_WAIT_MS) recordTurn(context, held, turn)
  return held
}

/** Writes a ticket again, because operators see the time of its row as the start of the hold. The caller need not wait for that. */
function recordTurn ({ kv, log }: RecipeContext, ticket: Ticket, { value }: TurnRequest): void {
  const fence = ticket.fence()
  kv.txn({ compare: [fence], then: [{ type: 'set', key: fence.key, value, lease: ticket.lease.id }] })
    .catch((error: unknown) => { log('%s counts as held since its wait began: %s', ticket.what, messageOf(error)) })
}

/** Adds the handle's grace to a ticket whose turn has come. A waiter has none, because its death would block the others for that long. */
async function hold (context: RecipeContext, queue: WaitQueue, turn: TurnRequest, ticket: Ticket, options: LeaseOptions): Promise<Ticket> {
  const graceMs = graceOf(context.kv)
  return graceMs === 0 ? ticket : await queue.withGrace(ticket, turn.value, graceMs, options)
}

/** Like `takeTurn`, but returns undefined if it is not this participant's turn at once. */
export async function takeIfFree (
  context: RecipeContext, queue: WaitQueue, turn: TurnRequest, { ttl, signal }: LeaseOptions
): Promise<Ticket | undefined> {
  signal?.throwIfAborted()
  // Reading costs no log entry, and most refused attempts end here.
  if (!await queue.hasRoom(turn, { signal })) return undefined
  if (context.work?.refuses(queue.isRole) === true) {
    await waitAfterDrain(context, 0, signal)
    // Undefined would say that somebody else holds it.
    throw new ClosedError(tooLateFor(queue))
  }
  const position = await queue.enter(turn.value, turn, { ttl, signal })
  const { ticket } = position
  const ahead = await giveUpOnError(ticket, signal, async () => await queue.inTheWay(position, turn, signal))
  if (ahead === undefined) return await hold(context, queue, turn, ticket, { ttl, signal })
  await ticket.giveUp()
  return undefined
}
