import type { KeyValue, WriteOptions } from '../key-value.js'
import type { Clock } from '../../base/async/clock.js'
import type { KvAnswer, QueueCommand } from '../../machine/kv/commands/kv-types.js'
import type { Log } from '../../base/log.js'

/** Everything that recipes may use: they access the namespace, the clock and randomness only through this. */
export interface RecipeContext {
  readonly kv: KeyValue
  /** Proposes a queue command, for which `kv` has no method. If the group refuses it, throws the error that stands for the reason. */
  readonly run: (command: QueueCommand, options?: WriteOptions) => Promise<KvAnswer>
  /**
   * `publish` and `subscribe` for topics of recipes. Such a topic is an `ownPrefix`, so the access rights for the recipe's keys apply to
   * it, and it never collides with a program's own topic.
   */
  readonly live: Pick<KeyValue, 'publish' | 'subscribe'>
  /** Peer id of this node, if known. */
  readonly self?: string
  readonly clock: Clock
  /** Returns a number in [0, 1). */
  readonly random: () => number
  readonly log: Log
  /** Aborts when the handle is closed. */
  readonly signal: AbortSignal
}
