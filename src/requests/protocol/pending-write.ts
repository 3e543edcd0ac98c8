import { isBytes, isPromise } from '../../base/realms.js'
import { InvalidArgumentError, isError } from '../../errors.js'
import { decodeBundle, encodeBundle, isBundle } from '../../kv/commands/bundle.js'
import { decodeKvCommand } from '../../kv/definitions/kv-command.js'
import { resultsIn, unreadableResult } from './kv-results.js'
import { bothRefused, partition, partitionInTurns } from './refused-items.js'
import type { Share } from '../../scheduling/scheduler.js'
import type { KvCommand } from '../../kv/index.js'
import type { Proposed } from './proposed.js'
import type { Check, Partition, RefusedItem } from './refused-items.js'

/** One command of a write. It is decoded when that is first needed. */
export class PendingCommand {
  #decoded: KvCommand | undefined

  constructor (readonly bytes: Uint8Array, decoded?: KvCommand) { this.#decoded = decoded }

  get decoded (): KvCommand { return this.#decoded ??= decodeKvCommand(this.bytes) }
  set decoded (command: KvCommand) { this.#decoded = command }
}

const NONE: readonly RefusedItem[] = []
/** Such a write is checked at once, so that a quiet caller does not wait for the checks of a flood. */
const SMALL_BUNDLE = { commands: 16, bytes: 4_096 }

/**
 * A write under way: the commands that go on, and the refusals of the others. A single command is a list of one, and its refusal is thrown.
 *
 * A step that refuses or replaces a command returns another write, because the next attempt must begin without the decisions of this one.
 * Every other step returns the same write, which keeps its bytes.
 */
export class PendingWrite {
  #bytes: Uint8Array | undefined
  #commands: readonly PendingCommand[] | undefined

  /** `refused` has the positions in the bundle as it came. */
  private constructor (
    content: Uint8Array | readonly PendingCommand[], readonly isBundle: boolean, readonly refused: readonly RefusedItem[]
  ) {
    if (isBytes(content)) this.#bytes = content
    else this.#commands = content
  }

  /** `bytes`: a command, or a bundle of them. */
  static of (bytes: Uint8Array): PendingWrite { return new PendingWrite(bytes, isBundle(bytes), NONE) }

  /** Returns one flat bundle with the commands of all writes. See {@link split}. */
  static join (writes: readonly PendingWrite[]): PendingWrite {
    const commands: PendingCommand[] = []
    for (const write of writes) commands.push(...write.commands)
    return new PendingWrite(commands, true, NONE)
  }

  /** Gives each of the writes that were joined its own results, from those of their log entry. */
  static split (writes: readonly PendingWrite[], { index, result }: Proposed): Proposed[] {
    const results = resultsIn(result)
    const count = writes.reduce((sum, { commands }) => sum + commands.length, 0)
    if (results.length !== count) throw unreadableResult(`${results.length} results for ${count} commands`)
    let next = 0
    return writes.map(write => {
      if (!write.isBundle) return { index, result: results[next++] }
      const own = results.slice(next, next + write.commands.length)
      next += own.length
      return write.settle({ index, result: encodeBundle(own), refused: [] })
    })
  }

  /** The commands that go on, as they are sent or logged. */
  get bytes (): Uint8Array {
    return this.#bytes ??= this.isBundle ? encodeBundle(this.commands.map(({ bytes }) => bytes)) : this.commands[0].bytes
  }

  /** @throws InvalidArgumentError if the bundle is malformed */
  get commands (): readonly PendingCommand[] {
    return this.#commands ??= this.isBundle ? commandsIn(this.bytes) : [new PendingCommand(this.bytes)]
  }

  /** Returns the write without the commands that `check` refuses. */
  check (check: Check<PendingCommand>): PendingWrite {
    if (this.isBundle) return this.#with(partition(this.commands, check))
    const refusal = check(this.commands[0])
    if (isError(refusal)) throw refusal
    return this
  }

  /** Like {@link check}, but a large write takes turns with other work. Returns a promise only if it had to wait. */
  checkInTurns (check: Check<PendingCommand>, share: Share): PendingWrite | Promise<PendingWrite> {
    if (this.#isSmall) return this.check(check)
    if (!this.isBundle) return share.isOver ? share.turn().then(() => this.check(check)) : this.check(check)
    const checked = partitionInTurns(this.commands, check, share)
    return isPromise(checked) ? checked.then(rest => this.#with(rest)) : this.#with(checked)
  }

  /** Returns the write with other bytes for each command for which `change` returns some. */
  replace (change: (command: PendingCommand) => Uint8Array | undefined): PendingWrite {
    const { commands } = this
    let changed: PendingCommand[] | undefined
    for (let i = 0; i < commands.length; i++) {
      const bytes = change(commands[i])
      if (bytes === undefined) continue
      changed ??= [...commands]
      changed[i] = new PendingCommand(bytes)
    }
    return changed === undefined ? this : new PendingWrite(changed, this.isBundle, this.refused)
  }

  /** Returns the outcome of the whole write. `done`: the response to {@link bytes}. There is none if no command was left to send. */
  settle (done: Proposed = { index: 0, result: this.bytes }): Proposed {
    return this.refused.length === 0 || done.isRecorded === true ? done : { ...done, refused: bothRefused(this.refused, done.refused) }
  }

  get #isSmall (): boolean { return this.bytes.byteLength <= SMALL_BUNDLE.bytes && this.commands.length <= SMALL_BUNDLE.commands }

  #with ({ accepted, refused }: Partition<PendingCommand>): PendingWrite {
    return refused.length === 0 ? this : new PendingWrite(accepted, true, bothRefused(this.refused, refused))
  }
}

function commandsIn (bundle: Uint8Array): PendingCommand[] {
  try {
    return decodeBundle(bundle).map(bytes => new PendingCommand(bytes))
  } catch (cause) {
    throw new InvalidArgumentError(`Not a bundle of commands: ${(cause as Error).message}`, { cause })
  }
}

/** Turns the results of a bundle that `check` refuses into refusals of their commands. */
export function checkResults (proposed: Proposed, check: Check<Uint8Array>): Proposed {
  const { accepted, refused } = partition(decodeBundle(proposed.result), check)
  if (refused.length === 0) return proposed
  return { ...proposed, result: encodeBundle(accepted), refused: bothRefused(proposed.refused ?? NONE, refused) }
}
