import { expect, it } from 'vitest'
import { BusyError } from '../../../src/errors.js'
import { PoolTokens } from '../../../src/addons/gateway/pool-tokens.js'
import { ManualClock } from '../../node/support/manual-clock.js'
import type { Pooled } from '../../../src/addons/gateway/served-pools.js'

it('checks the tokens of one tenant while the checks of another one hang', async () => {
  const client = async (name: string): Promise<unknown> => ({
    stats: async () => { if (name === 'leaderless') await new Promise(() => {}) }, close: async () => {}
  })
  const tenant = (name: string): Pooled => ({ name, pool: { name: '/raft/pool', client } }) as unknown as Pooled
  const tokens = new PoolTokens(new ManualClock())
  const flood = Array.from({ length: 1_000 }, async (_, i) => await tokens.take(`token ${i}`, tenant('leaderless')))
  await expect(Promise.any(flood.slice(64))).rejects.toMatchObject({ errors: Array(936).fill(expect.any(BusyError)) })
  expect(await tokens.take('token', tenant('healthy'))).toBeDefined()
})
