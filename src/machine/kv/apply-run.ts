import { nextTurn } from '../../base/async/clock.js'
import { AppliedContext, KeyChange } from './commands/applied-change.js'
import { decodeBundle, encodeBundle, isBundle } from './commands/bundle.js'
import { BufferedView, RangeNotLoaded } from './rows/buffered-view.js'
import { SingleKeyView } from './rows/single-key-view.js'
import { KvCommandError, decodeKvCommand } from './commands/kv-command.js'
import { encodeKvRefused } from './commands/kv-result.js'
import { cellName } from './rows/overlay.js'
import { runAndEncode } from './rules/run-command.js'
import type { BaseState, RangeRequest } from './rows/buffered-view.js'
import type { MetadataState, SetCell } from './rows/single-key-view.js'
import type { Cell, NamedCell } from './rows/overlay.js'
import type { CommandContext, KvChange, KvCommand, KvRow } from './commands/kv-types.js'
import type { Clock } from '../../base/async/clock.js'
import type { Entry } from '../../raft/types.js'

/** The state that a run reads and changes. */
export interface ApplyState {
  readonly leaseCount: number
  leasesOf: (owner: string) => number
  compacted: number
  /** The last revision. */
  revision: number
  readonly clock: Pick<Clock, 'now' | 'setImmediate'>
  /** Returns the newest cell of a key, or undefined if there is none. */
  cell: BaseState['cell']
  rowMetadata: MetadataState['rowMetadata']
  loadRange: (request: RangeRequest) => Promise<NamedCell[]>
  /** Called before the commands of an entry run. Throws unless it is the next entry. */
  begin: (index: number) => void
  /** Marks the entry that has begun as applied. */
  end: () => void
  setCell: SetCell
  /** Adds changes of an entry to the history. There are none if it has changed only leases or sessions. */
  addChanges: (changes: readonly KvChange[], entry: Entry) => void
}

/**
 * Milliseconds that a run may take before it yields. Cells that are not in memory are read from disk, and a slow disk would otherwise delay
 * heartbeats.
 */
const TURN_MS = 5
/** Number of commands between two looks at the clock. */
const STEP = 16
const EMPTY = new Uint8Array(0)
/** A run has taken its time, and must yield to other work. */
const YIELD = Symbol('yield')

/** An entry whose commands are being run. */
interface OpenEntry {
  readonly commands: readonly Uint8Array[]
  readonly bundled: boolean
  readonly results: Uint8Array[]
  /** Changes that are not in the history yet. Undefined if there are none, not even of leases or sessions. */
  changes?: KvChange[] | undefined
}

/**
 * Applies entries in order, synchronously if nothing must be waited for.
 *
 * If a command needs a range that is not in memory, the run stops it and discards its changes. It loads the range and runs the command
 * again. Commands are pure, so the second run has the same result.
 */
export class ApplyRun implements MetadataState {
  readonly changes: KvChange[] = []
  readonly #state: ApplyState
  readonly #entries: readonly Entry[]
  readonly #results: Uint8Array[] = []
  #open: OpenEntry | undefined
  #steps = 0
  readonly #singleKey: SingleKeyView
  /** Ranges that were loaded for the command that is being run again, by their bounds. */
  readonly #loaded = new Map<string, { readonly cells: readonly NamedCell[], readonly atLeast: number }>()
  #since: number

  constructor (state: ApplyState, entries: readonly Entry[]) {
    this.#state = state
    this.#entries = entries
    this.#singleKey = new SingleKeyView(this, (name, cell, before) => { state.setCell(name, cell, before) })
    this.#since = state.clock.now()
  }

