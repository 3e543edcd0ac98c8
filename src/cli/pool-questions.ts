import { systemClock } from '../base/async/clock.js'
import { NotAuthorizedError, RaftMeshError, UnavailableError, UnknownNamespaceError } from '../errors.js'
import { waitUntil } from '../addons/pool/wait.js'
import type { WaitOptions } from '../addons/pool/wait.js'
import type { Outstanding, PoolQuestion } from '../wire/index.js'
import type { ReachedNode } from './reached-node.js'

/** Longest wait for one answer, in ms. The node may have to ask thousands of groups. */
export const ANSWER_MS = 10 * 60_000

/**
 * Asks a node about one of its pools. Returns `no-pool` if it is in none of this name, and `no-rights` if
 * the caller is not its operator.
 */
export async function askAboutPool (
  node: ReachedNode, poolQuestion: PoolQuestion, signal: AbortSignal, timeoutMs = ANSWER_MS
): Promise<Outstanding | 'no-pool' | 'no-rights'> {
  try {
    return (await node.ask({ poolQuestion }, { timeoutMs, signal })).outstanding ?? 'no-pool'
  } catch (error) {
    if (error instanceof NotAuthorizedError) return 'no-rights'
    if (error instanceof UnknownNamespaceError) return 'no-pool'
    if (error instanceof RaftMeshError || signal.aborted) throw error
    throw new UnavailableError(`The node ${node.peerId.toString()} does not respond: ${(error as Error).message}`, { cause: error })
  }
}

/** Like {@link waitUntil}, and keeps the process alive meanwhile, which the timers of the system clock do not. */
export async function waitInCommand (look: (signal: AbortSignal) => Promise<string | undefined>, options: WaitOptions): Promise<void> {
  const keeper = setInterval(() => {}, ANSWER_MS)
  try {
    await waitUntil(systemClock, look, options)
  } finally {
    clearInterval(keeper)
  }
}
