import { LazySet } from '../base/memory/lazy-collections.js'
import { dropOldest } from '../base/drop-oldest.js'
import type { CandidateSource } from './types.js'

/** Maximum number of candidates kept. Beyond that, most of them are dead peers. */
const MAX_CANDIDATES = 256

/** The peers that may serve one namespace, whoever named them. They are only hints: some are dead, and some never served it. */
export class Candidates implements CandidateSource {
  readonly #found = new Set<string>()
  readonly #listeners = new LazySet<(peer: string) => void>()

  /** `self`: this node, which is never a candidate. */
  constructor (private readonly self: string) {}

  candidates (): string[] { return [...this.#found] }

  has (peer: string): boolean { return this.#found.has(peer) }

  onCandidate (listener: (peer: string) => void): () => void {
    this.#listeners.add(listener)
    return () => { this.#listeners.delete(listener) }
  }

  /** Adds a candidate. Notifies the listeners also if it is known, because it may be reachable again. */
  add (peer: string): void {
    if (peer === this.self) return
    if (!this.#found.has(peer)) {
      dropOldest(this.#found, MAX_CANDIDATES - 1)
      this.#found.add(peer)
    }
    for (const listener of this.#listeners) listener(peer)
  }

  /** Adds a candidate, but notifies the listeners only if it is new. */
  note (peer: string): void { if (!this.#found.has(peer)) this.add(peer) }
}
