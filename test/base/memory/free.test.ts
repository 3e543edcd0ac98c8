import { describe, expect, it } from 'vitest'
import { free, freeIfMarked, markFreeable, withoutHeader } from '../../../src/base/memory/free.js'

const LARGE = 20_000

describe('free', () => {
  it('empties a large array and its views', () => {
    const bytes = new Uint8Array(LARGE)
    const view = bytes.subarray(5)
    free(bytes)
    expect([bytes.length, view.length]).toEqual([0, 0])
  })

  it('keeps small arrays, and arrays that share their buffer', () => {
    const arrays = [new Uint8Array(100), new Uint8Array(LARGE + 1).subarray(1)]
    for (const bytes of arrays) {
      free(bytes)
      freeIfMarked(markFreeable(bytes))
    }
    expect(arrays.map(bytes => bytes.length)).toEqual([100, LARGE])
  })
})

describe('freeIfMarked', () => {
  it('frees only the array that was marked as freeable', () => {
    const bytes = new Uint8Array(LARGE)
    freeIfMarked(bytes)
    freeIfMarked(withoutHeader(bytes, 12))
    freeIfMarked(markFreeable(bytes).subarray())
    expect(bytes.length).toBe(LARGE)
    freeIfMarked(bytes)
    expect(bytes.length).toBe(0)
  })

  it('frees the body in place of the array whose header was read', () => {
    const bytes = markFreeable(new Uint8Array(LARGE))
    const body = withoutHeader(bytes, 12)
    freeIfMarked(bytes)
    expect(body.length).toBe(LARGE - 12)
    freeIfMarked(body)
    expect(bytes.length).toBe(0)
  })
})
