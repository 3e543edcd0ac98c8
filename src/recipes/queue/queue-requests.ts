import { UnknownOutcomeError } from '../../errors.js'
import type { KvAnswer, QueueCommand, QueueItem } from '../../machine/kv/commands/kv-types.js'
import type { WriteOptions } from '../key-value.js'
import type { RecipeContext } from '../shared/context.js'

export interface TakeRequest {
  readonly queue: string
  readonly limit: number
  readonly visibility: number
  readonly worker: string | undefined
  /** Returns whether the caller would wait for the outcome without a limit. */
  readonly insists: () => boolean
}

/** The result of a take. */
export interface Take {
  readonly items: readonly QueueItem[]
  /** The lease of the items, if there are any. */
  readonly lease: number
  readonly revision: number
  /** A time before the lease was granted. */
  readonly sentAt: number
}

/** Runs a command of a queue, and returns its result, which must have this type. */
export async function runExpecting<T extends KvAnswer['type']> (
  context: RecipeContext, type: T, command: QueueCommand, options?: WriteOptions
): Promise<Extract<KvAnswer, { type: T }>> {
  const answer = await context.run(command, options)
  if (answer.type !== type) {
    throw new UnknownOutcomeError(`The response to ${command.type} is not readable: the peer may run an incompatible version of raftmesh`)
  }
  return answer as Extract<KvAnswer, { type: T }>
}

export async function sendTake (context: RecipeContext, { queue, limit, visibility }: TakeRequest): Promise<Take> {
  const sentAt = context.clock.now()
  const { items, revision } = await runExpecting(context, 'taken', { type: 'queue-take', queue, limit, visibility })
  return { items, revision, lease: revision, sentAt }
}
