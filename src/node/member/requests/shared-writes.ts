import { UnknownOutcomeError } from '../../../errors.js'
import { withOwner } from '../../access/kv-rights.js'
import { hasSmallResults, SharedBundles } from './shared-bundles.js'
import type { Clock } from '../../../base/async/clock.js'
import type { GroupHandle } from '../../../engine/index.js'
import type { RequestOptions } from '../../protocol/leader-call.js'
import type { Proposed } from '../../protocol/proposed.js'

export interface SharedEntriesInit {
  readonly namespace: string
  /** Calls back at the start of the engine's next turn, for which a proposal would wait anyway. */
  readonly nextTurn: Pick<Clock, 'setImmediate'>
  /** The group's limit on uncommitted bytes. A larger entry would get around it. */
  readonly maxBytes: number
  /** Adds the time of the replicated clock to the commands that need it. */
  readonly stamp: (command: Uint8Array) => Uint8Array
}

/**
 * Appends the writes to the KV that reach a leader within one turn as one log entry. This is a single attempt for each of them, so every
 * caller keeps its own deadline and signal, and tries again by itself.
 */
export class SharedEntries {
  readonly #bundles: SharedBundles<number | undefined>

  constructor (readonly group: GroupHandle, { namespace, nextTurn, maxBytes, stamp }: SharedEntriesInit) {
    this.#bundles = new SharedBundles({
      namespace, clock: nextTurn, maxBytes, send: async (command, waitMs) => await append(group, stamp(command), waitMs)
    })
  }

  /** `waitMs`: see `GroupHandle.propose`. That of the first write counts for a shared entry. */
  append (command: Uint8Array, leaseOwner: string | undefined, waitMs?: number): Promise<Proposed> {
    return this.#bundles.propose(leaseOwner === undefined ? command : withOwner(command, leaseOwner), { kind: 'any', options: waitMs })
  }
}

/** Appends a command as an entry of its own. */
export async function append (group: GroupHandle, command: Uint8Array, waitMs: number | undefined): Promise<Proposed> {
  const [done] = await group.propose([command], { waitMs })
  if (done === undefined) throw new UnknownOutcomeError('The engine answered a proposal with nothing')
  return done
}

export interface SharedForwardsInit {
  readonly namespace: string
  readonly clock: Pick<Clock, 'setImmediate'>
  readonly send: (command: Uint8Array, options: RequestOptions) => Promise<Proposed>
}

/**
 * Forwards the writes to the KV that reach a follower within one turn in one request. A request names one caller, whose rights the leader
 * checks again, and has one timeout. So writes that differ in these share only a frame, and then the leader's entry.
 */
export class SharedForwards {
  readonly #bundles: SharedBundles<RequestOptions>
  #unanswered = 0

  constructor (private readonly init: SharedForwardsInit) {
    const { namespace, clock, send } = init
    this.#bundles = new SharedBundles({
      namespace, clock, send: async (command, options, signal) => await send(command, { ...options, signal })
    })
  }

  /** True: no write is under way, so none can be overtaken. */
  get isIdle (): boolean { return this.#unanswered === 0 }

  async propose (command: Uint8Array, options: RequestOptions): Promise<Proposed> {
    const isLone = this.#unanswered++ === 0
    try {
      if (isLone) return await this.init.send(command, options)
      const { origin, leaseOwner, timeoutMs, forward, forwarded, relayed, signal } = options
      const kind = hasSmallResults(command) ? `${origin} ${leaseOwner} ${timeoutMs} ${forward} ${forwarded} ${relayed}` : undefined
      return await this.#bundles.propose(command, { kind, options, signal })
    } finally {
      this.#unanswered--
    }
  }
}
