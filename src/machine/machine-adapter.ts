import { createHash } from 'node:crypto'
import { systemClock } from '../base/async/clock.js'
import { STEP_MS } from '../scheduling/scheduler.js'
import { machineVersionOf } from '../base/machine-version.js'
import { decodeConfiguration } from '../raft/configuration.js'
import { copyOf } from '../base/bytes.js'
import { isPromise } from '../base/realms.js'
import { ClosedError, messageOf, programCause, RaftMeshError } from '../errors.js'
import { ON_RESULT } from './exactly-once.js'
import { ApplyError } from './apply-error.js'
import { CallLimit } from './call-limit.js'
import { countsAsBytes, NOT_BYTES, typeOf } from './machine-bytes.js'
import { startReading } from './start-reading.js'
import { WrongMachineError } from './wrong-machine.js'
import type { MachineCalls } from './machine-calls.js'
import type { Clock } from '../base/async/clock.js'
import type { Command, HostedMachine, PreparedRestore, StateMachine } from './types.js'
import type { Entry, SnapshotMeta } from '../raft/types.js'

const EMPTY = new Uint8Array(0)

/** Smallest page for a slow machine. Each call of `apply` may have a cost of its own, which smaller pages would multiply. */
const MIN_PAGE_ENTRIES = 8

const FIRST_PIECE = {
  method: 'snapshot', missing: 'yielded its first piece', firstMs: 5_000,
  advice: 'Commands wait for it. Yield one, which may be empty, as soon as the state is copied, and await no call of the group before'
}
const LATER_PIECE = { method: 'snapshot', missing: 'yielded its next piece', firstMs: 60_000, advice: 'Check what it waits for' }
const DIGEST = { method: 'digest', missing: 'returned', firstMs: 30_000, advice: 'Commands wait for it, so make it faster' }

/** Says that a machine which reports `ownIndex` has the state of a snapshot at `index`, because no command lies between the two. */
interface SnapshotNote { readonly index: number, readonly ownIndex: number }

/** Keeps the newest note through a restart. */
export interface SnapshotNotes { read: () => Promise<SnapshotNote | undefined>, write: (note: SnapshotNote) => void }

export interface MachineAdapterInit {
  /** Whether the caller closes the machine, because it may still reset it, and use it with another adapter. */
  readonly keepsOpen?: boolean
  readonly notes?: SnapshotNotes
  /** Whether the program has the option `machineVersion`. Only then `snapshot` gets an argument. */
  readonly hasVersions?: boolean
  /** If given, all calls of the machine go through it. */
  readonly calls?: MachineCalls | undefined
  readonly clock?: Clock
  /** Reports a mistake of the machine. `fault` is a sentence without its subject. */
  readonly warn?: (fault: string) => void
}

/**
 * Runs a program's own {@link StateMachine}.
 *
 * A machine without durable state is restored from the newest local snapshot at every start. A machine with durable state reports how far
 * it reaches (`appliedIndex`). It is restored only if it is behind the snapshot, because its disk was lost, or because of a crash between
 * the installation of a snapshot and its restore.
 *
 * The machine shares no bytes with the log or with callers: commands, results and the pieces of its snapshots are copied here.
 */
export class MachineAdapter implements HostedMachine {
  readonly #machine: StateMachine
  #applied = 0
  #durable = 0
  #changed = 0
  /** The version in force after the last entry that the machine has got. */
  #version = 0
  /** The index that the machine reports once its present state is durable. */
  #expected = 0
  #isClosed = false
  /** Ends when the machine has applied its last entries. Until then it gets no other call. */
  #busy: Promise<unknown> = Promise.resolve()
  #isWhole = true
  readonly #limits: Readonly<Record<'firstPiece' | 'laterPiece' | 'digest', CallLimit>>
  #hasWarnedOfResult = false
  #pageEntries = Infinity

