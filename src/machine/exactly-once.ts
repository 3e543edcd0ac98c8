import { createHash } from 'node:crypto'
import { InvalidArgumentError } from '../errors.js'
import { checkOptions } from '../base/arguments.js'
import { copyOf } from '../base/bytes.js'
import { isBytes } from '../base/realms.js'
import { CodecError, Reader, Writer } from '../base/codec.js'
import { countsAsBytes, NOT_BYTES } from './machine-bytes.js'
import { startReading } from './start-reading.js'
import { StreamReader } from './stream-reader.js'
import type { Command, SnapshotContext, StateMachine } from './types.js'
import type { SnapshotMeta } from '../raft/types.js'

export interface ExactlyOnceOptions {
  /**
   * Number of sessions to keep. Beyond it, a new session replaces the one that was silent for longest. Must be the same on all members.
   * Default 10,000.
   */
  sessions?: number | undefined
  /** Number of results to keep for a session: those that it has not confirmed yet. Must be the same on all members. Default 256. */
  answers?: number | undefined
}

const OPEN = 1
const RUN = 2

const DONE = 0
const EXPIRED = 1
const FULL = 2
const FORGOTTEN = 3
const MALFORMED = 4
const OPENED = 5

export const ON_SKIPPED = Symbol('on skipped')
export const ON_RESULT = Symbol('on result')

/** The wrappers that were never passed to `join`. */
const unjoined = { wrappers: new WeakSet<StateMachine>(), count: 0 }

const wrapped = new WeakMap<StateMachine, StateMachine>()

/** Returns the machine inside an `ExactlyOnce`, and any other machine as it is. */
export const unwrap = (machine: StateMachine): StateMachine => wrapped.get(machine) ?? machine

export function noteJoined (machine: StateMachine): void { if (unjoined.wrappers.delete(machine)) unjoined.count-- }

/** Returns whether a machine of this process may pass its commands on to an `ExactlyOnce` without saying so. */
export const mayHideWrapper = (): boolean => unjoined.count > 0

/** Length of a session's secret: random bytes that its holder makes. */
export const SECRET_BYTES = 16

/** Result of a session's command. `refused`: the command was not run and never will be. */
export type OnceAnswer =
  | { readonly ok: true, readonly result: Uint8Array }
  | { readonly ok: false, readonly refused: 'expired' | 'full' | 'forgotten' | 'malformed' }

const REFUSALS = { [EXPIRED]: 'expired', [FULL]: 'full', [FORGOTTEN]: 'forgotten', [MALFORMED]: 'malformed' } as const

/**
 * A command of a session. A session's id is the log index that opened it, which anybody can guess. `secret` proves that the command is from
 * the session's holder.
 */
interface SessionCommand {
  readonly session: number
  readonly secret: Uint8Array
  readonly sequence: number
  /** The holder has all results below this sequence. They need not be kept any more. */
  readonly acknowledged: number
  readonly command: Uint8Array
}

/** Returns the command that opens a session. */
export const encodeOpen = (secret: Uint8Array): Uint8Array => new Writer().u8(OPEN).raw(secret).finish()

/**
 * Returns the result of {@link encodeOpen}. It contains the secret, because a machine of another kind might accept the command, but would
 * not return that.
 */
export const encodeOpened = (secret: Uint8Array): Uint8Array => new Writer().u8(OPENED).raw(secret).finish()

/** Returns a command of a session. */
export function encodeOnce ({ session, secret, sequence, acknowledged, command }: SessionCommand): Uint8Array {
  return new Writer().u8(RUN).u64(session).raw(secret).u64(sequence).u64(acknowledged).raw(command).finish()
}

/** Returns whether a command has the form of {@link encodeOpen} or {@link encodeOnce}. */
export function isSessionCommand ({ 0: kind, length }: Uint8Array): boolean {
  return kind === OPEN ? length === 1 + SECRET_BYTES : kind === RUN && length >= 1 + SECRET_BYTES + 3 * 8
}

/** Returns the decoded result of {@link encodeOnce}, or undefined if it comes from a machine of another kind. */
export function decodeOnceAnswer (bytes: Uint8Array): OnceAnswer | undefined {
  // A copy, because the machine in this process may keep these bytes, and the caller may write into its result.
  if (bytes[0] === DONE) return { ok: true, result: new Uint8Array(bytes.subarray(1)) }
  const refused = bytes.length === 1 ? REFUSALS[bytes[0] as keyof typeof REFUSALS] : undefined
  return refused === undefined ? undefined : { ok: false, refused }
}

