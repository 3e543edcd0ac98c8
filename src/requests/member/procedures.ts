import { LinkedSignal } from '../../base/async/signals.js'
import { isFirstHop } from '../protocol/leader-call.js'
import type { RequestOptions } from '../protocol/leader-call.js'
import type { NodeContext } from '../../member/context/node-context.js'

export interface ProcedureOptions extends RequestOptions {
  /** The timeout is a default, and begins with the turn. Any other one includes the wait, which may take half of it. */
  readonly hasDefaultTimeout?: boolean
}

/**
 * Leaves, destroys or hands over a namespace when its turn has come. If a thousand begin at once, live voters respond too late.
 * `run` gets the options with the time that is left.
 */
export async function inTurn<Options extends ProcedureOptions> (
  { clock, procedures }: Pick<NodeContext, 'clock' | 'procedures'>, options: Options, run: (options: Options) => Promise<void>
): Promise<void> {
  // The member that has forwarded it holds a turn. With a second one here, two nodes could wait for each other's turns.
  if (!isFirstHop(options)) return await run(options)
  const { timeoutMs, signal, hasDefaultTimeout = false } = options
  if (hasDefaultTimeout) return await procedures.run(async () => { await run(options) }, signal)
  const since = clock.now()
  const begin = async (): Promise<void> => {
    await run({ ...options, timeoutMs: Math.max(1, timeoutMs - Math.floor(clock.now() - since)) })
  }
  const late = new Error('no turn has come')
  using wait = new LinkedSignal([signal])
  wait.limit(clock, timeoutMs / 2, () => late)
  await procedures.run(begin, wait.signal).catch(async (error: unknown) => {
    if (error !== late) throw error
    await begin()
  })
}
