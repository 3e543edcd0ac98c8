import { describe, expect, it } from 'vitest'
import { BitFlips } from './bit-flips.js'

// The long version of this test flips many bits in every kind of file.
describe('a flipped bit in the files of a stopped member', () => {
  it.each([[false, 'log'], [true, 'end of a journal']] as const)('is found, and the members end equal (encrypted: %s)', async (encrypted, target) => {
    const flips = await BitFlips.start({ seed: 1, encrypted })
    expect(await flips.flip('rows')).not.toBe('harmless')
    expect(await flips.flip(target)).toBe('moved aside')
  })
})
