import { describe, expect, it } from 'vitest'
import { timings, World } from './support/world.js'
import type { Member } from './support/world.js'

const WRITES = 60

/** Returns a group whose leader has committed a stream of writes a moment ago, and one of its followers. */
async function afterStream (hasReaders: () => boolean): Promise<{ world: World, follower: Member }> {
  const world = await World.group(['a', 'b', 'c'], { hasReaders })
  world.wire.latencyMs = 0.5
  for (let i = 0; i < WRITES; i++) await world.propose(`write ${i}`)
  return { world, follower: world.followers()[0] }
}

/** Returns the number of entries that a member knows to be committed, and has not applied. */
function gathered ({ handle }: Member): number { return handle.status().commit - handle.status().applied }

const applyCalls = ({ journal }: Member): number => journal.calls.filter(call => call === 'apply').length

describe('a follower under a stream of writes', () => {
  it('applies them in batches if it has no readers, and the last ones with their commit', async () => {
    const { world, follower } = await afterStream(() => false)
    const { commit } = (await world.leader()).handle.status()
    await world.until(() => follower.handle.status().commit === commit)
    expect(follower.journal.commands).toHaveLength(WRITES)
    expect(applyCalls(follower)).toBeLessThan(WRITES / 4)
  })

  it('applies each one at once as soon as it has readers', async () => {
    let hasReaders = false
    const { world, follower } = await afterStream(() => hasReaders)
    expect(gathered(follower)).toBeGreaterThan(0)
    hasReaders = true
    for (let i = 0; i < 5; i++) {
      await world.propose('more')
      expect(gathered(follower)).toBe(0)
    }
  })

  it('applies what it has gathered when a read begins, before the leader confirms the read', async () => {
    const { world, follower } = await afterStream(() => false)
    expect(gathered(follower)).toBeGreaterThan(0)
    const reading = follower.handle.readIndex()
    await world.pass(0)
    expect(gathered(follower)).toBe(0)
    await world.settle(reading)
  })

  it('applies what it has gathered at once when its leader dies', async () => {
    const { world, follower } = await afterStream(() => false)
    expect(gathered(follower)).toBeGreaterThan(0)
    world.crash((await world.leader()).node.peer)
    await world.pass(0)
    expect(gathered(follower)).toBe(0)
  })

  it('applies what it has gathered within a heartbeat if no message follows', async () => {
    const { world, follower } = await afterStream(() => false)
    expect(gathered(follower)).toBeGreaterThan(0)
    world.wire.loses = () => true
    await world.pass(timings.heartbeatMs)
    expect(gathered(follower)).toBe(0)
  })
})
