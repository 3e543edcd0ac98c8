import { corruptError } from '../../storage/damage.js'
import { Tally } from './tally.js'
import type { HistoryChunk } from '../history/history.js'
import type { NamedCell } from './overlay.js'
import type { TallyValue } from './tally.js'

/** The facts that the machine knows about its state without reading it. */
export interface ExpectedState {
  readonly revision: number
  readonly compacted: number
  /** Revision of the newest change in the history. 0 if there is none. */
  readonly lastChange: number
  /** Undefined for data from before format 6. */
  readonly tally: TallyValue | undefined
}

/**
 * Checks that a scan of the whole state is complete. Pass it the cells, and then the chunks of the history in order. Reading has checked
 * the tag or the checksum of each.
 *
 * @throws StoreCorruptError from every method
 */
export class StateCheck {
  readonly found = new Tally()
  /** Last revision of the chunk before. Undefined before the first chunk. */
  #covered: number | undefined

  constructor (private readonly namespace: string, readonly expected: ExpectedState) {}

  cells (cells: readonly NamedCell[]): void { for (const { cell } of cells) this.found.add(cell) }

  chunk ({ after, last }: HistoryChunk): void {
    if (after !== undefined) this.#checkCovered(after)
    this.#covered = last
  }

  end (): void {
    const { tally, lastChange } = this.expected
    this.#checkCovered(lastChange)
    if (tally === undefined) return
    const { count, sum } = this.found
    if (count !== tally.count) throw corruptError(this.namespace, `it has ${count} rows, and should have ${tally.count}`)
    if (sum !== tally.sum) throw corruptError(this.namespace, 'some of its rows are not those that were written last')
  }

  /** Checks that the chunks so far end with the change of this revision, unless that is compacted. */
  #checkCovered (revision: number): void {
    if (this.#covered === undefined ? revision <= this.expected.compacted : revision === this.#covered) return
    throw corruptError(this.namespace, `a part of its history is missing or out of place, at revision ${revision}`)
  }
}
