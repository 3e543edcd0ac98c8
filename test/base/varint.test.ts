import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { isPaddedVarint, MAX_VARINT_BYTES, readVarint, varintEnd, varintSize, writeVarint } from '../../src/base/varint.js'

it.each([
  [0, '00'], [127, '7f'], [128, '8001'], [300, 'ac02'], [2 ** 31 - 1, 'ffffffff07'], [2 ** 31, '8080808008'], [2 ** 32, '8080808010'],
  [Number.MAX_SAFE_INTEGER, 'ffffffffffffff0f']
])('writes %i as %s', (value, encoded) => {
  const out = Buffer.alloc(varintSize(value))
  expect(writeVarint(out, 0, value)).toBe(out.length)
  expect(out.toString('hex')).toBe(encoded)
})

it('reads every safe integer that it has written', async () => {
  await fc.assert(fc.property(fc.oneof(fc.nat(), fc.maxSafeNat()), value => {
    const bytes = new Uint8Array(16).fill(0xff)
    const end = writeVarint(bytes, 3, value)
    expect([varintEnd(bytes, 3, MAX_VARINT_BYTES), readVarint(bytes, 3, end), isPaddedVarint(bytes, 3, end)]).toEqual([end, value, false])
  }))
})

it('finds no end in a varint that is cut short or too long, and notices padding', () => {
  const bytes = Uint8Array.of(0x81, 0x80, 0x00, 0x80)
  expect([varintEnd(bytes, 0, 2), varintEnd(bytes, 3, 9), varintEnd(bytes, 4, 9), varintEnd(bytes, 0, 3)]).toEqual([undefined, undefined, undefined, 3])
  expect(isPaddedVarint(bytes, 0, 3)).toBe(true)
})
