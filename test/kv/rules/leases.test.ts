import { beforeEach, describe, expect, it } from 'vitest'
import { MAX_LEASE_KEYS, MAX_LEASE_TTL, MAX_LEASES, MIN_LEASE_TTL, RESERVED_LEASES } from '../../../src/kv/commands/kv-types.js'
import { encodeKvCommand } from '../../../src/kv/definitions/kv-command.js'
import { attachedKey, decodeLease, encodeLease, keyOfAttached, leaseIdOf, leaseKey } from '../../../src/kv/rules/leases.js'
import { byteString } from '../../../src/base/bytes.js'
import { bytes } from '../../storage/support.js'
import { MemoryKv } from '../../machine/memory-view.js'
import { kvDelete, kvPut } from '../../machine/support.js'
import type { KvCommand, KvOp } from '../../../src/kv/commands/kv-types.js'

let kv: MemoryKv
beforeEach(() => { kv = new MemoryKv() })

const grant = (ttl = 1000): number => kv.apply({ type: 'grant', ttl }).revision
const put = (key: string, lease: number): KvOp => ({ type: 'put', key: bytes(key), value: bytes('v'), lease })
const revoke = (...leases: number[]) => kv.apply({ type: 'revoke', leases, expired: false })
const keys = (): string[] => kv.rows().map(({ key }) => Buffer.from(key).toString())
const held = (lease: number): string[] => [
  ...kv.view.records('attached', { from: leaseKey(lease), to: leaseKey(lease + 1), limit: Infinity })
].map(({ key }) => Buffer.from(keyOfAttached(key)).toString())
/** Returns the number of keys in the record of a lease. */
const count = (lease: number): number | undefined => {
  const value = kv.view.record('lease', leaseKey(lease))
  return value === undefined ? undefined : decodeLease(value).keys
}

