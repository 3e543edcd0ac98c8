import { describe, expect, it } from 'vitest'
import { decodeBundle, encodeBundle, isBundle, MAX_BUNDLE_COMMANDS } from '../../../src/kv/commands/bundle.js'
import { encodeKvCommand, KvCommandError } from '../../../src/kv/definitions/kv-command.js'
import { KvMachine } from '../../../src/kv/kv-machine.js'
import { decodeKvResult } from '../../../src/kv/definitions/kv-result.js'
import { MemoryOrderedStore } from '../../../src/storage/node/memory-store.js'
import { bytes, settled } from '../../storage/support.js'
import { contents, entry, kvDelete, kvPut, ManualTimers } from '../../machine/support.js'
import type { KvCommand, KvResult } from '../../../src/kv/commands/kv-types.js'

const bundle = (...commands: Array<KvCommand | Uint8Array>): Uint8Array =>
  encodeBundle(commands.map(command => command instanceof Uint8Array ? command : encodeKvCommand(command)))
const results = (answer: Uint8Array): KvResult[] => decodeBundle(answer).map(decodeKvResult)
const written = (revision: number): KvResult => ({ ok: true, type: 'written', revision })

async function open (store: MemoryOrderedStore, clock = new ManualTimers()): Promise<KvMachine> {
  const machine = new KvMachine({ store, namespace: '/raft/kv', clock })
  await machine.open()
  return machine
}

describe('a bundle', () => {
  it('is decoded as it was encoded, and refused if it is damaged or has too many commands', () => {
    const parts = [bytes(''), bytes('a'), new Uint8Array(127), new Uint8Array(128), new Uint8Array(70_000).fill(7)]
    const all = encodeBundle(parts)
    expect(isBundle(all)).toBe(true)
    expect(decodeBundle(all)).toEqual(parts)
    expect(decodeBundle(encodeBundle([]))).toEqual([])
    for (const wrong of [all.subarray(0, -1), all.subarray(1), new Uint8Array(0)]) expect(() => decodeBundle(wrong)).toThrow(KvCommandError)
    const most = Array.from({ length: MAX_BUNDLE_COMMANDS }, () => bytes('x'))
    expect(decodeBundle(encodeBundle(most))).toHaveLength(MAX_BUNDLE_COMMANDS)
    expect(() => decodeBundle(encodeBundle([...most, bytes('x')]))).toThrow(KvCommandError)
  })

  it('gives each command its own revision and result, and a refused command does not affect the others', async () => {
    const machine = await open(new MemoryOrderedStore())
    const leased: KvCommand = { type: 'put', key: bytes('b'), value: bytes(''), lease: 99 }
    const [answer] = await machine.apply([entry(1, bundle(
      kvPut('a', '1'), leased, Uint8Array.of(250), bundle(kvPut('c', '1')), { type: 'grant', ttl: 1_000 }, kvDelete('none'), kvPut('a', '2')
    ))])
    expect(results(answer)).toEqual([
      written(1), { ok: false, reason: 'no-such-lease' }, { ok: false, reason: 'unknown-command' }, { ok: false, reason: 'malformed' },
      written(2), written(2), written(3)
    ])
    expect(await contents(machine)).toEqual([['a', '2']])
    expect(await machine.row(bytes('a'))).toMatchObject({ createRevision: 1, modRevision: 3, version: 2 })
    expect([machine.appliedIndex, machine.revision]).toEqual([1, 3])
    const { changes } = await machine.changes({ span: { from: bytes('') }, from: 1, maxBytes: 1_000 })
    expect(changes.map(({ revision }) => revision)).toEqual([1, 3])
  })

  it('that is damaged is refused as a whole', async () => {
    const machine = await open(new MemoryOrderedStore())
    const [answer] = await machine.apply([entry(1, bundle(kvPut('a', '1')).subarray(0, -1))])
    expect(decodeKvResult(answer)).toEqual({ ok: false, reason: 'malformed' })
    expect(await contents(machine)).toEqual([])
  })

  it('counts as a whole for the next write to the store, because one row keeps all of its bytes in memory', async () => {
    const store = new MemoryOrderedStore()
    const machine = new KvMachine({ store, namespace: '/raft/kv', clock: new ManualTimers(), flushBytes: 10_000 })
    await machine.open()
    const refused: KvCommand = { type: 'put', key: bytes('b'), value: new Uint8Array(20_000), lease: 99 }
    await machine.apply([entry(1, bundle(refused, refused))])
    await settled()
    expect(machine.durableIndex).toBe(0)
    await machine.apply([entry(2, bundle(kvPut('a', '1'), refused))])
    await settled()
    expect(machine.durableIndex).toBe(2)
  })

  it('is never written in part, even if one of its commands waits for the store', async () => {
    const timers = new ManualTimers()
    const store = new MemoryOrderedStore({ record: true })
    const machine = await open(store, timers)
    await machine.apply([entry(1, kvPut('x', '1'))])
    await machine.flush()
    await machine.apply([entry(2, kvPut('y', '1'))])
    const clear: KvCommand = { type: 'txn', compare: [], then: [{ type: 'delete-range', from: bytes('x'), to: bytes('y') }], else: [] }
    const applying = machine.apply([entry(3, bundle(kvPut('a', '1'), clear, kvPut('a', '2')))])
    expect(applying).toBeInstanceOf(Promise)
    // The first command is applied, and the second one waits for its range.
    timers.fire()
    const flushed = machine.flush()
    await applying
    await flushed
    await settled()
    const again = await open(store.crash())
    expect(again.appliedIndex).toBe(3)
    expect(await again.row(bytes('a'))).toMatchObject({ version: 2 })
    for (let batches = 0; batches <= store.history.length; batches++) {
      const early = await open(MemoryOrderedStore.replay(store.history.slice(0, batches)))
      expect((await early.row(bytes('a')))?.version, `${batches} batches`).toBe(early.appliedIndex === 3 ? 2 : undefined)
    }
    expect(again.revision).toBe(machine.revision)
  })

  it('does not block the process if a flush must wait for it', async () => {
    // The clock moves at each look, so that the bundle takes several turns.
    const clock = new ManualTimers()
    let now = 0
    clock.now = () => now++
    const disk = Promise.withResolvers<void>()
    const store = new MemoryOrderedStore({ beforeWrite: async () => { await disk.promise } })
    const machine = await open(store, clock)
    await machine.apply([entry(1, kvPut('a', '1'))])
    const first = machine.flush()
    await machine.apply([entry(2, kvPut('a', '2'))])
    const second = machine.flush()
    // Without this limit, an endless loop of promises would stop the test for good.
    let looks = 0
    Object.defineProperty(store, 'failure', { get: () => ++looks > 1_000 ? new Error('endless loop') : undefined })
    const applying = machine.apply([entry(3, bundle(...Array.from({ length: 200 }, () => kvPut('b', '1'))))])
    expect(applying).toBeInstanceOf(Promise)
    await settled()
    disk.resolve()
    await first
    await applying
    await second
    expect(machine.durableIndex).toBe(3)
  })
})
