import { concat } from 'uint8arrays/concat'
import { WrongMachineError } from '../machine/wrong-machine.js'
import { encodeConfiguration, makeConfiguration } from '../raft/configuration.js'
import { MachineAdapter } from '../machine/machine-adapter.js'
import type { Configuration, Entry } from '../raft/types.js'
import type { StateMachine } from '../machine/types.js'

const FIRST_TIME = Date.UTC(2030, 0)
/** Bytes at the start of a snapshot that `restore` gets one by one, which splits lines. Characters are split everywhere. */
const SINGLE_BYTES = 256

/** A command, and the group's version at its index. No command has a version if the machine has none. */
export interface Step { readonly data: Uint8Array, readonly version: number | undefined }

/** Returns the log index after `count` commands. Each lies between two configurations, which give its version and leave gaps. */
const indexAfter = (count: number): number => 3 * count + 1

const timeAt = (index: number): number => FIRST_TIME + index * 500

/** Takes one machine through a made-up log. It uses the adapter of real members, so the same contract holds. */
export class MachineRun<Machine extends StateMachine> {
  readonly adapter: MachineAdapter
  /** The time that `Date` shows to `apply` until its first `await`. Default: the true one. */
  dateMs: number | undefined
  #fault: string | undefined

  constructor (readonly machine: Machine, private readonly steps: readonly Step[]) {
    this.adapter = new MachineAdapter(machine, { hasVersions: steps[0].version !== undefined, warn: fault => { this.#fault ??= fault } })
  }

  /** Goes on from the machine's stored state. Returns its index. */
  async open (): Promise<number> {
    const index = await this.adapter.open()
    this.adapter.setVersion(this.#versionAt(index))
    return index
  }

  /** Applies those of the first `count` commands that the machine lacks, in one call. Returns their results. */
  async advance (count: number): Promise<Uint8Array[]> {
    const entries: Entry[] = []
    for (let index = this.adapter.appliedIndex + 1; index <= indexAfter(count); index++) {
      const kind = index % 3 === 0 ? 'command' : 'config'
      const data = kind === 'command' ? this.steps[index / 3 - 1].data : encodeConfiguration(this.#configurationAt(index))
      entries.push({ index, term: 1, time: timeAt(index), kind, data })
    }
    const results = await withDate(this.dateMs, () => this.adapter.apply(entries))
    if (this.#fault !== undefined) throw new Error(`it ${this.#fault}`)
    return results.filter((_, i) => entries[i].kind === 'command')
  }

  /** Returns the bytes of a snapshot. `meanwhile` runs before they are read. */
  async snapshot (meanwhile?: () => Promise<void>): Promise<Uint8Array> {
    const { source, close } = await this.adapter.snapshot()
    try {
      await meanwhile?.()
      const pieces: Uint8Array[] = []
      for await (const piece of source) pieces.push(piece)
      return concat(pieces)
    } finally {
      await close()
    }
  }

  /** Restores a snapshot that was taken after `count` commands. */
  async restore (snapshot: Uint8Array, count: number): Promise<void> {
    const index = indexAfter(count)
    const meta = { index, term: 1, time: timeAt(index), configuration: this.#configurationAt(index), configurationIndex: index }
    const { commit } = await this.adapter.prepareRestore(piecesOf(snapshot), meta)
    // The adapter's own message has advice for an operator.
    await commit().catch((error: unknown) => { throw error instanceof WrongMachineError ? error.cause : error })
  }

  #versionAt (index: number): number { return this.steps[Math.max(0, Math.round(index / 3) - 1)]?.version ?? 0 }

  #configurationAt (index: number): Configuration {
    return { ...makeConfiguration(['test']), policy: JSON.stringify({ machineVersion: this.#versionAt(index) }) }
  }
}

/** Replaces `Date` only during a synchronous call, so that no other code of the process sees it. */
function withDate<T> (ms: number | undefined, run: () => T): T {
  if (ms === undefined) return run()
  const original = Date
  globalThis.Date = new Proxy(original, {
    construct: (target, args) => Reflect.construct(target, args.length === 0 ? [ms] : args) as Date,
    get: (target, name): unknown => name === 'now' ? () => ms : Reflect.get(target, name)
  })
  try {
    return run()
  } finally {
    globalThis.Date = original
  }
}

async function * piecesOf (snapshot: Uint8Array): AsyncGenerator<Uint8Array> {
  for (let from = 0, end = 1; end <= snapshot.length; end++) {
    const isInCharacter = snapshot[end - 1] >= 0xc0 && (snapshot[end] & 0xc0) === 0x80
    if (end > SINGLE_BYTES && end < snapshot.length && !isInCharacter) continue
    yield new Uint8Array(snapshot.subarray(from, end))
    from = end
  }
}
