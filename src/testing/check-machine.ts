import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { inspect, isDeepStrictEqual, types } from 'node:util'
import { checkNumber, checkOptions, describe } from '../base/arguments.js'
import { InvalidArgumentError, messageOf } from '../errors.js'
import { resolveJoinOptions } from '../api/options.js'
import { MachineRun } from './machine-run.js'
import type { Step } from './machine-run.js'
import type { StateMachine } from '../machine/types.js'

/** A command for {@link checkMachine}. A string counts as UTF-8. `version` is the group's version from this command on. */
export type TestCommand = Uint8Array | string | { readonly data: Uint8Array | string, readonly version: number }

/** Options of {@link checkMachine}. */
export interface CheckMachineOptions<Machine extends StateMachine = StateMachine> {
  /** The commands to apply, in order. Include every kind, and some that the machine refuses. */
  commands: readonly TestCommand[]
  /**
   * Returns the state of a machine, as a value for `structuredClone` or a promise of one. By default, states are compared by their
   * `digest`, and without that method by the bytes of their snapshots.
   */
  state?: ((machine: Machine) => unknown) | undefined
}

/** Maximum number of parts into which snapshots and restarts cut the commands. Each cut applies all commands several times. */
const MAX_PARTS = 12

const RULES = {
  works: 'No method may throw, and apply must return a refusal as a result',
  deterministic: 'apply must be deterministic: use only the state and the command, with command.time as the clock',
  whole: 'snapshot must contain the whole state, and restore must read it from pieces of any size',
  moment: 'snapshot must not see later commands: copy what can change before the first piece',
  replaces: 'restore must replace the whole state, and keep nothing of the old one',
  index: 'appliedIndex must match the stored state: write command.index in apply, and meta.index in restore, together with that state',
  resets: 'reset must return to the state before the first command, with an appliedIndex of 0',
  erases: 'reset must erase the stored state too, so that a restart finds the state before the first command'
}

interface Cut { readonly state: unknown, readonly snapshot: Uint8Array }
type Play<Machine extends StateMachine> = (run: MachineRun<Machine>) => Promise<void>

/**
 * Checks a state machine without a network: it must be deterministic, its snapshots must hold one moment, `restore` and `reset` must
 * replace the whole state, and `appliedIndex` must match what a restart finds.
 *
 * `factory` returns a new machine at each call. A machine that stores its state must do so in `directory`, which is empty unless the check
 * restarts that machine. All machines are closed, and their directories are deleted.
 *
 * @throws InvalidArgumentError for a wrong option; an Error that names the first finding and the rule that it breaks
 *
 * @example
 *
 * ```ts
 * await checkMachine(() => new Votes(), { commands: ['tea', 'coffee', 'tea'] })
 * ```
 */
export async function checkMachine<Machine extends StateMachine> (
  factory: (directory: string) => Machine | Promise<Machine>, options: CheckMachineOptions<Machine>
): Promise<void> {
  if (typeof factory !== 'function') {
    throw new InvalidArgumentError(`checkMachine needs a function such as () => new Ledger(), got ${describe(factory)}`)
  }
  checkOptions(options, ['commands', 'state'], 'the options of checkMachine')
  const steps = stepsOf(options?.commands)
  const { state } = options
  if (state !== undefined && typeof state !== 'function') throw new InvalidArgumentError(`state must be a function, got ${describe(state)}`)
  const root = await mkdtemp(join(tmpdir(), 'raftmesh-test-'))
  try {
    await new MachineCheck(factory, steps, state, root).run()
  } finally {
    await rm(root, { recursive: true, force: true })
  }
}

function stepsOf (commands: readonly TestCommand[]): Step[] {
  if (!Array.isArray(commands) || commands.length === 0) {
    throw new InvalidArgumentError(`commands must be an array with at least one command, got ${describe(commands)}`)
  }
  const given = commands.map((command: TestCommand): { data?: unknown, version?: number } => {
    return typeof command === 'string' || types.isUint8Array(command) ? { data: command } : { ...command }
  })
  const hasVersions = given.some(({ version }) => version !== undefined)
  let current = 0
  return given.map(({ data, version }, i) => {
    if (typeof data !== 'string' && !types.isUint8Array(data)) {
      throw new InvalidArgumentError(`commands[${i}] must be a Uint8Array, a string or { data, version }, got ${describe(commands[i])}`)
    }
    current = checkNumber(version, current, `commands[${i}].version`, { min: current, max: Number.MAX_SAFE_INTEGER, integer: true })
    return { data: Buffer.from(data), version: hasVersions ? current : undefined }
  })
}

