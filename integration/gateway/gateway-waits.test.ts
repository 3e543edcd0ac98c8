import { expect, it } from 'vitest'
import { OWN_POLLS } from '../../src/requests/handle/long-polls.js'
import { cluster, http, node, useOneGateway } from '../support/one-gateway.js'

useOneGateway('/raft/waits')

const polls = (): number => node.raft.stats().used.watches

it.each([
  { path: '/v1/watch?key=', event: 'change', cause: (name: string) => cluster.set(name, 'v') },
  { path: '/v1/events?log=', event: 'event', cause: (name: string) => cluster.eventLog(name).append('v') }
])('streams of $path share a few polls, which end with them', async ({ path, event, cause }) => {
  const names = Array.from({ length: 40 }, (_, i) => `name-${i}`)
  const streams = await Promise.all(names.map(name => http.events(path + name, { headers: { accept: 'text/event-stream' } })))
  for (const stream of streams) expect(await stream.next()).toMatchObject({ event: 'ready' })
  await streams[0].close()
  await Promise.all(names.map(async name => await cause(name)))
  for (const stream of streams.slice(1)) expect(await stream.next()).toMatchObject({ event })
  expect(polls()).toBeLessThanOrEqual(OWN_POLLS + 2)
  await Promise.all(streams.slice(1).map(stream => stream.close()))
  await expect.poll(polls, { timeout: 5_000 }).toBe(0)
})
