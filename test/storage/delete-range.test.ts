import { describe, expect, it, vi } from 'vitest'
import { prefixRange } from '../../src/base/bytes.js'
import { deleteRange } from '../../src/storage/delete-range.js'
import { bytes, diskStore, dump, put, text } from './support.js'

describe('deleteRange', () => {
  it('deletes only its range, and does not scan deleted keys again', async () => {
    const store = await diskStore()
    const inside = Array.from({ length: 2_500 }, (_, i) => `b/${1_000 + i}`)
    // The second key sorts directly after the last key of the first batch.
    await store.batch(['a', 'b/1999\0', ...inside, 'b0'].map(key => put(key, '')), { sync: false })
    using range = vi.spyOn(store, 'range')
    await deleteRange(store, prefixRange(bytes('b/')), { sync: false })
    expect(range.mock.calls.map(([{ gte }]) => text(gte))).toEqual(['b/', 'b/1999\0', 'b/2998\0', 'b/3499\0'])
    expect(await dump(store)).toEqual([['a', ''], ['b0', '']])
  })
})
