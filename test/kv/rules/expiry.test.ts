import { describe, expect, it } from 'vitest'
import { checkKvCommand, MAX_EXPIRING_BATCH } from '../../../src/api/kv-limits.js'
import { decodeBundle, decodeKvCommand, encodeBundle, encodeKvCommand } from '../../../src/kv/index.js'
import { withStamp } from '../../../src/kv/leader/clock-keeper.js'
import { MAX_SKIPPED_KEYS } from '../../../src/kv/commands/kv-types.js'
import { CLOCK_ROWS, clockRow, decodeClock, DUE_ROWS, HEAD_KEY, NOW_KEY } from '../../../src/kv/rules/clock.js'
import { runEncoded } from '../../../src/kv/definitions/kv-command.js'
import { MAX_TICK_ENTRIES } from '../../../src/kv/rules/tick.js'
import { concat, prefixEnd } from '../../../src/base/bytes.js'
import { u64 } from '../../../src/base/codec.js'
import { bytes, random } from '../../storage/support.js'
import { MemoryKv } from '../../machine/memory-view.js'
import { kvDelete, kvPut } from '../../machine/support.js'
import { PendingWrite } from '../../../src/requests/protocol/pending-write.js'
import type { KvCommand, KvOp, KvResult, TxnOp } from '../../../src/kv/index.js'
import type { Applied } from '../../machine/memory-view.js'

const expiring = (key: string, ttl: number, value = 'v'): KvOp => ({ type: 'put', key: bytes(key), value: bytes(value), ttl })
const txn = (...then: TxnOp[]): KvCommand => ({ type: 'txn', compare: [], then, else: [] })
const add = (key: string, by = 1, ttl?: number): TxnOp => ({ type: 'increment', key: bytes(key), by, ttl })

class TimedKv extends MemoryKv {
  /** Applies a command as a leader would propose it at this time. */
  at (now: number, command: KvCommand): Applied { return this.apply(withStamp(PendingWrite.of(encodeKvCommand(command)), () => ({ now, wall: 0, term: 1 }), true)) }
  tick (now: number): Applied { return this.at(now, { type: 'tick' }) }
  text (key: string): string | undefined { return this.row(bytes(key))?.value.reduce((text, code) => text + String.fromCharCode(code), '') }
  get keys (): string[] { return this.rows({ from: Uint8Array.of(1) }).map(({ key }) => Buffer.from(key).toString()) }
  get entries (): number { return this.rows({ from: DUE_ROWS, to: prefixEnd(DUE_ROWS) }).length }
}

