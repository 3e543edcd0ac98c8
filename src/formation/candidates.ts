import { LazySet } from '../base/memory/lazy-collections.js'
import { dropSpareFirst } from '../base/drop-oldest.js'
import type { CandidateListener, CandidateSource } from './types.js'

/** Maximum number of candidates kept. Beyond that, most of them are dead peers. */
const MAX_CANDIDATES = 256

/** The peers that may serve one namespace, whoever named them. They are only hints: some are dead, and some never served it. */
export class Candidates implements CandidateSource {
  /** Whether each has been named for the namespace. The others were only connected while it had no leader. */
  readonly #found = new Map<string, boolean>()
  readonly #listeners = new LazySet<CandidateListener>()

  /** `self`: this node, which is never a candidate. */
  constructor (private readonly self: string) {}

  /** Returns the peers that were named first, and of each kind the latest first. In an old mesh, most of the others are dead. */
  candidates (): string[] { return [...this.#found].reverse().sort(([, a], [, b]) => Number(b) - Number(a)).map(([peer]) => peer) }

  has (peer: string): boolean { return this.#found.has(peer) }

  isNamed (peer: string): boolean { return this.#found.get(peer) === true }

  get hasNamed (): boolean { return [...this.#found.values()].includes(true) }

  onCandidate (listener: CandidateListener): () => void {
    this.#listeners.add(listener)
    return () => { this.#listeners.delete(listener) }
  }

  /** Adds a peer that serves the namespace, according to some peer. Notifies the listeners also if it is known: it may be back. */
  add (peer: string): void { this.#add(peer, true) }

  /** Like `add`, but notifies the listeners only the first time. */
  note (peer: string): void { if (!this.isNamed(peer)) this.add(peer) }

  /** Adds a peer that is connected. It may have a group on disk, or know one. */
  connected (peer: string): void { this.#add(peer, false) }

  /** Forgets the peers that were only connected. */
  dropUnnamed (): void { for (const [peer, isNamed] of this.#found) if (!isNamed) this.#found.delete(peer) }

  #add (peer: string, isNamed: boolean): void {
    if (peer === this.self) return
    const wasNamed = this.isNamed(peer)
    this.#found.delete(peer)
    dropSpareFirst(this.#found.set(peer, isNamed || wasNamed), MAX_CANDIDATES, other => other !== peer && !this.isNamed(other))
    for (const listener of this.#listeners) listener(peer, isNamed)
  }
}
