import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { FairQueue } from '../../src/scheduling/fair-queue.js'
import { SharedLimit } from '../../src/scheduling/shared-limit.js'

const MIB = 1 << 20
interface Item { readonly key: string, readonly bytes: number }

function setUp (): { queue: FairQueue<string, Item>, push: (key: string, bytes: number, count?: number) => void } {
  const queue = new FairQueue<string, Item>()
  return { queue, push: (key, bytes, count = 1) => { for (let i = 0; i < count; i++) queue.push(key, { key, bytes }, bytes) } }
}

const bytesOf = (items: Item[], key: string): number => items.reduce((sum, item) => item.key === key ? sum + item.bytes : sum, 0)

describe('FairQueue', () => {
  it('lets a small item pass the backlogs of large items of eight other keys, whenever it comes', () => {
    const { queue, push } = setUp()
    for (let key = 0; key < 8; key++) push(`busy ${key}`, MIB, 32)
    while (queue.length > 8) {
      push('quiet', 100)
      expect(queue.take(0, 2).map(({ key }) => key)).toEqual(['quiet'])
      queue.take(0)
    }
  })

  it('lets a small item pass a backlog of small items', () => {
    const { queue, push } = setUp()
    push('busy', 100, 1_000)
    queue.take(5_000)
    push('quiet', 100)
    expect(queue.take(200).map(({ key }) => key)).toContain('quiet')
  })

  it('gives keys with a backlog equal bytes, and a late key no credit', () => {
    const { queue, push } = setUp()
    push('large', MIB, 64)
    queue.take(32 * MIB)
    push('small', 1_024, 32 * 1_024)
    const taken = queue.take(16 * MIB)
    expect(Math.abs(bytesOf(taken, 'large') - bytesOf(taken, 'small'))).toBeLessThanOrEqual(2 * MIB)
  })

  it('serves a large item although other keys always have a new small one', () => {
    const { queue, push } = setUp()
    push('large', MIB)
    let passed = 0
    while (queue.has('large') && passed < 8 * MIB) {
      for (const key of ['a', 'b', 'c']) if (!queue.has(key)) push(key, 1_024)
      passed += queue.take(0)[0].bytes
    }
    expect(passed).toBeLessThanOrEqual(5 * MIB + 4_096)
  })

  it('keeps the order of each key, the limits of a batch, and its counts', async () => {
    const key = fc.constantFrom('a', 'b', 'c')
    const step = fc.oneof(
      { weight: 4, arbitrary: fc.record({ push: key, bytes: fc.integer({ min: 1, max: 1_000 }) }) },
      fc.record({ take: fc.nat(2_000), items: fc.integer({ min: 1, max: 5 }) }),
      fc.record({ delete: fc.nat(5) }),
      fc.record({ remove: key, over: fc.nat(1_000) }))
    await fc.assert(fc.property(fc.array(step, { size: 'large' }), steps => {
      const limit = new SharedLimit(5_000)
      const queue = new FairQueue<string, Item>(limit)
      let model: Item[] = []
      for (const next of steps) {
        if ('push' in next) {
          model.push({ key: next.push, bytes: next.bytes })
          queue.push(next.push, model[model.length - 1], next.bytes)
        } else if ('take' in next) {
          const taken = queue.take(next.take, next.items)
          expect(taken.length > 0).toBe(model.length > 0)
          expect(taken.length).toBeLessThanOrEqual(next.items)
          if (taken.length > 1) expect(taken.reduce((sum, { bytes }) => sum + bytes, 0)).toBeLessThanOrEqual(next.take)
          for (const item of taken) expect(model.splice(model.findIndex(({ key }) => key === item.key), 1)[0]).toBe(item)
        } else if ('delete' in next) {
          for (const item of model.splice(next.delete, 1)) queue.delete(item.key, item)
        } else {
          const removed = queue.remove(next.remove, ({ bytes }) => bytes > next.over)
          expect(removed).toEqual(model.filter(({ key, bytes }) => key === next.remove && bytes > next.over))
          model = model.filter(item => !removed.includes(item))
        }
        expect([queue.length, queue.bytesOf('a'), queue.has('a')]).toEqual([model.length, bytesOf(model, 'a'), bytesOf(model, 'a') > 0])
        expect(queue.bytes).toBe(bytesOf(model, 'a') + bytesOf(model, 'b') + bytesOf(model, 'c'))
        expect(limit.total).toBe(queue.bytes)
      }
      expect(new Set(queue.drain())).toEqual(new Set(model))
      expect([queue.length, queue.bytes, limit.total]).toEqual([0, 0, 0])
    }), { numRuns: 30 })
  })
})
