import { describe, expect, it } from 'vitest'
import { isWithin, keyAfter } from '../../../src/base/bytes.js'
import { Waiters } from '../../../src/kv/local/waiters.js'
import { toSpan } from '../../../src/requests/protocol/spans.js'
import { bytes, random } from '../../storage/support.js'
import type { KvChange } from '../../../src/kv/commands/kv-types.js'
import type { KeySpan } from '../../../src/machine/types.js'
import type { Waiter } from '../../../src/kv/local/waiters.js'

interface Woken extends Waiter { readonly span: KeySpan, woken: number, end: () => void }

function waiting (waiters: Waiters, span: KeySpan): Woken {
  const one: Woken = { span, first: undefined, position: 1, woken: 0, wake: () => { one.woken++ }, end: () => {} }
  one.end = waiters.add(one, span)
  return one
}

const deleted = (revision: number, ...keys: string[]): KvChange => ({ revision, events: keys.map(key => ({ type: 'delete', key: bytes(key) })) })
const only = (key: string): KeySpan => ({ from: bytes(key), to: keyAfter(bytes(key)) })

describe('waiters', () => {
  it('for other prefixes are not looked at for a change', () => {
    const waiters = new Waiters()
    const looked = new Set<number>()
    for (let n = 0; n < 1_000; n++) {
      const waiter = new Proxy<Waiter>({ first: undefined, position: 1, wake: () => {} }, {
        get: (target, name: keyof Waiter) => {
          looked.add(n)
          return target[name]
        }
      })
      waiters.add(waiter, toSpan({ prefix: `user/${n}` }))
    }
    waiters.changed([deleted(5, 'user/123/name')])
    expect(looked).toEqual(new Set([1, 12, 123]))
  })

  it('get the first change in their range, the same as with a comparison of every change', () => {
    for (let seed = 1; seed <= 200; seed++) {
      const next = random(seed)
      const pick = (n: number): number => Math.floor(next() * n)
      // Few different keys, with the lowest and highest bytes, and some keys that are prefixes of others.
      const key = (): Uint8Array => Uint8Array.from({ length: 1 + pick(3) }, () => [0, 1, 0x7f, 0x80, 0xff][pick(5)])
      const waiters = new Waiters()
      // Sometimes only a few ranges, which are looked up in another way.
      const [count, singles] = seed % 2 === 0 ? [40, 0.4] : [1 + pick(6), 0]
      const all = Array.from({ length: count }, () => {
        const from = key()
        return waiting(waiters, next() < singles ? { from, to: keyAfter(from) } : next() < 0.2 ? { from } : { from, to: key() })
      })
      const changes = Array.from({ length: 1 + pick(5) }, (_, i): KvChange => ({ revision: 7 + 3 * i, events: Array.from({ length: 1 + pick(3) }, () => ({ type: 'delete', key: key() })) }))
      waiters.changed(changes)
      for (const { span, first, woken } of all) {
        const expected = changes.find(({ events }) => events.some(event => event.type === 'delete' && isWithin(event.key, span)))
        expect(first).toBe(expected?.revision)
        expect(woken > 0).toBe(expected !== undefined)
      }
    }
  })

  it('keep the revision of the first change, and get no changes after they have ended', () => {
    const waiters = new Waiters()
    const [one, same, range] = [waiting(waiters, only('a')), waiting(waiters, only('a')), waiting(waiters, { from: bytes('a') })]
    waiters.changed([deleted(3, 'b')])
    expect([one.first, range.first]).toEqual([undefined, 3])
    same.end()
    same.end()
    expect(waiters.size).toBe(2)
    waiters.changed([deleted(5, 'a')])
    waiters.changed([deleted(6, 'a')])
    expect([one.first, same.first, range.first]).toEqual([5, undefined, 3])
    for (const { end } of [one, range]) end()
    const again = waiting(waiters, only('a'))
    one.end()
    waiters.changed([deleted(7, 'a')])
    expect([waiters.size, again.first]).toEqual([1, 7])
  })

  it('are all woken when the state is replaced', () => {
    const waiters = new Waiters()
    const all = [waiting(waiters, only('a')), waiting(waiters, { from: bytes('b') })]
    waiters.changed([deleted(3, 'a')])
    waiters.replaced()
    expect(all.map(({ first, woken }) => [first, woken])).toEqual([[0, 2], [0, 1]])
  })

  it('do not compare each change with each waiter', () => {
    const looks = (count: number): number => {
      const waiters = new Waiters()
      for (let i = 0; i < count; i++) waiting(waiters, i % 2 === 0 ? only(`w${i}`) : { from: bytes(`w${i}`), to: bytes(`w${i}x`) })
      let looked = 0
      const changes = Array.from({ length: 100 }, (_, i): KvChange => ({
        revision: i + 1,
        events: [{ type: 'delete', get key () { looked++; return bytes(`other/${i}`) } }]
      }))
      waiters.changed(changes)
      return looked
    }
    expect(looks(2_000)).toBe(looks(2))
    expect(looks(0)).toBe(0)
  })
})
