import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { TooLargeError } from '../../src/errors.js'
import { checkJsonShape } from '../../src/base/json-limits.js'

/** Returns the lowest limits that a value fits. */
function shapeOf (value: unknown): { depth: number, values: number, items: number, fields: number } {
  if (typeof value !== 'object' || value === null) return { depth: 0, values: 1, items: 0, fields: 0 }
  const inner = Object.values(value).map(shapeOf)
  const highest = (name: 'depth' | 'items' | 'fields', own: number): number => Math.max(own, ...inner.map(shape => shape[name]))
  return {
    depth: 1 + highest('depth', 0),
    values: inner.reduce((sum, { values }) => sum + values, 1),
    items: highest('items', Array.isArray(value) ? inner.length : 0),
    fields: highest('fields', Array.isArray(value) ? 0 : inner.length)
  }
}

describe('the shape of a JSON text', () => {
  it('passes exactly at each limit, and is refused one below it', async () => {
    await fc.assert(fc.property(fc.jsonValue(), fc.constantFrom(0, 2), fc.boolean(), (value, indent, asBytes) => {
      const source = JSON.stringify([value, { '"\\[{,': 'é\\"],' }], undefined, indent)
      const text = asBytes ? Buffer.from(source) : source
      const shape = shapeOf(JSON.parse(source))
      checkJsonShape(text, shape, 'It')
      for (const name of ['depth', 'values', 'items', 'fields'] as const) {
        expect(() => { checkJsonShape(text, { ...shape, [name]: shape[name] - 1 }, 'It') }).toThrow(TooLargeError)
      }
    }), { numRuns: 300 })
  })

  it('leaves mistakes of syntax to the parser', () => {
    for (const text of ['', ']]]', '"never ends', '"\\', ',,,']) expect(checkJsonShape(text, { depth: 1, values: 1 }, 'It')).toBeUndefined()
  })
})
