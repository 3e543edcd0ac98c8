import { decodeBundle, isBundle } from './commands/bundle.js'
import { isPlainWrite, KvCommandError } from './definitions/kv-command.js'
import { LoadedRanges } from './rows/buffered-view.js'
import type { Steps } from '../scheduling/steps.js'
import type { KvChange } from './commands/kv-types.js'
import type { LoggedCommand } from './history/kv-change.js'
import type { RangeRequest } from './rows/buffered-view.js'
import type { Entry } from '../raft/types.js'

/** A run has taken its time, and must yield to other work. */
export const YIELD = Symbol('yield')

/** The reason why the next command cannot run yet. */
export type Wait = RangeRequest | typeof YIELD

/** Bytes of puts and deletes between two looks at the clock. Each counts with {@link WRITE_OVERHEAD} more. */
const UNCHECKED_BYTES = 16 * 1024
const WRITE_OVERHEAD = 1024

/** The progress of one call of `apply`. */
export class ApplyRun {
  /** Results of the entries that are complete. */
  readonly results: Uint8Array[] = []
  readonly ranges = new LoadedRanges()
  /** The rest of a command that has paused. */
  command: Steps<Uint8Array> | undefined
  open: OpenEntry | undefined
  /** Size of the commands that have run since the last look at the clock. See {@link isLookDue}. */
  #unchecked = 0
  #unreported: KvChange[] = []

  constructor (readonly entries: readonly Entry[]) {}

  /**
   * Returns whether to look at the clock before a command. That would slow down small puts and deletes, so they share a look. The first
   * command of a run gets none, so that a single call never waits.
   */
  isLookDue (command: Uint8Array): boolean {
    const isDue = this.#unchecked >= UNCHECKED_BYTES
    this.#unchecked = (isDue ? 0 : this.#unchecked) + (isPlainWrite(command) ? command.length + WRITE_OVERHEAD : UNCHECKED_BYTES)
    return isDue
  }

  /** Lets the next command begin without a look at the clock, because it has just waited for its turn. */
  notePause (): void { this.#unchecked = 0 }

  /** Notes that a command of the open entry has written. `change` is undefined if it has written only leases or sessions. */
  noteChange (change: KvChange | undefined): void {
    const changes = (this.open as OpenEntry).changes ??= []
    if (change === undefined) return
    this.#unreported.push(change)
    changes.push(change)
  }

  /** Returns the changes since the last call. */
  takeChanges (): KvChange[] {
    const changes = this.#unreported
    this.#unreported = []
    return changes
  }
}

/** An entry whose commands are being run. */
export interface OpenEntry {
  readonly commands: readonly Uint8Array[]
  readonly bundled: boolean
  readonly results: Uint8Array[]
  /** Changes that are not in the history yet. Undefined if there are none, not even of leases or sessions. */
  changes?: KvChange[] | undefined
  /** Bytes of the entry that {@link takePart} has returned. Default 0. */
  taken?: number
}

/**
 * Returns the part of an entry whose commands have run since the last call. A bundle that yields or waits reaches the history in several
 * parts, and each of its bytes must count only once.
 */
export function takePart (open: OpenEntry, entry: Entry): LoggedCommand {
  const { commands, results, taken: start = 0 } = open
  const isComplete = results.length === commands.length
  if (isComplete && start === 0) return entry
  const { index, data } = entry
  // The commands of a bundle are views of it.
  open.taken = isComplete ? data.length : commands[results.length].byteOffset - data.byteOffset
  return { index, data: data.subarray(start, open.taken), start }
}

/** Returns the commands of an entry: many for a bundle, and none if it is no command. */
export function openEntry ({ kind, data }: Entry): OpenEntry {
  if (kind !== 'command') return { commands: [], bundled: false, results: [] }
  if (!isBundle(data)) return { commands: [data], bundled: false, results: [] }
  try {
    return { commands: decodeBundle(data), bundled: true, results: [] }
  } catch (error) {
    if (!(error instanceof KvCommandError)) throw error
    // As a command, it is refused.
    return { commands: [data], bundled: false, results: [] }
  }
}
