import { expect, it, vi } from 'vitest'
import { Offer } from '../../../src/addons/gateway/reply.js'
import { SharedWatches } from '../../../src/addons/gateway/shared-watches.js'
import { systemClock } from '../../../src/base/async/clock.js'
import { quiet } from '../../formation/clock.js'

/** Returns a way to follow a range with a large event at each revision up to `last`, and the calls that have reached the group. */
function setup (last: number) {
  const ending = new AbortController()
  const read = vi.fn()
  const open = (revision: number) => ({
    revision,
    async nextBatch () {
      if (this.revision > last) return await new Promise(() => {})
      read()
      return [{ revision: this.revision++ }]
    },
    [Symbol.asyncDispose]: async () => {}
  })
  const share = () => ({ client: { watch: async ({ revision }: { revision: number }) => open(revision) }, release: () => {} })
  const watches = new SharedWatches(systemClock, ([{ revision }]) => ({ event: 'change', id: revision, data: 'x'.repeat(100_000) }))
  const begin = vi.fn(async (revision: number) => open(revision))
  const follow = () => watches.follow({ namespace: '/raft/a', principal: '', range: {}, share } as never, 1, begin as never, ending.signal)
  return { follow, read, begin, [Symbol.dispose]: () => { ending.abort() } }
}

it('a shared watch reads no further than its first client', async () => {
  using group = setup(10)
  const client = group.follow()
  for (const reads of [1, 2]) {
    await client.next()
    await quiet()
    expect(group.read).toHaveBeenCalledTimes(reads)
  }
})

it.each([[true, 1], [false, 0]])('if all clients have a large event: %s, a new one needs %i watches of its own for it', async (haveIt, own) => {
  using group = setup(1)
  const clients = [group.follow(), group.follow()]
  for (const { value } of await Promise.all(clients.map(async client => await client.next()))) expect(value).toBeInstanceOf(Offer)
  for (const client of haveIt ? clients : clients.slice(1)) void client.next()
  await quiet()
  await group.follow().next()
  expect(group.begin).toHaveBeenCalledTimes(own)
})

it('keeps a large event for the clients that are woken in a later turn', async () => {
  using group = setup(1)
  await Promise.all(Array.from({ length: 200 }, group.follow).map(async client => {
    await client.next()
    void client.next()
  }))
  expect(group.begin).not.toHaveBeenCalled()
})
