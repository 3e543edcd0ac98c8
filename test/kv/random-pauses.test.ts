import { setImmediate } from 'node:timers/promises'
import { expect, it } from 'vitest'
import { byteString } from '../../src/base/bytes.js'
import { encodeBundle } from '../../src/kv/commands/bundle.js'
import { encodeKvCommand, KvMachine } from '../../src/kv/index.js'
import { MemoryOrderedStore } from '../../src/storage/index.js'
import { bytes, random } from '../storage/support.js'
import { MemoryKv } from '../machine/memory-view.js'
import { entry, hex, kvDelete, kvPut, noop, stateOf } from '../machine/support.js'
import type { Scheduler, Share } from '../../src/scheduling/scheduler.js'
import type { KvCommand, TxnOp } from '../../src/kv/index.js'
import type { KvRow } from '../../src/kv/commands/kv-types.js'

const COUNT = 200
const ALL = { from: new Uint8Array(0), limit: 10_000 }
const many = <T>(make: (i: number) => T): T[] => Array.from({ length: COUNT }, (_, i) => make(i))
const txn = (then: TxnOp[]): KvCommand => ({ type: 'txn', compare: [], then, else: [] })
const at = (now: number, command: KvCommand): KvCommand =>
  ({ type: 'stamped', stamp: { now, wall: now, term: 1 }, command: encodeKvCommand(command) })
const put = (key: string, more = {}): TxnOp => ({ type: 'put', key: bytes(key), value: bytes('v'), ...more })
const show = (row: KvRow | undefined): string => row === undefined ? '' : `${byteString(row.key)} ${row.modRevision} ${byteString(row.value)}`

/** Each list is one entry. The leases get the ids 1 and 2. */
const ENTRIES: KvCommand[][] = [
  [{ type: 'grant', ttl: 1_000 }, { type: 'grant', ttl: 1_000 }],
  [txn(many(i => put(`a${i}`))), kvPut('a0', 'later'), txn(many(i => put(`b${i}`, { lease: 1 })))],
  [{ type: 'quota-set', limits: { keys: 5 * COUNT } }, { type: 'quota-count', limit: 1_000 }],
  [at(1, txn(many(i => i % 2 === 0 ? put(`c${i}`, { ttl: 5 }) : { type: 'push', queue: 'q', value: bytes('v'), priority: 0, delay: 5 })))],
  [{ type: 'session', lease: 2, sequence: 0, acknowledged: 0, command: encodeKvCommand(txn(many(i => put(`a${2 * i}`)))) }],
  [txn([...many(i => put(`a${i}`)), put('refused', { lease: 99 })]), txn([...many(i => put(`d${i}`)), ...many(i => put(`e${i}`))])],
  [at(100, { type: 'tick' }), txn([{ type: 'scan', from: bytes('a'), to: bytes('b'), limit: COUNT }])],
  [{ type: 'revoke', leases: [1, 2], expired: false }, kvPut('b0', 'again')],
  [{ type: 'queue-purge', queue: 'q', table: 'ready', from: 0, to: 1_000 }],
  [{ type: 'batch', ops: many(i => i % 3 === 0 ? kvDelete(`a${i}`) : kvPut(`a${i * i % 401}`, `${i}`)) }],
  [txn([{ type: 'delete-range', from: bytes('a'), to: bytes('b') }]), kvPut('a1', 'again')]
]

const dataOf = (commands: Uint8Array[]): Uint8Array => commands.length === 1 ? commands[0] : encodeBundle(commands)
const LOG = [noop(1), ...ENTRIES.map((commands, i) => entry(i + 2, dataOf(commands.map(encodeKvCommand))))]

/** The results of the entries on plain maps, and the rows at each revision. */
const model = new MemoryKv()
const rowsAt = new Map([[0, new Map<string, string>()]])
const RESULTS = [new Uint8Array(0), ...ENTRIES.map((commands, i) => dataOf(commands.map(command => {
  const { answer, revision } = model.apply(command, i + 2)
  rowsAt.set(revision, new Map(model.rows().map(row => [byteString(row.key), show(row)])))
  return answer
})))]

async function open (share: Pick<Share, 'isOver' | 'turn'>, store = new MemoryOrderedStore()): Promise<KvMachine> {
  const scheduler = { serving: () => share, applying: () => share, upkeep: () => share } as unknown as Scheduler
  const machine = new KvMachine({ store, namespace: '/raft/t', scheduler })
  await machine.open()
  return machine
}

it.each([1, 2, 3, 4])('pauses at random places change no result, and show no half of a command (seed %i)', async seed => {
  const next = random(seed)
  const reads: Array<Promise<unknown>> = []
  const read = (): void => {
    const expected = rowsAt.get(machine.revision)
    const keys = ['a', 'b', 'c', 'd'].flatMap(prefix => [0, 1, COUNT - 2, COUNT - 1].map(i => `${prefix}${i}`))
    expect(keys.map(key => show(machine.rowNow(bytes(key))))).toEqual(keys.map(key => expected?.get(key) ?? ''))
    if (!isApplying || next() > 0.1) return
    reads.push(machine.rows(ALL).then(({ rows, revision }) => { expect(rows.map(show)).toEqual([...rowsAt.get(revision)?.values() ?? []]) }))
    if (next() < 0.3) reads.push(machine.scrub())
    if (next() < 0.3) machine.dropCache()
  }
  let [isApplying, pauses] = [true, 0]
  const machine: KvMachine = await open({
    get isOver () { return next() < 0.4 },
    turn: async () => {
      await setImmediate()
      // The pauses of reads must not begin ever more reads.
      if (pauses++ < 1_000) read()
    }
  })
  const results: Uint8Array[] = []
  while (results.length < LOG.length) {
    results.push(...await machine.apply(LOG.slice(results.length, results.length + 1 + Math.floor(next() * 3))))
    if (next() < 0.5) reads.push(machine.flush())
  }
  isApplying = false
  await Promise.all(reads)
  expect(pauses).toBeGreaterThan(50)
  expect(hex(results)).toEqual(hex(RESULTS))

  const unpaused = await open({ isOver: false, turn: async () => {} })
  await unpaused.apply(LOG)
  expect(await stateOf(machine)).toBe(await stateOf(unpaused))
  expect(machine.fingerprint?.last).toEqual(unpaused.fingerprint?.last)
  await Promise.all([machine.close(), unpaused.close()])
})

it('a command does not go on after a pause in which the store has failed', async () => {
  const store = new MemoryOrderedStore()
  const failure = new Error('the disk has failed')
  const machine = await open({ isOver: true, turn: async () => { Object.defineProperty(store, 'failure', { value: failure }) } }, store)
  await expect(machine.apply([entry(1, txn(many(i => put(`a${i}`))))])).rejects.toBe(failure)
  expect(machine.revision).toBe(0)
})
