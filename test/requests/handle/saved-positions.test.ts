import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { CompactedError, NoLeaderError } from '../../../src/errors.js'
import { World } from '../../recipes/support/world.js'
import type { SimClient } from '../../recipes/support/client.js'

let world: World
let reader: SimClient
let writer: SimClient
let latest: number

beforeEach(async () => {
  world = new World()
  reader = world.client()
  writer = world.client()
  for (const value of ['1', '2', '3']) latest = (await world.run(writer.set('k', value))).revision
})
afterEach(() => { world.close() })

/** Makes the reader's member `by` revisions behind. Without a leader, it serves only stale scans. */
function lag (by: number, hasLeader = true): void {
  const ask = reader.ask.bind(reader)
  reader.ask = async (query, options) => {
    const answer = await ask(query, options)
    if (query.type !== 'rows') return answer
    if ('consistency' in query && query.consistency === 'stale') return Object.assign({}, answer, { revision: latest - by })
    if (!hasLeader) throw new NoLeaderError('There is no leader')
    return answer
  }
}

describe('a watch from a saved revision', () => {
  it.each([[2, true], [0, false], [2, false]])('goes on at a member that is %i behind, with a leader: %s', async (by, hasLeader) => {
    lag(by, hasLeader)
    await using watch = await world.run(reader.watch({ revision: latest + 1 }))
    await world.advance(5_000)
    const { revision } = await world.run(writer.set('k', '4'))
    expect((await world.run(watch.next())).value).toMatchObject({ revision })
  })

  it('ends if it was ahead at the call, even if the group has passed it before the first read', async () => {
    await using watch = await world.run(reader.watch({ revision: latest + 2 }))
    await world.advance(1_000)
    for (const value of ['4', '5']) await world.run(writer.set('k', value))
    await expect(world.run(watch.next())).rejects.toThrow(CompactedError)
  })

  it('shares its check with the other watches of the handle', async () => {
    await world.run(Promise.all(Array.from({ length: 500 }, async (_, i) => await reader.watch({ key: `k${i}`, revision: latest + 1 }))))
    await world.advance(1_000)
    expect(reader.sent.get('rows')).toBe(1)
  })
})
