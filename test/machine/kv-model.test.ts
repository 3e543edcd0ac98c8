import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { decodeKvResult } from '../../src/kv/definitions/kv-result.js'
import { attachedKey, decodeLease, leaseIdOf } from '../../src/kv/rules/leases.js'
import { FLOORS_KEY } from '../../src/kv/rules/key-floors.js'
import { QUOTA_KEY, quotaAt } from '../../src/kv/rules/quota-record.js'
import { byteString } from '../../src/base/bytes.js'
import { random } from '../storage/support.js'
import { KvModel, usageOf } from './kv-model.js'
import { MemoryKv, MemoryView } from './memory-view.js'
import { bytesOf, commandLists, grant, lineCommandLists, plainCommands, quotaCommandLists, sessionCommands } from './random-commands.js'
import type { KvRow } from '../../src/kv/commands/kv-types.js'
import type { ModelCommand } from './kv-model.js'

/** Checks that leases and rows are consistent with each other, which must hold in every state. */
function expectSound ({ tables }: MemoryView): void {
  const attached = [...tables.row.values()].filter(row => row.lease !== 0).map(row => byteString(attachedKey(row.lease, row.key)))
  expect([...tables.attached.keys()].sort()).toEqual(attached.sort())
  for (const [name, record] of tables.lease) {
    const id = leaseIdOf(new Uint8Array(Buffer.from(name, 'latin1')))
    expect(decodeLease(record).keys, `keys of lease ${id}`).toBe([...tables.row.values()].filter(row => row.lease === id).length)
  }
  for (const name of tables.answer.keys()) expect(name === byteString(QUOTA_KEY) || name === byteString(FLOORS_KEY) || tables.lease.has(name.slice(0, 8)), 'each result has a lease').toBe(true)
}

const sorted = (rows: Iterable<KvRow>): KvRow[] => [...rows].sort((a, b) => byteString(a.key) < byteString(b.key) ? -1 : 1)

describe('the machine and a simple model of it', () => {
  it.each([
    ['all commands', commandLists, 150], ['waiting lines', lineCommandLists, 40], ['quotas', quotaCommandLists, 40]
  ])('return the same results and have the same state, for %s', async (_name, lists, numRuns) => {
    await fc.assert(fc.property(lists, list => {
      const [kv, model] = [new MemoryKv(), new KvModel()]
      for (const command of list) {
        const { result, changes } = kv.apply(bytesOf(command))
        expect(result).toEqual(model.apply(command))
        expect(kv.rows()).toEqual(sorted(model.state.rows.values()))
        expect(kv.leases()).toEqual(model.state.leases)
        expect(kv.view.compacted).toBe(model.state.compacted)
        if (kv.view.hasQuota) expect(quotaAt(kv.view)).toMatchObject(usageOf(model.state))
        expectSound(kv.view)
        if (!result.ok && command.type !== 'session') expect(kv.view.touched).toBe(false)
        if (!result.ok) expect(changes).toEqual([])
      }
    }), { numRuns, seed: 1 })
  })

  it('report the same changes, from which an observer can build all rows', async () => {
    await fc.assert(fc.property(commandLists, list => {
      const kv = new MemoryKv()
      const followed = new Map<string, KvRow>()
      for (const command of list) {
        const { changes, revision } = kv.apply(bytesOf(command))
        const names = changes.map(event => byteString(event.type === 'put' ? event.row.key : event.key))
        expect(new Set(names).size).toBe(names.length)
        for (const event of changes) {
          if (event.type === 'delete') expect(followed.delete(byteString(event.key)), 'a deleted row existed before').toBe(true)
          else {
            expect(event.row.modRevision).toBe(revision)
            followed.set(byteString(event.row.key), event.row)
          }
        }
        expect(sorted(followed.values())).toEqual(kv.rows())
      }
    }), { numRuns: 80, seed: 2 })
  })
})

class Missing {}

describe('a view that can fail because of missing data', () => {
  it('changes nothing if it fails, and the repeated command has the same result', async () => {
    await fc.assert(fc.property(commandLists, fc.integer(), (list, seed) => {
      const next = random(seed)
      let thrown = 0
      const kv = new MemoryKv(new MemoryView(() => {
        if (next() > 0.1) return
        thrown++
        throw new Missing()
      }))
      const calm = new MemoryKv()
      const insistent = (bytes: Uint8Array): Uint8Array => {
        for (;;) {
          const before = kv.view.state()
          try {
            return kv.apply(bytes).answer
          } catch (error) {
            expect(error).toBeInstanceOf(Missing)
            expect(kv.view.state()).toBe(before)
          }
        }
      }
      for (const command of list) expect(insistent(bytesOf(command))).toEqual(calm.apply(bytesOf(command)).answer)
      expect(kv.view.state()).toBe(calm.view.state())
      if (list.length > 20) expect(thrown).toBeGreaterThan(0)
    }), { numRuns: 80, seed: 3 })
  })
})

describe('any bytes', () => {
  it('always get a result, and change nothing if they are refused', async () => {
    const bytes = fc.oneof(fc.uint8Array({ maxLength: 60 }), fc.tuple(fc.integer({ min: 0, max: 24 }), fc.uint8Array({ maxLength: 40 })).map(([tag, rest]) => Uint8Array.of(tag, ...rest)))
    await fc.assert(fc.property(fc.array(fc.oneof(bytes, fc.oneof<Array<fc.Arbitrary<ModelCommand>>>(plainCommands, sessionCommands).map(bytesOf)), { maxLength: 30 }), list => {
      const kv = new MemoryKv()
      for (const raw of [bytesOf(grant), ...list]) {
        const { answer, changes } = kv.apply(raw)
        const result = decodeKvResult(answer)
        if (!result.ok) expect(changes).toEqual([])
        expectSound(kv.view)
      }
    }), { numRuns: 100, seed: 5 })
  })
})
