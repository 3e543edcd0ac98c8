import type { RefusedItem } from './refused-items.js'

/** The log index and the result of a command. */
export interface Proposed {
  readonly index: number
  readonly result: Uint8Array
  /** Commands of a bundle that were refused before they got into the log. `result` has those of the others. */
  readonly refused?: readonly RefusedItem[] | undefined
  /** This is the complete outcome of an earlier copy of the write. */
  readonly isRecorded?: boolean | undefined
}