/** Records what a first machine does, and compares it with machines that reach the same indexes in other ways. */
class MachineCheck<Machine extends StateMachine> {
  readonly #machines = new WeakSet<Machine>()
  readonly #results: Uint8Array[] = []
  /** The first machine at each cut, by the number of commands before it. */
  readonly #cuts = new Map<number, Cut>()
  #hasReset = false

  constructor (
    private readonly factory: (directory: string) => Machine | Promise<Machine>,
    private readonly steps: readonly Step[],
    private readonly state: CheckMachineOptions<Machine>['state'],
    private readonly root: string
  ) {}

  async run (): Promise<void> {
    const all = this.steps.length
    await this.#record()
    // Lets the clock advance, for a machine that reads it. A timer would never fire under fake timers.
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 2)
    await this.#scene('in a second run', RULES.deterministic, async run => {
      for (const count of this.#cuts.keys()) await this.#expect(run, count)
    })
    await this.#scene('with all commands in one call', RULES.deterministic, async run => { await this.#expect(run, all) })
    for (const year of [2000, 2100]) {
      await this.#scene(`with a clock in the year ${year}`, RULES.deterministic, async run => {
        run.dateMs = Date.UTC(year, 0)
        await this.#expect(run, all)
      })
    }
    // The empty state comes last. With it, a field that snapshots lack would look like a fault of `restore`.
    const [empty, ...others] = this.#cuts
    for (const [count, { snapshot }] of [...others, empty]) {
      await this.#scene('when it applies commands', RULES.deterministic, async run => { await this.#expect(run, count) }, count)
      await this.#checkSnapshot(snapshot, count)
    }
    if (this.#hasReset) await this.#checkReset()
  }

  async #checkReset (): Promise<void> {
    const all = this.steps.length
    const startsEmpty: Play<Machine> = async run => {
      checkIndex(await run.open(), 0, 0)
      await this.#expect(run, 0)
    }
    const resetsAfter = (before: Play<Machine>): Play<Machine> => async run => {
      await before(run)
      await run.machine.reset?.()
      await startsEmpty(run)
    }
    const { snapshot } = this.#cuts.get(all) as Cut
    const applies: Play<Machine> = async run => { await run.advance(all) }
    const restores: Play<Machine> = async run => { await run.restore(snapshot, all) }
    const opens: Play<Machine> = async run => { await run.open() }
    const startsOver: Play<Machine> = async run => {
      await startsEmpty(run)
      await this.#expect(run, all)
    }
    await this.#scene('after reset', RULES.resets, async run => {
      await resetsAfter(applies)(run)
      await this.#expect(run, all)
    })
    // A machine may write a file only in `restore`, or only in `close`. The reset must erase each of them.
    for (const fills of [applies, restores]) {
      for (const plays of [[resetsAfter(fills), startsOver], [fills, resetsAfter(opens), startsOver]]) {
        const directory = await mkdtemp(join(this.root, 'machine-'))
        for (const play of plays) await this.#withMachine(directory, 'when it is reset and restarts', RULES.erases, play)
        await rm(directory, { recursive: true, force: true })
      }
    }
  }

  async #record (): Promise<void> {
    const all = this.steps.length
    await this.#scene('in its first run', RULES.works, async run => {
      this.#hasReset = run.machine.reset !== undefined
      for (let count = 0; count <= all; count++) {
        this.#results.push(...await run.advance(count))
        const endsVersion = count === all || this.steps[count].version !== this.steps[count - 1]?.version
        if (count % Math.ceil(all / MAX_PARTS) !== 0 && !endsVersion) continue
        this.#cuts.set(count, { state: await this.#stateOf(run), snapshot: await run.snapshot() })
      }
    })
    const [first, ...later] = this.#cuts.values()
    if (later.every(({ state }) => isDeepStrictEqual(state, first.state))) {
      throw new Error('The state machine shows no change of its state. Pass commands that change it, and cover it in snapshot and digest')
    }
  }

  async #checkSnapshot (snapshot: Uint8Array, count: number): Promise<void> {
    const all = this.steps.length
    const name = `the snapshot from ${placeOf(count)}`
    const restores = (bytes: Uint8Array, before = 0) => async (run: MachineRun<Machine>): Promise<void> => {
      await run.advance(before)
      await run.restore(bytes, count)
      await this.#expect(run, count)
      await this.#expect(run, all)
    }
    await this.#scene(`when it restores ${name}`, RULES.whole, restores(snapshot))
    await this.#scene(`when it restores ${name}`, RULES.whole, async run => { await run.restore(snapshot, count) }, count)

    let late = snapshot
    await this.#scene(`when commands are applied during ${name}`, RULES.moment, async run => {
      await run.advance(count)
      late = await run.snapshot(async () => { await run.advance(all) })
      await this.#expect(run, all)
    })
    await this.#scene(`when commands are applied during ${name}`, RULES.moment, restores(late))

    // Restoring over a later state finds leftovers even if no command deletes data. That state must have the same version.
    const previous = Math.max(0, count - 1)
    const later = this.steps.findLastIndex(({ version }) => version === this.steps[previous].version) + 1
    for (const before of [previous, later]) {
      await this.#scene(`when it restores ${name} over another state`, RULES.replaces, restores(snapshot, before))
    }
  }

  /** Runs `play` on a machine with an empty directory. With `restartAt`, it then restarts the machine, which has that many commands. */
  async #scene (when: string, rule: string, play: (run: MachineRun<Machine>) => Promise<void>, restartAt?: number): Promise<void> {
    const directory = await mkdtemp(join(this.root, 'machine-'))
    let [promised, last] = [0, 0]
    await this.#withMachine(directory, when, rule, async run => {
      await play(run)
      promised = await run.machine.appliedIndex?.() ?? 0
      last = run.adapter.changedIndex
    })
    if (restartAt !== undefined) {
      await this.#withMachine(directory, `${when} and restarts`, RULES.index, async run => {
        checkIndex(await run.open(), promised, last)
        await this.#expect(run, restartAt)
        await this.#expect(run, this.steps.length)
      })
    }
    await rm(directory, { recursive: true, force: true })
  }

  async #withMachine (directory: string, when: string, rule: string, play: (run: MachineRun<Machine>) => Promise<void>): Promise<void> {
    const machine = await this.factory(directory)
    if (machine === undefined || this.#machines.has(machine)) {
      throw new InvalidArgumentError('The function for checkMachine must return a new machine at each call, as in () => new Ledger()')
    }
    resolveJoinOptions({ machine })
    this.#machines.add(machine)
    const run = new MachineRun(machine, this.steps)
    try {
      if (machine.isExactlyOnce === true) throw new InvalidArgumentError('Pass your machine to checkMachine without ExactlyOnce')
      await play(run).catch((cause: unknown) => {
        throw new Error(`The state machine fails ${when}: ${messageOf(cause)}. ${rule}`, { cause })
      })
    } finally {
      await run.adapter.close()
    }
  }

  /** Advances to a cut, and throws unless the results and the state are those of the first machine. */
  async #expect (run: MachineRun<Machine>, count: number): Promise<void> {
    const results = await run.advance(count)
    for (const [i, result] of results.entries()) {
      const position = count - results.length + i
      const first = this.#results[position]
      if (Buffer.compare(result, first) !== 0) throw new Error(`commands[${position}] returns ${show(result)}, and not ${show(first)}`)
    }
    const [state, first] = [await this.#stateOf(run), this.#cuts.get(count)?.state]
    if (isDeepStrictEqual(state, first)) return
    const difference = `${placeOf(count)} is ${show(state)}, and not ${show(first)}`
    if (this.state !== undefined) throw new Error(`its state ${difference}`)
    if (run.machine.digest !== undefined) throw new Error(`it has another digest ${placeOf(count)}`)
    throw new Error(`its snapshot ${difference} (if equal states may have different snapshots, add a digest or pass the option "state")`)
  }

  async #stateOf (run: MachineRun<Machine>): Promise<unknown> {
    const digest = await run.adapter.digest()
    // oxlint-disable-next-line eslint-js/no-restricted-syntax -- The copy is compared only with other copies, which have its realm.
    return this.state === undefined ? digest ?? await run.snapshot() : { state: structuredClone(await this.state(run.machine)), digest }
  }
}

/** The stored state may lag behind, but not behind an index that the machine has reported, because the log is compacted up to that. */
function checkIndex (index: number, promised: number, last: number): void {
  if (!Number.isInteger(index) || index < 0 || index > last) {
    throw new Error(`appliedIndex returns ${inspect(index)}, and not an index from 0 to ${last}`)
  }
  if (index < promised) throw new Error(`appliedIndex has fallen from ${promised} to ${index}`)
}

const placeOf = (count: number): string => count === 0 ? 'before the first command' : `after commands[${count - 1}]`

function show (value: unknown): string {
  const readable = types.isUint8Array(value) ? Buffer.from(value).toString() : value
  return inspect(readable, { depth: 4, maxStringLength: 200, maxArrayLength: 20, breakLength: Infinity })
}
