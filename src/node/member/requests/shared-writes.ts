import { Gatherer } from '../../../base/async/gatherer.js'
import { UnknownOutcomeError } from '../../../errors.js'
import { hasSmallResult, isPlainWrite, MAX_BUNDLE_COMMANDS } from '../../../machine/index.js'
import { encodeKvCommand, grantsLease } from '../../../machine/kv/definitions/kv-command.js'
import { givenUpError } from '../../../protocol/kv-results.js'
import { PendingWrite } from '../../../protocol/pending-write.js'
import { MAX_HOLD_MS, RoundPacer } from './round-pacer.js'
import type { RoundPacerInit } from './round-pacer.js'
import type { Clock } from '../../../base/async/clock.js'
import type { GathererInit } from '../../../base/async/gatherer.js'
import type { GroupHandle } from '../../../engine/index.js'
import type { IdleConsumers } from '../../../kv-service/leader/idle-consumers.js'
import type { RequestOptions } from '../../../protocol/leader-call.js'
import type { Proposed } from '../../../protocol/proposed.js'

/** A larger write travels alone, because copying it costs more than sharing saves. */
const MAX_WRITE_BYTES = 16 << 10
const MAX_SHARED_BYTES = 256 << 10
/** Each command counts as at least this many bytes, so the limit on bytes also limits the number of commands. */
const LEAST_COMMAND_BYTES = MAX_SHARED_BYTES / MAX_BUNDLE_COMMANDS
/** The most bytes that a bundle adds to a write that may share it. */
const LENGTH_BYTES = 3

/** Sends a write that `callers` share, and resolves with its outcome. */
type Send<K> = (write: PendingWrite, options: K, signal: AbortSignal | undefined, callers: number) => Promise<Proposed>

/** Puts the checked writes of different callers into one bundle, in the order of their arrival. `clock` decides when it leaves. */
function sharedBundles<K> (
  namespace: string, clock: GathererInit<PendingWrite, K, Proposed>['clock'], maxBytes: number, send: Send<K>
): Gatherer<PendingWrite, K, Proposed> {
  return new Gatherer({
    clock,
    maxCalls: MAX_BUNDLE_COMMANDS,
    maxBytes,
    send: async (writes, options, signal) => {
      if (writes.length === 1) return [await send(writes[0], options, signal, 1)]
      return PendingWrite.split(writes, await send(PendingWrite.join(writes), options, signal, writes.length))
    },
    givenUp: (_write, reason) => givenUpError(`a write in ${namespace}`, reason)
  })
}

/** Returns how many bytes a write counts for in a shared bundle. Infinity: it travels alone. */
function sharedSize (write: PendingWrite): number {
  const { byteLength } = write.bytes
  return byteLength > MAX_WRITE_BYTES ? Infinity : Math.max(byteLength + LENGTH_BYTES, write.commands.length * LEAST_COMMAND_BYTES)
}

export interface SharedEntriesInit extends RoundPacerInit {
  readonly namespace: string
  /** The group's limit on uncommitted bytes. A larger entry would get around it. */
  readonly maxBytes: number
  /** Adds the time of the replicated clock to the commands that need it. */
  readonly stamp: (write: PendingWrite) => Uint8Array
  /** Returns the idle consumers of queues, whose takes should share the entry of a push. */
  readonly consumers?: () => IdleConsumers | undefined
}

/**
 * Appends the writes to the KV that reach a leader together as one log entry. This is a single attempt for each of them, so every
 * caller keeps its own deadline and signal, and tries again by itself.
 */
export class SharedEntries {
  readonly #bundles: Gatherer<PendingWrite, number | undefined, Proposed>
  readonly #pacer: RoundPacer
  readonly #consumers: SharedEntriesInit['consumers']
  /** The write that is being added has called a consumer whose take will probably arrive in a moment. */
  #expectsTake = false

  constructor (group: GroupHandle, { namespace, clock, nextTurn, maxBytes, stamp, consumers }: SharedEntriesInit) {
    this.#consumers = consumers
    const pacer = this.#pacer = new RoundPacer({ clock, nextTurn })
    const paced = { setImmediate: (start: () => void): void => { pacer.whenFree(start, this.#expectsTake) } }
    this.#bundles = sharedBundles(namespace, paced, Math.min(MAX_SHARED_BYTES, maxBytes), async (write, waitMs, _signal, callers) => {
      return write.settle(await pacer.during(append(group, stamp(write), waitMs), callers))
    })
  }

  /** A lease that the write grants counts for `owner`. `waitMs`: see `GroupHandle.propose`. The first write sets it for a shared entry. */
  append (write: PendingWrite, owner: string | undefined, waitMs?: number): Promise<Proposed> {
    const owned = owner === undefined
      ? write
      : write.replace(({ bytes, decoded }) => grantsLease(decoded) ? encodeKvCommand({ type: 'owned', owner, command: bytes }) : undefined)
    const consumers = this.#consumers?.()
    const noted = consumers?.note(write)
    this.#expectsTake = noted?.hasCalled === true && consumers !== undefined && consumers.responseMs < MAX_HOLD_MS
    const done = this.#bundles.call(owned, { kind: 'any', options: waitMs, size: sharedSize(owned) })
    if (noted?.onEnd !== undefined) done.then(noted.onEnd, noted.onEnd)
    if (write.bytes.byteLength > WORTH_A_ROUND_BYTES || noted?.onEnd !== undefined) this.#pacer.release()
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

/** A bundle of so many commands is forwarded alone. Its sender may have split a burst, so that other callers get their turns. */
const PART_COMMANDS = 32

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
  readonly #bundles: Gatherer<PendingWrite, Omit<RequestOptions, 'signal'>, Proposed>
  #unanswered = 0

  constructor (private readonly init: SharedForwardsInit) {
    const { namespace, clock, send } = init
    this.#bundles = sharedBundles(namespace, clock, MAX_SHARED_BYTES, (write, options, signal) => send(write, { signal, ...options }))
  }

  /** True: no write is under way, so none can be overtaken. */
  get isIdle (): boolean { return this.#unanswered === 0 }

  async propose (write: PendingWrite, options: RequestOptions): Promise<Proposed> {
    const isLone = this.#unanswered++ === 0
    try {
      if (isLone) return await this.init.send(write, options)
      const { signal, ...shared } = options
      const { origin, leaseOwner, timeoutMs, attemptMs, forward, forwarded, asIntermediary } = shared
      const kind = `${origin} ${leaseOwner} ${timeoutMs} ${attemptMs} ${forward} ${forwarded} ${asIntermediary}`
      const size = sharedSize(write)
      // All results must fit into one response.
      const mayShare = size < Infinity && write.commands.length < PART_COMMANDS &&
        write.commands.every(one => isPlainWrite(one.bytes) || hasSmallResult(one.decoded))
      return await this.#bundles.call(write, { kind, options: shared, size: mayShare ? size : Infinity, signal })
    } finally {
      this.#unanswered--
    }
  }
}
