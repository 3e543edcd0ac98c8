import { describe, expect, it } from 'vitest'
import { bruteForce } from './brute-force.js'
import { checkLinearizable } from './check.js'
import type { Action, Operation } from './history.js'

type Timed = readonly [call: number, end: number, action: Action]

const history = (...timed: Timed[]): Operation[] => timed.map(([call, end, action], i) => ({ client: `c${i}`, call, return: end, action }))
const get = (key: string, value?: string): Action => ({ type: 'get', key, value })
const set = (key: string, value: string): Action => ({ type: 'set', key, value })
const del = (key: string): Action => ({ type: 'delete', key })
const batch = (writes: Record<string, string | undefined>): Action => ({ type: 'batch', writes: Object.entries(writes).map(([key, value]) => ({ key, value })) })
const never = Infinity

const good: Array<[string, Operation[]]> = [
  ['an empty history', []],
  ['a read of a key that was never written', history([0, 1, get('x')])],
  ['sequential operations', history([0, 1, set('x', '1')], [2, 3, get('x', '1')], [4, 5, del('x')], [6, 7, get('x')])],
  ['a read during a write sees the old value', history([0, 1, set('x', '1')], [2, 9, set('x', '2')], [3, 4, get('x', '1')])],
  ['a read during a write sees the new value', history([0, 1, set('x', '1')], [2, 9, set('x', '2')], [3, 4, get('x', '2')])],
  ['reads of the old and then the new value during a write', history([0, 1, set('x', '1')], [2, 9, set('x', '2')], [3, 4, get('x', '1')], [5, 6, get('x', '2')])],
  ['a long read that overlaps two writes', history([0, 9, get('x', '1')], [1, 2, set('x', '1')], [3, 4, set('x', '2')])],
  ['concurrent writes that take effect in reverse order', history([0, 5, set('x', '1')], [0, 5, set('x', '2')], [6, 7, get('x', '1')])],
  ['concurrent writes that take effect in order', history([0, 5, set('x', '1')], [0, 5, set('x', '2')], [6, 7, get('x', '2')])],
  ['a write that begins when another ends, but takes effect before it', history([0, 5, set('x', '1')], [5, 6, set('x', '2')], [7, 8, get('x', '1')])],
  ['a race of three clients', history([0, 10, set('x', '1')], [2, 6, get('x', '1')], [3, 12, set('x', '2')], [7, 9, get('x', '2')], [11, 13, get('x', '2')])],
  ['an unknown write that never takes effect', history([0, 1, set('x', '1')], [2, never, set('x', '2')], [3, 4, get('x', '1')], [90, 91, get('x', '1')])],
  ['an unknown write that takes effect late', history([0, 1, set('x', '1')], [2, never, set('x', '2')], [3, 4, get('x', '1')], [90, 91, get('x', '2')])],
  ['an unknown write that takes effect after a later one', history([0, never, set('x', '1')], [2, 3, set('x', '2')], [4, 5, get('x', '2')], [6, 7, get('x', '1')])],
  ['an unknown delete that takes effect late', history([0, 1, set('x', '1')], [2, never, del('x')], [3, 4, get('x', '1')], [5, 6, get('x')])],
  ['two unknown deletes that take effect one after the other', history([0, never, del('x')], [0, never, del('x')], [1, 2, set('x', '1')], [3, 4, get('x')], [5, 6, set('x', '2')], [7, 8, get('x')])],
  ['a read without a response', history([0, 1, set('x', '1')], [2, never, get('x', 'whatever')])],
  ['a batch that is read completely', history([0, 1, batch({ x: '1', y: '1' })], [2, 3, get('x', '1')], [2, 3, get('y', '1')])],
  ['a batch between two reads', history([0, 9, batch({ x: '1', y: '1' })], [1, 2, get('x')], [3, 4, get('y', '1')], [5, 6, get('x', '1')])],
  ['an unknown batch that is partly overwritten', history([0, never, batch({ x: '1', y: '1' })], [1, 8, set('x', '2')], [9, 10, get('y', '1')], [11, 12, get('x', '2')])],
  [
    'an unknown batch with a delete that is partly overwritten',
    history([0, 1, set('y', '1')], [0, never, batch({ x: '1', y: undefined })], [2, 5, set('x', '2')], [6, 7, get('y')], [8, 9, get('x', '2')])
  ],
  ['a batch that must come before another one because of a shared key', history(
    [0, 9, batch({ x: '1', z: '1' })], [0, 9, get('x', '1')], [0, 9, batch({ x: '2', y: '2' })], [1, 2, get('y', '2')], [10, 11, get('x', '2')], [10, 11, get('z', '1')]
  )],
  ['a batch that writes a key twice, with the last value', history([0, 1, { type: 'batch', writes: [{ key: 'x', value: '1' }, { key: 'x', value: '2' }] }], [2, 3, get('x', '2')])],
  ['independent keys', history([0, 1, set('x', '1')], [2, 3, get('y')], [4, 5, get('x', '1')])],
  ['a value that is written twice', history([0, 1, set('x', '1')], [2, 3, set('x', '2')], [4, 9, set('x', '1')], [5, 6, get('x', '2')], [7, 8, get('x', '1')])],
  ['two writes of the same value that end at the same time', history([1, 3, set('x', '1')], [2, 3, set('x', '1')], [4, 4, get('x', '1')])],
  // One of the deletes must come early, because another one began after its end. The other need not, but both must come before the write.
  ['two deletes before a write that outlives one of them', history(
    [0, 9, del('x')], [1, 7, del('x')], [2, 6, set('x', '1')], [8, 15, del('x')], [10, 11, get('x', '1')], [16, 17, get('x')]
  )]
]

