import { encodeKvCommand } from '../../src/kv/definitions/kv-command.js'
import { KvKeys } from '../../src/kv/rows/kv-rows.js'
import { prefixEnd, prefixRange } from '../../src/base/bytes.js'
import { bytes, collect, random } from '../storage/support.js'
import type { KvCommand, KvOp } from '../../src/kv/definitions/kv-command.js'
import type { Clock, Timer } from '../../src/base/async/clock.js'
import type { KvMachine } from '../../src/kv/kv-machine.js'
import type { ReadableLog } from '../../src/kv/history/logged-values.js'
import type { HostedMachine } from '../../src/machine/types.js'
import type { Entry, SnapshotMeta } from '../../src/raft/types.js'
import type { OrderedStore } from '../../src/storage/types.js'

export const kvPut = (key: string, value: string): KvOp => ({ type: 'put', key: bytes(key), value: bytes(value) })
export const kvDelete = (key: string): KvOp => ({ type: 'delete', key: bytes(key) })

export const entry = (index: number, command: KvCommand | Uint8Array): Entry =>
  ({ index, term: 1, kind: 'command', time: index, data: command instanceof Uint8Array ? command : encodeKvCommand(command) })
export const noop = (index: number): Entry => ({ index, term: 1, kind: 'noop', time: index, data: new Uint8Array(0) })

/** The log of a group. Entries up to `deleted` are gone. */
export class TestLog implements ReadableLog {
  readonly entries: Entry[] = []
  deleted = 0

  async read (from: number, maxBytes: number): Promise<Entry[]> {
    if (from <= this.deleted) return []
    let bytes = 0
    return this.entries.slice(from - 1).filter(({ data }, i) => (bytes += data.length) <= maxBytes || i === 0)
  }

  /** Deletes entries, after the machine has copied what it needs. */
  async compact (machine: KvMachine, index: number): Promise<void> {
    this.deleted = Math.max(this.deleted, await machine.releaseLog(Math.min(index, machine.durableIndex)))
  }
}

export const metaAt = (index: number): SnapshotMeta =>
  ({ index, term: 1, time: index, configuration: { voters: ['a'], outgoing: [], learners: [], learnersNext: [] }, configurationIndex: 1 })

/** Timers that only fire when the test calls `fire`. */
export class ManualTimers implements Pick<Clock, 'setTimer' | 'now' | 'setImmediate'> {
  readonly pending: Array<{ ms: number, fire: () => void }> = []

  setTimer (ms: number, fire: () => void): Timer {
    const timer = { ms, fire }
    this.pending.push(timer)
    return { cancel: () => { if (this.pending.includes(timer)) this.pending.splice(this.pending.indexOf(timer), 1) } }
  }

  now (): number { return 0 }

  setImmediate (fire: () => void): Timer {
    const handle = setImmediate(fire)
    return { cancel: () => { clearImmediate(handle) } }
  }

  fire (): void {
    for (const { fire } of this.pending.splice(0)) fire()
  }
}

/** Returns a log of random commands on a few keys: puts, deletes, batches, unknown commands, and entries of other kinds. */
export function randomLog (seed: number, length: number): Entry[] {
  const next = random(seed)
  const pick = (n: number): number => Math.floor(next() * n)
  const op = (): KvOp => next() < 0.7 ? kvPut(`k${pick(25)}`, 'v'.repeat(pick(30)) + pick(1000)) : kvDelete(`k${pick(25)}`)
  return Array.from({ length }, (_, i) => {
    const index = i + 1
    const dice = next()
    if (dice < 0.1) return noop(index)
    if (dice < 0.15) return entry(index, Uint8Array.of(200, pick(256)))
    if (dice < 0.35) return entry(index, { type: 'batch', ops: Array.from({ length: pick(5) }, op) })
    return entry(index, op())
  })
}

/** Returns all keys, or those with a prefix, in order. */
export async function keysIn (machine: KvMachine, prefix = ''): Promise<Uint8Array[]> {
  const from = bytes(prefix)
  const { rows, more } = await machine.rows({ from, to: prefix === '' ? undefined : prefixEnd(from), limit: 1e6, maxBytes: Infinity, keysOnly: true })
  if (more) throw new Error('The keys do not fit into one page')
  return rows.map(({ key }) => key)
}

/** Returns all keys and values as `[key, value]`, in key order. */
export async function contents (machine: KvMachine): Promise<Array<[string, string]>> {
  const out: Array<[string, string]> = []
  for (const key of await keysIn(machine)) {
    out.push([Buffer.from(key).toString(), Buffer.from(await machine.get(key) ?? bytes('?')).toString()])
  }
  return out
}

/** Returns the size of the stored history of `/raft/kv`. */
export async function historyBytes (store: OrderedStore): Promise<number> {
  const chunks = (await collect(store.range(prefixRange(new KvKeys('/raft/kv').history(1))))).flat()
  return chunks.reduce((sum, [, value]) => sum + value.length, 0)
}

export const hex = (results: readonly Uint8Array[]): string[] => results.map(result => Buffer.from(result).toString('hex'))

/** Returns the bytes of a snapshot. Equal states have equal bytes. */
export async function stateOf (machine: HostedMachine): Promise<string> {
  const { source, close } = await machine.snapshot()
  const parts: Uint8Array[] = []
  for await (const part of source) parts.push(part)
  await close()
  return Buffer.concat(parts).toString('latin1')
}

export async function * pieces (text: string, size: number): AsyncGenerator<Uint8Array> {
  const all = Buffer.from(text, 'latin1')
  for (let from = 0; from < all.length; from += size) yield new Uint8Array(all.subarray(from, from + size))
}
