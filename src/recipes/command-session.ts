import { randomBytes } from 'node:crypto'
import { afterTries, retry } from '../base/async/backoff.js'
import { systemClock } from '../base/async/clock.js'
import { isBytes } from '../base/realms.js'
import { BusyError, InvalidArgumentError, messageOf, SessionExpiredError, UnknownOutcomeError } from '../errors.js'
import { checkOptions, checkWait } from '../base/arguments.js'
import { equalBytes } from '../base/bytes.js'
import { decodeOnceAnswer, encodeOnce, encodeOpen, encodeOpened, SECRET_BYTES } from '../machine/exactly-once.js'
import { checkApplied } from '../machine/machine-bytes.js'
import { isTransient } from '../base/failures.js'
import type { Failures } from '../base/async/backoff.js'
import type { Clock } from '../base/async/clock.js'
import type { RaftMeshError } from '../errors.js'
import type { OnceAnswer } from '../machine/exactly-once.js'
import type { AbortOptions } from '../base/async/signals.js'
import type { Duration } from '../base/values.js'

const RETRY = { minMs: 10, maxMs: 500 }
const OPEN_TRIES = 5

/** A `Cluster` or `Client` of a namespace whose machine is an `ExactlyOnce`. */
export interface CommandTarget { apply: (command: Uint8Array, options?: AbortOptions) => Promise<{ index: number, result: Uint8Array }> }

export interface SessionCommandOptions extends AbortOptions {
  /** ms for which a command is sent again while nobody knows whether it was run. Default 30,000. */
  timeout?: Duration | undefined
  /** Version of the state machine that the command needs. Until the group has it, the call throws MembershipError. Default 0. */
  needsVersion?: number | undefined
}

type SendOptions = Omit<SessionCommandOptions, 'timeout'>

/**
 * Commands of one session, each run exactly once: where an answer was lost, the same command is sent again, and answered from what the
 * group remembers.
 */
export class CommandSession {
  /** Log index at which the session was opened. */
  readonly id: number
  readonly #group: CommandTarget
  readonly #secret: Uint8Array
  readonly #clock: Clock
  /** Sequence numbers of the pending commands, in ascending order. */
  readonly #underWay = new Set<number>()
  #next = 1

  /** @internal */
  constructor (group: CommandTarget, id: number, secret: Uint8Array, clock: Clock) {
    this.id = id
    this.#group = group
    this.#secret = secret
    this.#clock = clock
  }

  /**
   * Runs a command and returns the state machine's result, which belongs to the caller.
   *
   * @throws SessionExpiredError if the group has forgotten the session, UnknownOutcomeError after `timeout`, BusyError if too many commands
   * are pending, and the errors of the group's `apply`
   */
  async apply (command: Uint8Array, options: SessionCommandOptions = {}): Promise<Uint8Array> {
    checkOptions(options, ['timeout', 'signal', 'needsVersion'], 'the options of apply')
    const { timeout: given = 30_000, ...sending } = options
    const timeout = checkWait(given, 'timeout')
    if (!isBytes(command)) throw new InvalidArgumentError(`A command must be a Uint8Array, got ${typeof command}`)
    // A copy, because a retry must send the same bytes even if the caller reuses its buffer.
    const own = new Uint8Array(command)
    const sequence = this.#next++
    this.#underWay.add(sequence)
    try {
      const result = await this.#untilAnswered(sequence, own, this.#clock.now() + timeout, sending)
      checkApplied(result)
      return result
    } finally {
      // This also applies to commands that were given up. The next command acknowledges them, and then the group refuses delayed copies.
      this.#underWay.delete(sequence)
    }
  }

