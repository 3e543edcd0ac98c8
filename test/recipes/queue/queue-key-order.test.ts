import { describe, expect, it, onTestFinished } from 'vitest'
import { World } from '../support/world.js'

describe.each([1, 2, 3, 4])('the order of a key, with seed %d', seed => {
  it.each(['purge', 'delete'])('holds while a consumer waits during %s: no item starts beside the running one', async call => {
    const world = new World(seed)
    onTestFinished(() => { world.close() })
    const q = world.client().queue('q')
    await world.run(q.pushMany([...'abc'].map(value => ({ value, key: 'k' }))))
    await world.run(q.pop())
    const waiting = world.client().queue('q').pop({ wait: 5_000 })
    await world.advance(100)
    expect(await world.run(call === 'purge' ? q.purge({ states: ['ready', 'delayed', 'taken', 'dead'] }) : q.delete())).toBe(3)
    expect(await world.run(waiting)).toEqual([])
  })
})
