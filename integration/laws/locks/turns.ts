/** The steps of locks, semaphores and elections. */
import { once } from 'node:events'
import * as fc from 'fast-check'
import { often, someOf, step } from '../support/steps.js'
import { choice, chosen, DEFAULT_TTL, program, SETTLE_MS, ttl } from './ledger.js'
import type { Leadership, Lock } from '../../../src/index.js'
import type { Handle, World } from '../support/world.js'
import type { Holder, Ledger, Place } from './ledger.js'

const LOCK: Place = { kind: 'lock', name: 'door', permits: 1 }
const ELECTION: Place = { kind: 'election', name: 'printer', permits: 1 }
/** The name of one lock begins like that of another, and the larger semaphore has more permits than a short list has rows. */
export const PLACES: readonly Place[] = [
  LOCK, { kind: 'lock', name: 'door/bell', permits: 1 }, ELECTION,
  { kind: 'semaphore', name: 'few', permits: 2 }, { kind: 'semaphore', name: 'many', permits: 66 }
]

const place = fc.constantFrom(LOCK, LOCK, ELECTION, ...PLACES)
const text = (bytes: Uint8Array): string => Buffer.from(bytes).toString()

interface Options { readonly ttl?: number, readonly wait?: number, readonly signal?: AbortSignal }

export async function waitForTurn (handle: Handle, { kind, name, permits }: Place, options: Options, value = ''): Promise<Lock | Leadership> {
  if (kind === 'election') return await handle.election(name).campaign(value, options)
  return await (kind === 'lock' ? handle.lock(name, options) : handle.semaphore(name, permits).acquire(options))
}

function holderOf (place: Place, held: Lock | Leadership, options: Options, more: Partial<Holder> = {}): Holder {
  const release = async (): Promise<void> => {
    const signal = AbortSignal.timeout(60_000)
    await ('resign' in held ? held.resign({ signal }) : held.release({ signal }))
  }
  return { place, held, ttl: options.ttl ?? DEFAULT_TTL, release, arrival: undefined, value: '', ...more }
}

/** Joins a wait queue. `isAlone`: no other call is under way, so its place in the order is known. */
export function queueUp (ledger: Ledger, handle: Handle, place: Place, options: Options, isAlone = false): void {
  const { world, now: calledAt, calls: { length: number } } = ledger
  const value = `call ${number}`
  const isCalm = ledger.calm()
  ledger.start(`a wait for the ${place.kind}`, async signal => {
    const held = await waitForTurn(handle, place, { ...options, signal }, value)
    ledger.begin(holderOf(place, held, options, { value, arrival: isAlone && isCalm() ? number : undefined }))
  }, error => {
    if (!(error instanceof world.raftmesh.UnavailableError) || options.wait === undefined) return false
    world.check('time', ledger.now - calledAt >= options.wait, `a wait of ${options.wait} ms has ended after ${ledger.now - calledAt} ms`)
    return true
  })
}

/** Checks that all views of each holder agree. */
export async function checkHolders (ledger: Ledger, world: World, handle: Handle): Promise<void> {
  await world.sleep(SETTLE_MS)
  for (const holder of ledger.live().slice(-8)) {
    const { held, place } = holder
    const [{ succeeded }, { row }] = [await handle.txn({ compare: [held.fence()] }), await handle.read(held.key)]
    const leader = place === ELECTION ? await ledger.election(handle).leader({ signal: AbortSignal.timeout(60_000) }) : undefined
    if (held.signal.aborted) continue
    world.check('whole', succeeded && row !== undefined, `token ${held.token} is live, but its fence or its key is gone`)
    if (place !== ELECTION) continue
    world.check('whole', leader?.token === held.token && text(leader.value) === holder.value, `${holder.value} is not shown as the leader`)
    for (const { call, tokens } of ledger.observers.filter(({ call }) => !call.isOver && !call.abort.signal.aborted)) {
      const isTold = await world.clock.until(() => tokens.at(-1) === held.token || held.signal.aborted || call.isOver, 60_000)
      world.check('whole', isTold, `an observer has seen ${tokens.join()}, and ${held.token} leads`)
    }
  }
}

const isHeld = (ledger: Readonly<Ledger>): boolean => ledger.live().length > 0

