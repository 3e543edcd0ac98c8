import type { KvChange } from './commands/kv-types.js'
import type { KvObserver } from '../machine/types.js'

/** The observers of a machine. It collects what happens during an `apply`, until that pauses or ends. */
export class KvObservers {
  readonly #observers = new Set<KvObserver>()
  /** Leases that were granted and that ended since observers were last called. */
  #granted: Array<{ id: number, ttl: number }> = []
  #ended: number[] = []
  /** Whether the quota has begun to need a count, or has changed, since observers were last called. */
  #isQuotaNew = false
  #isQuotaChanged = false
  /** The compacted revision that observers know. */
  #reportedCompacted = 0

  add (observer: KvObserver): () => void {
    this.#observers.add(observer)
    return () => { this.#observers.delete(observer) }
  }

  noteGranted (id: number, ttl: number): void { this.#granted.push({ id, ttl }) }

  noteEnded (id: number): void { this.#ended.push(id) }

  noteNewQuota (): void { this.#isQuotaNew = true }

  noteChangedQuota (): void { this.#isQuotaChanged = true }

  /** Reports these changes, and everything that was noted since the last report. */
  applied (changes: readonly KvChange[], compacted: number): void {
    const [granted, ended] = [this.#granted, this.#ended]
    if (granted.length > 0 || ended.length > 0) {
      this.#granted = []
      this.#ended = []
    }
    const isCompacted = compacted !== this.#reportedCompacted
    this.#reportedCompacted = compacted
    for (const observer of this.#observers) {
      if (changes.length > 0) observer.changed?.(changes)
      if (isCompacted) observer.compacted?.(compacted)
      if (granted.length > 0 || ended.length > 0) observer.leases?.({ granted, ended })
      if (this.#isQuotaNew) observer.quotaSet?.()
      if (this.#isQuotaChanged) observer.resized?.()
    }
    this.#isQuotaNew = this.#isQuotaChanged = false
  }

  resized (): void { for (const observer of this.#observers) observer.resized?.() }

  replaced (): void { for (const observer of this.#observers) observer.replaced?.() }
}
