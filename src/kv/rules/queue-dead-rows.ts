import { Output } from '../commands/kv-bytes.js'
import { QUEUE_DEAD } from '../commands/queue-options.js'
import { readMarks, writeMarks } from './queue-ages.js'
import { decodeOptions, decodeRow, upTo } from './queue-extras.js'
import type { DeadRules } from '../commands/queue-options.js'
import type { AgeMark } from './queue-ages.js'

/** Encodes the rows of a queue for its settings `maxExpiries` and `keepDead`. See queue-rows.ts. */

/** The state of the pruning of dead letters. */
export interface DeadPruning {
  /** Dead letters from this sequence on may be older than the setting, and missing in the order of deaths. 0 when none is. */
  cursor: number
  /** The order of deaths has no lower revision. */
  head: number
  /** Whether an item has died since the last mark. */
  needsMark: boolean
  /** Due time of the queue's entry for pruning, or 0. */
  wake: number
  /** The oldest first. */
  marks: AgeMark[]
}

export function encodeDeadRules (rules: DeadRules): Uint8Array { return QUEUE_DEAD.write(new Output(), rules).finish() }

export function decodeDeadRules (value: Uint8Array | undefined): DeadRules {
  return decodeOptions(QUEUE_DEAD, value) ?? QUEUE_DEAD.defaults
}

export function encodeDeadPruning ({ cursor, head, needsMark, wake, marks }: DeadPruning): Uint8Array {
  return writeMarks(new Output().number(cursor).number(head).flag(needsMark).number(wake), marks).finish()
}

/** Without a row, the pruning starts at its beginning. */
export function decodeDeadPruning (value: Uint8Array | undefined): DeadPruning {
  return decodeRow(value, input => ({
    cursor: upTo(input), head: upTo(input), needsMark: input.flag(), wake: upTo(input), marks: readMarks(input)
  })) ?? { cursor: 1, head: 0, needsMark: true, wake: 0, marks: [] }
}
