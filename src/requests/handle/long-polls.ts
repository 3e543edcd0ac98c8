import { BusyError } from '../../errors.js'
import { bytesOfWait, isWait } from '../protocol/queries.js'
import { SharedWaits } from './shared-waits.js'
import type { SharedWaitsInit } from './shared-waits.js'
import type { Answer, Query, QueryType, WaitType } from '../protocol/queries.js'
import type { AskOptions } from './handle-context.js'

/** Number of polls of a handle that get a request each. An event then costs one request and not two, and the member keeps no state. */
export const OWN_POLLS = 4
/** A poll with longer keys travels alone, because a request that is too large would fail for all waits in it. */
const MAX_SHARED_BYTES = 64 << 10

/** Decides for each long poll of a handle whether it gets its own request or shares one. */
export class LongPolls {
  #changes: SharedWaits | undefined
  #atLeader: SharedWaits | undefined
  #own = 0

  constructor (private readonly init: SharedWaitsInit) {}

  /** Takes any query, and sends one that does not wait as it is. */
  ask<K extends QueryType> (query: Query<K>, options: AskOptions = {}): Promise<Answer<K>> {
    const any = query as Query
    const mayShare = isWait(any) && bytesOfWait(any) <= MAX_SHARED_BYTES
    return mayShare ? this.#wait(any, options) as Promise<Answer<K>> : this.init.ask(query, options)
  }

  async #wait (query: Query<WaitType>, options: AskOptions): Promise<Answer<WaitType>> {
    if (this.#own < OWN_POLLS) {
      this.#own++
      try {
        return await this.init.ask(query, { ...options, failsIfBusy: true })
      } catch (error) {
        // The polls that fill the member's limit come back at once whenever they end, so this one might never get a turn.
        if (!(error instanceof BusyError)) throw error
      } finally {
        this.#own--
      }
    }
    const shared = query.type === 'changes'
      ? this.#changes ??= new SharedWaits(this.init, false)
      : this.#atLeader ??= new SharedWaits(this.init, true)
    return await shared.ask(query, options)
  }
}
