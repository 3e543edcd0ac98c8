/** Makes calls without waiting for them. They must take effect as if each had been awaited. */
import { isDeepStrictEqual } from 'node:util'
import * as fc from 'fast-check'
import { z } from 'zod'
import { often, step } from '../support/steps.js'
import { show } from './ledger.js'
import { delayed } from './shapes.js'
import type { Ledger } from './ledger.js'
import type { Handle } from '../support/world.js'

/** A function or a check that takes this long may be refused, with the calls that are before the one that waits. */
const HANGS_MS = 25_000
const delays = fc.oneof({ weight: 60, arbitrary: fc.constantFrom(0, 0, 1, 30, 400) }, { weight: 1, arbitrary: fc.constant(HANGS_MS) })
const names = fc.constantFrom('a', 'a', 'b', 'c')

const calls = fc.record({
  type: fc.constantFrom('update', 'update', 'locked update', 'set', 'set', 'bytes', 'delete', 'deleteRange', 'increment', 'batch', 'txn'),
  keys: fc.tuple(names, names),
  n: fc.integer({ min: 1, max: 99 }),
  hasTtl: fc.boolean(),
  /** Time that an update's function takes, in ms. For other writes, it is the time of the schema's check. */
  ms: delays
})
type Call = typeof calls extends fc.Arbitrary<infer T> ? T : never
type State = Map<string, { value: number, hasTtl: boolean }>

const next = (old: number | undefined, n: number): number => (3 * (old ?? 0) + n) % 1_000_003

function start (handle: Handle, prefix: string, { type, keys: [first, second], n: value, hasTtl, ms }: Call): Promise<unknown> {
  const [key, other, ttl] = [prefix + first, prefix + second, hasTtl ? '30d' as const : undefined]
  const [view, checked] = [handle.json<number>(), handle.json(ms === 0 ? z.number() : delayed(z.number(), () => ms))]
  const change = async (old: number | undefined): Promise<number> => {
    const lock = type === 'locked update' ? await handle.lock(`${prefix}inner`) : undefined
    if (ms > 0) await new Promise(resolve => { setTimeout(resolve, ms) })
    await lock?.release()
    return next(old, value)
  }
  switch (type) {
    case 'update': case 'locked update': return view.update(key, change, { ttl })
    case 'set': return checked.set(key, value, { ttl })
    case 'bytes': return handle.set(key, String(value), { ttl })
    case 'delete': return view.delete(key)
    case 'deleteRange': return view.deleteRange({ prefix })
    case 'increment': return view.increment(key, value)
    case 'batch': return checked.batch([{ type: 'set', key, value, ttl }, { type: 'increment', key: other, by: value, min: 0, max: 1e9 }])
    case 'txn': return checked.txn({
      compare: [{ key, exists: true }], then: [{ type: 'set', key: other, value, ttl }], else: [{ type: 'deleteRange', key: other, all: false }]
    })
  }
}

function apply (state: State, { type, keys: [key, other], n: value, hasTtl }: Call): void {
  const increment = (name: string): unknown => state.set(name, { hasTtl: false, ...state.get(name), value: (state.get(name)?.value ?? 0) + value })
  const old = state.get(key)
  if (type === 'update' || type === 'locked update') state.set(key, { value: next(old?.value, value), hasTtl: hasTtl || old?.hasTtl === true })
  if (type === 'set' || type === 'bytes' || type === 'batch') state.set(key, { value, hasTtl })
  if (type === 'increment' || type === 'batch') increment(type === 'batch' ? other : key)
  if (type === 'delete') state.delete(key)
  if (type === 'deleteRange') state.clear()
  if (type === 'txn' && old !== undefined) state.set(other, { value, hasTtl })
  if (type === 'txn' && old === undefined) state.delete(other)
}

async function stateOf (handle: Handle, prefix: string): Promise<State> {
  const { rows } = await handle.json<number>().scan({ prefix, ttls: true })
  return new Map(rows.map(({ key, value, ttl }) => [key.slice(prefix.length), { value, hasTtl: ttl !== undefined }]))
}

const burst = step('burst', fc.record({
  all: fc.array(calls, { minLength: 2, maxLength: 10 }), isLocked: fc.boolean(), inside: fc.constantFrom(0, 0, 1, 2, Infinity)
}), async (ledger: Ledger, world, { all, isLocked, inside }) => {
  const [handle, prefix] = [world.handle(), `${ledger.newName()}/`]
  const lock = isLocked ? await handle.lock(prefix) : undefined
  // The first calls are made in the function of an update, which does not wait for them.
  const begin = (calls: readonly Call[]): Promise<Array<PromiseSettledResult<unknown>>> =>
    Promise.allSettled(calls.map(call => start(handle, prefix, call)))
  let inner = begin([])
  if (inside > 0) {
    await handle.json<number>().update(ledger.newName(), () => {
      inner = begin(all.slice(0, inside))
      return 1
    })
  }
  const started = Promise.all([inner, begin(all.slice(inside))]).then(ends => ends.flat())
  const nextHolder = lock && world.handle(1).lock(prefix).then(async held => {
    const seen = await stateOf(world.handle(1), prefix)
    await held.release()
    return seen
  })
  const [ends, seen] = await Promise.all([started, nextHolder, lock?.release()])
  const hangs = all.some(({ ms }) => ms === HANGS_MS)
  // A refused call must not write later.
  if (hangs) await world.sleep(HANGS_MS)

  const expected: State = new Map()
  for (const [i, end] of ends.entries()) {
    if (end.status === 'fulfilled') apply(expected, all[i])
    else if (!hangs || !(end.reason instanceof world.raftmesh.ConflictError)) throw end.reason
  }
  const found = await stateOf(handle, prefix)
  world.check('order', isDeepStrictEqual(found, expected), () => `the calls leave ${show(found)}, and in their order ${show(expected)}`)
  world.check('order', isDeepStrictEqual(seen ?? found, found), () => `the next holder of a lock reads ${show(seen)} before ${show(found)}`)
})

const stream = step('stream', fc.array(fc.tuple(fc.constantFrom('push', 'pushMany', 'txn'), fc.constantFrom(0, 1, 30)), {
  minLength: 2, maxLength: 6
}), async (ledger: Ledger, world, all) => {
  const [name, view] = [ledger.newName(), world.handle().json(delayed(z.number(), i => all[i][1]))]
  const queue = view.queue(name)
  await Promise.all(all.map(async ([type], value) => {
    if (type === 'txn') return await view.txn({ then: [{ type: 'push', queue: name, value, key: 'k' }] })
    return await (type === 'push' ? queue.push(value, { key: 'k' }) : queue.pushMany([{ value, key: 'k' }]))
  }))
  const taken: number[] = []
  while (taken.length < all.length) {
    const [item] = await queue.pop({ wait: 5_000 })
    taken.push(item.value)
    await item.ack()
  }
  world.check('order', isDeepStrictEqual(taken, [...all.keys()]), () => `the items of one key are taken as ${show(taken)}`)
})

export const orderSteps = [...often(4, burst), stream]
