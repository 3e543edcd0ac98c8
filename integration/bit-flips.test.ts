import { describe, expect, it } from 'vitest'
import { BitFlips } from './bit-flips.js'

// The long version of this test flips many bits in every kind of file.
describe('a flipped bit in the files of a stopped member', () => {
  it('is repaired from the other members if it is in encrypted rows', async () => {
    const flips = await BitFlips.start({ seed: 1, encrypted: true })
    expect(await flips.flip('rows')).toBe('repaired')
  })

  it('ends the start with advice that works if it is in the last record of the journal', async () => {
    const flips = await BitFlips.start({ seed: 1, encrypted: false })
    expect(await flips.flip('end of a journal')).toBe('moved aside')
  })
})
