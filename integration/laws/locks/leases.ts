/** The steps of leases and sessions, and plain writes of the keys that calls have shown. */
import * as fc from 'fast-check'
import { often, someOf, step } from '../support/steps.js'
import { choice, chosen, DEFAULT_TTL, program, SETTLE_MS, ttl } from './ledger.js'
import type { Session } from '../../../src/index.js'
import type { Handle, World } from '../support/world.js'
import type { Leased, Ledger } from './ledger.js'

const OWN = 'leased/'
const COUNTER = 'counter'

const WRITES = {
  set: async (kv, key) => await kv.set(key, 'x'),
  'set with a ttl': async (kv, key) => await kv.set(key, 'x', { ttl: 200 }),
  'set with a lease': async (kv, key) => {
    await using lease = await kv.lease()
    await kv.set(key, 'x', { lease: lease.id })
  },
  'set with keepTtl': async (kv, key) => await kv.txn({ then: [{ type: 'set', key, value: 'x', keepTtl: true }] }),
  increment: async (kv, key) => await kv.increment(key),
  delete: async (kv, key) => await kv.delete(key),
  batch: async (kv, key) => await kv.batch([{ type: 'delete', key }]),
  txn: async (kv, key) => await kv.txn({ compare: [{ key, exists: false }], else: [{ type: 'delete', key }] }),
  deleteRange: async (kv, key) => await kv.deleteRange({ prefix: key.subarray(0, -2) }),
  'delete in a session': async (kv, key) => {
    await using session = await kv.session()
    await session.delete(key)
  }
} satisfies Record<string, (kv: Handle, key: Uint8Array) => Promise<unknown>>

/** Whether the holder may count on the lease. */
function isCertain (ledger: Readonly<Ledger>, { own, ttl, renewedAt, isEnded }: Leased): boolean {
  return isEnded !== true && (own === undefined ? ledger.now < renewedAt + ttl : !own.signal.aborted)
}

const certain = (ledger: Readonly<Ledger>): Leased[] => ledger.leased.filter(each => isCertain(ledger, each))
const sessions = (ledger: Readonly<Ledger>): Session[] => certain(ledger).flatMap(({ own }) => own !== undefined && 'close' in own ? [own] : [])

/** Checks that all views of each lease agree, and notes the keys that they show. */
export async function checkLeases (ledger: Ledger, world: World, handle: Handle): Promise<void> {
  const signal = AbortSignal.timeout(60_000)
  const listed = await handle.leases.list({ signal })
  for (const each of ledger.leased) {
    const hasKey = await handle.get(each.key) !== undefined
    const isListed = listed.some(({ id }) => id === each.id)
    if (isCertain(ledger, each)) world.check('time', hasKey && isListed, `lease ${each.id} or its key has ended before its time`)
    if (each.isEnded === true) world.check('whole', !hasKey && !isListed, `lease ${each.id} or its key has outlived its revocation`)
    if (each.own !== undefined && 'remaining' in each.own) world.check('limit', each.own.remaining() <= each.ttl, 'more than a ttl remains')
  }
  for (const { id } of listed.slice(-8)) {
    const status = await handle.leases.timeToLive(id, { signal }).catch((error: unknown) => {
      if (!(error instanceof world.raftmesh.LeaseNotFoundError)) throw error
    })
    ledger.shown.push(...status?.keys.filter(key => !Buffer.from(key).toString().startsWith(OWN)) ?? [])
  }
  const { certain, unknown } = ledger.counter
  const count = Number(await handle.getText(COUNTER) ?? 0)
  world.check('whole', count >= certain && count <= certain + unknown, `sessions have counted ${certain}, and the counter is ${count}`)
}

export const leaseSteps = [
  ...often(3, step('get a lease', fc.record({ program, how: fc.constantFrom('lease', 'session', 'grant'), options: someOf({ ttl }) }),
    async (ledger: Ledger, world, { program, how, options }) => {
      const [handle, renewedAt, all] = [world.handle(program), ledger.now, { ...options, signal: AbortSignal.timeout(60_000) }]
      const own = how === 'grant' ? undefined : await (how === 'lease' ? handle.lease(all) : handle.session(all))
      const { id } = own ?? await handle.leases.grant(all)
      await (own !== undefined && 'json' in own ? own.json() : handle.json()).set(OWN + id, 'x', { lease: id })
      ledger.leased.push({ id, key: OWN + id, ttl: options.ttl ?? DEFAULT_TTL, own, renewedAt })
    })),

  step('renew a lease', fc.record({ program, choice }), async (ledger: Ledger, world, { program, choice }) => {
    const [each, sentAt] = [chosen(ledger.leased, choice), ledger.now]
    const error = await world.handle(program).leases.keepAlive(each.id, { signal: AbortSignal.timeout(60_000) }).then(() => {}, (error: Error) => error)
    if (error === undefined) {
      world.check('whole', each.isEnded !== true, `lease ${each.id} is renewed after its revocation`)
      each.renewedAt = sentAt
    } else if (error instanceof world.raftmesh.LeaseNotFoundError) {
      world.check('time', !isCertain(ledger, each), `lease ${each.id} has ended before its time`)
    } else throw error
  }, ledger => ledger.leased.length > 0),

  step('end a lease', fc.record({ program, choice }), async (ledger: Ledger, world, { program, choice }) => {
    const each = chosen(certain(ledger), choice)
    const [{ own }, options] = [each, { signal: AbortSignal.timeout(60_000) }]
    each.isEnded = true
    await (own === undefined ? world.handle(program).leases.revoke(each.id, options) : 'close' in own ? own.close(options) : own.revoke(options))
    world.check('one holder', own?.signal.aborted !== false, `lease ${each.id} has ended, and its signal is live`)
  }, ledger => certain(ledger).length > 0),

  step('count in a session while the leader changes', fc.record({ choice, count: fc.constantFrom(1, 30) }),
    async (ledger: Ledger, world, { choice, count }) => {
      const session = chosen(sessions(ledger), choice)
      const writes = Array.from({ length: count }, async () => {
        await session.increment(COUNTER).then(() => { ledger.counter.certain++ }, (error: unknown) => {
          if (!(error instanceof world.raftmesh.RaftMeshError)) throw error
          if (error.outcome === 'unknown') ledger.counter.unknown++
        })
      })
      await ledger.fault(async () => await Promise.all([...writes, world.changeLeader()]))
    }, ledger => sessions(ledger).length > 0),

  ...often(2, step('look at the leases', program, async (ledger: Ledger, world, program) => {
    await checkLeases(ledger, world, world.handle(program))
  })),

  ...often(5, step('write a key that a call has shown', fc.record({ program, choice, how: fc.constantFrom(...Object.keys(WRITES)) }),
    async (ledger: Ledger, world, { program, choice, how }) => {
      await WRITES[how as keyof typeof WRITES](world.handle(program), chosen(ledger.shown.slice(-6), choice)).catch((error: unknown) => {
        if (!(error instanceof world.raftmesh.RaftMeshError) || error.outcome !== 'refused') throw error
      })
      await world.sleep(SETTLE_MS)
    }, ledger => ledger.shown.length > 0)),

  step('delete all keys of the program', program, async (ledger: Ledger, world, program) => {
    await world.handle(program).deleteRange({ all: true })
    ledger.leased = []
    ledger.counter = { certain: 0, unknown: ledger.counter.unknown }
  })
]
