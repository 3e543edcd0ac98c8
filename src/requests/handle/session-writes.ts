import { retry } from '../../base/async/backoff.js'
import {
  BusyError, LeaseNotFoundError, NotLeaderError, QuotaExceededError, SessionExpiredError, UnknownOutcomeError
} from '../../errors.js'
import { decodeKvResult } from '../../kv/definitions/kv-result.js'
import { encodeKvCommand } from '../../kv/definitions/kv-command.js'
import { MAX_SESSION_ANSWERS } from '../../kv/commands/kv-types.js'
import { isTransient } from '../../base/failures.js'
import type { Failures } from '../../base/async/backoff.js'
import type { Clock } from '../../base/async/clock.js'
import type { RefusalReason } from '../../kv/commands/kv-types.js'
import type { Proposed } from '../protocol/proposed.js'
import type { OfGroup } from '../../recipes/shared/granting-group.js'
import type { WriteOptions } from '../../recipes/key-value.js'

const RETRY = { minMs: 10, maxMs: 500 }

export interface SessionWritesInit extends OfGroup {
  readonly namespace: string
  /** The lease of the session. Its id names the session. */
  readonly lease: number
  /** Known only to this session and the members. Without it, any client with the right to write could write in the session's name. */
  readonly secret: Uint8Array
  readonly clock: Clock
  readonly random: () => number
  /** Timeout of a write with all its tries. */
  readonly requestMs: number
  /** Timeout of its first try. */
  readonly attemptMs: number
  /** Sends one write. Within `timeoutMs`, it is retried only while it is certain that it did not happen. */
  readonly propose: (what: string, command: Uint8Array, options: WriteOptions & OfGroup & { timeoutMs: number }) => Promise<Proposed>
  /** Called when the group does not know the session. The error is for writes that were not sent yet. */
  readonly onOver: (error: SessionExpiredError) => void
}

/**
 * Writes that happen exactly once (Ongaro §6.3). Each has a number in the session, and the group keeps its result. If a response is lost,
 * the write is sent again with the same number to the current leader, until there is a response or the timeout.
 *
 * All writes with numbers below `acknowledged` are settled. The group forgets their results, and refuses writes with lower numbers. A write
 * that was given up with an unknown outcome counts as settled too, and its number is never used again. So once a later write has happened,
 * the one that was given up has happened before it, or never will. Nothing that is given up can pile up, here or in the group.
 */
export class SessionWrites {
  #next = 1
  /** Numbers of the writes under way, ascending. */
  readonly #open = new Set<number>()

  constructor (private readonly init: SessionWritesInit) {}

  async propose (what: string, command: Uint8Array, options: WriteOptions = {}): Promise<Proposed> {
    options.signal?.throwIfAborted()
    if (this.#next - this.#acknowledged >= MAX_SESSION_ANSWERS) {
      throw new BusyError(`A session of ${this.init.namespace} has ${MAX_SESSION_ANSWERS} writes in flight: ` +
        'wait until the first of them is done')
    }
    const sequence = this.#next++
    this.#open.add(sequence)
    try {
      return await this.#untilSettled(what, sequence, command, options)
    } finally {
      this.#open.delete(sequence)
    }
  }

  /** All writes with lower numbers are settled. */
  get #acknowledged (): number {
    const [first = this.#next] = this.#open
    return first
  }

  async #untilSettled (what: string, sequence: number, command: Uint8Array, options: WriteOptions): Promise<Proposed> {
    const { clock, random, requestMs, attemptMs, propose, lease, secret, namespace, clusterId } = this.init
    const { signal } = options
    const name = `${what} in ${namespace}`
    const endsAt = clock.now() + requestMs
    const attempt = async ({ count, doubt }: Failures): Promise<Proposed> => {
      // Each try has its own timeout, so that one that hangs leaves time for the next. It doubles, in case the group is only slow.
      const timeoutMs = Math.min(endsAt - clock.now(), attemptMs * 2 ** count)
      // Encoded again for each try, because `acknowledged` may have risen and made room in the session.
      const bytes = encodeKvCommand({ type: 'session', lease, sequence, acknowledged: this.#acknowledged, secret, command })
      const proposed = await propose(what, bytes, { ...options, timeoutMs, clusterId }).catch(unlessMoved)
      const reason = proposed === undefined ? undefined : refusalReason(proposed)
      if (proposed === undefined || reason === 'no-such-session') throw this.#over(doubt !== undefined)
      if (reason === 'session-full') throw new BusyError(`The session ${lease} of ${namespace} has too many writes in flight`)
      return proposed
    }
    const givenUp = ({ last, doubt }: Failures): unknown => {
      if (signal?.aborted === true) return doubt === undefined ? signal.reason : unknown(name, 'was given up by its caller', signal.reason)
      return doubt === undefined ? last : unknown(name, `was not answered within ${Math.round(requestMs)} ms`, last)
    }
    return await retry(attempt, {
      clock, random, signal, backoff: RETRY, abortError: givenUp, deadline: { at: endsAt, error: givenUp },
      check: (error, { doubt }) => {
        // The session has kept this refusal, so no earlier try has happened either.
        if (error instanceof QuotaExceededError) throw error
        if (!isWorthAnother(error, options)) throw doubt === undefined ? error : unknown(name, 'cannot be tried again', error)
      }
    })
  }

  #over (doubtful: boolean): SessionExpiredError {
    const { namespace, lease, onOver } = this.init
    // Later writes get another error than this one, because only this one may have happened.
    onOver(new SessionExpiredError(`The session ${lease} of ${namespace} is over, because the group does not know it any more: ` +
      'open another'))
    return doubtful
      ? new SessionExpiredError(`The session ${lease} of ${namespace} is over, and it is not known whether this write was done before: ` +
        'open another', 'unknown')
      : new SessionExpiredError(`The session ${lease} of ${namespace} is over, and this write was not done: open another`)
  }
}

/** Returns undefined if the handle has moved to another group, which does not have the session. Otherwise throws the error. */
function unlessMoved (error: unknown): undefined { if (!(error instanceof LeaseNotFoundError)) throw error }

/** Returns why the session or the command itself was refused, if it was. */
function refusalReason ({ result }: Proposed): RefusalReason | undefined {
  const decoded = decodeKvResult(result)
  return decoded.ok ? undefined : decoded.reason
}

/** Whether another try may help. It is safe even if the write may have happened, because the group knows it by its number. */
function isWorthAnother (failure: unknown, { forward }: WriteOptions): boolean {
  if (failure instanceof SessionExpiredError) return false
  if (failure instanceof NotLeaderError) return forward !== false
  return isTransient(failure)
}

function unknown (name: string, why: string, cause: unknown): Error {
  if (cause instanceof SessionExpiredError) return cause
  return new UnknownOutcomeError(`${name} ${why}: it may have happened. Once a later write of the session has happened, it has too, ` +
    'or never will', { cause })
}
