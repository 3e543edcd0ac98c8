import { describe, expect, it } from 'vitest'
import { prefixEnd } from '../../../src/base/bytes.js'
import { ticketKey } from '../../../src/kv/rules/held-tickets.js'
import { ownPrefix } from '../../../src/recipes/shared/names.js'
import { MemoryKv } from '../../machine/memory-view.js'
import type { KvCommand, TxnOp } from '../../../src/kv/index.js'

const txn = (...then: TxnOp[]): KvCommand => ({ type: 'txn', compare: [], then, else: [] })
const value = Uint8Array.of(0x31)
const OTHER = 2

describe.each(['lock', 'sem', 'election', 'barrier/all'])('a ticket under %s', kind => {
  const prefix = ownPrefix(kind, 'a')
  const key = ticketKey(prefix, 1)
  const harmful: KvCommand[] = [
    { type: 'delete', key }, { type: 'put', key, value }, { type: 'put', key, value, lease: OTHER },
    { type: 'batch', ops: [{ type: 'put', key: value, value }, { type: 'delete', key }] },
    txn({ type: 'delete', key }), txn({ type: 'replace', key, value }), txn({ type: 'increment', key, by: 1 }),
    txn({ type: 'delete-range', from: prefix, to: prefixEnd(prefix) }),
    txn({ type: 'put', key, value, lease: 1 }, { type: 'delete', key })
  ]

  function holding (commandSet: number): MemoryKv {
    const kv = new MemoryKv()
    kv.commandSet = commandSet
    kv.apply({ type: 'line-join', claim: new Uint8Array(16), ttl: 100, withValues: false, peer: 'p', prefix, value })
    kv.apply({ type: 'grant', ttl: 100 })
    return kv
  }

  it('refuses writes from command set 16 on, and older entries keep their meaning', () => {
    for (const command of harmful) {
      expect(holding(16).apply(command)).toMatchObject({ isNew: false, result: { ok: false, reason: 'held' } })
      expect(holding(15).apply(command)).toMatchObject({ isNew: true, result: { ok: true } })
    }
  })

  it('takes the writes of its holder, which programs of 0.8.0 send too', () => {
    const kv = holding(16)
    const move = txn({ type: 'put', key, value, lease: OTHER }, { type: 'delete', key: ticketKey(prefix, OTHER) })
    for (const command of [txn({ type: 'put', key, value, lease: 1 }), move, move]) expect(kv.apply(command).result.ok).toBe(true)
    kv.apply({ type: 'revoke', leases: [OTHER], expired: false })
    expect(kv.row(key)).toBeUndefined()
  })

  it('can be deleted if an earlier write has taken its lease', () => {
    const kv = holding(15)
    kv.apply({ type: 'put', key, value })
    kv.configure(16)
    kv.apply({ type: 'delete', key })
    expect(kv.row(key)).toBeUndefined()
  })
})
