import { it } from 'vitest'
import { claimRemoval } from '../../membership/false-removal.js'

it('a member without a leader does not delete its data because a peer claims to lead and to have removed it', async () => {
  await claimRemoval()
})