describe('a lease', () => {
  it('has the revision of its grant as its id', () => {
    kv.apply(kvPut('a', ''))
    const { result, granted, changes } = kv.apply({ type: 'grant', ttl: 5000 })
    expect(result).toEqual({ ok: true, type: 'written', revision: 2 })
    expect(granted).toEqual([{ id: 2, ttl: 5000 }])
    expect(changes).toEqual([])
    expect(kv.leases()).toEqual(new Map([[2, 5000]]))
  })

  it('has a limited ttl', () => {
    for (const ttl of [0, MIN_LEASE_TTL - 1, MAX_LEASE_TTL + 1, Number.MAX_SAFE_INTEGER]) expect(kv.apply({ type: 'grant', ttl }).result).toEqual({ ok: false, reason: 'malformed' })
    expect(kv.view.leases).toBe(0)
    for (const ttl of [MIN_LEASE_TTL, MAX_LEASE_TTL]) expect(kv.apply({ type: 'grant', ttl }).result.ok).toBe(true)
  })

  it('is refused if there are too many', () => {
    for (let id = 1; id <= MAX_LEASES; id++) kv.view.tables.lease.set(byteString(leaseKey(1e6 + id)), encodeLease({ ttl: 1000, keys: 0 }))
    expect(kv.apply({ type: 'grant', ttl: 1000 }).result).toEqual({ ok: false, reason: 'too-many-leases' })
    revoke(1e6 + 1)
    expect(kv.apply({ type: 'grant', ttl: 1000 }).result.ok).toBe(true)
  })

  it('is refused to a client that has too many, so that others can get leases', () => {
    /** Adds `count` leases of the owner. */
    const give = (count: number, owner?: string): void => {
      for (const first = 1e6 + kv.view.leases; count > 0; count--) kv.view.tables.lease.set(byteString(leaseKey(first + count)), encodeLease({ ttl: 1000, keys: 0, owner }))
    }
    const grantFor = (owner: string): unknown => kv.apply({ type: 'owned', owner, command: encodeKvCommand({ type: 'grant', ttl: 1000 }) }).result
    const refused = { ok: false, reason: 'too-many-own-leases' }
    give(22_499, 'greedy')
    expect(grantFor('greedy')).toMatchObject({ ok: true })
    expect(grantFor('greedy')).toEqual(refused)
    expect(grantFor('modest')).toMatchObject({ ok: true })
    revoke(1e6 + 1)
    expect(grantFor('greedy')).toMatchObject({ ok: true })
    for (const other of ['b', 'c', 'd', 'e']) give(5_000, other)
    expect(grantFor('modest')).toMatchObject({ ok: true })
    give(MAX_LEASES - RESERVED_LEASES - kv.view.leases, 'another')
    expect(grantFor('late')).toEqual(refused)
    expect(kv.apply({ type: 'grant', ttl: 1000 }).result).toMatchObject({ ok: true })
  })

  it('counts for the client that takes items of a queue, or grants it in a session', () => {
    const session = grant()
    kv.apply({ type: 'queue-push', queue: 'q', value: bytes('v') })
    const commands: KvCommand[] = [
      { type: 'queue-take', queue: 'q', limit: 1, visibility: 1000 }, { type: 'session', lease: session, sequence: 0, acknowledged: 0, command: encodeKvCommand({ type: 'grant', ttl: 1000 }) }
    ]
    for (const command of commands) expect(kv.apply({ type: 'owned', owner: 'client', command: encodeKvCommand(command) }).result).toMatchObject({ ok: true })
    expect([kv.view.leases, kv.view.leasesOf('client')]).toEqual([3, 2])
  })

  it('deletes its keys when it ends', () => {
    const [lease, other] = [grant(), grant()]
    for (const op of [put('b', lease), put('a', lease), put('c', lease), put('d', other), kvPut('e', '')]) kv.apply(op)
    const { result, changes, ended } = revoke(lease)
    expect(result).toMatchObject({ type: 'counted', count: 1 })
    expect(changes).toEqual(['a', 'b', 'c'].map(key => ({ type: 'delete', key: bytes(key) })))
    expect(ended).toEqual([lease])
    expect(keys()).toEqual(['d', 'e'])
    expect(held(lease)).toEqual([])
    expect(kv.leases()).toEqual(new Map([[other, 1000]]))
  })

  it('is counted by a revoke only if it exists', () => {
    const [a, b] = [grant(), grant()]
    expect(revoke(a, 99, a, b).result).toMatchObject({ count: 2 })
    expect(revoke(a).result).toMatchObject({ ok: true, count: 0 })
    expect(kv.apply(put('k', a)).result).toEqual({ ok: false, reason: 'no-such-lease' })
    expect(keys()).toEqual([])
  })

  it('loses a key that is deleted or written with another lease', () => {
    const [a, b] = [grant(), grant()]
    for (const key of ['1', '2', '3', '4']) kv.apply(put(key, a))
    kv.apply(put('4', a))
    expect([count(a), held(a)]).toEqual([4, ['1', '2', '3', '4']])
    kv.apply(put('1', b))
    kv.apply(kvPut('2', 'free'))
    kv.apply(kvDelete('3'))
    expect([count(a), held(a), count(b), held(b)]).toEqual([1, ['4'], 1, ['1']])
    revoke(a)
    expect(keys()).toEqual(['1', '2'])
    expect(kv.row(bytes('2'))).toMatchObject({ lease: 0, version: 2 })
    revoke(b)
    expect(keys()).toEqual(['2'])
  })

  it('has a limited number of keys, each counted once', () => {
    const [lease, other] = [grant(), grant()]
    kv.apply({ type: 'batch', ops: Array.from({ length: MAX_LEASE_KEYS }, (_, i) => put(`k${i}`, lease)) })
    kv.apply(put('one-more', other))
    const before = kv.view.state()
    expect(kv.apply(put('one-more', lease)).result).toEqual({ ok: false, reason: 'lease-full' })
    expect(kv.apply({ type: 'txn', compare: [], then: [kvPut('x', ''), { type: 'append', prefix: bytes('p'), value: bytes(''), lease }], else: [] }).result)
      .toEqual({ ok: false, reason: 'lease-full' })
    expect(kv.view.state()).toBe(before)
    expect(kv.apply(put('k7', lease)).result.ok).toBe(true)
    expect(kv.apply({ type: 'batch', ops: [kvDelete('k7'), put('one-more', lease)] }).result.ok).toBe(true)
    expect([count(lease), count(other)]).toEqual([MAX_LEASE_KEYS, 0])
  })

  it('may be left for the next revoke if the earlier ones have many keys', () => {
    const [small, full, last] = [grant(), grant(), grant()]
    kv.apply(put('small', small))
    kv.apply({ type: 'batch', ops: Array.from({ length: MAX_LEASE_KEYS }, (_, i) => put(`k${i}`, full)) })
    expect(revoke(small, full, last).result).toMatchObject({ count: 1 })
    expect([...kv.leases().keys()]).toEqual([full, last])
    expect(revoke(full, last).result).toMatchObject({ count: 2 })
    expect(keys()).toEqual([])
  })

  it('has records that are the same after encoding and decoding', () => {
    for (const lease of [{ ttl: MAX_LEASE_TTL, keys: MAX_LEASE_KEYS }, { ttl: MIN_LEASE_TTL, keys: 0, owner: 'client' }]) expect(decodeLease(encodeLease(lease))).toEqual(lease)
    // The format of versions without owners.
    expect(Buffer.from(encodeLease({ ttl: 1000, keys: 2 })).toString('hex')).toBe('00000000000003e800000002')
    expect(leaseIdOf(leaseKey(2 ** 40 + 3))).toBe(2 ** 40 + 3)
    expect(keyOfAttached(attachedKey(2 ** 40, bytes('key')))).toEqual(bytes('key'))
  })
})
