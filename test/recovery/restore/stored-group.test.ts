import { describe, expect, it } from 'vitest'
import { encodeBundle, encodeKvCommand } from '../../../src/kv/index.js'
import { highestAfter } from '../../../src/recovery/restore/stored-group.js'
import { kvPut } from '../../machine/support.js'

describe('the highest revision after an entry', () => {
  it('includes every command of a bundle, and a raise by a merge or an earlier recovery', () => {
    const put = encodeKvCommand(kvPut('k', 'v'))
    const raise = encodeKvCommand({ type: 'raise', revision: 1_000 })
    expect(highestAfter(10, put)).toBe(11)
    expect(highestAfter(10, encodeBundle([put, put, put]))).toBe(13)
    expect(highestAfter(10, raise)).toBe(1_000)
    expect(highestAfter(10, encodeBundle([put, raise, put]))).toBe(1_001)
    expect(highestAfter(2_000, raise)).toBe(2_000)
    expect(highestAfter(10, Uint8Array.of(99))).toBe(11)
  })
})
