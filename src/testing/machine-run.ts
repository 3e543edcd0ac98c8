import { concat } from 'uint8arrays/concat'
import { MachineAdapter } from '../machine/index.js'
import { emptyConfiguration } from '../raft/configuration.js'
import type { StateMachine } from '../machine/index.js'
import type { Entry } from '../raft/types.js'

const EMPTY = new Uint8Array(0)
const FIRST_TIME = Date.UTC(2030, 0)
/** Bytes at the start of a snapshot that `restore` gets one by one, which splits lines and characters. */
const SINGLE_BYTES = 1_024

/** A command, and the group's version at its index. No command has a version if the machine has none. */
export interface Step { readonly data: Uint8Array, readonly version: number | undefined }

/** Returns the log index after `count` commands. As in a real log, other entries lie between them: commands have the even indexes. */
const indexAfter = (count: number): number => 2 * count + 1

const timeAt = (index: number): number => FIRST_TIME + index * 500

/** Takes one machine through a made-up log. It uses the adapter of real members, so the same contract holds. */
export class MachineRun<Machine extends StateMachine> {
  readonly adapter: MachineAdapter

  constructor (readonly machine: Machine, private readonly steps: readonly Step[]) {
    const versionAt = (index: number): number | undefined => steps[Math.max(0, Math.floor(index / 2) - 1)].version
    this.adapter = new MachineAdapter({
      apply: async commands => await machine.apply(commands.map(command => ({ ...command, version: versionAt(command.index) ?? 0 }))),
      snapshot: () => {
        const version = versionAt(this.adapter.appliedIndex)
        return Reflect.apply(machine.snapshot, machine, version === undefined ? [] : [{ version }]) as AsyncIterable<Uint8Array>
      },
      restore: async (source, meta) => {
        const versioned = { ...meta, version: versionAt(meta.index) ?? 0 }
        await machine.restore(source, versioned)
      },
      appliedIndex: machine.appliedIndex?.bind(machine),
      digest: machine.digest?.bind(machine),
      close: machine.close?.bind(machine)
    })
  }

  /** Applies those of the first `count` commands that the machine lacks, in one call. Returns their results. */
  async advance (count: number): Promise<Uint8Array[]> {
    const entries: Entry[] = []
    for (let index = this.adapter.appliedIndex + 1; index <= indexAfter(count); index++) {
      const data = index % 2 === 0 ? this.steps[index / 2 - 1].data : undefined
      entries.push({ index, term: 1, time: timeAt(index), kind: data === undefined ? 'noop' : 'command', data: data ?? EMPTY })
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
    const meta = { index, term: 1, time: timeAt(index), configuration: emptyConfiguration, configurationIndex: 0 }
    await (await this.adapter.prepareRestore(piecesOf(snapshot), meta)).commit()
  }
}

async function * piecesOf (snapshot: Uint8Array): AsyncGenerator<Uint8Array> {
  for (const byte of snapshot.subarray(0, SINGLE_BYTES)) yield Uint8Array.of(byte)
  if (snapshot.length > SINGLE_BYTES) yield new Uint8Array(snapshot.subarray(SINGLE_BYTES))
}
