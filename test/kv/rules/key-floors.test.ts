import { describe, expect, it } from 'vitest'
import { checkKvCommand } from '../../../src/api/kv-limits.js'
import { byteString } from '../../../src/base/bytes.js'
import { decodeJumps } from '../../../src/kv/commands/jumps.js'
import { JUMPS_KEY } from '../../../src/kv/rules/key-floors.js'
import { KvMachine } from '../../../src/kv/kv-machine.js'
import { encodeKvCommand } from '../../../src/kv/index.js'
import { encodeConfiguration } from '../../../src/raft/configuration.js'
import { MemoryOrderedStore } from '../../../src/storage/index.js'
import { bytes, NAMESPACE } from '../../storage/support.js'
import { MemoryKv } from '../../machine/memory-view.js'
import { entry, kvDelete, kvPut, metaAt, noop } from '../../machine/support.js'
import type { KvCommand, TxnOp } from '../../../src/kv/index.js'
import type { Entry } from '../../../src/raft/types.js'

const txn = (...then: TxnOp[]): KvCommand => ({ type: 'txn', compare: [], then, else: [] })
const at = (now: number, command: KvCommand): KvCommand => ({ type: 'stamped', stamp: { now, wall: 0, term: 1 }, command: encodeKvCommand(command) })
const put = (key: string, more: { ttl?: number, lease?: number } = {}): KvCommand => ({ type: 'put', key: bytes(key), value: bytes('1'), ...more })
const append = (value: string, prefix = 'q/'): TxnOp => ({ type: 'append', prefix: bytes(prefix), value: bytes(value) })

class Kv extends MemoryKv {
  run (...commands: KvCommand[]): this {
    for (const command of commands) expect(this.apply(command).result.ok).toBe(true)
    return this
  }

  /** Puts a key, and returns its version. */
  write (key: string): number | undefined { return this.run(put(key)).row(bytes(key))?.version }
  get keys (): string[] { return this.rows().map(({ key }) => byteString(key)) }
  get values (): string[] { return this.rows().map(({ value }) => byteString(value)) }
}

function withSet (commandSet: number): Kv { return Object.assign(new Kv(), { commandSet }) }

describe('the version of a key', () => {
  const endings: Record<string, KvCommand[]> = {
    'a delete': [put('k'), kvDelete('k')],
    'a batch': [put('k'), { type: 'batch', ops: [kvDelete('k')] }],
    'a transaction': [put('k'), txn(kvDelete('k'))],
    'the deletion of a range': [put('k'), txn({ type: 'delete-range', from: bytes('a') })],
    'its ttl': [at(0, put('k', { ttl: 5 })), at(10, { type: 'tick' })],
    'the end of its lease': [{ type: 'grant', ttl: 1_000 }, put('k', { lease: 2 }), { type: 'revoke', leases: [2], expired: true }]
  }

  it.each(Object.keys(endings))('does not repeat after %s, from command set 15 on', ending => {
    expect(new Kv().run(put('k'), ...endings[ending]).write('k')).toBe(3)
    const old = withSet(14).run(put('k'), ...endings[ending])
    expect([old.write('k'), old.view.tables.answer.size]).toEqual([1, 0])
  })

  it('begins at 1 while no key was deleted, and goes on by one afterwards', () => {
    const kv = new Kv().run(put('other'), put('other'), kvDelete('missing'), put('\0own'), kvDelete('\0own'))
    expect(kv.apply(txn(kvDelete('other'), { type: 'put', key: bytes('x'), value: bytes(''), lease: 9 })).result.ok).toBe(false)
    expect(kv.write('k')).toBe(1)
    expect(kv.run(kvDelete('other')).write('k')).toBe(2)
    expect(kv.run(txn({ type: 'increment', key: bytes('n'), by: 1 })).row(bytes('n'))?.version).toBe(3)
  })

  it('counts the writes of the rows of recipes, except for the definitions of cron jobs', () => {
    const kv = new Kv().run(put('\0config/p\0kk'), put('k'), kvDelete('k'), { type: 'jump-versions', above: 500 })
    expect(['\0config/p\0kk', '\0cron/progress/j', '\0cron/job/j'].map(key => kv.write(key))).toEqual([2, 1, 501])
  })

  it('jumps once after each restore, also by a clock that is behind', () => {
    const kv = new Kv().run(put('k'), { type: 'raise', revision: 5_000, sequences: true })
    expect([kv.row(bytes('k'))?.version, kv.write('k'), kv.write('k'), kv.write('new')]).toEqual([1, 5_001, 5_002, 5_001])
    expect(kv.run({ type: 'jump-versions', above: 10 }).write('k')).toBeGreaterThan(1e9)
    expect(withSet(14).run(put('k'), { type: 'raise', revision: 5_000, sequences: true }).write('k')).toBe(2)
  })

  it('notes each restore and merge as a jump, but only from command set 16 on', () => {
    const commands: KvCommand[] = [put('k'), { type: 'raise', revision: 5_000, sequences: true }, { type: 'jump-versions', above: 9_000 }]
    const jumpsOf = (kv: Kv): unknown => decodeJumps(kv.run(...commands).view.record('answer', JUMPS_KEY))
    expect(jumpsOf(new Kv())).toEqual([{ from: 2, to: 5_000, floor: 5_000 }, { from: 5_001, to: 5_001, floor: 9_000 }])
    expect(jumpsOf(withSet(15))).toEqual([])
  })

  it('is all that a rewrite changes, besides the revision', () => {
    const kv = new Kv().run({ type: 'grant', ttl: 1_000 }, put('held', { lease: 1 }))
    kv.apply(at(0, put('brief', { ttl: 5 })), 77)
    for (const key of ['brief', 'held', 'missing']) kv.apply({ type: 'rewrite', key: bytes(key) }, 99)
    expect(kv.rows({ from: bytes('a') })).toMatchObject([{ version: 2, value: bytes('1'), modTime: 77 }, { version: 2, lease: 1 }])
    expect(kv.run(at(10, { type: 'tick' })).row(bytes('brief'))).toBeUndefined()
  })
})

