import { once } from 'node:events'
import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { silentLog } from '../../../src/base/log.js'
import { ClosedError, InvalidArgumentError, NotAuthorizedError } from '../../../src/errors.js'
import { World } from '../support/world.js'
import type { Fate, SimClient } from '../support/client.js'
import type { Failure } from '../../../src/base/log.js'
import type { Leadership } from '../../../src/recipes/lock/election.js'

let world: World
let stop: AbortController
let warnings: unknown[]

beforeEach(() => {
  [world, stop, warnings] = [new World(), new AbortController(), []]
  Object.assign(silentLog, { failure: ({ error }: Failure) => warnings.push(error) })
})
afterEach(() => {
  world.close()
  Reflect.deleteProperty(silentLog, 'failure')
})

async function obey ({ signal }: Leadership): Promise<void> {
  await once(signal, 'abort')
  signal.throwIfAborted()
}

function setFate (client: SimClient, fate: Fate): void {
  client.fate = () => fate
  client.failing = () => fate !== 'done'
}

const tickets = (): number => world.group.keys().filter(key => key.includes('election/')).length

async function end (...calls: Array<Promise<void>>): Promise<void> {
  stop.abort()
  await world.run(Promise.all(calls))
  expect(tickets()).toBe(0)
}

it.each(['refused', 'unanswered'] as const)('has a leader and a standby after an outage in which requests are %s', async fate => {
  const [clients, handler] = [[world.client(), world.client()], vi.fn(obey)]
  const leaders = (): number => handler.mock.calls.filter(([{ signal }]) => !signal.aborted).length
  const calls = clients.map(client => client.election('e').lead('me', handler, { signal: stop.signal }))
  await world.advance(1_000)
  expect(leaders()).toBe(1)
  for (const client of clients) setFate(client, fate)
  await world.advance(60_000)
  expect(leaders()).toBe(0)
  for (const client of clients) setFate(client, 'done')
  await world.advance(20_000)
  expect([leaders(), tickets()]).toEqual([1, 2])
  await end(...calls)
  expect(warnings).toEqual([])
})

it('campaigns again only when the handler of a lost leadership has ended', async () => {
  const [client, go] = [world.client(), Promise.withResolvers<void>()]
  const handler = vi.fn(obey).mockReturnValueOnce(go.promise)
  const call = client.election('e').lead('me', handler, { signal: stop.signal })
  await world.advance(1_000)
  setFate(client, 'refused')
  await world.advance(20_000)
  setFate(client, 'done')
  await world.advance(30_000)
  expect(warnings).toEqual([expect.stringContaining('ignores the signal')])
  expect([handler.mock.calls.length, world.group.keys()]).toEqual([1, []])
  go.resolve()
  await world.until(() => handler.mock.calls.length === 2)
  await end(call)
})

it.each([true, false])('backs off after a handler that ends at once, and warns if it throws: %s', async throws => {
  const handler = vi.fn(() => { if (throws) throw new Error('a bug') })
  const call = world.client().election('e').lead('me', handler, { signal: stop.signal })
  await world.advance(20_000)
  await end(call)
  expect(handler.mock.calls.length).toSatisfy((count: number) => count > 5 && count < 15)
  expect(warnings).toHaveLength(throws ? handler.mock.calls.length : 0)
})

it('rejects if no further campaign can help', async () => {
  const [closed, refused] = [world.client(), world.client()]
  refused.fate = () => { throw new NotAuthorizedError('no role') }
  await expect(world.run(refused.election('e').lead('me', obey))).rejects.toThrow(NotAuthorizedError)
  await expect(closed.election('e').lead('me', undefined as never)).rejects.toThrow(InvalidArgumentError)
  await expect(closed.election('e').lead('me', obey, { ttl: NaN })).rejects.toThrow(InvalidArgumentError)
  const call = closed.election('e').lead('me', obey)
  await world.advance(1_000)
  closed.close()
  await expect(world.run(call)).rejects.toThrow(ClosedError)
})
