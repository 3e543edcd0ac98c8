import { describe, expect, it } from 'vitest'
import { KvMachine } from '../../src/kv/kv-machine.js'
import { MemoryOrderedStore } from '../../src/storage/node/memory-store.js'
import { decodeBundle, encodeBundle, isBundle } from '../../src/kv/commands/bundle.js'
import { encodeKvCommand } from '../../src/kv/definitions/kv-command.js'
import { bytes, random } from '../storage/support.js'
import { contents, entry, hex, ManualTimers, metaAt, noop, pieces, stateOf, TestLog } from './support.js'
import { MemoryKv } from './memory-view.js'
import type { KvMachineOptions } from '../../src/kv/kv-options.js'
import type { KvCommand, TxnOp } from '../../src/kv/commands/kv-types.js'
import type { Entry } from '../../src/raft/types.js'

const all = { from: new Uint8Array(0) }
/** Generates random commands of all kinds on a few keys, so that they affect each other. */
function log (seed: number, length: number): Entry[] {
  const next = random(seed)
  const pick = (n: number): number => Math.floor(next() * n)
  const key = (): Uint8Array => bytes(`k${pick(14)}`)
  const kv = new MemoryKv()
  const grants: number[] = []
  const granted = (): number => grants.at(-1 - pick(3)) ?? 1
  const lease = (): number => next() < 0.4 ? 0 : granted()
  const grant: KvCommand = { type: 'grant', ttl: 1000 }
  // The history refers to long values in the log, and copies short ones.
  const value = (i: number): Uint8Array => bytes(`v${i}`.padEnd(next() < 0.5 ? 1_024 : 0, '.'))
  const txnOp = (i: number): TxnOp => {
    const d = pick(7)
    if (d < 2) return { type: 'put', key: key(), value: value(i), lease: lease() }
    if (d === 2) return { type: 'delete', key: key() }
    if (d === 3) return { type: 'get', key: key() }
    if (d === 4) return { type: 'append', prefix: bytes('k'), value: bytes('a'), lease: lease() }
    const [a, b] = [pick(14), pick(14)]
    return { type: 'delete-range', from: bytes(`k${a}`), to: next() < 0.2 ? undefined : bytes(`k${b}`), ...(next() < 0.5 ? { limit: 1 + pick(4) } : {}) }
  }
  const command = (i: number, deep = false): KvCommand => {
    const d = pick(deep ? 17 : 20)
    if (d < 4) return { type: 'put', key: key(), value: value(i), lease: lease() }
    if (d === 4) return { type: 'delete', key: key() }
    if (d < 8) return {
      type: 'txn', compare: next() < 0.3 ? [{ target: 'version', key: key(), relation: '>', operand: pick(3) }] : [],
      then: Array.from({ length: pick(5) }, () => txnOp(i)), else: Array.from({ length: pick(3) }, () => txnOp(i))
    }
    if (d === 8 || i < 4) return grant
    if (d === 9) return { type: 'revoke', leases: Array.from({ length: pick(4) }, granted), expired: true }
    if (d === 10) return { type: 'batch', ops: Array.from({ length: pick(5) }, () => ({ type: 'put' as const, key: key(), value: bytes('b'), lease: lease() })) }
    if (d === 11) return next() < 0.3 ? { type: 'compact', revision: Math.max(0, kv.revision - pick(60)) } : grant
    if (d === 12) return { type: 'queue-push', queue: 'q', value: bytes('x'), ...(next() < 0.5 ? { id: bytes('i' + String(pick(6))) } : {}) }
    if (d === 13) {
      return {
        type: 'queue-take', queue: 'q', limit: 1 + pick(4), visibility: 1000,
        ...(i % 3 === 0 ? {} : { taker: { claim: new Uint8Array(16).fill(i % 4), repeated: i % 5 < 2, worker: 'w' } })
      }
    }
    if (d === 14) return { type: next() < 0.5 ? 'queue-ack' : 'queue-release', queue: 'q', lease: Math.max(1, kv.revision - pick(10)), items: [] }
    if (d === 15) return next() < 0.5 ? { type: 'queue-redrive', queue: 'q', limit: 3 } : { type: 'queue-configure', queue: 'q', maxAttempts: 2, maxLength: 20, dedupe: pick(5) }
    if (d === 16) return { type: 'revoke', leases: Array.from({ length: 5 }, () => Math.max(1, kv.revision - pick(20))), expired: true }
    const sequence = pick(10)
    return { type: 'session', lease: granted(), sequence, acknowledged: Math.min(sequence, pick(10)), command: encodeKvCommand(command(i, true)) }
  }
  const run = (i: number): Uint8Array => {
    const bytes = encodeKvCommand(command(i))
    grants.push(...kv.apply(bytes).granted.map(({ id }) => id))
    return bytes
  }
  return Array.from({ length }, (_, i) => {
    const dice = next()
    if (dice < 0.03) return noop(i + 1)
    return entry(i + 1, dice < 0.3 ? encodeBundle(Array.from({ length: pick(6) }, () => run(i + 1))) : run(i + 1))
  })
}
/** Returns the commands of an entry, or the results in its result. */
const partsOf = (bytes: Uint8Array): Uint8Array[] => isBundle(bytes) ? decodeBundle(bytes) : [bytes]
/** Returns the whole history as text, read in small pages. */
const history = async (m: KvMachine): Promise<string> => {
  const found: unknown[] = []
  for (let from = m.compacted + 1; from <= m.revision;) {
    const { changes, next } = await m.changes({ span: all, from, maxBytes: 200 })
    found.push(...changes)
    expect(next).toBeGreaterThan(from)
    from = next
  }
  return told(found)
}
const told = (found: readonly unknown[]): string =>
  JSON.stringify(found, (_, v) => v instanceof Uint8Array
    ? Buffer.from(v).toString('latin1')
    : v !== null && typeof v === 'object' && !Array.isArray(v) ? Object.fromEntries(Object.entries(v as object).sort()) : v)