const bad: Array<[string, Operation[], string]> = [
  ['a stale read', history([0, 1, set('x', '1')], [2, 3, set('x', '2')], [4, 5, get('x', '1')]), 'what it read was overwritten'],
  ['a lost update', history([0, 1, set('x', '1')], [2, 3, get('x')]), 'nothing ever deleted it'],
  ['a read that goes back in time', history([0, 1, set('x', '1')], [2, 9, set('x', '2')], [3, 4, get('x', '2')], [5, 6, get('x', '1')]), 'overwritten'],
  ['a value from nowhere', history([0, 1, set('x', '1')], [2, 3, get('x', '7')]), 'nothing ever wrote "7"'],
  ['a value from the future', history([0, 1, get('x', '1')], [2, 3, set('x', '1')]), 'only later'],
  ['a deleted key that returns', history([0, 1, set('x', '1')], [2, 3, del('x')], [4, 5, get('x', '1')]), 'overwritten'],
  ['a delete without effect', history([0, 1, set('x', '1')], [2, 3, del('x')], [4, 5, get('x', '1')], [6, 7, get('x')]), 'c2'],
  ['an unknown write that takes effect and disappears', history([0, 1, set('x', '1')], [2, never, set('x', '2')], [3, 4, get('x', '2')], [5, 6, get('x', '1')]), 'overwritten'],
  ['an unknown write that takes effect twice', history([0, never, set('x', '1')], [1, 2, get('x', '1')], [3, 4, set('x', '2')], [5, 6, get('x', '1')]), 'overwritten'],
  ['an unknown write that is read before its call', history([0, 1, get('x', '1')], [2, never, set('x', '1')]), 'only later'],
  ['an unknown delete that takes effect twice', history([0, 1, set('x', '1')], [0, never, del('x')], [2, 3, get('x', '1')], [4, 5, get('x')], [6, 7, set('x', '2')], [8, 9, get('x')]), 'absent'],
  [
    'concurrent writes that readers see in different orders',
    history([0, 20, set('x', '1')], [0, 20, set('x', '2')], [1, 2, get('x', '1')], [3, 4, get('x', '2')], [5, 6, get('x', '1')]), 'overwritten'
  ],
  ['concurrent writes whose order changes between two reads', history([0, 5, set('x', '1')], [1, 2, set('x', '2')], [6, 7, get('x', '1')], [8, 9, get('x', '2')]), 'overwritten'],
  ['a batch that is only partly visible', history([0, 1, batch({ x: '1', y: '1' })], [2, 3, get('x', '1')], [4, 5, get('y')]), 'get "y"'],
  ['a batch that becomes visible key by key', history([0, 9, batch({ x: '1', y: '1' })], [1, 2, get('x', '1')], [3, 4, get('y')]), 'get "y"'],
  ['an unknown batch that is only partly visible', history([0, never, batch({ x: '1', y: '1' })], [1, 2, get('x', '1')], [3, 4, get('y')]), 'get "y"'],
  ['a mixture of two batches', history([0, 5, batch({ x: '1', y: '1' })], [0, 5, batch({ x: '2', y: '2' })], [6, 7, get('x', '1')], [8, 9, get('y', '2')]), 'get "y"'],
  ['writes with a different order for each key', history([0, 9, batch({ x: '1', y: '1' })], [1, 2, set('x', '2')], [3, 4, set('y', '2')], [10, 11, get('x', '2')], [10, 12, get('y', '1')]), 'get "y"']
]

