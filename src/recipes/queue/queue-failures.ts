import { checkBoolean } from '../../base/arguments.js'
import { failureStack, failureText } from '../../base/failure-text.js'
import { checkDelay } from './queue-operations.js'
import { encodeText } from '../shared/names.js'
import { MAX_FAILURE_MESSAGE, MAX_FAILURE_STACK, MAX_WORKER_NAME } from '../../kv/commands/queue-codec.js'
import type { QueueCommand } from '../../kv/commands/kv-types.js'
import type { StoredFailure } from '../../kv/rules/queue-extras.js'
import type { RecipeContext } from '../shared/context.js'
import type { AbortOptions } from '../../base/async/signals.js'
import type { Duration } from '../../base/values.js'

/** Thrown by a handler of a queue if another attempt cannot help. The item becomes a dead letter at once. */
export class FinalError extends Error {
  override readonly name: string = 'FinalError'
}

/** A failed attempt to handle an item. An item keeps its last five. */
export interface QueueFailure {
  readonly attempt: number
  /** The message of the error with its `code`, `errors` and `cause`, cut to 1,024 bytes. */
  readonly message: string
  /** Time in ms since 1970 at which the attempt failed, by the leader's clock. */
  readonly time: number | undefined
  /** Name of the consumer that reported the error, or that held the item when its visibility ended. */
  readonly worker: string | undefined
  /**
   * No error was reported, and the visibility ended: the consumer died, hung or was cut off. With the setting `maxExpiries`, it is also
   * true for the error of a handler whose `signal` was aborted by an outage or a shutdown.
   */
  readonly expired: boolean
  /** The stack of the error, cut to 2,048 bytes. Only the last failure has it, and only in `get` and in lists. */
  readonly stack?: string | undefined
}

export interface FailOptions extends AbortOptions {
  /** Makes the item a dead letter at once. Default: whether the error is a FinalError. */
  final?: boolean | undefined
  /** Time in ms for which the item waits in the group before its next attempt. Default 0. */
  delay?: Duration | undefined
  /** Name of this consumer, in at most 128 bytes. Default: the peer id of this node. */
  worker?: string | undefined
}

export const FAIL_OPTIONS = ['final', 'delay', 'worker', 'signal']
const EXPIRED = 'The visibility ended before the item was acknowledged: its consumer died, hung or was cut off'

type Failure = Pick<Extract<QueueCommand, { type: 'queue-fail' }>, 'type' | 'final' | 'delay' | 'worker' | 'message' | 'stack'>

/** Checks the options, and returns the fields of the command that reports a failure. */
export function toFailure (context: RecipeContext, error: unknown, { final, delay, worker }: FailOptions): Failure {
  return {
    type: 'queue-fail',
    final: checkBoolean(final, error instanceof FinalError, 'final'),
    delay: checkDelay(delay, 0, 'delay'),
    worker: workerName(context, checkWorker(worker)),
    message: cut(failureText(error), MAX_FAILURE_MESSAGE),
    stack: cut(failureStack(error), MAX_FAILURE_STACK) || undefined
  }
}

export function workerName ({ self = '' }: RecipeContext, given: string | undefined): string { return given ?? cut(self, MAX_WORKER_NAME) }

export function checkWorker (worker: string | undefined): string | undefined {
  if (worker !== undefined) encodeText(worker, MAX_WORKER_NAME, 'worker')
  return worker
}

export function readFailure ({ attempt, time, expired, worker, message }: StoredFailure): QueueFailure {
  return {
    attempt, expired, message: expired && message === '' ? EXPIRED : message, time: time === 0 ? undefined : time,
    worker: worker === '' ? undefined : worker
  }
}

/** Returns the failures of an item. The last one gets the `stack`, unless that is empty. */
export function withStack (failures: readonly StoredFailure[], stack: string): QueueFailure[] {
  return failures.map((failure, i) => ({ ...readFailure(failure), ...stack !== '' && i === failures.length - 1 ? { stack } : {} }))
}

/** Returns the start of a text that fits into `bytes`, without half of a character. */
function cut (text: string, bytes: number): string {
  return text.slice(0, new TextEncoder().encodeInto(text, new Uint8Array(bytes)).read)
}