interface Session { readonly secret: Uint8Array, floor: number, bytes: number, readonly answers: Map<number, Uint8Array> }

/** The kept results whose content is lost. Callers get `LOST` for them. */
const lost = new WeakSet<Uint8Array>()
const LOST = new Writer().u8(DONE).raw(NOT_BYTES).finish()

function toAnswer (result: Uint8Array): Uint8Array {
  if (countsAsBytes(result)) return new Writer().u8(DONE).raw(isBytes(result) ? result : copyOf(result)).finish()
  // Older versions keep bytes for these values, and members compare the digests of what they keep.
  if (typeof result !== 'number' && result.length === undefined) return LOST
  const answer = new Writer().u8(DONE).raw(result).finish()
  lost.add(answer)
  return answer
}

/** Maximum bytes of a session's results. Beyond it, only the session's oldest unconfirmed command is run. */
const MAX_ANSWER_BYTES = 1 << 20

/**
 * Wraps a state machine, so that each command runs only once, however often it is sent (Ongaro §6.3).
 *
 * Each command has a session and a sequence number. The result of a command is kept until the session confirms that it has arrived.
 * Sessions and results are part of the state and of its snapshots. A command of a session that is not kept any more is refused, and never
 * run a second time.
 *
 * A command without the session's secret is refused, too. Otherwise anybody who may send commands could send a session's next command
 * before its holder does. The holder would then get that result for a command that was never run. The secret is not hidden from members,
 * because they have the log.
 *
 * Pass this object to `join` instead of the machine, and send commands with `openCommandSession`. The machine must not have durable state
 * of its own (`appliedIndex`), because that state and the sessions would not reach the disk together.
 *
 * Memory grows with the number of sessions and unconfirmed results, up to the limits in `options`.
 */
export class ExactlyOnce implements StateMachine {
  readonly isExactlyOnce?: boolean | undefined = true;
  /** Called for each command that has not the form of a session's. */
  [ON_SKIPPED]?: (() => void) | undefined = undefined;
  /** Called with each result of the machine, before it is converted. */
  [ON_RESULT]?: ((result?: unknown) => void) | undefined = undefined
  /** Sessions by id. The one that was silent for longest is first. */
  readonly #sessions = new Map<number, Session>()
  readonly #machine: StateMachine
  readonly #limits: Required<ExactlyOnceOptions>
  /** Undefined if the machine has no `reset`. Its host takes that as a sign that a removed member cannot return with this machine. */
  readonly reset?: (() => Promise<void>) | undefined
  /** Covers the sessions, too. Undefined if the machine has no `digest`. */
  readonly digest?: (() => Promise<Uint8Array>) | undefined

