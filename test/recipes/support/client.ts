import { setMaxListeners } from 'node:events'
import { ClosedError, NoLeaderError, UnavailableError, UnknownOutcomeError } from '../../../src/errors.js'
import { KvHandle } from '../../../src/requests/handle/handle.js'
import { openSession } from '../../../src/requests/handle/session.js'
import { ProcessClock } from './process-clock.js'
import { silentLog } from '../../../src/base/log.js'
import type { AbortOptions } from '@libp2p/interface'
import type { Proposed } from '../../../src/requests/protocol/proposed.js'
import type { Answer, Query, QueryType } from '../../../src/requests/protocol/queries.js'
import type { Session, SessionOptions } from '../../../src/recipes/session.js'
import type { RunningWork } from '../../../src/recipes/shared/running-work.js'
import type { Clock } from '../../../src/base/async/clock.js'
import type { Log } from '../../../src/base/log.js'
import type { SimGroup } from './group.js'
import type { HandleContext, ProposeOptions } from '../../../src/requests/handle/handle-context.js'

/**
 * What happens to a write:
 *
 * - `done`: it is executed and answered.
 * - `refused`: it fails and is not executed.
 * - `lost`: the request is lost. The caller gets an unknown outcome.
 * - `unanswered`: it is executed, but the answer is lost. The caller gets an unknown outcome.
 * - `late`: the caller gets an unknown outcome, and the write is executed later.
 */
export type Fate = 'done' | 'refused' | 'lost' | 'unanswered' | 'late'

export interface ClientInit {
  readonly clock: Clock
  readonly group: SimGroup
  readonly random: () => number
  /** Returns the delay of a message in ms. */
  readonly delay: () => number
  /** Peer id of its node. */
  readonly self?: string
  /** The work that a shutdown of its node ends. */
  readonly work?: RunningWork | undefined
  readonly log?: Log | undefined
}

/** Delay of a `late` write in ms. */
export const LATE_MS = 700

let ids = 0

/** A client of the namespace, in a simulated process of its own. */
export class SimClient extends KvHandle {
  readonly namespace = '/raft/simulated'
  readonly process: ProcessClock
  /** `what`: the operation, such as `txn`, `grant`, `revoke`. */
  fate: (what: string, command: Uint8Array) => Fate = () => 'done'
  /** Returns whether a query of this type fails. */
  failing: (type: QueryType) => boolean = () => false
  /** Number of writes and queries sent, by name. */
  readonly sent = new Map<string, number>()
  protected override readonly context: HandleContext
  protected override readonly pollMs = 5_000
  private readonly closing = new AbortController()

  constructor (private readonly init: ClientInit) {
    super()
    this.process = new ProcessClock(init.clock)
    setMaxListeners(0, this.closing.signal)
    this.context = {
      self: init.self, work: init.work, clock: this.process, requestMs: 10_000, random: init.random,
      newId: () => (++ids).toString(16).padStart(16, '0'), log: init.log ?? silentLog, signal: this.closing.signal
    }
  }

  override async propose (what: string, command: Uint8Array, options?: ProposeOptions): Promise<Proposed> {
    this.begin(what, options)
    const copy = new Uint8Array(command)
    // A write that was sent is executed even if the caller no longer waits.
    return await this.untilAborted(this.carry(what, copy), options?.signal, () => new UnknownOutcomeError(`${what} was given up`))
  }

  override async ask<K extends QueryType> (query: Query<K>, options?: AbortOptions): Promise<Answer<K>> {
    this.begin(query.type, options)
    return await this.untilAborted(this.fetch(query, options?.signal), options?.signal, signal => signal.reason)
  }

  override async barrier (options?: AbortOptions): Promise<number> {
    this.begin('barrier', options)
    return await this.untilAborted(this.fetchRevision(), options?.signal, signal => signal.reason)
  }

  override async latestRevision (options?: AbortOptions): Promise<number> { return await this.barrier(options) }

  async session (options?: SessionOptions): Promise<Session> {
    const { context, pollMs } = this
    return await openSession({ handle: this, context, pollMs, requestMs: context.requestMs, attemptMs: 3_000, propose: async (...write) => await this.propose(...write) }, options)
  }

  close (): void { this.closing.abort(new ClosedError('The handle is closed')) }

  private begin (what: string, options: AbortOptions | undefined): void {
    options?.signal?.throwIfAborted()
    this.closing.signal.throwIfAborted()
    this.sent.set(what, (this.sent.get(what) ?? 0) + 1)
  }

  private async carry (what: string, command: Uint8Array): Promise<Proposed> {
    const { clock, group } = this.init
    const fate = this.fate(what, command)
    await this.travel()
    if (fate === 'refused') throw await this.told(new NoLeaderError(`${what}: there is no leader`))
    if (fate === 'late') clock.setTimer(LATE_MS, () => { group.apply(command) })
    const answer = fate === 'done' || fate === 'unanswered' ? group.apply(command) : undefined
    await this.travel()
    if (fate !== 'done' || answer === undefined) throw await this.told(new UnknownOutcomeError(`${what}: the answer was lost`))
    await this.process.awake()
    return answer
  }

  private async fetch<K extends QueryType> (query: Query<K>, signal: AbortSignal | undefined): Promise<Answer<K>> {
    await this.travel()
    if (this.failing(query.type)) {
      await this.travel()
      throw await this.told(new UnavailableError(`${query.type}: no answer`))
    }
    const answer = await this.init.group.answer(query, signal)
    await this.travel()
    await this.process.awake()
    return answer
  }

  private async fetchRevision (): Promise<number> {
    await this.travel()
    const { revision } = this.init.group.kv
    await this.travel()
    await this.process.awake()
    return revision
  }

  private async told<T> (error: T): Promise<T> {
    await this.process.awake()
    return error
  }

  private async travel (): Promise<void> {
    const ms = this.init.delay()
    if (ms > 0) await new Promise<void>(resolve => { this.init.clock.setTimer(ms, resolve) })
  }

  private async untilAborted<T> (work: Promise<T>, caller: AbortSignal | undefined, error: (signal: AbortSignal) => unknown): Promise<T> {
    const signals = [caller, this.closing.signal].filter(signal => signal !== undefined)
    return await new Promise<T>((resolve, reject) => {
      const listeners = signals.map(signal => ({ signal, onAbort: () => { end(); reject(error(signal)) } }))
      const end = (): void => { for (const { signal, onAbort } of listeners) signal.removeEventListener('abort', onAbort) }
      for (const { signal, onAbort } of listeners) signal.addEventListener('abort', onAbort)
      work.then(resolve, reject).finally(end)
    })
  }
}
