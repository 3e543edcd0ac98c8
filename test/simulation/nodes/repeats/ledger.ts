import { RaftMeshError } from '../../../../src/errors.js'
import { Violation } from '../oracle.js'
import type { Handle } from '../programs/program.js'
import type { Command, StateMachine } from '../../../../src/index.js'

/** The prefixes of the counters. A client may lose its right for each. */
export const PREFIXES = ['a/', 'b/']
const QUEUE = 'repeats'
const PAGE = 1_000

const text = new TextDecoder()

/** The results that each write would have, by its name: one for each time that it has happened. */
export type Effects = Map<string, string[]>

/** A program's own machine, which lists its commands. Every third result is large, so members forget it first. */
export class ListMachine implements StateMachine {
  names: string[] = []

  apply (commands: readonly Command[]): Uint8Array[] {
    return commands.map(({ data }) => {
      const place = this.names.push(text.decode(data))
      return Buffer.from(`place ${place}`.padEnd(place % 3 === 0 ? 400 : 0))
    })
  }

  async * snapshot (): AsyncGenerator<Uint8Array> { yield Buffer.from(JSON.stringify(this.names)) }

  async restore (source: AsyncIterable<Uint8Array>): Promise<void> {
    const pieces: Uint8Array[] = []
    for await (const piece of source) pieces.push(new Uint8Array(piece))
    this.names = JSON.parse(Buffer.concat(pieces).toString()) as string[]
  }

  async reset (): Promise<void> { this.names = [] }

  get effects (): Effects { return byName(this.names.map((name, i) => [name, `place ${i + 1}`])) }
}

export async function effectsIn (kv: Handle): Promise<Effects> {
  const { rows } = await kv.scan({ limit: PAGE })
  const items = await kv.queue(QUEUE).peek({ limit: PAGE })
  return byName([
    // Each write adds 1 to a key of its own.
    ...rows.flatMap(({ key, value, modRevision }) => Array.from({ length: Number(text.decode(value)) }, () => [text.decode(key), `1 at ${modRevision}`])),
    ...items.map(({ value, sequence }) => [text.decode(value), `item ${sequence}`])
  ])
}

function byName (pairs: readonly string[][]): Effects {
  const effects: Effects = new Map()
  for (const [name, result] of pairs) effects.set(name, [...effects.get(name) ?? [], result])
  return effects
}

interface Write { readonly name: string, outcome: 'done' | 'refused' | 'unknown', told: string }

/** Makes writes that show a repetition, and keeps what their callers were told. */
export class Ledger {
  readonly writes: Write[] = []

  async increment (kv: Handle, prefix: string, signal?: AbortSignal): Promise<void> {
    await this.record(prefix, async name => {
      const { value, revision } = await kv.increment(name, 1, { signal })
      return `${value} at ${revision}`
    })
  }

  async push (kv: Handle, signal?: AbortSignal): Promise<void> {
    await this.record('push ', async name => `item ${(await kv.queue(QUEUE).push(name, { signal })).sequence}`)
  }

  async apply (kv: Handle, signal?: AbortSignal): Promise<void> {
    await this.record('apply ', async name => text.decode((await kv.apply(Buffer.from(name), { signal })).result).trim())
  }

  judge (effects: Effects): void {
    for (const { name, outcome, told } of this.writes) {
      const found = effects.get(name) ?? []
      const detail = `${name} is ${outcome} (${told}), and the state has [${found.join(', ')}]`
      if (found.length > 1) throw new Violation('a write counts once', detail)
      if (outcome === 'done' && found[0] !== told) throw new Violation('a write has its own result', detail)
      if (outcome === 'refused' && found.length > 0) throw new Violation('a refused write never counts', detail)
    }
  }

  private async record (prefix: string, call: (name: string) => Promise<string>): Promise<void> {
    const write: Write = { name: `${prefix}${this.writes.length}`, outcome: 'unknown', told: 'nothing' }
    this.writes.push(write)
    try {
      write.told = await call(write.name)
      write.outcome = 'done'
    } catch (error) {
      // A caller gets the reason of its signal only if nothing was written.
      if (!(error instanceof RaftMeshError) && (error as Error).name !== 'AbortError') throw error
      write.told = String(error)
      write.outcome = error instanceof RaftMeshError ? error.outcome : 'refused'
    }
  }
}
