import type { MemberId } from './types.js'

export interface WaitingRead { readonly from: MemberId, readonly context: number, readonly index: number, readonly round: number }
/** `offered`: the leader has replied with this index as an offer, and it is not committed here yet. */
export interface ForwardedReads { readonly request: number, readonly contexts: number[], age: number, offered?: number }

/** The reads that wait on one member, and the heartbeat rounds that confirm them. The protocol is in read-index.ts. */
export class ReadState {
  /** Number of the last heartbeat round of this term. */
  round = 0
  /** Highest round that a quorum has confirmed. */
  confirmed = 0
  /** The last round that all members were asked for, and the members that confirmed it. The others responded later. */
  fullRound = 0
  quickest = new Set<MemberId>()
  /** Time at which the last confirmed round began. No other leader can be elected within one lease after it. */
  leaseStart = -Infinity
  #starts: Array<{ round: number, at: number }> = []
  /** Reads that wait on the leader, sorted by round. The last ones wait for the next round. */
  #waiting: WaitingRead[] = []
  /** Reads that reached the leader before it committed an entry of its term. */
  early: Array<{ from: MemberId, context: number, at: number }> = []
  /** Confirmed reads whose index was offered, and is not committed on the leader yet. `at` is in ticks. */
  held: Array<WaitingRead & { readonly at: number }> = []
  /** Reads that a follower has forwarded to the leader, by the context of the request. */
  readonly forwarded = new Map<number, ForwardedReads>()
  /** The request that has not left yet. New reads join it. */
  open: ForwardedReads | undefined
  forwardedCount = 0
  #nextRequest: number

  /** Requests are numbered from a random start, so that a late reply to a request from before a restart matches none of the new ones. */
  constructor (random: () => number) { this.#nextRequest = Math.floor(random() * 2 ** 52) }

  get waiting (): number { return this.#waiting.length + this.early.length + this.held.length }
  get needsRound (): boolean { return this.#waiting.length > 0 }

  nextRequest (): number { return this.#nextRequest++ }

  startRound (now: number): number {
    this.round++
    this.#starts.push({ round: this.round, at: now })
    return this.round
  }

  wait (from: MemberId, context: number, index: number, round: number): void { this.#waiting.push({ from, context, index, round }) }

  /** Confirms all rounds up to `round`, and returns the reads that waited for them, in the order of their arrival. */
  confirm (round: number): readonly WaitingRead[] {
    if (round <= this.confirmed) return []
    this.confirmed = round
    let started = 0
    while (started < this.#starts.length && this.#starts[started].round <= round) this.leaseStart = this.#starts[started++].at
    this.#starts.splice(0, started)
    let served = 0
    while (served < this.#waiting.length && this.#waiting[served].round <= round) served++
    return this.#waiting.splice(0, served)
  }

  /** Forgets the rounds of this term. Returns the reads that were waiting for them. */
  reset (): ReadonlyArray<{ from: MemberId, context: number }> {
    const waiting = [...this.held, ...this.#waiting, ...this.early]
    this.round = this.confirmed = this.fullRound = 0
    this.quickest.clear()
    this.leaseStart = -Infinity
    this.#starts = []
    this.#waiting = []
    this.early = []
    this.held = []
    return waiting
  }

  takeForwarded (): ForwardedReads[] {
    const all = [...this.forwarded.values()]
    this.forwarded.clear()
    this.open = undefined
    this.forwardedCount = 0
    return all
  }
}
