import { expect, it } from 'vitest'
import { Candidates } from '../../src/formation/candidates.js'

it('peers that are only connected do not displace one that was named for the namespace', () => {
  const candidates = new Candidates('self')
  candidates.add('host')
  for (let i = 0; i < 1_000; i++) candidates.connected(`stranger ${i}`)
  expect(candidates.candidates().slice(0, 2)).toEqual(['host', 'stranger 999'])
  expect(candidates.candidates()).toHaveLength(256)
})

it('a connected peer finds room among named ones, which may all be dead', () => {
  const candidates = new Candidates('self')
  for (let i = 0; i < 256; i++) candidates.add(`host ${i}`)
  candidates.connected('new')
  expect([candidates.has('new'), candidates.has('host 0'), candidates.has('host 1')]).toEqual([true, false, true])
})
