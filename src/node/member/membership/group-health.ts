import { Backoff } from '../../../base/async/backoff.js'
import { LazyMap } from '../../../base/memory/lazy-collections.js'
import type { Clock, Timer } from '../../../base/async/clock.js'

export interface GroupHealthPorts {
  readonly clock: Clock
  readonly random: () => number
  /** Sends the number to a member. */
  readonly tell: (peer: string, faultTolerance: number) => Promise<void>
  /** Asks the leader for the number. */
  readonly ask: (leader: string) => Promise<number | undefined>
}

/** A new leader sends the number to all members. A member that started later has missed that, and asks the leader after this time. */
const ASK_MS = 3_000
/** Pauses after a failed request. The leader of a quiet group may not measure the number again for a day. */
const RETRY = { minMs: 3_000, maxMs: 10 * 60_000 }

/**
 * Number of voters that may fail now. Only the leader can see it. It sends the number to the other members when it changes, so an idle
 * group sends nothing.
 */
export class GroupHealth {
  #faultTolerance: number | undefined
  #leader: string | undefined
  #isLeading = false
  /** The number that each member got last. */
  readonly #sent = new LazyMap<string, number>()
  /** The next request of this member: of the leader to the others, or of another member to the leader. */
  #timer: Timer | undefined
  #isClosed = false
  readonly #backoff: Backoff

  constructor (private readonly ports: GroupHealthPorts) { this.#backoff = new Backoff(RETRY, ports.random) }

  /** Undefined while this member does not know it. */
  get faultTolerance (): number | undefined { return this.#faultTolerance }

  /** `leader`: peer id of the leader that this member follows; undefined if there is none, or if it leads itself. */
  follow (leader: string | undefined, isLeading = false): void {
    if (leader === this.#leader && isLeading === this.#isLeading) return
    this.#leader = leader
    this.#isLeading = isLeading
    this.#sent.clear()
    this.#faultTolerance = undefined
    this.#timer?.cancel()
    this.#backoff.reset()
    if (leader !== undefined) this.#plan(ASK_MS, async () => { await this.#ask(leader) })
  }

  /** The leader has measured the number. `members`: peers of the members that answer it. */
  measured (faultTolerance: number, members: readonly string[]): void {
    this.#faultTolerance = faultTolerance
    this.#timer?.cancel()
    this.#backoff.reset()
    // A member that does not answer may be restarting, and does not know the number afterwards.
    for (const peer of this.#sent.keys()) if (!members.includes(peer)) this.#sent.delete(peer)
    void this.#tell(faultTolerance, members)
  }

  /** A peer has sent the number. It counts only if that peer is the leader. */
  heard (from: string, faultTolerance: number): void {
    if (from === this.#leader) this.#faultTolerance = faultTolerance
  }

  close (): void {
    this.#isClosed = true
    this.#timer?.cancel()
  }

  #plan (ms: number, request: () => Promise<void>): void {
    if (this.#isClosed) return
    this.#timer?.cancel()
    this.#timer = this.ports.clock.setTimer(ms, () => { void request() })
  }

  /** Sends the number to the members that do not have it, until all have it or it is measured again. */
  async #tell (faultTolerance: number, members: readonly string[]): Promise<void> {
    const missing = members.filter(peer => this.#sent.get(peer) !== faultTolerance)
    const results = await Promise.all(missing.map(async peer => {
      this.#sent.set(peer, faultTolerance)
      return await this.ports.tell(peer, faultTolerance).then(() => true, () => {
        this.#sent.delete(peer)
        return false
      })
    }))
    if (results.every(Boolean) || this.#leader !== undefined || this.#faultTolerance !== faultTolerance) return
    this.#plan(this.#backoff.next(), async () => { await this.#tell(faultTolerance, members) })
  }

  async #ask (leader: string): Promise<void> {
    if (this.#faultTolerance !== undefined || this.#leader !== leader) return
    const answer = await this.ports.ask(leader).catch(() => undefined)
    if (this.#leader !== leader) return
    if (answer !== undefined) this.heard(leader, answer)
    else this.#plan(this.#backoff.next(), async () => { await this.#ask(leader) })
  }
}