  constructor (machine: StateMachine, private readonly init: MachineAdapterInit = {}) {
    this.#machine = init.calls?.machine ?? machine
    const [firstPiece, laterPiece, digest] = [FIRST_PIECE, LATER_PIECE, DIGEST].map(rule => new CallLimit(init.clock ?? systemClock, rule))
    this.#limits = { firstPiece, laterPiece, digest }
    if (ON_RESULT in machine) machine[ON_RESULT] = (result: unknown) => { this.#checkResult(result) }
  }

  /** False during an `apply` or a `restore`, after one has failed, and after `close`. Queries must not see the state then. */
  get isWhole (): boolean { return this.#isWhole }

  /** Resolves when the present call of the machine has ended. */
  get settled (): Promise<unknown> { return this.#busy }

  /**
   * As many entries as the last synchronous `apply` has done in one step of the scheduler. A machine with durable state gets whole pages,
   * because it may sync its disk in each call.
   */
  get pageEntries (): number { return this.#pageEntries }

  get appliedIndex (): number { return this.#applied }

  /** Index of the newest snapshot, or the index that the machine reports. The log may be compacted up to it. */
  get durableIndex (): number { return this.#durable }

  /** Index of the last command, or a later one after a restore. The entries after it have not changed the state. */
  get changedIndex (): number { return this.#changed }

  async open (latest?: { meta: SnapshotMeta, source: () => AsyncIterable<Uint8Array> }): Promise<number> {
    if (latest === undefined) await this.init.calls?.beginEmpty()
    const own = this.#expected = await this.#ownIndex() ?? 0
    const note = own > 0 ? await this.init.notes?.read() : undefined
    const reached = note?.ownIndex === own ? Math.max(own, Math.min(note.index, latest?.meta.index ?? 0)) : own
    if (latest !== undefined && reached < latest.meta.index) await this.#restore(latest.source(), latest.meta)
    else this.#applied = this.#durable = this.#changed = reached
    return this.#applied
  }

  setVersion (version: number): void { this.#version = version }

  apply (entries: readonly Entry[]): Uint8Array[] | Promise<Uint8Array[]> {
    const first = entries[0]?.index
    if (first !== undefined && first !== this.#applied + 1) throw new Error(`Cannot apply entry ${first} after entry ${this.#applied}`)
    const commands: Command[] = []
    for (const { kind, index, term, time, data } of entries) {
      if (kind === 'command') commands.push({ index, term, time, data: copyOf(data), version: this.#version })
      else if (kind === 'config') this.#version = machineVersionOf(decodeConfiguration(data))
    }
    this.#isWhole = false
    const { clock } = this.init
    const isTimed = clock !== undefined && commands.length >= MIN_PAGE_ENTRIES && this.#machine.appliedIndex === undefined
    const startedAt = isTimed ? clock.now() : 0
    const results = commands.length > 0 ? this.#machine.apply(commands) : []
    if (isTimed && !isPromise(results)) {
      this.#pageEntries = Math.max(MIN_PAGE_ENTRIES, Math.floor(commands.length * STEP_MS / (clock.now() - startedAt)))
    }
    if (!isPromise(results)) return this.#finish(entries, commands, results)
    const done = Promise.resolve(results).then(answers => this.#finish(entries, commands, answers))
    // This copy is only for waiting. The caller of `apply` gets the error.
    this.#busy = done.catch(() => {})
    return done
  }

  async flush (): Promise<void> {
    await this.#busy
    const own = await this.#ownIndex()
    if (own !== undefined) this.#durable = own
  }

  /** Returns 64 hex digits that stand for the machine's digest, or undefined if it has none. Apply nothing meanwhile. */
  async digest (): Promise<string | undefined> {
    const computing = this.#busy.then(async () => {
      this.#limits.digest.checkIdle()
      return this.#isClosed ? undefined : await this.#limits.digest.wait(Promise.resolve(this.#machine.digest?.()))
    })
    // This copy is only for waiting. The caller gets the error.
    this.#busy = computing.catch(() => {})
    const digest = await computing
    return digest === undefined ? undefined : createHash('sha256').update(digest).digest('hex')
  }

  get hasDigest (): boolean { return this.#machine.digest !== undefined }

  /** Resolves when the machine has yielded its first piece. Apply nothing meanwhile. */
  async snapshot (): Promise<{ index: number, source: AsyncIterable<Uint8Array>, close: () => Promise<void> }> {
    await this.#busy
    if (this.#isClosed) throw new ClosedError('The state machine is closed: no snapshot is taken')
    const { firstPiece, laterPiece } = this.#limits
    firstPiece.checkIdle()
    laterPiece.checkIdle()
    const [index, ownIndex] = [this.#applied, this.#expected]
    const context = this.init.hasVersions === true ? [{ version: this.#version }] : []
    const pieces = startReading(this.#machine.snapshot(...context))
    const end = async (): Promise<void> => {
      await pieces.return?.().catch((error: unknown) => { this.init.warn?.(`has thrown at the end of a snapshot: ${messageOf(error)}`) })
    }
    const beginning = firstPiece.wait(pieces.begun, end)
    // This copy is only for waiting. The caller gets the error.
    this.#busy = Promise.allSettled([this.#busy, beginning]).then(() => {})
    await beginning
    let [complete, isAwaited] = [false, false]
    const source = async function * (): AsyncGenerator<Uint8Array> {
      while (!complete) {
        isAwaited = true
        const piece = await laterPiece.wait(pieces.next().finally(() => { isAwaited = false }), end)
        if (piece.done === true) complete = true
        else yield piece.value
      }
    }
    return {
      index,
      source: source(),
      close: async () => {
        // If the source was read to its end, the snapshot is stored. If storing it failed, nothing is compacted up to it.
        if (complete) await this.#snapshotTaken({ index, ownIndex })
        // A generator would end only after the piece that is late.
        else if (!isAwaited) await end()
      }
    }
  }

  /**
   * A program's `restore` replaces its state at once, so it runs in `commit`, when the snapshot is in force. If a crash interrupts it,
   * `open` restores again.
   */
  async prepareRestore (source: AsyncIterable<Uint8Array>, meta: SnapshotMeta): Promise<PreparedRestore> {
    return {
      ops: [],
      commit: async () => {
        const restoring = this.#busy.then(async () => { await this.#restore(source, meta) })
        // This copy is only for waiting. The caller gets the error.
        this.#busy = restoring.catch(() => {})
        await restoring
      },
      abort: async () => {}
    }
  }

  async close (): Promise<void> {
    await this.#busy
    this.#isWhole = false
    this.#isClosed = true
    for (const limit of Object.values(this.#limits)) limit.close()
    if (this.init.keepsOpen !== true) await this.#machine.close?.()
  }

  /** Returns the result, or `NOT_BYTES`. It does not throw, because a stored log must replay. */
  #checkResult (result: unknown): Uint8Array {
    if (countsAsBytes(result)) return result as Uint8Array
    if (!this.#hasWarnedOfResult) {
      this.init.warn?.(`has returned a result of the type ${typeOf(result)} from apply(), so its caller gets an error: return a Uint8Array`)
    }
    this.#hasWarnedOfResult = true
    return NOT_BYTES
  }

  #finish (entries: readonly Entry[], commands: readonly Command[], answers: readonly Uint8Array[]): Uint8Array[] {
    if (answers?.length !== commands.length) {
      throw new ApplyError(commands[0].index, commands[commands.length - 1].index, new Error(
        `The state machine returned ${answers?.length ?? 0} results for ${commands.length} commands: return one for each, in order`))
    }
    let next = 0
    const results = entries.map(({ kind }) => kind === 'command' ? copyOf(this.#checkResult(answers[next++])) : EMPTY)
    this.#expected = commands.at(-1)?.index ?? this.#expected
    this.#changed = commands.at(-1)?.index ?? this.#changed
    this.#applied = entries.at(-1)?.index ?? this.#applied
    this.#isWhole = true
    return results
  }

  async #restore (source: AsyncIterable<Uint8Array>, meta: SnapshotMeta): Promise<void> {
    this.#isWhole = false
    this.#version = machineVersionOf(meta.configuration)
    try {
      await this.#machine.restore(source, { ...meta, version: this.#version })
    } catch (cause) {
      // Damage of the stored snapshot keeps its class, so that it is repaired.
      if (cause instanceof RaftMeshError) throw cause
      throw new WrongMachineError(`restore() of the state machine has failed for the snapshot at index ${meta.index} ` +
        `(${messageOf(cause)}). Nothing is lost. If a newer program has written that snapshot, start this node with it`,
      programCause(cause))
    }
    this.#isWhole = true
    this.#applied = this.#changed = meta.index
    this.#durable = await this.#ownIndex() ?? meta.index
    // If the machine's index has not risen, the restored state may not be on disk yet.
    this.#expected = this.#durable > this.#expected ? this.#durable : meta.index
    this.#note({ index: meta.index, ownIndex: this.#expected })
  }

  async #snapshotTaken (note: SnapshotNote): Promise<void> {
    this.#note(note)
    this.#durable = await this.#ownIndex() ?? Math.max(this.#durable, note.index)
  }

  #note (note: SnapshotNote): void {
    if (!this.#isClosed && this.#machine.appliedIndex !== undefined && note.ownIndex < note.index) this.init.notes?.write(note)
  }

  async #ownIndex (): Promise<number | undefined> {
    return this.#isClosed ? this.#durable : await this.#machine.appliedIndex?.()
  }
}
