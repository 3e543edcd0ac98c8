import type { Work } from '../../scheduling/steps.js'
import type { Input, Output } from '../commands/kv-bytes.js'
import type { CommandContext, Compare, KvResult, RefusalReason, TxnOp, View } from '../commands/kv-types.js'
import type { TxnRun } from '../rules/txn.js'
import type { KeySpan } from '../../machine/types.js'

/**
 * An encoding in the log or in a result. It begins with a tag of one byte. Every member must always read it the same way, so a tag never
 * changes its meaning: a new field takes a new tag, and a new command set (see `COMMAND_SET`).
 */
export interface Codec<T, Read = T> {
  /** Writes the tag and the fields. */
  readonly write: (out: Output, value: T) => Output
  /** For each tag, reads what follows it. */
  readonly read: Readonly<Record<number, (input: Input) => Read>>
}

/** A fact that holds for all commands of a type, or depends on their fields. */
export type Fact<C, T> = T | ((command: C) => T)

export const factOf = <C, T extends number | boolean> (fact: Fact<C, T>, command: C): T => typeof fact === 'function' ? fact(command) : fact

/**
 * How a call is treated under overload.
 *
 * - `plain`: it waits for its turn.
 * - `ending`: it ends a job or a lease. It waits only for the earlier writes of its own caller.
 * - `cron`: it does not wait for those either, because the scheduler uses the handle of the leader's program.
 */
export type Priority = 'plain' | 'ending' | 'cron'

/** `work` is a rough estimate, in units of a small `set`. The windows measure how long a unit takes. */
export interface Load { readonly work: number, readonly priority: Priority }

/** Work of a command that changes several rows, such as a push. */
export const ITEM_WORK = 4
/** Work of an operation on a range of unknown size. */
export const RANGE_WORK = 64
export const ONE_ITEM: Load = { work: ITEM_WORK, priority: 'plain' }
export const endingLoad = (items: number): Load => ({ work: ITEM_WORK * Math.max(1, items), priority: 'ending' })

/** Is told what a command uses. From that follow the rights that it needs (kv-rights.ts), and the limits that apply (kv-limits.ts). */
export interface Uses {
  reads: (key: Uint8Array) => void
  writes: (key: Uint8Array) => void
  readsRange: (span: KeySpan) => void
  deletesRange: (span: KeySpan) => void
  /** Creates a key that is `prefix` and the position of the operation in the history. */
  appendsTo: (prefix: Uint8Array) => void
  /** Creates a ticket under `prefix`, and reads the others. */
  joinsWaitQueue: (prefix: Uint8Array) => void
  queue: (name: string) => void
  itemId: (id: Uint8Array) => void
  value: (value: Uint8Array) => void
  /** Uses no key that is known in advance, but is only for those who may write some. `what` follows "may not". */
  writer: (what: string) => void
  admin: (what: string) => void
  /** Only the leader creates the command. Everybody else gets an error, in which `refusal` follows "Only a leader can". */
  leader: (what: string, refusal: string) => void
  comparisons: (compare: readonly Compare[]) => void
  /** `what` names the list at the beginning of an error. */
  operations: (ops: readonly TxnOp[], what: string) => void
  /** Runs another command, as if that had come alone. */
  inner: (command: Uint8Array) => void
}

interface Facts<C> {
  /** The command set that it needs with its fields, if a group that serves may lack that one. See docs/internals/versions.md. */
  readonly set?: Fact<C, number>
  /** Whether the leader must stamp it with the time of the replicated clock. See rules/clock.ts. */
  readonly needsTime: Fact<C, boolean>
  /**
   * Whether it may store more data, whatever the state is. A group that is short of disk space refuses it. Leases, sessions and the tickets
   * of locks do not count. They are small, their number is limited, and programs need them to delete data.
   */
  readonly takesSpace: Fact<C, boolean>
  readonly uses: (uses: Uses, command: C) => void
}

export interface OperationDefinition<Op, Result> extends Codec<Op>, Facts<Op> {
  /** The work that this operation adds to the {@link Load} of its command. */
  readonly work: Fact<Op, number>
  /** Whether it attaches a key to the lease in its field `lease`. */
  readonly attachesLease: boolean
  readonly result: Codec<Result>
  /** A refusal undoes the whole transaction. */
  readonly run: (txn: TxnRun, op: Op) => Work<Result | RefusalReason>
}

interface CommandFacts<C, Read> extends Codec<C, Read>, Facts<C> {
  /** The command's cost and priority. `byteWork` is the work for the command's size, which the caller adds to the result. */
  readonly load: Load | ((command: C, byteWork: number) => Load)
  /** Whether it may grant a lease. The lease then counts for the client that sent the command. */
  readonly grantsLease: Fact<C, boolean>
  /** Returns the leases that it revokes or attaches keys to. The peer needs the right to all keys of these leases: see `LeaseRights`. */
  readonly leases: (command: C) => readonly number[]
}

export interface CommandDefinition<C, Read = C> extends CommandFacts<C, Read> {
  /**
   * Whether it is refused if it makes the usage exceed the quota. The others must always work, so that a full namespace can be emptied.
   * Each may add only a bounded amount to a queue or an item that exists.
   */
  readonly obeysQuota: boolean | ((command: C, view: View) => boolean)
  /** The rule checks first and changes afterwards. So a refusal has nothing to undo, which saves a `View.attempt`. */
  readonly checksFirst?: true
  readonly runInner?: never
  readonly run: (view: View, command: C, context: CommandContext) => Work<KvResult>
}

/** A command around another one. The quota judges the inner one by itself. */
export interface WrapperDefinition<C> extends CommandFacts<C, C> {
  /** Returns the encoded result. */
  readonly runInner: (view: View, command: C, context: CommandContext) => Work<Uint8Array>
}

export const noLeases = (): readonly number[] => []

/** The functions that read values, with the tag as the index. */
export type Readers<T> = ReadonlyArray<((input: Input) => T) | undefined>

/** Reads a tag and what follows it. `unknown` describes a tag that has no reader. */
export function readTagged<T> (input: Input, readers: Readers<T>, unknown: (tag: number) => string): T {
  const tag = input.byte()
  const read = readers[tag]
  if (read === undefined) throw input.fail(unknown(tag))
  return read(input)
}

export function readersByTag<T> (codecs: ReadonlyArray<Pick<Codec<T>, 'read'>>): Readers<T> {
  const readers = new Array<((input: Input) => T) | undefined>(256).fill(undefined)
  for (const [tag, read] of codecs.flatMap(codec => Object.entries(codec.read))) {
    if ((readers[Number(tag)] ??= read) !== read) throw new RangeError(`two definitions have the tag ${tag}`)
  }
  return readers
}
