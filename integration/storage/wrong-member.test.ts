import { expect, it, vi } from 'vitest'
import { generateEncryptionKey } from '../../src/index.js'
import { damageRunning, expectRepaired, fill, form, loseRow, PATIENCE, start, useDamagedGroup, warnings } from './damaged-group.js'
import type { Cluster } from '../../src/index.js'

useDamagedGroup()

const createAgain = async (cluster: Cluster): Promise<unknown> =>
  await cluster.txn({ compare: [{ key: 'key-7', exists: false }], then: [{ type: 'set', key: 'key-7', value: 'again' }] })

it('a leader that applies a command differently repairs itself without a scrub, and names the revision', async () => {
  const options = { encryptionKey: generateEncryptionKey() }
  const members = await form(() => options)
  await fill(members)
  const leader = await damageRunning(members[0], loseRow, options)
  await leader.cluster.transferLeadership(leader.node.peerId)
  const { revision } = await members[1].cluster.set('last', 'right')
  await createAgain(members[1].cluster)
  await vi.waitFor(() => { expect(warnings.join()).toMatch(new RegExp(`wrong from revision (${revision}|${revision + 1}) on`)) }, PATIENCE)
  await expectRepaired(leader)
  expect(await leader.cluster.getText('key-7')).toBe('value-7')
  expect(members.slice(1).map(({ cluster }) => cluster.stats().repairs)).toEqual([undefined, undefined])
})

it('a lone voter that applies a command differently does not replace the data of its learner', async () => {
  const alone = { bootstrap: { mode: 'force' } } as const
  const first = await start('a', alone)
  const learner = await start('b', { role: 'learner', bootstrap: { mode: 'join' } })
  await learner.cluster.ready({ timeout: PATIENCE.timeout })
  await fill([first, learner])
  const voter = await damageRunning(first, loseRow, alone)
  await createAgain(voter.cluster)
  await vi.waitFor(() => { expect([voter.cluster.stats().damage, learner.cluster.stats().dispute]).not.toContain(undefined) }, PATIENCE)
  expect(learner.cluster.stats().damage).toBeUndefined()
  expect(await learner.cluster.getText('key-7', { consistency: 'stale' })).toBe('value-7')
})
