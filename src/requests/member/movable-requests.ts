import { setMaxListeners } from 'node:events'
import { NoLeaderError, NotLeaderError, UnavailableError, UnknownOutcomeError } from '../../errors.js'
import { LinkedSignal } from '../../base/async/signals.js'
import { withHint } from '../../wire/index.js'
import type { MemberParts } from './member-parts.js'
import type { Timer } from '../../base/async/clock.js'
import type { RequestOptions } from '../protocol/leader-call.js'

/** Part of the election timeout for which a member without a leader holds such a request. A transfer of leadership takes less. */
const HELD_PART = 1 / 4

const GIVEN_BACK = new NoLeaderError('This member has lost its leader: ask another')

/**
 * Serves the requests whose senders can repeat them elsewhere. A member that has lost its leader gives them back, because it may be the
 * only one without a leader. Its silence would not tell the senders that, since it answers their probes.
 */
export class MovableRequests {
  /** Its signal is shared by the requests under way. */
  #held: AbortController | undefined
  #timer: Timer | undefined
  /** Whether requests are given back, until there is a leader again. */
  #isGivingBack: boolean
  /** The term in which this member leads. */
  #ledTerm: number | undefined

  constructor (private readonly host: Pick<MemberParts, 'member' | 'node' | 'options' | 'route'>) {
    const { leader, leading, group } = host.member
    this.#isGivingBack = leader === undefined
    this.#ledTerm = leading ? group?.status().term : undefined
  }

  /** Call it when the member follows another leader, or none. */
  onLeader (term: number): void {
    const { member, node: { clock } } = this.host
    // Only the loss of its majority or of its disk ends a leadership within its term.
    const hasSteppedDown = term === this.#ledTerm
    this.#ledTerm = member.leading ? term : undefined
    if (member.leader !== undefined) {
      this.#timer?.cancel()
      this.#timer = undefined
      this.#isGivingBack = false
    } else if (hasSteppedDown) this.#giveBack()
    else this.#timer ??= clock.setTimer(this.#heldMs, () => { this.#giveBack() })
  }

  stop (): void { this.#timer?.cancel() }

  /** Calls `serve` with a signal that aborts when the request is given back. */
  async run<T> (isWrite: boolean, options: RequestOptions, serve: (options: RequestOptions) => Promise<T>): Promise<T> {
    const { route } = this.host
    const mustWait = this.#isGivingBack && route.peer === undefined
    const timeoutMs = mustWait ? await this.#awaitLeader(isWrite, options) : options.timeoutMs
    const held = this.#signal
    const linked = options.signal === undefined ? undefined : new LinkedSignal([options.signal, held])
    try {
      return await serve({ ...options, timeoutMs, signal: linked?.signal ?? held })
    } catch (error) {
      if (!held.aborted) throw error
      if (error === GIVEN_BACK) throw this.#refusal(isWrite, options)
      if (!(error instanceof UnknownOutcomeError)) throw error
      throw withHint(new UnknownOutcomeError(this.host.member.leaderless(options.origin).message), 'no-leader')
    } finally {
      linked?.[Symbol.dispose]()
    }
  }

  get #heldMs (): number { return this.host.options.timings.electionMs * HELD_PART }

  get #signal (): AbortSignal {
    if (this.#held === undefined) {
      this.#held = new AbortController()
      setMaxListeners(0, this.#held.signal)
    }
    return this.#held.signal
  }

  #giveBack (): void {
    this.#isGivingBack = true
    this.#held?.abort(GIVEN_BACK)
    this.#held = undefined
  }

  /** Waits a moment for a leader, so that senders do not spin during an election. Returns the time that the request has left. */
  async #awaitLeader (isWrite: boolean, options: RequestOptions): Promise<number> {
    const { member, route, node: { clock } } = this.host
    const endsAt = clock.now() + options.timeoutMs
    const ms = Math.min(this.#heldMs, options.timeoutMs / 2)
    const peer = await member.until(() => route.peer, ms, options.signal, () => this.#refusal(isWrite, options))
    // This write would overtake those of its sender that were given back.
    if (isWrite) throw new NotLeaderError(`${member.namespace} has just got a leader: try again`, peer.toString())
    return endsAt - clock.now()
  }

  #refusal (isWrite: boolean, { origin }: RequestOptions): Error {
    const { message } = this.host.member.leaderless(origin)
    return withHint(isWrite ? new NoLeaderError(message) : new UnavailableError(message), 'no-leader')
  }
}
