import { isTransient, reasonOf } from '../../base/failures.js'
import { programCause, RaftMeshError, SessionExpiredError, UnknownOutcomeError, withMessage } from '../../errors.js'
import { inSteps } from './steps.js'
import type { AbortOptions } from '../../base/async/signals.js'
import type { Deleted, KeyValue } from '../key-value.js'

/** Internal option of `session`. The grant and each write of such a session are retried for minutes, and not for one request timeout. */
export const BULK = Symbol('bulk')

export interface BulkOptions extends AbortOptions { readonly [BULK]?: true }

type Session = KeyValue & AsyncDisposable

/** A member or a client. */
interface Handle { readonly namespace: string, session: (options: BulkOptions) => Promise<Session> }

const isHandle = (target: object): target is Handle => 'namespace' in target && 'session' in target && typeof target.session === 'function'

/**
 * Sends the writes of a long job, one at a time. They go through a session, so each can be retried through an outage and is applied once.
 * A target without sessions gets plain writes.
 */
export class BulkWriter<Target extends Partial<KeyValue>> implements AsyncDisposable {
  #session: Session | undefined
  #hasFailed = false

  constructor (private readonly target: Target, private readonly signal: AbortSignal | undefined) {}

  /** `send` makes exactly one write. The outcome of an error is that of this write. */
  async write<T> (send: (kv: Target | Session) => Promise<T>): Promise<T> {
    const { target, signal } = this
    if (!isHandle(target)) return await send(target)
    const isReused = this.#session !== undefined
    try {
      this.#session ??= await this.#open(target)
      return await send(this.#session ?? target)
    } catch (error) {
      // The session has ended since the last write, for example while the process was suspended.
      if (isReused && error instanceof SessionExpiredError && error.outcome === 'refused') {
        this.#session = undefined
        return await this.write(send)
      }
      this.#hasFailed = true
      throw explained(error, target.namespace, signal)
    }
  }

  /** Returns undefined if the group refuses the session. It may still accept the write, such as a deletion while its disks are full. */
  async #open (handle: Handle): Promise<Session | undefined> {
    try {
      return await handle.session({ signal: this.signal, [BULK]: true })
    } catch (error) {
      this.signal?.throwIfAborted()
      if (!isTransient(error)) return undefined
      // Only the grant may have happened.
      throw Object.assign(withMessage(error, error.message), { outcome: 'refused' })
    }
  }

  /** Ends the session. After a failure or an abort it does not wait, because the group may not respond. */
  async [Symbol.asyncDispose] (): Promise<void> {
    const closing = this.#session?.[Symbol.asyncDispose]()
    if (!this.#hasFailed && this.signal?.aborted !== true) await closing
  }
}

/** Rewords the errors of a session. Their advice is for its holder, and the caller has not opened one. */
function explained (error: unknown, namespace: string, signal: AbortSignal | undefined): unknown {
  if (error === signal?.reason) return error
  if (signal?.aborted === true && error instanceof UnknownOutcomeError) {
    return new UnknownOutcomeError(`The write in ${namespace} was aborted before it was confirmed`, programCause(signal.reason))
  }
  if (error instanceof SessionExpiredError) return withMessage(error, `The session in ${namespace} ended before the write was confirmed`)
  if (!isTransient(error)) return error
  const last = error.outcome === 'unknown' && error.cause instanceof RaftMeshError ? error.cause : error
  const reason = reasonOf(last)
  if (!isTransient(last)) return withMessage(error, reason)
  return withMessage(error, `${namespace} has not confirmed the write in spite of retries (${reason}). ` +
    'Check the members of the group and their load')
}

export interface DeletePrefixOptions extends AbortOptions {
  /** Number of keys in one write. Default 1,000. */
  readonly limit?: number
  /** Called after each write but the last, with the number of keys that are deleted so far. */
  readonly onProgress?: (deleted: number) => void
}

/** Deletes all keys with a prefix, in as many writes as they need. */
export async function deletePrefix (
  kv: KeyValue, prefix: string, { limit = 1_000, signal, onProgress }: DeletePrefixOptions = {}
): Promise<Deleted> {
  const step = async (through: KeyValue): Promise<Deleted> => await through.deleteRange({ prefix, limit, signal })
  // Most prefixes need only this write, and a session would add two more.
  let last = await step(kv)
  await using writer = new BulkWriter(kv, signal)
  const deleted = await inSteps('The deletion', async tally => {
    for (tally.count = last.deleted; last.deleted === limit; tally.count += last.deleted) {
      onProgress?.(tally.count)
      last = await writer.write(step)
    }
  })
  return { revision: last.revision, deleted }
}
