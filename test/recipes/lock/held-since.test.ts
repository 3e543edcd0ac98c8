import { afterEach, beforeEach, expect, it } from 'vitest'
import { lockState } from '../../../src/recipes/lock/lock-state.js'
import { World } from '../support/world.js'

let world: World
beforeEach(() => { world = new World() })
afterEach(() => { world.close() })

async function heldFor (): Promise<number> {
  const { heldSince = '' } = await world.run(lockState(world.client(), 'x', new AbortController().signal))
  return world.clock.wall() - Date.parse(heldSince)
}

it('counts a hold from its start, and not from the wait for it, also under a new leader', async () => {
  const first = await world.run(world.client().lock('x'))
  const waiting = world.client().lock('x')
  await world.advance(600_000)
  expect(await heldFor()).toBeCloseTo(600_000, -3)
  await world.run(first.release())
  const second = await world.run(waiting)
  await world.advance(2_000)
  world.group.changeLeader()
  expect(await heldFor()).toBeCloseTo(2_000, -3)
  expect((await world.run(world.client().txn({ compare: [second.fence()] }))).succeeded).toBe(true)
})

it('leaves no ticket if the holder releases at once', async () => {
  const first = await world.run(world.client().lock('x'))
  const passing = world.client().lock('x').then(async lock => { await lock.release() })
  await world.advance(60_000)
  await world.run(Promise.all([first.release(), passing]))
  await world.advance(1_000)
  expect(world.group.keys()).toEqual([])
})
