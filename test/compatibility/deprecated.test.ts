import { describe, expect, it } from 'vitest'
import { generateKey, KeyRing, once } from '../../src/index.js'
import { HastyClock, SumGroup } from '../recipes/support/sum-group.js'
import { bytes, text } from '../storage/support.js'
import type { Applies, Once, OnceOptions } from '../../src/index.js'

describe('the names of 82d8bd2', () => {
  it('once opens a session whose command runs once, although its response is lost', async () => {
    const group = new SumGroup()
    const session: Once = await once(group satisfies Applies, { clock: new HastyClock() })
    let losses = 2
    group.lose = () => losses-- > 0
    const options: OnceOptions = { timeout: 60_000 }
    expect(text(await session.apply(bytes('5'), options))).toBe('5')
    expect([session.id, group.log.length, group.sum.total]).toEqual([1, 4, 5])
  })

  it('generateKey returns a new key as text that a key ring accepts', () => {
    const keys = [generateKey(), generateKey()]
    expect(keys[0]).toMatch(/^[\w-]{43}$/)
    expect(new KeyRing({ keys }).keys).toHaveLength(2)
  })
})
