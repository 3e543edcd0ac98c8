import { listFirst } from '../../base/list-first.js'
import { messageOf } from '../../errors.js'
import { logFailure } from '../../base/log.js'
import { waitQueueState } from './lock-state.js'
import type { Ticket } from './ticket.js'
import type { WaitQueue } from './wait-queue.js'
import type { RecipeContext } from '../shared/context.js'

/** Time in ms for which a call may wait for a lock or a permit without a warning. */
const QUIET_MS = 60_000
/** Maximum number of held locks that a warning names. */
const MAX_NAMED = 5

/** The wait queues of each handle in which a call has warned, and still waits. Thousands of calls must not each read the whole queue. */
const reported = new WeakMap<RecipeContext, Set<string>>()

/** Warns once if a call waits long, because nothing else shows a deadlock or a forgotten release. Call the result when the wait ends. */
export function warnOfLongWait (context: RecipeContext, queue: WaitQueue, ticket: Ticket, permits: number): () => void {
  const { what } = queue
  let ended: AbortController | undefined
  const warn = async (signal: AbortSignal): Promise<void> => {
    const holder = await describeHolder(context, queue, permits, signal)
    if (signal.aborted) return
    const message = `a call has waited for a minute for ${ticket.label}, and goes on waiting`
    logFailure(context.log, { kind: 'lock', source: what, message, error: `${holder}. ${describeOwn(context, ticket)}` })
  }
  const onTime = (): void => {
    const queues = reported.get(context) ?? new Set()
    if (queues.has(what)) {
      timer = context.clock.setTimer(QUIET_MS, onTime)
      return
    }
    reported.set(context, queues.add(what))
    ended = new AbortController()
    void warn(ended.signal)
  }
  let timer = context.clock.setTimer(QUIET_MS, onTime)
  return () => {
    timer.cancel()
    if (ended !== undefined) reported.get(context)?.delete(what)
    ended?.abort()
  }
}

/** Never rejects. */
async function describeHolder ({ kv }: RecipeContext, { prefix }: WaitQueue, permits: number, signal: AbortSignal): Promise<string> {
  try {
    const { holder, heldSince, waiting } = await waitQueueState(kv, prefix, signal, 0)
    if (holder === undefined) return 'it has no holder any more'
    const who = holder.by === undefined ? `lease ${holder.lease}` : `lease ${holder.lease}, taken by or through ${holder.by},`
    const since = heldSince === undefined ? '' : ` since ${heldSince}`
    const holds = permits === 1 ? `${who} holds it${since}` : `${who} is the oldest of its ${permits} holders${since}`
    return `${holds}, and the queue has a length of ${Math.max(0, waiting + 1 - permits)}`
  } catch (error) {
    return `its holder is not known (${messageOf(error)})`
  }
}

function describeOwn ({ work }: RecipeContext, ticket: Ticket): string {
  // Leaderships last on purpose, and a pool has one of its own.
  const labels = new Set(work?.positions.filter(({ isSection, isLeaving }) => isSection && !isLeaving).map(({ label }) => label))
  const isOwn = labels.delete(ticket.label)
  const held = isOwn ? [ticket.label, ...labels] : [...labels]
  const own = held.length === 0 ? 'This node holds no lock' : `This node holds ${listFirst(held, MAX_NAMED)}`
  const advice = isOwn
    ? 'check that this call is not nested in that hold, and that each holder calls release()'
    : 'check that all processes take their locks in the same order, and release them'
  return `${own}. If the holder never changes, ${advice}. For a standby, use an election, or give the option wait a long limit`
}
