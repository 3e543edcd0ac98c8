import { isError, LeaseLostError, messageOf } from '../../errors.js'
import { Backoff } from '../../base/async/backoff.js'
import { LinkedSignal, pause, whenAborted } from '../../base/async/signals.js'
import { logFailure } from '../../base/log.js'
import { counted } from '../shared/running-work.js'
import { SLOW_END_MS, warnOfSlowEnd } from '../shared/slow-end.js'
import { retryForRoom, slowDown } from '../shared/waiting.js'
import { isOutage } from '../../base/failures.js'
import type { Ticket } from './ticket.js'
import type { RecipeContext } from '../shared/context.js'

const BACKOFF = { minMs: 100, maxMs: 5_000 }

interface Candidate {
  readonly name: string
  readonly campaign: (signal: AbortSignal) => Promise<Ticket>
  readonly handler: (ticket: Ticket) => unknown
}

/** Campaigns and calls the handler in turn: see `Election.lead`. */
export async function lead (context: RecipeContext, candidate: Candidate, caller: AbortSignal | undefined): Promise<void> {
  const { work } = context
  if (work?.stopping.aborted === true) await slowDown()
  context.signal.throwIfAborted()
  using linked = new LinkedSignal([caller, context.signal, work?.stopping])
  try {
    await counted(work, 'workers', async () => await campaignUntil(context, candidate, linked.signal))
  } catch (error) {
    if (!linked.signal.aborted) throw error
  }
  if (caller?.aborted !== true && work?.stopping.aborted !== true) throw context.signal.reason
}

async function campaignUntil (context: RecipeContext, candidate: Candidate, ending: AbortSignal): Promise<never> {
  const { clock, random, log } = context
  const who = `a candidate of the election "${candidate.name}"`
  const backoff = new Backoff(BACKOFF, random)
  for (;;) {
    const startedAt = clock.now()
    try {
      await serve(context, candidate, await retryForRoom(context, who, ending, async () => await candidate.campaign(ending)), ending)
    } catch (error) {
      if (!isOutage(error)) throw error
      log('%s campaigns again after: %s', who, messageOf(error))
    }
    if (clock.now() - startedAt > BACKOFF.maxMs) backoff.reset()
    await pause(clock, backoff.next(), ending)
  }
}

/** Calls the handler for one leadership, and gives that up when the handler has ended. */
async function serve (context: RecipeContext, { name, handler }: Candidate, ticket: Ticket, ending: AbortSignal): Promise<void> {
  const { work, log } = context
  const source = `election ${name}`
  const cancelWarning = warnOfSlowEnd(context, ticket.signal, SLOW_END_MS, () => ({
    source,
    message: `the handler of the election "${name}" still runs ${SLOW_END_MS / 1_000} s after its signal has aborted`,
    error: 'it ignores the signal, or awaits its own call of lead. This process does not campaign until it ends'
  }))
  const unlisten = whenAborted(ending, () => { ticket.warn(work?.stopping.aborted === true ? undefined : 'its call of lead ends') })
  try {
    if (!ticket.signal.aborted) await counted(work, 'handlers', () => handler(ticket))
  } catch (error) {
    const message = `the leader of the election "${name}" has failed, and resigns`
    const hasObeyed = ticket.signal.aborted && (error instanceof LeaseLostError || (isError(error) && error.name === 'AbortError'))
    if (!hasObeyed) logFailure(log, { kind: 'handler', source, message, error })
  } finally {
    unlisten()
    cancelWarning()
    await ticket.giveUp()
  }
}