describe('a key with a ttl', () => {
  it('is deleted by the first tick after its time, and leaves only the clock behind', () => {
    const kv = new TimedKv()
    kv.at(1_000, expiring('k', 100))
    kv.tick(1_100)
    expect(kv.keys).toEqual(['k'])
    expect(kv.tick(1_101).changes).toContainEqual({ type: 'delete', key: bytes('k') })
    expect(kv.rows().map(({ key }) => key)).toEqual([HEAD_KEY, NOW_KEY])
  })

  it.each<[string, KvCommand[]]>([
    ['a later put', [expiring('k', 5), kvPut('k', 'w')]],
    ['an increment and a put in a later transaction', [expiring('k', 5, '1'), txn(add('k'), kvPut('k', 'w'))]],
    ['a delete and a put', [expiring('k', 5), kvDelete('k'), kvPut('k', 'w')]],
    ['a put in the same batch', [{ type: 'batch', ops: [expiring('k', 5), kvPut('k', 'w')] }]],
    ['a delete and a put in the same transaction', [txn(expiring('k', 5), kvDelete('k'), kvPut('k', 'w'))]],
    ['a delete and an increment in the same transaction', [txn(expiring('k', 5), kvDelete('k'), add('k'))]]
  ])('is permanent after %s', (_, commands) => {
    const kv = new TimedKv()
    for (const command of commands) kv.at(0, command)
    kv.tick(100)
    expect([kv.keys, kv.entries]).toEqual([['k'], 0])
  })

  it('has one entry in the index, however often its ttl is renewed', () => {
    const kv = new TimedKv()
    for (let now = 0; now < 200; now++) kv.at(now, expiring('k', 50))
    expect([kv.entries, kv.rows().length]).toEqual([1, 4])
  })

  it('counts from the stored time if its stamp is older', () => {
    const kv = new TimedKv()
    kv.tick(5_000)
    kv.at(10, expiring('k', 100))
    kv.tick(5_100)
    expect(kv.keys).toEqual(['k'])
  })

  it('is refused without a stamp', () => {
    for (const command of [expiring('k', 5), { type: 'batch', ops: [expiring('k', 5)] } as const, txn(add('k', 1, 5)), { type: 'tick' } as const]) {
      expect(new MemoryKv().apply(command).result).toEqual({ ok: false, reason: 'malformed' })
    }
  })

  it('is refused in a batch whose changes might not fit into a snapshot', () => {
    const limits = { key: 10, value: 10, command: 1 << 20, batch: 1_000_000 } as Parameters<typeof checkKvCommand>[1]
    const deletes = new Array<KvOp>(MAX_EXPIRING_BATCH).fill(kvDelete('k'))
    expect(() => checkKvCommand(encodeKvCommand({ type: 'batch', ops: [...deletes, expiring('k', 5)] }), limits)).toThrow('if one has a ttl')
  })

  it('agrees with a simple model for random commands', () => {
    const next = random(7)
    const pick = (below: number): number => Math.floor(next() * below)
    const kv = new TimedKv()
    const model = new Map<string, number>()
    for (let step = 0, now = 0; step < 1_000; step++, now += pick(4)) {
      const ops = Array.from({ length: 1 + pick(3) }, (): TxnOp => {
        const [key, ttl, kind] = [`k${pick(6)}`, 1 + pick(30), pick(5)]
        if ((model.get(key) ?? Infinity) < now) model.delete(key)
        if (kind === 0) model.delete(key)
        else if (kind === 1) model.set(key, Infinity)
        else if (kind === 2) model.set(key, now + ttl)
        else if ((model.get(key) ?? Infinity) === Infinity) model.set(key, kind === 3 ? Infinity : now + ttl)
        return [kvDelete(key), kvPut(key, '1'), expiring(key, ttl, '1'), add(key), add(key, 1, ttl)][kind]
      })
      kv.at(now, txn(...ops))
      if (pick(3) === 0) {
        kv.tick(now)
        for (const [key, due] of model) if (due < now) model.delete(key)
      }
      expect(kv.keys).toEqual([...model.keys()].sort())
      expect(kv.entries).toBeLessThanOrEqual(6)
    }
  })
})