  get leases (): number { return this.#state.leaseCount }
  get compacted (): number { return this.#state.compacted }
  get revision (): number { return this.#state.revision }

  leasesOf (owner: string): number { return this.#state.leasesOf(owner) }

  cell (name: string, table: Cell['table'], key: Uint8Array): Cell | undefined { return this.#state.cell(name, table, key) }

  rowMetadata (name: string, key: Uint8Array): KvRow | undefined { return this.#state.rowMetadata(name, key) }

  range (request: RangeRequest): readonly NamedCell[] | undefined {
    const loaded = this.#loaded.get(rangeName(request))
    if (loaded === undefined) return undefined
    // If there were fewer cells than requested, the range has no more, whatever is requested now.
    return loaded.atLeast >= request.atLeast || loaded.cells.length < loaded.atLeast ? loaded.cells : undefined
  }

  run (): Uint8Array[] | Promise<Uint8Array[]> {
    const wait = this.#runUntilBlocked()
    return wait === undefined ? this.#results : this.#runRest(wait)
  }

  async #runRest (wait: RangeRequest | typeof YIELD | undefined): Promise<Uint8Array[]> {
    while (wait !== undefined) {
      if (wait === YIELD) await nextTurn(this.#state.clock)
      else this.#loaded.set(rangeName(wait), { cells: await this.#state.loadRange(wait), atLeast: wait.atLeast })
      this.#since = this.#state.clock.now()
      wait = this.#runUntilBlocked()
    }
    return this.#results
  }

  /** Returns what the next command must wait for, or undefined if all entries are applied. */
  #runUntilBlocked (): RangeRequest | typeof YIELD | undefined {
    while (this.#results.length < this.#entries.length) {
      const entry = this.#entries[this.#results.length]
      const wait = this.#runEntry(entry)
      if (wait === undefined) continue
      // Reads between now and the rest of the entry must see what has changed.
      this.#addChanges(entry)
      return wait
    }
    return undefined
  }

  /** Runs the commands of an entry that have no result yet. Returns what the next one must wait for. */
  #runEntry (entry: Entry): RangeRequest | typeof YIELD | undefined {
    if (this.#open === undefined) {
      this.#state.begin(entry.index)
      this.#open = openEntry(entry)
    }
    const { commands, bundled, results } = this.#open
    while (results.length < commands.length) {
      if (++this.#steps % STEP === 0 && this.#state.clock.now() - this.#since > TURN_MS) return YIELD
      try {
        results.push(this.#runCommand(commands[results.length], entry.time))
      } catch (thrown) {
        if (thrown instanceof RangeNotLoaded) return thrown.request
        throw thrown
      }
      if (this.#loaded.size > 0) this.#loaded.clear()
    }
    this.#addChanges(entry)
    this.#results.push(bundled ? encodeBundle(results) : results[0] ?? EMPTY)
    this.#open = undefined
    this.#state.end()
    return undefined
  }

  #runCommand (bytes: Uint8Array, time: number): Uint8Array {
    let command: KvCommand
    try {
      command = decodeKvCommand(bytes)
    } catch (error) {
      if (!(error instanceof KvCommandError)) throw error
      return encodeKvRefused(error.reason)
    }
    const context = new AppliedContext(this.#state.revision + 1, time)
    return command.type === 'put' || command.type === 'delete'
      ? this.#runOnKey(command, context)
      : this.#runOnView(command, context)
  }

  #runOnKey (command: KvCommand, context: CommandContext): Uint8Array {
    const view = this.#singleKey
    view.forget()
    const result = runAndEncode(view, command, context)
    if (view.event === undefined) return result
    this.#state.revision = context.revision
    this.#changed(new KeyChange(context.revision, view.event))
    view.event = undefined
    return result
  }

  #runOnView (command: KvCommand, context: CommandContext): Uint8Array {
    const view = new BufferedView(this)
    const result = runAndEncode(view, command, context)
    const { cells, change, compacted, revision } = view.changed(context.revision)
    for (const [name, cell] of cells) this.#state.setCell(name, cell, view.before(name, cell))
    this.#state.compacted = compacted
    this.#state.revision = revision
    if (cells.size > 0) this.#changed(change)
    return result
  }

  #changed (change: KvChange | undefined): void {
    const changes = (this.#open as OpenEntry).changes ??= []
    if (change === undefined) return
    this.changes.push(change)
    changes.push(change)
  }

  #addChanges (entry: Entry): void {
    const open = this.#open as OpenEntry
    if (open.changes === undefined) return
    this.#state.addChanges(open.changes, entry)
    open.changes = undefined
  }
}

/** Returns the commands of an entry: many for a bundle, and none if it is no command. */
function openEntry ({ kind, data }: Entry): OpenEntry {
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

function rangeName ({ table, from, to, withoutValues }: RangeRequest): string {
  // Without the length, different ranges could have the same name.
  const end = to === undefined ? '' : ` ${cellName(table, to)}`
  return `${withoutValues === true ? 'no-values' : ''} ${from.length} ${cellName(table, from)}${end}`
}
