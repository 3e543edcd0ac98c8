import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { pause } from '../../src/base/async/signals.js'
import { NamespaceDeletedError, NotAuthorizedError, UnavailableError } from '../../src/errors.js'
import { World } from './support/world.js'
import type { Query } from '../../src/requests/protocol/queries.js'
import type { SimClient } from './support/client.js'
import type { AskOptions } from '../../src/requests/handle/handle-context.js'

let world: World
beforeEach(() => { world = new World() })
afterEach(() => { world.close() })

const TTL = 30_000
const REQUEST_MS = 10_000

/** Returns a client whose keep-alives get their response after the ms that `delayOf` returns, unless they time out before. */
function slowClient (delayOf: (leases: readonly number[]) => number): SimClient {
  const client = world.client()
  const ask = client.ask.bind(client)
  client.ask = async (query, options?: AskOptions) => {
    if (query.type !== 'keepAlive') return await ask(query, options)
    const [delay, timeout] = [delayOf((query as Query<'keepAlive'>).leases), options?.timeoutMs ?? REQUEST_MS]
    await pause(world.clock, Math.min(delay, timeout), options?.signal)
    if (delay > timeout) throw new UnavailableError('no response in time')
    return await ask(query, options)
  }
  return client
}

async function holdJob (client: SimClient): Promise<{ signal: AbortSignal }> {
  await client.queue('q').push('job')
  return await new Promise((resolve, reject) => {
    client.queue('q').consume(async item => {
      resolve(item)
      await pause(world.clock, 100 * TTL, item.signal)
    }).catch(reject)
  })
}

describe.each<[string, (client: SimClient) => Promise<{ signal: AbortSignal }>]>([
  ['a job', holdJob],
  ['a lock', async client => await client.lock('l', { ttl: TTL })],
  ['a lease', async client => await client.lease({ ttl: TTL })]
])('%s', (_name, hold) => {
  it.each<[string, (now: number) => number]>([
    ['the members stall from second 9 to 21', now => now >= 9_000 && now < 21_000 ? 21_000 - now : 0],
    ['all requests are lost until second 24', now => now < 24_000 ? Infinity : 0],
    ['each response takes half of the ttl', () => TTL / 2],
    ['all requests are refused until second 29', now => {
      if (now < 29_000) throw new UnavailableError('no leader')
      return 0
    }]
  ])('is kept if %s', async (_what, delayAt) => {
    const start = world.clock.now()
    const held = await world.run(hold(slowClient(() => delayAt(world.clock.now() - start))))
    await world.advance(4 * TTL)
    expect(held.signal.reason).toBeUndefined()
  })

  it('is lost at its first renewal after the deletion of its namespace', async () => {
    const held = await world.run(hold(slowClient(() => { throw new NamespaceDeletedError('deleted') })))
    await world.advance(TTL / 2)
    expect(held.signal.aborted).toBe(true)
  })

  it('counts its ttl from the sending of a request whose response is late', async () => {
    const sent: number[] = []
    const held = await world.run(hold(slowClient(() => sent.push(world.clock.now()) === 1 ? TTL / 2 : Infinity)))
    await world.until(() => held.signal.aborted)
    expect(world.clock.now()).toBe(sent[0] + TTL)
  })
})

describe('many leases of a handle', () => {
  it('share requests, and only the one that has ended is lost', async () => {
    const client = world.client()
    const leases = await world.run(Promise.all(Array.from({ length: 256 }, async () => await client.lease({ ttl: TTL }))))
    await world.run(client.leases.revoke(leases[77].id))
    await world.advance(TTL + 1_000)
    expect(leases.filter(({ signal }) => signal.aborted).map(({ id }) => id)).toEqual([leases[77].id])
    expect(client.sent.get('keepAlive')).toBe(3 * 8)
  })

  it('are not lost with one that the caller may not renew', async () => {
    let forbidden = 0
    const client = slowClient(ids => {
      if (ids.includes(forbidden)) throw new NotAuthorizedError('not yours')
      return 0
    })
    const leases = await world.run(Promise.all(Array.from({ length: 100 }, async () => await client.lease({ ttl: TTL }))))
    forbidden = leases[7].id
    await world.advance(2 * TTL)
    expect(leases.filter(({ signal }) => signal.aborted).map(({ id }) => id)).toEqual([forbidden])
  })
})