describe('linearizable histories', () => {
  it.each(good)('%s', (_, operations) => {
    expect(checkLinearizable(operations)).toMatchObject({ ok: true, checked: operations.length })
    expect(bruteForce(operations)).toBe(true)
  })
})

describe('histories that are not linearizable', () => {
  it.each(bad)('%s', (_, operations, says) => {
    const verdict = checkLinearizable(operations)
    expect(verdict.ok).toBe(false)
    expect(verdict).toHaveProperty('explanation', expect.stringContaining(says))
    expect(bruteForce(operations)).toBe(false)
  })
})

describe('the initial values', () => {
  const initial = new Map([['x', '0'], ['z', '0']])
  it('can be read until they are overwritten', () => {
    expect(checkLinearizable(history([0, 1, get('x', '0')], [2, 3, set('x', '1')], [4, 5, get('x', '1')], [0, 1, get('y')]), { initial }).ok).toBe(true)
    expect(checkLinearizable(history([0, 1, set('x', '1')], [2, 3, get('x', '0')]), { initial }).ok).toBe(false)
    expect(checkLinearizable(history([0, 1, get('x')]), { initial }).ok).toBe(false)
  })

  it('can be written again, also by a write with an unknown outcome', () => {
    expect(checkLinearizable(history([0, never, set('x', '0')], [1, 2, set('x', '1')], [3, 4, get('x', '0')]), { initial }).ok).toBe(true)
    expect(checkLinearizable(history([4, never, set('x', '0')], [0, 1, get('x', '0')], [2, 3, set('x', '1')], [5, 6, get('x', '1')]), { initial }).ok).toBe(true)
  })
})

describe('an explanation', () => {
  const stale = history(
    ...Array.from({ length: 500 }, (_, i): Timed => [10 * i, 10 * i + 5, i % 2 === 0 ? set('x', `v${i}`) : get('x', `v${i - 1}`)]),
    [4991, 6000, set('x', 'late')], [5001, 5002, get('x', 'v100')], [5003, 5004, set('other', 'w')], [5100, 5200, get('x', 'late')]
  )
  const verdict = checkLinearizable(stale)
  const explanation = verdict.ok === false ? verdict.explanation : ''

  it('names the key and the first impossible result, with the operations before it and a timeline', () => {
    expect(verdict).toMatchObject({ ok: false, key: 'x' })
    expect(explanation).toContain('c501\'s get "x" → "v100" fits nowhere')
    expect(explanation).toMatch(/^> +\|-*\| +c501 +get "x" → "v100"$/m)
    expect(explanation).toMatch(/c100 +set "x" = "v100"$/m)
    expect(explanation).toContain('c499: get "x" → "v498"')
    expect(explanation).not.toContain('other')
  })

  it('is short enough to read', () => {
    expect(explanation.split('\n').length).toBeLessThanOrEqual(40)
    const long = checkLinearizable(history([0, 1, get('k'.repeat(5_000), 'v'.repeat(5_000))]))
    expect(long.ok === false && long.explanation.length).toBeLessThan(400)
  })
})

it('a call that ends before it begins is refused', () => {
  expect(() => checkLinearizable(history([2, 1, get('x')]))).toThrow('called at 2, returned at 1')
  expect(() => checkLinearizable(history([NaN, 1, get('x')]))).toThrow('called at NaN')
})
