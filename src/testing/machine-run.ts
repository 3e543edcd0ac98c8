import { concat } from 'uint8arrays/concat'
import { MachineAdapter } from '../machine/index.js'
import { WrongMachineError } from '../machine/wrong-machine.js'
import { encodeConfiguration, makeConfiguration } from '../raft/configuration.js'
import type { StateMachine } from '../machine/index.js'
import type { Configuration, Entry } from '../raft/types.js'

const FIRST_TIME = Date.UTC(2030, 0)
/** Bytes at the start of a snapshot that `restore` gets one by one, which splits lines and characters. */
const SINGLE_BYTES = 256

/** A command, and the group's version at its index. No command has a version if the machine has none. */
export interface Step { readonly data: Uint8Array, readonly version: number | undefined }

/** Returns the log index after `count` commands. Each lies between two configurations, which give its version and leave gaps. */
const indexAfter = (count: number): number => 3 * count + 1

const timeAt = (index: number): number => FIRST_TIME + index * 500

/** Takes one machine through a made-up log. It uses the adapter of real members, so the same contract holds. */
export class MachineRun<Machine extends StateMachine> {
  readonly adapter: MachineAdapter

  constructor (readonly machine: Machine, private readonly steps: readonly Step[]) {
    this.adapter = new MachineAdapter(machine, { hasVersions: steps[0].version !== undefined })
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
    return (await this.adapter.apply(entries)).filter((_, i) => entries[i].kind === 'command')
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

async function * piecesOf (snapshot: Uint8Array): AsyncGenerator<Uint8Array> {
  for (const byte of snapshot.subarray(0, SINGLE_BYTES)) yield Uint8Array.of(byte)
  if (snapshot.length > SINGLE_BYTES) yield new Uint8Array(snapshot.subarray(SINGLE_BYTES))
}
