import type { Clock } from '../../base/async/clock.js'

/** Age from which an index is refreshed before a write, in ms. Members remember writes for three times as long. */
const FRESH_MS = 20_000

/** A recent index that a client's group has committed. The id of a write needs one. */
export class CommittedIndex {
  #clusterId: string | undefined
  #index: number | undefined
  #heardAt = -Infinity

  constructor (private readonly clock: Pick<Clock, 'now'>) {}

  /** Returns undefined if that group takes no ids, or has not said so. */
  of (clusterId: string | undefined): number | undefined { return clusterId === this.#clusterId ? this.#index : undefined }

  isFresh (clusterId: string | undefined): boolean { return clusterId === this.#clusterId && this.clock.now() - this.#heardAt < FRESH_MS }

  /** A member has named an index, or has shown that it takes no ids. A member that is behind does not lower a fresh index. */
  heard (clusterId: string | undefined, index: number | undefined): void {
    if (this.isFresh(clusterId) && (index ?? -1) < (this.#index ?? -1)) return
    this.#clusterId = clusterId
    this.#index = index
    this.#heardAt = this.clock.now()
  }

  /** A write was done at this index. That does not tell whether the group takes ids. */
  written (clusterId: string | undefined, index: number): void {
    if (index > 0 && this.of(clusterId) !== undefined) this.heard(clusterId, index)
  }
}
