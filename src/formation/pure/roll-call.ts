import { FRESH_ATTEMPT_MS } from './timings.js'
import type { Contacts } from './contacts.js'
import type { CoreOptions } from './core-types.js'
import type { Witnesses } from './witnesses.js'

interface Call { readonly question: number, readonly since: number, readonly hearsayUntil: number }

/**
 * Asks all known peers once more before a group is founded. Each must respond to a request that was sent after the roll call began. Earlier
 * responses don't count, because the peer may have met others since. A silent peer delays founding by at most `patience`, and so does a
 * silent entry address, whose peer may not be known. The time for which the node has tried them before counts, but each gets a fresh
 * attempt.
 *
 * The search of the DHT runs at the same time, so that both wait for the same silent peers only once. The roll call ends after it.
 */
export class RollCall {
  #question = 1
  #call: Call | undefined
  /** Start of the roll call, which a repeated question does not change. */
  #begunAt = 0
  /** The peers that the roll call does not wait for, because other nodes have replaced them. */
  #replaced: string[] = []
  #search: 'wanted' | 'running' | 'done' | undefined
  /** The entry peers that were in touch when the search began. */
  #searchedWith: readonly string[] = []
  /** The entry addresses that may still answer, each with the time until which a roll call waits for it. */
  #pending = new Map<string, { readonly isSilent: boolean, readonly since: number }>()

  constructor (
    private readonly contacts: Contacts, private readonly witnesses: Pick<Witnesses, 'names'>,
    private readonly options: Pick<CoreOptions, 'entries' | 'moment' | 'patience' | 'silences' | 'usesDht'>
  ) {}

  /** Call it at each step. A first dial gets a moment, because a distant node accepts it only after nearer ones have answered. */
  noteEntries (at: number): void {
    const { entries } = this.options
    this.#pending = new Map(entries().filter(({ tried, isSilent = false }) => isSilent || !tried).map(({ address, isSilent = false }) => {
      const known = this.#pending.get(address)
      return [address, known?.isSilent === isSilent ? known : { isSilent, since: at }]
    }))
  }

  /** Number of the current question. A response counts for the question that was current when its request was sent. */
  get question (): number { return this.#question }

  get isRunning (): boolean { return this.#call !== undefined }

  /** The peers that the last call of {@link awaited} has left out, because other nodes have replaced them. */
  get replaced (): readonly string[] { return this.#replaced }

  cancel (): void {
    this.#call = undefined
    if (this.#search !== 'running') this.#search = undefined
  }

  /** Returns whether a search must begin now. Call {@link searched} when it has ended. */
  takeSearch (): boolean {
    if (this.#search !== 'wanted') return false
    this.#search = 'running'
    return true
  }

  /** The peers that the search has found get their full time, however late it has ended. */
  searched (at: number): void {
    this.#search = 'done'
    if (this.#call !== undefined) this.#call = { ...this.#call, hearsayUntil: at + this.options.patience }
  }

  /** Returns whether the search of this roll call has yet to end. Asks for one if there was none, or if it has missed an entry peer. */
  #isSearching (): boolean {
    if (this.options.usesDht !== true) return false
    if (this.#search === 'wanted' || this.#search === 'running') return true
    const entries = this.options.entries().flatMap(({ peer }) => peer !== undefined && this.contacts.isInTouch(peer) ? [peer] : [])
    const missed = entries.filter(peer => !this.#searchedWith.includes(peer))
    if (this.#search === 'done' && missed.length === 0) return false
    this.#searchedWith = this.#search === 'done' ? [...this.#searchedWith, ...missed] : entries
    this.#search = 'wanted'
    return true
  }

  /**
   * Starts a roll call if there is none. Returns the peers that have not responded yet, and how long it has been waiting. It is complete
   * when `peers` is empty and the search has ended.
   */
  awaited (at: number): { readonly peers: readonly string[], readonly isSearching: boolean, readonly ms: number } {
    const { patience } = this.options
    this.#call ??= this.#begin(at, at + patience, false)
    const isSearching = this.#isSearching()
    const { question, since, hearsayUntil } = this.#call
    const peers = [...this.#withoutGone(at, this.contacts.awaited(at, question, hearsayUntil)), ...this.#awaitedAddresses(at)]
    // A silent peer was given up after a long wait, so the other responses may be outdated. Ask once more, without waiting for peers that
    // are only known by hearsay.
    if (peers.length === 0 && !isSearching && at - since >= patience / 2 && hearsayUntil > since) {
      this.#call = this.#begin(at, at, true)
      return this.awaited(at)
    }
    return { peers, isSearching, ms: at - since }
  }

  hasAnswered (peer: string): boolean { return this.#call !== undefined && this.contacts.hasAnswered(peer, this.#call.question) }

  /**
   * Returns whether a node that may be blocked has yet to answer for the first time, within `patience`. That is a silent entry address,
   * or a peer that others have named. An entry peer that is simply down does not count.
   */
  awaitsBlocked (at: number): boolean {
    const { entries, patience, silences } = this.options
    const isGone = (peer: string): boolean => silences !== undefined && (silences.ofPeer(peer) >= patience || silences.isReplaced(peer))
    const named = this.contacts.awaited(at, 1, Infinity).filter(peer => !entries().some(entry => entry.peer === peer))
    return this.#awaitedAddresses(at).length > 0 || !named.every(isGone)
  }

  /** Leaves out the peers that the node has found to be gone, whichever namespace has asked. */
  #withoutGone (at: number, peers: readonly string[]): string[] {
    const { patience, silences } = this.options
    this.#replaced = []
    return peers.filter(peer => {
      const since = this.contacts.strangerSince(peer)
      // A peer that an entry peer names may have just come back.
      if (silences === undefined || since === undefined || this.witnesses.names(peer)) return true
      if (this.contacts.hasFailedRollCall(peer) && silences.isReplaced(peer)) {
        this.#replaced.push(peer)
        return false
      }
      return !this.#hadFreshAttempt(at, since) || silences.ofPeer(peer) < patience
    })
  }

  #awaitedAddresses (at: number): string[] {
    const { moment, patience, silences } = this.options
    return [...this.#pending].filter(([address, { isSilent, since }]) => {
      if (at - since >= (isSilent ? patience : moment)) return false
      return !isSilent || !this.#hadFreshAttempt(at, since) || (silences?.ofAddress(address) ?? 0) < patience
    }).map(([address]) => address)
  }

  #hadFreshAttempt (at: number, knownSince: number): boolean { return at - Math.max(knownSince, this.#begunAt) >= FRESH_ATTEMPT_MS }

  #begin (at: number, hearsayUntil: number, isRepeat: boolean): Call {
    if (!isRepeat) this.#begunAt = at
    this.#question++
    this.contacts.askAll(at, this.#question, isRepeat)
    return { question: this.#question, since: at, hearsayUntil }
  }
}