  async #untilAnswered (sequence: number, command: Uint8Array, until: number, options: SendOptions): Promise<Uint8Array> {
    const givenUp = ({ last }: Failures): Error => unanswered(this.id, last)
    return await retry(async ({ doubt }) => await this.#send(sequence, command, doubt !== undefined, options), {
      clock: this.#clock, signal: options.signal, backoff: RETRY, abortError: givenUp, deadline: { at: until, error: givenUp },
      check: (error, { doubt }) => {
        // The refusal `full` is also retried if an earlier copy may still be executed.
        if (doubt === undefined || error instanceof SessionExpiredError || error instanceof ForeignMachineError) throw error
        // A member that has failed for good rejects at once. Retrying would keep this process busy without a pause.
        if (!isTransient(error)) throw unanswered(this.id, error)
      }
    })
  }

  async #send (sequence: number, command: Uint8Array, doubtful: boolean, options: SendOptions): Promise<Uint8Array> {
    const [acknowledged = sequence] = this.#underWay
    const request = encodeOnce({ session: this.id, secret: this.#secret, sequence, acknowledged, command })
    const { result } = await this.#group.apply(request, options)
    const answer = decodeOnceAnswer(result)
    if (answer === undefined) {
      throw new ForeignMachineError(
        `A command of session ${this.id} reached a state machine that is not an ExactlyOnce, and may have been executed: ` +
        'pass an ExactlyOnce to join, on all members'
      )
    }
    if (!answer.ok) throw this.#refusal(answer.refused, doubtful)
    return answer.result
  }

  #refusal (refused: Exclude<OnceAnswer, { ok: true }>['refused'], doubtful: boolean): RaftMeshError {
    switch (refused) {
      case 'expired':
        return new SessionExpiredError(`The group has forgotten session ${this.id}: open another`, doubtful ? 'unknown' : 'refused')
      case 'full': return new BusyError(`Session ${this.id} has too many pending commands: wait for some of them`)
      case 'forgotten':
      case 'malformed': return new InvalidArgumentError(
        `The group refused a command of session ${this.id} (${refused}): check that its members run the same version of raftmesh`
      )
    }
  }
}

/** The command may have run in a machine that does not detect repetitions, so it must not be sent again. */
class ForeignMachineError extends UnknownOutcomeError { static override readonly name: string = 'UnknownOutcomeError' }

function unanswered (id: number, cause: unknown): UnknownOutcomeError {
  if (cause instanceof UnknownOutcomeError) return cause
  return new UnknownOutcomeError(`A command of session ${id} got no response, and may have been executed (${messageOf(cause)})`, { cause })
}

/**
 * Opens a session of commands for a namespace whose state machine is an `ExactlyOnce`. It needs no closing: the group forgets
 * the session that was silent for longest when a new one needs its slot.
 */
export function openCommandSession (group: CommandTarget, options?: AbortOptions): Promise<CommandSession>
/** @internal */
export function openCommandSession (group: CommandTarget, options: AbortOptions & { clock?: Clock }): Promise<CommandSession>
export async function openCommandSession (
  group: CommandTarget, { signal, clock = systemClock }: AbortOptions & { clock?: Clock } = {}
): Promise<CommandSession> {
  // A machine without the wrapper would get the opening command, and might throw on all members.
  if (isHandle(group) && (await group.stats({ signal }))?.machineKind === 'plain') throw notWrapped()
  const secret = new Uint8Array(randomBytes(SECRET_BYTES))
  const beganAt = clock.now()
  const { index, result } = await retry(async () => await group.apply(encodeOpen(secret), { signal }), {
    clock, signal, backoff: RETRY,
    check: (error, { count }) => {
      if (error instanceof UnknownOutcomeError && count < OPEN_TRIES) return
      throw signal?.aborted === true ? error : afterTries(error, count, clock.now() - beganAt)
    }
  })
  if (!equalBytes(result, encodeOpened(secret))) throw notWrapped()
  return new CommandSession(group, index, secret, clock)
}

/** A member or a client. */
interface Handle extends CommandTarget { stats: (options: AbortOptions) => Promise<{ machineKind?: string } | undefined> }

const isHandle = (group: CommandTarget): group is Handle => 'namespace' in group && 'stats' in group && typeof group.stats === 'function'

function notWrapped (): Error {
  return new InvalidArgumentError('The state machine of this namespace is not an ExactlyOnce, so it has no sessions: use apply. ' +
    'A new namespace can get that wrapper, on all members')
}
