import { expect, it } from 'vitest'
import { World } from './support/world.js'

it('a leader that becomes quiet notices a follower whose group has failed after its last acknowledgement', async () => {
  const world = await World.group(['a', 'b', 'c'])
  const isQuiet = (): boolean => [...world.nodes.values()].every(({ engine }) => engine.stats().ticking === 0)
  const { handle } = await world.leader()
  const [follower] = world.followers()
  await world.until(isQuiet)
  follower.journal.poison = 'bad'
  await world.propose('bad')
  await world.until(() => follower.handle.failure)
  await world.pass(100)
  await world.until(isQuiet)
  const silent = handle.status().progress.filter(({ recentlyActive }) => !recentlyActive)
  expect(silent.map(({ member }) => member)).toEqual([follower.handle.self])
})
