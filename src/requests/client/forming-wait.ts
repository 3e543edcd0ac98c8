import { DEFAULT_BOOTSTRAP_MS } from '../../api/options.js'
import { pause } from '../../base/async/signals.js'
import { NotFormedError } from './client-group.js'
import type { ClientAttempts } from './client-attempts.js'
import type { PeerSearch } from './peer-search.js'
import type { ClientRequestOptions, RequestParts } from './request-types.js'
import type { FormingNotice } from '../../mesh/peers/forming-notice.js'
import type { Attempt } from '../protocol/retry.js'

/** Pause before a peer whose group is forming is asked again, in ms. */
const FORMING_POLL_MS = 250

/** Lets the requests of a client wait for a group that is still forming. */
export class FormingWait {
  /** Number of requests that wait for a group of which a peer has said that it is forming. */
  #waiting = 0

  constructor (private readonly parts: RequestParts, private readonly search: PeerSearch, private readonly attempts: ClientAttempts) {}

  get isForming (): boolean { return this.#waiting > 0 }

  /**
   * Resolves once the client knows its group. Waits for as long as a peer responds that the group is forming. Rejects if `retry` does,
   * because no peer responds within the timeout.
   */
  async whenFormed (notice: FormingNotice, options: ClientRequestOptions, retry: (meet: Attempt<void>) => Promise<void>): Promise<void> {
    const { signal, at } = options
    const { group, outage, init: { clock, options: { attemptMs } } } = this.parts
    let forming: NotFormedError | undefined
    const describe = (): string | undefined => forming === undefined ? undefined : `A client waits for its group. ${forming.message}`
    // A client does not know the options of the founders, so it expects the defaults.
    const waiting = notice.begin(describe, () => DEFAULT_BOOTSTRAP_MS)
    const meet = async (remainingMs: number): Promise<void> => {
      const peer = await this.search.find(remainingMs, signal, at)
      try {
        if (group.id === undefined) await this.attempts.meetGroup(peer, Math.min(remainingMs, attemptMs), options)
      } catch (error) {
        if (!(error instanceof NotFormedError)) throw error
        if (forming === undefined) this.#waiting++
        forming = error
        outage?.forming()
        await pause(clock, FORMING_POLL_MS, signal ?? this.parts.signal)
      }
    }
    try {
      while (group.id === undefined) await retry(meet)
    } finally {
      if (forming !== undefined) this.#waiting--
      waiting?.cancel()
    }
  }
}