const open = async (store: MemoryOrderedStore, options: Partial<KvMachineOptions>): Promise<KvMachine> => {
  const machine = new KvMachine({ store, namespace: '/raft/kv', clock: new ManualTimers(), ...options })
  await machine.open()
  return machine
}

describe('members', () => {
  it('have the same results as the commands on plain maps', async () => {
    let refusedMidway = 0
    for (let seed = 1; seed <= 12; seed++) {
      const plain = await open(new MemoryOrderedStore(), { flushRows: 7 })
      const maps = new MemoryKv()
      for (const one of log(seed, 160)) {
        const answers = await plain.apply([one])
        if (one.kind === 'noop') continue
        const applied = partsOf(one.data).map(command => maps.apply(command, one.time))
        expect(hex(partsOf(answers[0])), `seed ${seed}, at ${one.index}`).toEqual(hex(applied.map(({ answer }) => answer)))
        refusedMidway += applied.filter(({ result }) => !result.ok && result.reason === 'no-such-lease').length
      }
      expect(await contents(plain), `seed ${seed}`).toEqual(maps.rows().map(({ key, value }) => [Buffer.from(key).toString(), Buffer.from(value).toString()]))
      expect(await history(plain), `seed ${seed}`).toBe(told(maps.history.filter(({ revision }) => revision > plain.compacted)))
      expect([...plain.leases()].sort(), `seed ${seed}`).toEqual([...maps.leases()].sort())
    }
    expect(refusedMidway).toBeGreaterThan(10)
  })

  it('have the same results, state and history, whenever they flush, restart, compact the log or take a snapshot', async () => {
    for (let seed = 1; seed <= 12; seed++) {
      const entries = log(seed, 160)
      const next = random(seed * 7 + 1)
      const kept = new TestLog()
      const few = (): Partial<KvMachineOptions> => ({ flushRows: 1 + Math.floor(next() * 9), log: kept })
      const plain = await open(new MemoryOrderedStore(), { flushRows: 1e9, flushBytes: 1e9, maxPendingRows: 1e9 })
      let store = new MemoryOrderedStore({ beforeWrite: async () => { if (next() < 0.5) await new Promise(resolve => setImmediate(resolve)) } })
      let other = await open(store, few())
      for (let at = 0; at < entries.length;) {
        const page = entries.slice(at, at + 1 + Math.floor(next() * 12))
        const expected = hex(await plain.apply(page))
        kept.entries.push(...page)
        expect(hex(await other.apply(page)), `seed ${seed}, after ${at}`).toEqual(expected)
        at += page.length
        const dice = next()
        if (dice < 0.15) await other.flush()
        else if (dice < 0.2) await kept.compact(other, at - Math.floor(next() * 20))
        else if (dice < 0.3) {
          store = store.crash()
          other = await open(store, few())
          await other.apply(entries.slice(other.appliedIndex, at))
        } else if (dice < 0.38) {
          store = next() < 0.5 ? store.crash() : new MemoryOrderedStore()
          other = await open(store, few())
          const restore = await other.prepareRestore(pieces(await stateOf(plain), 50), metaAt(at))
          await store.batch(restore.ops, { sync: true })
          kept.deleted = at
          await restore.commit()
        }
        if (next() < 0.5) continue
        expect(await stateOf(other), `seed ${seed}, at ${at}`).toBe(await stateOf(plain))
        expect(await history(other), `seed ${seed}, at ${at}`).toBe(await history(plain))
        expect([...other.leases()].sort()).toEqual([...plain.leases()].sort())
      }
    }
  })
})
