import { commandSetOf, NEEDED_SETS } from '../base/command-set.js'
import { InvalidArgumentError, StoreCorruptError } from '../errors.js'
import { isSessionCommand, mayHideWrapper, noteJoined, ON_SKIPPED } from '../machine/exactly-once.js'
import { WrongMachineError } from '../machine/wrong-machine.js'
import { policyOf } from '../access/policy-edits.js'
import { withBuiltIn } from '../access/built-in-record.js'
import { encodePolicy } from '../access/policy.js'
import { isKvSnapshot } from '../backup/backup.js'
import { describeOtherKind } from '../formation/refusal.js'
import { decodeConfiguration, MAX_POLICY_LENGTH } from '../raft/configuration.js'
import { isKvCommand, storedEntries } from '../recovery/restore/stored-group.js'
import type { GroupStorage } from '../storage/index.js'
import type { Timer } from '../base/async/clock.js'
import type { StateMachine } from '../machine/types.js'
import type { Configuration } from '../raft/types.js'
import type { OwnMachineKind } from '../access/policy.js'
import type { NodeContext } from './context/node-context.js'

/** Time between two warnings about skipped commands, in ms. The first one comes sooner, when a replay has mostly ended. */
const WARNING = { firstMs: 250, nextMs: 60_000 }
const MIGRATION = 'To change that, copy the state into a new namespace: see docs/reference/state-machines.md'

/** @throws InvalidArgumentError if the group has a state machine of a program, and so cannot be served by the built-in one */
export function checkBuiltIn (namespace: string, configuration: Configuration): void {
  if ((policyOf(configuration).machine ?? 'built-in') !== 'built-in') throw new WrongMachineError(describeOtherKind(namespace, false))
}

/** Returns the policy with the record of the built-in machine, if a leader with that machine should add it. */
export function recordBuiltIn (configuration: Configuration): string | undefined {
  if (policyOf(configuration).machine !== undefined) return undefined
  const policy = withBuiltIn(configuration.policy)
  return policy.length <= MAX_POLICY_LENGTH ? policy : undefined
}

/**
 * Checks the data of a stored group without a record. Otherwise a node with the wrong machine would apply the log, and record its own kind
 * for good.
 *
 * @throws InvalidArgumentError if the data shows that the group has the other kind
 */
export async function checkStoredKind (storage: GroupStorage, isBuiltIn: boolean): Promise<void> {
  const { namespace, storedConfiguration } = storage
  if (storedConfiguration === undefined || policyOf(storedConfiguration).machine !== undefined) return
  const shown = await showsBuiltIn(storage).catch((error: unknown) => {
    // The group may not need the damaged part, and reports it otherwise.
    if (!(error instanceof StoreCorruptError)) throw error
  })
  if (shown === !isBuiltIn) throw new WrongMachineError(describeOtherKind(namespace, shown))
}

/** Returns undefined if the data does not show the kind. */
async function showsBuiltIn (storage: GroupStorage): Promise<boolean | undefined> {
  const [newest] = storage.snapshots()
  // Only the built-in machine has checkpoints.
  if (storage.base?.index !== newest?.meta.index) return true
  if (newest !== undefined) {
    for await (const piece of storage.openSnapshot(newest)) return isKvSnapshot(piece)
    return false
  }
  // A program's command may look like a built-in one. But its group has a record from command set 8 on, unless it comes from a backup.
  let wouldHaveRecord = false
  for await (const { kind, data } of storedEntries(storage, 1, Infinity)) {
    if (kind === 'command') {
      if (!isKvCommand(data)) return false
      return wouldHaveRecord ? true : undefined
    }
    if (kind !== 'config') continue
    const configuration = decodeConfiguration(data)
    wouldHaveRecord = commandSetOf(configuration) >= NEEDED_SETS.machineKind && policyOf(configuration).origin === undefined
  }
  return undefined
}

/**
 * Keeps a program's own state machine from running with `ExactlyOnce` in a group without it, or the other way round. Each of the two would
 * misread the commands and snapshots of the other. The group's policy records which it has.
 */
export class MachineKindGuard {
  readonly #kind: OwnMachineKind
  #isRecorded = false
  #configuration: Configuration | undefined
  #skipped = 0
  #timer: Timer | undefined

  constructor (private readonly namespace: string, machine: StateMachine, private readonly node: Pick<NodeContext, 'clock' | 'warn'>) {
    this.#kind = machine.isExactlyOnce === true ? 'exactly-once' : 'plain'
    if (ON_SKIPPED in machine) machine[ON_SKIPPED] = () => { this.#noteSkipped() }
    noteJoined(machine)
  }

  /** Undefined if the machine may be wrapped, but does not say so. Its sessions must go on working. */
  get kind (): OwnMachineKind | undefined { return this.#kind === 'plain' && mayHideWrapper() ? undefined : this.#kind }

  /** @throws InvalidArgumentError if the group would drop the command. A due record counts, because a new group lacks it at first */
  checkCommand (command: Uint8Array): void {
    if (this.#kind === 'plain' || isSessionCommand(command) || this.#configuration === undefined) return
    if (!this.#isRecorded && this.record(this.#configuration) === undefined) return
    throw new InvalidArgumentError(`The state machine of ${this.namespace} is wrapped in ExactlyOnce, which runs only the commands of ` +
      'sessions: send this one through openCommandSession')
  }

  /** @throws InvalidArgumentError if the group has the other kind */
  readonly check = (configuration: Configuration): void => {
    const { machine } = policyOf(configuration)
    this.#configuration = configuration
    this.#isRecorded = machine !== undefined
    if (machine === undefined || machine === this.#kind) return
    if (machine === 'built-in') throw new WrongMachineError(describeOtherKind(this.namespace, true))
    const [group, own, remedy] = machine === 'plain' ? ['not wrapped', 'is', 'without'] : ['wrapped', 'is not', 'with']
    throw new WrongMachineError(`The state machine of ${this.namespace} is ${group} in ExactlyOnce, and that of this node ${own}. ` +
      `Nothing is lost: start this node ${remedy} the wrapper. ${MIGRATION}`)
  }

  /**
   * Returns the policy with the record, if this member should add that as the leader. After skipped commands it does not, because the
   * record would refuse the rollback that brings them back.
   */
  readonly record = (configuration: Configuration): string | undefined => {
    const policy = policyOf(configuration)
    const isDue = policy.machine === undefined && this.#skipped === 0
    return isDue ? encodePolicy({ ...policy, machine: this.#kind }) : undefined
  }

  close (): void {
    this.#timer?.cancel()
    if (this.#timer !== undefined) this.#warn()
  }

  /** With the record, such a command is its sender's mistake, and the result says so. */
  #noteSkipped (): void {
    if (this.#isRecorded) return
    const pauseMs = this.#skipped++ === 0 ? WARNING.firstMs : WARNING.nextMs
    this.#timer ??= this.node.clock.setTimer(pauseMs, () => { this.#warn() })
  }

  #warn (): void {
    this.#timer = undefined
    this.node.warn(`ExactlyOnce has skipped ${this.#skipped} commands of ${this.namespace} that no session has sent. If its state ` +
      'machine ran without the wrapper before, this node now has a wrong state. Stop the deploy, and start the node without the wrapper ' +
      `before its next snapshot makes the loss final. ${MIGRATION}`, 'skipped')
  }
}
