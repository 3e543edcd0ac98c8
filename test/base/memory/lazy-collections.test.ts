import { describe, expect, it } from 'vitest'
import { LazyMap, LazySet } from '../../../src/base/memory/lazy-collections.js'

/** Does the same to both, and returns what each says. */
function same<T> (both: readonly T[], act: (each: T) => unknown): void {
  const [rare, plain] = both.map(act)
  expect(rare).toEqual(plain)
}

describe('a collection that is nearly always empty', () => {
  it('works like a Map', () => {
    const both: Array<Map<string, number> | LazyMap<string, number>> = [new LazyMap(), new Map()]
    const look = (): void => {
      same(both, map => [map.size, map.get('a'), map.has('a'), [...map], [...map.keys()], [...map.values()], [...map.entries()]])
    }
    look()
    for (const key of ['a', 'b', 'a']) both.forEach((map, i) => { expect(map.set(key, key.length)).toBe(both[i]) })
    look()
    for (const key of ['a', 'x', 'b', 'b']) {
      same(both, map => map.delete(key))
      look()
    }
    for (const map of both) map.set('c', 3)
    look()
    for (const map of both) map.clear()
    look()
  })

  it('works like a Set', () => {
    const both: Array<Set<string> | LazySet<string>> = [new LazySet(), new Set()]
    const look = (): void => { same(both, set => [set.size, set.has('a'), [...set]]) }
    look()
    for (const value of ['a', 'b', 'a']) both.forEach((set, i) => { expect(set.add(value)).toBe(both[i]) })
    look()
    for (const value of ['a', 'x', 'b', 'b']) {
      same(both, set => set.delete(value))
      look()
    }
    for (const set of both) set.add('c')
    look()
    for (const set of both) set.clear()
    look()
  })

  it('can lose its last entry while it is iterated over', () => {
    const map = new LazyMap<string, number>().set('a', 1).set('b', 2)
    for (const [key] of map) map.delete(key)
    expect([...map]).toEqual([])
  })
})