describe('a key whose time is over, before a tick deletes it', () => {
  const key = bytes('k')
  const storedTime = (kv: TimedKv): number => decodeClock(kv.row(NOW_KEY)?.value).now
  const withKey = (): TimedKv => {
    const kv = new TimedKv()
    kv.at(1_000, expiring('k', 100, '7'))
    return kv
  }

  it.each<[TxnOp, object, object]>([
    [{ type: 'get', key }, { row: { value: bytes('7') } }, { row: undefined }],
    [kvDelete('k'), { deleted: 1 }, { deleted: 0 }],
    [add('k'), { value: 8 }, { value: 1 }],
    [{ type: 'count', from: key }, { count: 1 }, { count: 0 }],
    [{ type: 'scan', from: key, limit: 1 }, { rows: [{ key }] }, { rows: [], more: false }],
    [{ type: 'delete-range', from: key }, { deleted: 1 }, { deleted: 0 }]
  ])('is absent for operation %#, which stores the time', (op, before, after) => {
    expect(withKey().at(1_100, txn(op)).result).toMatchObject({ results: [before] })
    const kv = withKey()
    expect(kv.at(1_101, txn(op)).result).toMatchObject({ results: [after] })
    expect(storedTime(kv)).toBe(1_101)
  })

  it.each([kvPut('k', 'w'), txn({ type: 'replace', key, value: bytes('w') }), txn(add('k'))])('becomes a new key by a $type', command => {
    const kv = withKey()
    const { version } = kv.row(key) as { version: number }
    const { changes, revision } = kv.at(1_101, command)
    const row = { createRevision: revision, version: version + 1 }
    expect(changes.filter(event => (event.type === 'put' ? event.row.key : event.key)[0] !== 0)).toMatchObject([{ type: 'put', row }])
    kv.tick(2_000)
    expect([kv.keys, kv.entries]).toEqual([['k'], 0])
  })

  it('stays absent after a refusal, for a leader whose clock is behind', () => {
    const kv = withKey()
    expect(kv.at(1_101, txn({ type: 'increment', key, by: -1, min: 0 })).result).toEqual({ ok: false, reason: 'out-of-bounds' })
    const compare = [{ target: 'version', key, relation: '=', operand: 0 } as const]
    expect(kv.at(1_050, { type: 'txn', compare, then: [], else: [] }).result).toMatchObject({ succeeded: true })
  })

  it('exists for entries from before command set 16', () => {
    const kv = withKey()
    const stamped = encodeKvCommand({ type: 'stamped', stamp: { now: 1_101, wall: 0, term: 1 }, command: encodeKvCommand(txn(add('k'))) })
    runEncoded(kv.view, stamped, { revision: 9, time: 0, commandSet: 15 })
    expect(kv.text('k')).toBe('8')
  })

  it('counts for no limit of a range but that of the work', () => {
    const kv = new TimedKv()
    kv.at(0, { type: 'batch', ops: Array.from({ length: 10_001 }, (_, i) => expiring(`a${i}`, 5)) })
    kv.at(0, txn(kvPut('b', 'v'), kvPut('c', 'v')))
    const [from, scan] = [bytes('a'), { type: 'scan', from: bytes('a'), limit: 1 } as const]
    expect(kv.at(10, txn(...new Array<TxnOp>(MAX_SKIPPED_KEYS / 10_000).fill(scan))).result).toEqual({ ok: false, reason: 'too-many-keys' })
    expect(kv.at(10, txn(scan, { type: 'count', from })).result)
      .toMatchObject({ results: [{ rows: [{ key: bytes('b') }], more: true }, { count: 2 }] })
  })

  it('is deleted by a range that steps over it, unless the command writes it', () => {
    const kv = new TimedKv()
    const names = Array.from({ length: 1_500 }, (_, i) => `a${1_000 + i}`)
    // Some keys are permanent or last longer, and some expiries have lost their keys.
    kv.at(0, { type: 'batch', ops: names.map((name, i) => expiring(name, i % 5 === 0 ? 500 : 5)) })
    kv.at(1, { type: 'batch', ops: names.filter((_, i) => i % 5 === 1).map(name => kvPut(name, 'v')) })
    kv.at(2, { type: 'batch', ops: names.filter((_, i) => i % 5 === 2).map(name => kvDelete(name)) })
    expect(kv.at(10, txn({ type: 'count', from: bytes('a') }, kvPut(names[3], 'w'))).result).toMatchObject({ results: [{ count: 600 }, {}] })
    expect(kv.keys).toEqual(names.filter((_, i) => i % 5 < 2 || i === 3))
  })
})

