import { UnknownOutcomeError } from '../../../errors.js'
import { encodeKvCommand, grantsLease } from '../../../machine/kv/definitions/kv-command.js'
import { RoundPacer } from './round-pacer.js'
import { hasSmallResults, SharedBundles } from './shared-bundles.js'
import type { RoundPacerInit } from './round-pacer.js'
import type { Clock } from '../../../base/async/clock.js'
import type { GroupHandle } from '../../../engine/index.js'
import type { RequestOptions } from '../../protocol/leader-call.js'
import type { PendingWrite } from '../../protocol/pending-write.js'
import type { Proposed } from '../../protocol/proposed.js'

export interface SharedEntriesInit extends RoundPacerInit {
  readonly namespace: string
  /** The group's limit on uncommitted bytes. A larger entry would get around it. */
  readonly maxBytes: number
  /** Adds the time of the replicated clock to the commands that need it. */
  readonly stamp: (write: PendingWrite) => Uint8Array
}

/**
 * Appends the writes to the KV that reach a leader together as one log entry. This is a single attempt for each of them, so every
 * caller keeps its own deadline and signal, and tries again by itself.
 */
export class SharedEntries {
  readonly #bundles: SharedBundles<number | undefined>
  readonly #pacer: RoundPacer

  constructor (readonly group: GroupHandle, { namespace, clock, nextTurn, maxBytes, stamp }: SharedEntriesInit) {
    const pacer = this.#pacer = new RoundPacer({ clock, nextTurn })
    this.#bundles = new SharedBundles({
      namespace,
      maxBytes,
      clock: { setImmediate: start => { pacer.whenFree(start) } },
      send: async (write, { options: waitMs, writes }) => write.settle(await pacer.during(append(group, stamp(write), waitMs), writes))
    })
  }

  /** A lease that the write grants counts for `owner`. `waitMs`: see `GroupHandle.propose`. The first write sets it for a shared entry. */
  append (write: PendingWrite, owner: string | undefined, waitMs?: number): Promise<Proposed> {
    const owned = owner === undefined
      ? write
      : write.replace(({ bytes, decoded }) => grantsLease(decoded) ? encodeKvCommand({ type: 'owned', owner, command: bytes }) : undefined)
    const done = this.#bundles.propose(owned, { kind: 'any', options: waitMs })
    if (write.bytes.byteLength > WORTH_A_ROUND_BYTES) this.#pacer.release()
    return done
  }
}

/** A write of this size waits for no other round, because it is worth one of its own. */
const WORTH_A_ROUND_BYTES = 4 << 10

/** Appends a command as an entry of its own. */
export async function append (group: GroupHandle, command: Uint8Array, waitMs: number | undefined): Promise<Proposed> {
  const [done] = await group.propose([command], { waitMs })
  if (done === undefined) throw new UnknownOutcomeError('The engine answered a proposal with nothing')
  return done
}

export interface SharedForwardsInit {
  readonly namespace: string
  readonly clock: Pick<Clock, 'setImmediate'>
  readonly send: (write: PendingWrite, options: RequestOptions) => Promise<Proposed>
}

/**
 * Forwards the writes to the KV that reach a follower within one turn in one request. A request names one caller, whose rights the leader
 * checks again, and has one timeout. So writes that differ in these share only a frame, and then the leader's entry.
 */
export class SharedForwards {
  readonly #bundles: SharedBundles<Omit<RequestOptions, 'signal'>>
  #unanswered = 0

  constructor (private readonly init: SharedForwardsInit) {
    const { namespace, clock, send } = init
    this.#bundles = new SharedBundles({ namespace, clock, send: (write, { options, signal }) => send(write, { signal, ...options }) })
  }

  /** True: no write is under way, so none can be overtaken. */
  get isIdle (): boolean { return this.#unanswered === 0 }

  async propose (write: PendingWrite, options: RequestOptions): Promise<Proposed> {
    const isLone = this.#unanswered++ === 0
    try {
      if (isLone) return await this.init.send(write, options)
      const { signal, ...shared } = options
      const { origin, leaseOwner, timeoutMs, attemptMs, forward, forwarded, relayed } = shared
      const kind = hasSmallResults(write)
        ? `${origin} ${leaseOwner} ${timeoutMs} ${attemptMs} ${forward} ${forwarded} ${relayed}`
        : undefined
      return await this.#bundles.propose(write, { kind, options: shared, signal })
    } finally {
      this.#unanswered--
    }
  }
}