describe('the floors of a machine', () => {
  async function open (store = new MemoryOrderedStore()): Promise<KvMachine> {
    const machine = new KvMachine({ store, namespace: NAMESPACE })
    await machine.open()
    return machine
  }
  const configuration = (index: number, commandSet: number): Entry =>
    ({ ...noop(index), kind: 'config', data: encodeConfiguration({ ...metaAt(index).configuration, commandSet }) })

  it('cover the keys that were deleted before the upgrade, and are in the store and in snapshots', async () => {
    const store = new MemoryOrderedStore()
    const first = await open(store)
    first.setCommandSet(14)
    const often: KvCommand = { type: 'batch', ops: Array.from({ length: 50 }, () => kvPut('k', '')) }
    await first.apply([entry(1, put('stays')), entry(2, often), entry(3, kvDelete('k')), configuration(4, 15)])
    const [copyStore, { source, close }] = [new MemoryOrderedStore(), await first.snapshot()]
    const copy = await open(copyStore)
    const restore = await copy.prepareRestore(source, metaAt(4)).finally(close)
    await copyStore.batch(restore.ops, { sync: true })
    await restore.commit()
    await first.close()
    const machines = [await open(store), copy]
    for (const machine of machines) {
      await machine.apply([configuration(5, 15), entry(6, put('k')), entry(7, put('stays'))])
      expect(machine.rowNow(bytes('k'))?.version).toBeGreaterThan(50)
      expect(machine.rowNow(bytes('stays'))?.version).toBe(2)
    }
    expect(await machines[0].scrub()).toBe(await copy.scrub())
  })

  it('are 0 in a group that gets its command set before the first write', async () => {
    const machine = await open()
    machine.setCommandSet(1)
    await machine.apply([configuration(1, 15), entry(2, put('k'))])
    expect(machine.rowNow(bytes('k'))?.version).toBe(1)
  })
})

describe('an appended key', () => {
  it('is text, and sorts after the binary ones from before command set 15', () => {
    const kv = withSet(14).run({ type: 'raise', revision: 127 }, txn(append('a')))
    kv.configure(15)
    kv.run(txn(append('b'), append('c')))
    expect(kv.keys).toEqual(['q/\0\0\0\0\0\0\0\x80\0\0', 'q/0000000000000129-00000', 'q/0000000000000129-00001'])
  })

  it('stays binary under the prefix of a recipe', () => {
    expect(new Kv().run(txn(append('a', '\0log/'))).keys).toEqual(['\0log/\0\0\0\0\0\0\0\x01\0\0'])
  })

  it.each([0, 1, 5_000])('sorts after imported ones from revision %d on', revision => {
    const source = new Kv().run({ type: 'raise', revision }, txn(append('a')), txn(append('b'), append('c')))
    const kv = new Kv().run({ type: 'batch', ops: source.rows().map(({ key, value }) => ({ type: 'put', key, value })) })
    expect(kv.run(txn(append('d'), append('e')), txn(append('f')), put('z'), put('z'), txn(append('g'))).values.join('')).toBe('abcdefg1')
  })

  it('sorts after one that the same transaction has put', () => {
    expect(new Kv().run(txn(kvPut('q/0000000000000001-00007', 'a'), append('b'))).values).toEqual(['a', 'b'])
  })

  it('overwrites no key that the floor does not know', () => {
    const kv = withSet(14).run(kvPut('q/0000000000000002-00000', 'a'))
    kv.configure(15)
    expect(kv.run(txn(append('b')), txn(append('c'))).values).toEqual(['a', 'b', 'c'])
  })

  it('ignores keys that no append can have made', () => {
    const kv = new Kv().run(txn(kvPut('r/9999999999999999-00000', ''), kvPut('r/0000000000001e10-00000', '')), txn(append('a')))
    expect(kv.keys[0]).toBe('q/0000000000000002-00000')
  })

  it('must fit into the limit of keys', () => {
    const check = (length: number) => () => { checkKvCommand(encodeKvCommand(txn(append('', 'p'.repeat(length)))), { key: 32, value: 9, command: 999, batch: 9, uncommitted: 999, append: 999 }) }
    expect(check(10)).not.toThrow()
    expect(check(11)).toThrow('at most 10 are allowed')
  })
})