describe('the replicated clock', () => {
  it('handles a bounded number of entries in one tick', () => {
    const kv = new TimedKv()
    kv.at(0, { type: 'batch', ops: Array.from({ length: MAX_TICK_ENTRIES + 5 }, (_, i) => expiring(`k${i}`, 1 + i % 7)) })
    expect([kv.tick(100).result, kv.tick(100).result]).toMatchObject([{ count: MAX_TICK_ENTRIES }, { count: 5 }])
    expect(kv.keys).toEqual([])
  })

  it('handles fewer entries in one tick if their keys are long', () => {
    const kv = new TimedKv()
    kv.at(0, { type: 'batch', ops: Array.from({ length: 10 }, (_, i) => expiring(String(i).repeat(60_000), 1)) })
    expect([kv.tick(100).result, kv.tick(100).result]).toMatchObject([{ count: 6 }, { count: 4 }])
  })

  it('is not stored by a command that changes nothing', () => {
    const kv = new TimedKv()
    const compare = [{ target: 'version', key: bytes('k'), relation: '>', operand: 0 } as const]
    expect(kv.at(9, { type: 'txn', compare, then: [expiring('k', 5)], else: [] })).toMatchObject({ isNew: false, result: { revision: 0 } })
  })

  it.each([
    { from: '\0', to: '\x01', left: ['k'] }, { from: '', to: 'a', left: ['k'] }, { from: '\0c', to: '\0clock/h', left: ['\0a', '\0z', 'k'] },
    { from: '\0b', to: '\0clock0', left: ['\0a', '\0z', 'k'] }
  ])('still ends after the deletion of the range $from to $to', ({ from, to, left }) => {
    const kv = new TimedKv()
    kv.at(0, txn(expiring('k', 5), kvPut('\0a', 'v'), kvPut('\0z', 'v')))
    const range: TxnOp = { type: 'delete-range', from: bytes(from), to: bytes(to) }
    expect(kv.apply(txn(range, range)).result).toMatchObject({ results: [{ deleted: 3 - left.length }, { deleted: 0 }] })
    expect(['\0a', '\0z', 'k'].filter(key => kv.text(key) !== undefined)).toEqual(left)
    kv.tick(10)
    expect(kv.keys).toEqual([])
  })

  it('is not counted for the limit of a deletion, and is deleted by members before command set 6', () => {
    const kv = new TimedKv()
    kv.at(0, txn(expiring('k', 5), kvPut('\0a', 'v'), kvPut('\0y', 'v'), kvPut('\0z', 'v')))
    const all = { type: 'delete-range', from: bytes('\0'), to: bytes('\x01') } as const
    kv.apply(txn({ ...all, limit: 2 }))
    expect(['\0a', '\0y', '\0z'].map(key => kv.text(key))).toEqual([undefined, undefined, 'v'])
    runEncoded(kv.view, encodeKvCommand(txn(all)), { revision: 9, time: 0, commandSet: 5 })
    expect(kv.entries).toBe(0)
  })

  it('is stamped only on the commands of a bundle that need it', () => {
    const plain = [kvPut('a', 'v'), txn(add('n'))].map(encodeKvCommand)
    const stamp = { now: 1, wall: 2, term: 3 }
    const bundle = encodeBundle(plain)
    expect(withStamp(PendingWrite.of(bundle), () => stamp)).toBe(bundle)
    const session = encodeKvCommand({ type: 'session', lease: 1, sequence: 1, acknowledged: 0, command: encodeKvCommand(expiring('k', 5)) })
    const types = decodeBundle(withStamp(PendingWrite.of(encodeBundle([...plain, session])), () => stamp)).map(one => decodeKvCommand(one).type)
    expect(types).toEqual(['put', 'txn', 'stamped'])
  })

  it('cannot be written or advanced by a peer', () => {
    const limits = { key: 1_000, value: 1_000, command: 10_000, batch: 100 } as Parameters<typeof checkKvCommand>[1]
    const commands: KvCommand[] = [
      { type: 'tick' }, { type: 'date-tick', date: 9 }, { type: 'stamped', stamp: { now: 9, wall: 0, term: 1 }, command: encodeKvCommand(kvPut('k', 'v')) },
      { type: 'put', key: NOW_KEY, value: u64(9) }, { type: 'delete', key: HEAD_KEY }, txn({ type: 'increment', key: NOW_KEY, by: 1 }),
      txn({ type: 'append', prefix: DUE_ROWS, value: u64(9) }), txn({ type: 'delete-range', from: CLOCK_ROWS })
    ]
    for (const command of commands) expect(() => checkKvCommand(encodeKvCommand(command), limits)).toThrow(/clock/)
  })

  it('works with any rows that an older version let a program write', () => {
    const kv = new TimedKv()
    const junk = [new Uint8Array(0), Uint8Array.of(1), new Uint8Array(16).fill(0xff)]
    const keys = [NOW_KEY, HEAD_KEY, clockRow('key/k'), ...[[], [1], [9, 9]].map(rest => concat(DUE_ROWS, u64(0), Uint8Array.from(rest)))]
    for (const [round, value] of junk.entries()) {
      for (const key of keys) kv.apply({ type: 'put', key, value })
      kv.at(round * 100, expiring('k', 5))
      kv.tick(round * 100 + 10)
      expect([kv.keys, kv.entries]).toEqual([[], 0])
    }
  })
})

