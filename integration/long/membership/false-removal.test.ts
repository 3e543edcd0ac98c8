import { expect, it, vi } from 'vitest'
import { claimRemoval } from '../../membership/false-removal.js'

it('a member whose group may be gone advises its operator, but only after the others have been unreachable for long', async () => {
  await claimRemoval(async left => {
    await vi.waitFor(() => { expect(left.stats().needsDecision).toMatch(/raftmesh leave --force/) }, { timeout: 60_000 })
  })
})
