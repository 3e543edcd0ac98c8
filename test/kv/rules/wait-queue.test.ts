import { beforeEach, describe, expect, it } from 'vitest'
import { decodeKvCommand, encodeKvCommand } from '../../../src/kv/index.js'
import { LeaseTable } from '../../../src/kv/rules/lease-table.js'
import { decodeLease, encodeLease } from '../../../src/kv/rules/leases.js'
import { grantsLease, rightsForCommand } from '../../../src/access/kv-rights.js'
import { holderName } from '../../../src/access/lease-rights.js'
import { numberedKey } from '../../../src/recipes/shared/names.js'
import { MemoryKv } from '../../machine/memory-view.js'
import type { KvCommand } from '../../../src/kv/index.js'

const prefix = Uint8Array.of(0, 97, 0)
const claim = (n: number): Uint8Array => new Uint8Array(16).fill(n)
const join = (n: number, more = {}): KvCommand => ({ type: 'line-join', claim: claim(n), ttl: 100, withValues: true, peer: 'p', prefix, value: Uint8Array.of(n), ...more })
const cancel = (n: number): KvCommand => ({ type: 'line-cancel', claim: claim(n), ttl: 100 })

let kv: MemoryKv
beforeEach(() => { kv = new MemoryKv() })

it('a grant with a claim is refused if a lease has that claim', () => {
  const grant: KvCommand = { type: 'grant', ttl: 100, claim: claim(7) }
  expect(decodeKvCommand(encodeKvCommand(grant))).toEqual(grant)
  kv.apply(encodeKvCommand(grant), 0)
  kv.apply(encodeKvCommand(grant), 0)
  expect([...kv.leases().keys()]).toEqual([1])
})

describe('the commands of a line', () => {
  it('keep their encoding', () => {
    expect([...encodeKvCommand(join(7))]).toEqual([64, 0, ...claim(7), 100, 1, 1, 112, 3, 0, 97, 0, 7])
    expect([...encodeKvCommand(cancel(7))]).toEqual([64, 1, ...claim(7), 100])
    for (const command of [join(7), cancel(7)]) {
      expect(decodeKvCommand(encodeKvCommand(command))).toEqual(command)
      expect(grantsLease(command)).toBe(true)
    }
    expect(rightsForCommand(join(7))).toEqual([{ role: 'write', span: { from: prefix, to: Uint8Array.of(0, 97, 1) } }])
  })

  it('return the same ticket and only those ahead when a join is repeated', () => {
    for (const n of [1, 2, 3]) kv.apply(join(n))
    const { isNew, result } = kv.apply(join(2))
    expect(isNew).toBe(false)
    expect(result).toMatchObject({
      revision: 3, succeeded: true, results: [{ row: { key: numberedKey(prefix, 2), lease: 2 } }, { row: { lease: 1, value: Uint8Array.of(1) } }]
    })
  })

  it('say that the list is not complete if a value is long', () => {
    kv.apply(join(1, { value: new Uint8Array(17) }))
    expect(kv.apply(join(2)).result).toMatchObject({ succeeded: false, results: [{ row: { lease: 2 } }] })
    expect(kv.apply(join(3, { withValues: false })).result).toMatchObject({ succeeded: true, results: { length: 3 } })
  })

  it('refuse a join after its cancellation, whichever came first', () => {
    for (const command of [join(1), cancel(1), cancel(1), cancel(2)]) expect(kv.apply(command).result.ok).toBe(true)
    for (const n of [1, 2]) expect(kv.apply(join(n)).result).toEqual({ ok: false, reason: 'not-held' })
    expect([kv.rows().length, kv.leases().size]).toEqual([0, 2])
  })

  it('change nothing if the prefix or the ttl is invalid, or the key exists', () => {
    kv.apply({ type: 'put', key: numberedKey(prefix, 2), value: prefix })
    const before = kv.view.state()
    for (const command of [join(1, { prefix: Uint8Array.of(255) }), join(1, { ttl: 1, prefix: Uint8Array.of(0) }), join(1)]) expect(kv.apply(command).result.ok).toBe(false)
    expect(kv.view.state()).toBe(before)
  })

  it('find a claim again in a table that is built from the records', () => {
    const table = new LeaseTable()
    for (const [id, lease] of [{ ttl: 100, keys: 1, claim: 'ab', peer: 'p' }, { ttl: 100, keys: 0, owner: 'o', claim: 'ab' }].entries()) {
      expect(decodeLease(encodeLease(lease))).toEqual(lease)
      table.add(id, lease)
    }
    table.delete(0)
    expect(table.withClaim('ab')).toBe(1)
    table.delete(1)
    expect(table.withClaim('ab')).toBeUndefined()
  })
})

it('names the holder of a lease by its checked owner first, and a token without its hash', () => {
  expect(holderName('token:ci.abc.hash', 'Gateway')).toBe('token:ci')
  expect([holderName('Client', 'Other'), holderName('*', 'Client'), holderName(undefined, 'Member')]).toEqual(['Client', 'Client', 'Member'])
  expect([holderName('*', 'token:admin'), holderName(undefined, undefined)]).toEqual([undefined, undefined])
})