export const turnSteps = [
  ...often(7, step('wait for a turn', fc.record({ program, place, options: someOf({ ttl, wait: fc.constantFrom(0, 500, 20_000) }) }),
    async (ledger: Ledger, world, { program, place, options }) => {
      queueUp(ledger, world.handle(program), place, options, true)
      await world.sleep(SETTLE_MS)
    })),

  step('many wait for a turn', fc.record({ place, ttl }), async (ledger: Ledger, world, { place, ttl }) => {
    for (let i = 0; i < place.permits + 6; i++) queueUp(ledger, world.handle(i), place, { ttl: 10 * ttl })
    await world.sleep(SETTLE_MS)
  }, ledger => ledger.calls.length < 60),

  ...often(3, step('try', fc.record({ program, place: place.filter(each => each !== ELECTION), options: someOf({ ttl }) }),
    async (ledger: Ledger, world, { program, place, options }) => {
      const [handle, all] = [world.handle(program), { ...options, signal: AbortSignal.timeout(60_000) }]
      const held = await (place.kind === 'lock' ? handle.tryLock(place.name, all) : handle.semaphore(place.name, place.permits).tryAcquire(all))
      if (held !== undefined) ledger.begin(holderOf(place, held, options))
    })),

  step('ask for another number of permits', fc.record({ program, place: fc.constantFrom(...PLACES.slice(-2)) }),
    async (ledger: Ledger, world, { program, place }) => {
      const others = ledger.live(place)
      const held = await world.handle(program).semaphore(place.name, place.permits + 1).tryAcquire().catch((error: unknown) => {
        if (!(error instanceof world.raftmesh.ConflictError)) throw error
      })
      const isBeside = held !== undefined && others.some(other => !other.held.signal.aborted)
      world.check('limit', !isBeside, 'a caller with more permits holds beside the others')
      await held?.release()
    }, (ledger, { place }) => ledger.live(place).length > 0),

  ...often(5, step('release', fc.record({ choice, isDisposed: fc.boolean() }), async (ledger: Ledger, world, { choice, isDisposed }) => {
    const { held, release } = chosen(ledger.live(), choice)
    await (isDisposed && !ledger.leading.has(held) ? held[Symbol.asyncDispose]() : release())
    world.check('one holder', held.signal.aborted, `token ${held.token} is released, and its signal is live`)
    await world.sleep(SETTLE_MS)
  }, isHeld)),

  step('give a call up', choice, async (ledger: Ledger, world, choice) => {
    const call = chosen(ledger.calls.filter(({ isOver }) => !isOver), choice)
    call.abort.abort()
    world.check('time', await world.clock.until(() => call.isOver, 60_000), 'a call goes on although its signal has aborted')
  }, ledger => ledger.calls.some(({ isOver }) => !isOver)),

  step('lead', fc.record({ program, options: someOf({ ttl }) }), async (ledger: Ledger, world, { program, options }) => {
    let isRunning = false
    const handler = async (held: Leadership): Promise<void> => {
      world.check('one holder', !isRunning, 'two calls of one handler overlap')
      isRunning = true
      const { promise: isDone, resolve } = Promise.withResolvers<void>()
      const ended = once(held.signal, 'abort')
      ledger.leading.add(held)
      ledger.begin(holderOf(ELECTION, held, options, { value: 'loop', release: async () => { resolve(); await ended } }))
      await Promise.race([isDone, ended])
      isRunning = false
    }
    ledger.start('lead', async signal => { await ledger.election(world.handle(program)).lead('loop', handler, { ...options, signal }) })
    await world.sleep(SETTLE_MS)
  }),

  step('proclaim', fc.array(fc.string(), { minLength: 1, maxLength: 3 }), async (ledger: Ledger, _, values) => {
    const [holder] = ledger.live(ELECTION)
    const signal = AbortSignal.timeout(60_000)
    await Promise.all(values.map(async value => { await (holder.held as Leadership).proclaim(value, { signal }) }))
    holder.value = values.at(-1) as string
  }, ledger => ledger.live(ELECTION).length > 0),

  step('observe', program, async (ledger: Ledger, world, program) => {
    const tokens: Array<number | undefined> = []
    const call = ledger.start('observe', async signal => {
      for await (const leader of ledger.election(world.handle(program)).observe({ signal })) {
        const last = tokens.findLast(token => token !== undefined) ?? 0
        world.check('order', (leader?.token ?? last) >= last, `an observer has seen ${leader?.token} after ${last}`)
        tokens.push(leader?.token)
      }
    })
    ledger.observers.push({ call, tokens })
  }),

  step('revoke the lease of a holder', fc.record({ program, choice }), async (ledger: Ledger, world, { program, choice }) => {
    const [handle, holder] = [world.handle(program), chosen(ledger.live(), choice)]
    const { row } = await handle.read(holder.held.key)
    world.check('whole', row !== undefined, `token ${holder.held.token} is live, but its key is gone`)
    if (row === undefined) return
    holder.isRevoked = true
    ledger.revocations++
    await handle.leases.revoke(row.lease)
    const isTold = await world.clock.until(() => holder.held.signal.aborted, holder.ttl)
    world.check('one holder', isTold, `token ${holder.held.token} is live a ttl after its revocation`)
  }, isHeld),

  ...often(2, step('look at the holders', program, async (ledger: Ledger, world, program) => {
    await checkHolders(ledger, world, world.handle(program))
  }))
]