  constructor (machine: StateMachine, options: ExactlyOnceOptions = {}) {
    checkOptions(options, ['sessions', 'answers'], 'the options of ExactlyOnce')
    const { sessions = 10_000, answers = 256 } = options
    if (machine.appliedIndex !== undefined) {
      throw new TypeError(
        'ExactlyOnce needs a machine without durable state of its own (appliedIndex): ' +
        'after a crash, that state would not match the sessions')
    }
    for (const [name, value] of Object.entries({ sessions, answers })) {
      if (!Number.isSafeInteger(value) || value < 1) {
        throw new InvalidArgumentError(`${name} must be an integer of 1 or more, got ${String(value)}`)
      }
    }
    this.#machine = machine
    unjoined.wrappers.add(this)
    unjoined.count++
    wrapped.set(this, machine)
    this.#limits = { sessions, answers }
    if (machine.reset !== undefined) {
      this.reset = async () => {
        await machine.reset?.()
        this.#sessions.clear()
      }
    }
    if (machine.digest !== undefined) {
      this.digest = async () => {
        const hash = createHash('sha256').update(await machine.digest?.() ?? '')
        for (const [id, session] of this.#sessions) hash.update(writeSession(id, session))
        return new Uint8Array(hash.digest())
      }
    }
  }

  async apply (commands: readonly Command[]): Promise<Uint8Array[]> {
    const results: Uint8Array[] = []
    // Copies, because sessions keep their results.
    for (const command of commands) {
      const result = await this.#applyCommand(command)
      if (result[0] === MALFORMED) this[ON_SKIPPED]?.()
      results.push(copyOf(lost.has(result) ? LOST : result))
    }
    return results
  }

  snapshot (context?: SnapshotContext): AsyncIterable<Uint8Array> {
    const count = new Writer().u32(this.#sessions.size).finish()
    const sessions = [...this.#sessions].map(([id, session]) => writeSession(id, session))
    const pieces = startReading(this.#machine.snapshot(...context === undefined ? [] : [context]))
    return (async function * () {
      try {
        // The first piece lets commands go on. So yield it only after the wrapped machine has copied its state.
        await pieces.begun
        yield count
        for (const session of sessions) yield new Writer().bytes(session).finish()
        yield * pieces
      } finally {
        await pieces.return?.()
      }
    })()
  }

  async restore (source: AsyncIterable<Uint8Array>, meta: SnapshotMeta): Promise<void> {
    const input = new StreamReader(source, () => new CodecError('the snapshot ends before its list of sessions does'))
    const sessions: Array<[number, Session]> = []
    for (let left = new Reader(await input.take(4)).u32(); left > 0; left--) {
      sessions.push(readSession(await input.take(new Reader(await input.take(4)).u32())))
    }
    await this.#machine.restore(input.rest(), meta)
    this.#sessions.clear()
    for (const [id, session] of sessions) this.#sessions.set(id, session)
  }

  async close (): Promise<void> { await this.#machine.close?.() }

  async #applyCommand (command: Command): Promise<Uint8Array> {
    const input = new Reader(command.data)
    try {
      const kind = input.u8()
      if (kind === OPEN && input.left === SECRET_BYTES) return this.#open(command.index, input.raw(SECRET_BYTES))
      if (kind !== RUN) return Uint8Array.of(MALFORMED)
      const [session, secret, sequence, acknowledged] = [input.u64(), input.raw(SECRET_BYTES), input.u64(), input.u64()]
      // A command that confirms its own result, or later ones, would block commands that its session has not sent yet.
      if (acknowledged > sequence) return Uint8Array.of(MALFORMED)
      return await this.#run(command, { session, secret, sequence, acknowledged, command: input.raw(input.left) })
    } catch (error) {
      if (error instanceof CodecError) return Uint8Array.of(MALFORMED)
      throw error
    }
  }

  #open (id: number, secret: Uint8Array): Uint8Array {
    if (this.#sessions.size >= this.#limits.sessions) {
      const [silent] = this.#sessions.keys()
      this.#sessions.delete(silent)
    }
    this.#sessions.set(id, { secret: new Uint8Array(secret), floor: 0, bytes: 0, answers: new Map() })
    return encodeOpened(secret)
  }

  async #run (command: Command, { session: id, secret, sequence, acknowledged, command: data }: SessionCommand): Promise<Uint8Array> {
    const session = this.#sessions.get(id)
    if (session === undefined || Buffer.compare(session.secret, secret) !== 0) return Uint8Array.of(EXPIRED)
    this.#sessions.delete(id)
    this.#sessions.set(id, session)
    const known = session.answers.get(sequence)
    if (known !== undefined) return known
    if (sequence < session.floor) return Uint8Array.of(FORGOTTEN)
    session.floor = Math.max(session.floor, acknowledged)
    for (const [old, answer] of session.answers) {
      if (old >= session.floor) continue
      session.answers.delete(old)
      session.bytes -= answer.length
    }
    // The oldest unconfirmed command is always run. The later ones can only be confirmed after it.
    if (sequence > session.floor && (session.answers.size >= this.#limits.answers || session.bytes >= MAX_ANSWER_BYTES)) {
      return Uint8Array.of(FULL)
    }
    const [result] = await this.#machine.apply([{ ...command, data }])
    this[ON_RESULT]?.(result)
    const answer = toAnswer(result)
    session.answers.set(sequence, answer)
    session.bytes += answer.length
    return answer
  }
}

function writeSession (id: number, { secret, floor, answers }: Session): Uint8Array {
  const out = new Writer().u64(id).raw(secret).u64(floor).u32(answers.size)
  for (const [sequence, answer] of answers) out.u64(sequence).bytes(answer)
  return out.finish()
}

function readSession (body: Uint8Array): [number, Session] {
  const input = new Reader(body)
  const id = input.u64()
  const secret = new Uint8Array(input.raw(SECRET_BYTES))
  const session = { secret, floor: input.u64(), bytes: 0, answers: new Map<number, Uint8Array>() }
  for (let kept = input.u32(); kept > 0; kept--) {
    const [sequence, answer] = [input.u64(), copyOf(input.bytes())]
    session.answers.set(sequence, answer)
    session.bytes += answer.length
  }
  input.end()
  return [id, session]
}