describe('a replacement of a value', () => {
  const replace = (key: string, value: string): TxnOp => ({ type: 'replace', key: bytes(key), value: bytes(value) })

  it('keeps the time at which the key expires, and needs no stamp for that', () => {
    const kv = new TimedKv()
    kv.at(1_000, expiring('k', 100))
    kv.apply(txn(replace('k', 'a'), replace('new', 'a')))
    kv.at(1_090, txn(replace('k', 'b'), replace('k', 'c')))
    kv.tick(1_100)
    expect([kv.text('k'), kv.entries]).toEqual(['c', 1])
    kv.tick(1_101)
    expect(kv.keys).toEqual(['new'])
  })

  it.each([
    ['before', [kvPut('k', 'a'), replace('k', 'b')]], ['after', [replace('k', 'a'), kvPut('k', 'b')]]
  ])('leaves a key permanent that a put %s it has made so', (_, ops) => {
    const kv = new TimedKv()
    kv.at(1_000, expiring('k', 100))
    kv.apply(txn(...ops))
    kv.tick(2_000)
    expect(kv.text('k')).toBe('b')
  })

  it('keeps the lease of its key', () => {
    const kv = new TimedKv()
    const lease = kv.apply({ type: 'grant', ttl: 1_000 }).revision
    kv.apply({ type: 'put', key: bytes('k'), value: bytes('a'), lease })
    kv.apply(txn(replace('k', 'b')))
    expect([kv.text('k'), kv.row(bytes('k'))?.lease]).toEqual(['b', lease])
  })
})

describe('an increment', () => {
  it('counts from 0 in decimal text, in both directions', () => {
    const kv = new TimedKv()
    expect(kv.apply(txn(add('n', 5), add('n', -5), add('n', -7))).result).toMatchObject({ results: [{ value: 5 }, { value: 0 }, { value: -7 }] })
    expect(kv.text('n')).toBe('-7')
  })

  it.each([
    ['', 'not-a-number'], ['1.5', 'not-a-number'], [' 1', 'not-a-number'], ['007', 'not-a-number'], ['1e3', 'not-a-number'], ['1\n', 'not-a-number'],
    [String(Number.MAX_SAFE_INTEGER), 'overflow'], ['-9007199254740992', 'overflow']
  ])('of %j is refused with its whole transaction: %s', (value, reason) => {
    const kv = new TimedKv()
    kv.apply(kvPut('n', value))
    expect(kv.apply(txn(kvPut('other', 'v'), add('n'))).result).toEqual({ ok: false, reason })
    expect([kv.keys, kv.text('n')]).toEqual([['n'], value])
  })

  it('keeps the lease of its key, which then gets no ttl', () => {
    const kv = new TimedKv()
    const lease = kv.apply({ type: 'grant', ttl: 1_000 }).revision
    kv.apply({ type: 'put', key: bytes('n'), value: bytes('1'), lease })
    kv.at(0, txn(add('n', 1, 5)))
    expect([kv.row(bytes('n'))?.lease, kv.entries]).toEqual([lease, 0])
  })
})

describe('ranges that a transaction reads', () => {
  const from = bytes('a')
  const filled = (count: number, value = 'v'): TimedKv => {
    const kv = new TimedKv()
    kv.apply({ type: 'batch', ops: Array.from({ length: count }, (_, i) => kvPut(`a${i}`, value)) })
    return kv
  }
  const run = (kv: TimedKv, ...ops: TxnOp[]): KvResult => kv.apply(txn(...ops)).result

  it('include its earlier operations', () => {
    const result = run(filled(3), kvDelete('a0'), kvPut('a1', 'w'), { type: 'scan', from, limit: 1 }, { type: 'scan', from, limit: 2, withoutValues: true }, { type: 'count', from })
    expect(result).toMatchObject({
      results: [{}, {}, { rows: [{ key: bytes('a1'), value: bytes('w') }], more: true }, { rows: [{ value: bytes('') }, {}], more: false }, { count: 2 }]
    })
  })

  it('have at most 10,000 keys together', () => {
    const kv = filled(10_001)
    expect(run(kv, { type: 'count', from })).toEqual({ ok: false, reason: 'too-many-keys' })
    expect(run(kv, { type: 'count', from, limit: 10_000 })).toMatchObject({ results: [{ count: 10_000 }] })
    expect(run(kv, { type: 'scan', from, limit: 10_000 })).toMatchObject({ results: [{ more: true }] })
    expect(run(kv, { type: 'count', from, limit: 10_000 }, { type: 'scan', from, limit: 1 })).toEqual({ ok: false, reason: 'too-many-keys' })
  })

  it('end at 4 MiB', () => {
    const kv = filled(5, 'x'.repeat(1 << 20))
    const scan = { type: 'scan', from, limit: 9 } as const
    expect(run(kv, scan)).toMatchObject({ results: [{ rows: { length: 3 }, more: true }] })
    expect(run(kv, scan, scan)).toEqual({ ok: false, reason: 'too-large' })
  })
})
