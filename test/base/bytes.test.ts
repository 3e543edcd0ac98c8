import { describe, expect, it } from 'vitest'
import { isBefore, isWithin, utf8Bytes } from '../../src/base/bytes.js'
import { random } from '../storage/support.js'

describe('bytes', () => {
  it('of a string are the same as from a TextEncoder', () => {
    const texts = ['', 'a', 'key/00012', '\0\x7f', 'ä', 'key/ä', '€', '😀', 'a\ud800b', 'x'.repeat(64), 'x'.repeat(65), `${'x'.repeat(63)}ä`]
    for (const text of texts) expect(utf8Bytes(text), text).toEqual(new TextEncoder().encode(text))
  })

  it('sort as Buffer.compare orders them', () => {
    const next = random(1)
    const key = (): Uint8Array => Uint8Array.from({ length: Math.floor(next() * 4) }, () => [0, 0x7f, 0x80, 0xff][Math.floor(next() * 4)])
    for (let i = 0; i < 2_000; i++) {
      const [a, b, c] = [key(), key(), key()]
      expect(isBefore(a, b)).toBe(Buffer.compare(a, b) < 0)
      expect(isWithin(a, { from: b, to: c })).toBe(Buffer.compare(a, b) >= 0 && Buffer.compare(a, c) < 0)
      expect(isWithin(a, { from: b })).toBe(Buffer.compare(a, b) >= 0)
    }
  })
})
