import { TaskLimit } from '../../scheduling/task-limit.js'
import { BusyError, InvalidArgumentError } from '../../errors.js'
import { OLD_WAY_MS } from '../../recipes/shared/newer-command.js'
import { bytesOfWait, isWait, laterPosition } from '../protocol/queries.js'
import { SharedWaits } from './shared-waits.js'
import type { AskOptions } from './handle.js'
import type { SharedWaitsInit } from './shared-waits.js'
import type { Answer, Query, QueryType, WaitType } from '../protocol/queries.js'

/** Number of polls of a handle that get a request each. An event then costs one request and not two, and the member keeps no state. */
export const OWN_POLLS = 4
/** The same with members that keep no sets of waits. Three of them accept so many by default. Further polls take turns. */
export const OLD_POLLS = 3_000
/** A poll with longer keys travels alone, because a request that is too large would fail for all waits in it. */
const MAX_SHARED_BYTES = 64 << 10

/** Decides for each long poll of a handle whether it gets its own request or shares one. */
export class LongPolls {
  #changes: SharedWaits | undefined
  #atLeader: SharedWaits | undefined
  #oldPolls: TaskLimit | undefined
  #own = 0
  /** Until this time (monotonic, ms), the members count as too old for shared waits. */
  #oldUntil = -Infinity

  constructor (private readonly init: SharedWaitsInit) {}

  /** Takes any query, and sends one that does not wait as it is. */
  ask<K extends QueryType> (query: Query<K>, options: AskOptions = {}): Promise<Answer<K>> {
    const any = query as Query
    const mayShare = isWait(any) && bytesOfWait(any) <= MAX_SHARED_BYTES
    return mayShare ? this.#wait(any, options) as Promise<Answer<K>> : this.init.ask(query, options)
  }

  async #wait (query: Query<WaitType>, options: AskOptions): Promise<Answer<WaitType>> {
    const { clock, ask } = this.init
    if (this.#own < OWN_POLLS) {
      this.#own++
      try {
        return await ask(query, { ...options, failsIfBusy: true })
      } catch (error) {
        // The polls that fill the member's limit come back at once whenever they end, so this one might never get a turn.
        if (!(error instanceof BusyError)) throw error
      } finally {
        this.#own--
      }
    }
    if (clock.now() >= this.#oldUntil) {
      try {
        return await this.#sharedFor(query).ask(query, options)
      } catch (error) {
        // An older member does not know the request. If the query itself is invalid, it fails again below.
        if (!(error instanceof InvalidArgumentError)) throw error
      }
    }
    const quietBefore = options.progress?.quietBefore?.() ?? 0
    const rest = query.type === 'changes' ? { ...query, position: laterPosition(query.position, quietBefore) } : query
    this.#oldPolls ??= new TaskLimit(OLD_POLLS)
    return await this.#oldPolls.run(async () => await ask<WaitType>(rest, options), options.signal)
  }

  #sharedFor ({ type }: Query<WaitType>): SharedWaits {
    return type === 'changes' ? this.#changes ??= this.#share(false) : this.#atLeader ??= this.#share(true)
  }

  #share (atLeader: boolean): SharedWaits {
    const { init } = this
    const ask: SharedWaitsInit['ask'] = async (query, options) => await init.ask(query, options).catch((error: unknown) => {
      if (error instanceof InvalidArgumentError) this.#oldUntil = init.clock.now() + OLD_WAY_MS
      throw error
    })
    return new SharedWaits({ ...init, ask }, atLeader)
  }
}
