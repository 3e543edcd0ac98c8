import * as fc from 'fast-check'
import { often, someOf } from '../support/steps.js'
import { Book, DEFAULT_SETTINGS, HOUR, NO_LIMITS, textOf } from './ledger.js'
import { call, has, maybe, pick, which } from './steps.js'
import { checkLists, checkSame, checkStates, PATIENCE, queueOf, sequencesOf, settle, STATES } from './views.js'
import type { ItemName } from '../../../src/index.js'
import type { World } from '../support/world.js'
import type { Item, Ledger } from './ledger.js'
import type { QueueStep } from './steps.js'

const naming = fc.record({ index: which, by: fc.constantFrom('sequence', 'id', 'pendingId'), listed: maybe(true) })

/** Chooses an item, and a name that still stands for it. */
function named (items: Item[], { index, by }: { index: number, by: string }): [Item, ItemName] {
  const item = pick(items, index)
  const { sequence, id, pendingId, state, mayLoseId } = item
  if (by === 'pendingId' && pendingId !== undefined) return [item, { pendingId }]
  return [item, by === 'id' && id !== undefined && state !== 'deleted' && !mayLoseId ? id : sequence]
}

const hasItems = ({ book }: Readonly<Ledger>): boolean => book.items.length > 0

function promoted (item: Item): boolean {
  const hasWaited = item.state === 'waiting' && item.notBefore > Date.now()
  if (hasWaited) item.notBefore = item.dueBy = 0
  return hasWaited
}

const retention = fc.constantFrom(null, { count: 3 }, { count: 500 }, { age: 2_000 }, { count: 2, age: HOUR })
const withUnit = (given: { count?: number, age?: number } | null | undefined): { count?: number, age?: string } | null | undefined =>
  given && { count: given.count, age: given.age === undefined ? undefined : `${given.age}ms` }
const settings = someOf({
  maxAttempts: fc.constantFrom(null, 0, 1, 1, 2), maxLength: maybe(null, null, 30), dedupe: maybe(null, null, 0, 2),
  maxExpiries: maybe(null, 1, 3), keep: retention, keepDead: fc.oneof(fc.constant(null), retention)
})

/** Applies changes as the manual says: `null` restores the default, and the other fields stay. */
function changed<T extends object> (old: T, defaults: Partial<T>, changes: Partial<Record<keyof T, unknown>>): T {
  const given = Object.entries(changes).filter(([, value]) => value !== undefined)
  const all = { ...old, ...Object.fromEntries(given.map(([name, value]) => [name, value ?? defaults[name as keyof T]])) }
  return Object.fromEntries(Object.entries(all).filter(([, value]) => value !== undefined)) as T
}

export const limits = someOf({
  concurrency: fc.constantFrom(null, 0, 2, 6), rate: fc.constantFrom(null, 2, 5), period: fc.constantFrom(null, 3_000, 60_000)
})

export async function setLimits ({ book }: Ledger, world: World, changes: Parameters<typeof changed<typeof NO_LIMITS>>[2]): Promise<void> {
  const [old, queue] = [book.limits, queueOf(world)]
  book.limits = changed(old, NO_LIMITS, changes)
  if (old.rate === 0 || old.period !== book.limits.period) book.seenAt = []
  await queue.setLimits(changes as Partial<typeof NO_LIMITS>)
  checkSame(world, 'the limits', await queue.limits(), book.limits)
}

/** Notes that all handles are new, after the group was down since `stopped`. Delays may have paused meanwhile. */
async function afterOutage (ledger: Ledger, world: World, stopped: number): Promise<void> {
  ledger.popped.clear()
  for (const item of ledger.in('waiting')) if (item.dueBy > stopped) item.dueBy += Date.now() - stopped
  await settle(ledger, world, PATIENCE / 2)
  await checkStates(ledger, world)
}

export const operatorSteps: QueueStep[] = [
  ...often(3, call('lists', maybe(undefined, 1, 7, 1_000), async (ledger, world, limit) => {
    await checkStates(ledger, world)
    await checkLists(ledger, world, limit)
  })),
  ...often(2, call('get', fc.tuple(naming, maybe(100)), async (ledger, world, [how, wait]) => {
    const [item, name] = named(ledger.book.items, how)
    const state = STATES.find(each => ledger.shown(each).includes(item)) ?? (item.isKept ? 'done' : undefined)
    const found = await queueOf(world, 1).get(name, { wait })
    checkSame(world, `the status of item ${item.sequence}`, [found?.sequence, found?.state], [state && item.sequence, state])
  }, hasItems)),
  call('result', naming, async (ledger, world, how) => {
    const [item, name] = named(ledger.in('done', 'dead', 'deleted'), how)
    const found = await queueOf(world, 1).result(name).then(textOf, (error: unknown) => {
      if (!(error instanceof world.raftmesh.NoResultError)) throw error
      return error.reason
    })
    const expected = ledger.book.settings.keep === undefined ? 'not-kept' : item.isKept ? item.result : item.state === 'dead' ? 'dead' : 'gone'
    checkSame(world, `the result of item ${item.sequence}`, found, expected)
  }, has('done', 'dead', 'deleted')),
  ...often(2, call('remove', naming, async (ledger, world, how) => {
    const [item, name] = named(ledger.book.items, how)
    checkSame(world, `remove of item ${item.sequence}`, await queueOf(world).remove(name, { listed: how.listed }), item.state === 'waiting')
    if (item.state === 'waiting') ledger.end(item, 'deleted')
  }, hasItems)),
  call('promote', naming, async (ledger, world, how) => {
    const [item, name] = named(ledger.queued, how)
    checkSame(world, `promote of item ${item.sequence}`, await queueOf(world).promote(name, { listed: how.listed }), promoted(item))
  }, has('waiting')),
  call('promoteAll', maybe(), async (ledger, world) => {
    checkSame(world, 'promoteAll', await queueOf(world).promoteAll(), ledger.queued.filter(promoted).length)
  }),
  ...often(2, call('purge', fc.oneof(fc.constant(undefined), fc.subarray([...STATES])), async (ledger, world, states) => {
    const count = await queueOf(world).purge(states === undefined ? {} : { states })
    const doomed = (states ?? ['ready', 'delayed']).flatMap(state => ledger.shown(state))
    for (const item of doomed) ledger.end(item, 'deleted')
    checkSame(world, 'the number of purged items', count, doomed.length)
  })),
  call('delete', fc.nat(2), async (ledger, world) => {
    checkSame(world, 'the number of deleted items', await queueOf(world).delete(), ledger.queued.length)
    for (const item of ledger.book.items) ledger.end(Object.assign(item, { isKept: false }), 'deleted')
    ledger.book = Object.assign(new Book(), { items: ledger.book.items })
  }, (_, dice) => dice === 0),
  ...often(2, call('redrive', maybe(1, 3), async (ledger, world, limit) => {
    const dead = ledger.in('dead').slice(0, limit)
    checkSame(world, 'redrive', await queueOf(world).deadLetters.redrive(limit === undefined ? {} : { limit }), dead.length)
    for (const item of dead) ledger.retried(item)
  }, has('dead'))),
  ...often(2, call('retry or remove dead letters', fc.tuple(fc.array(which, { maxLength: 4 }), fc.boolean()), async (ledger, world, drawn) => {
    const [indexes, retries] = drawn
    const chosen = indexes.map((index, i) => pick(i === 3 ? ledger.book.items : ledger.in('dead'), index))
    const [dead, { deadLetters }] = [ledger.in('dead').filter(item => chosen.includes(item)), queueOf(world)]
    const count = await (retries ? deadLetters.retry(sequencesOf(chosen)) : deadLetters.remove(sequencesOf(chosen)))
    checkSame(world, 'the number of dead letters', count, dead.length)
    for (const item of dead) {
      if (retries) ledger.retried(item)
      else ledger.end(item, 'deleted')
    }
  }, has('dead'))),
  call('finished.remove', naming, async (ledger, world, how) => {
    const [item, name] = named(ledger.in('done'), how)
    checkSame(world, 'finished.remove', await queueOf(world).finished.remove(name, { listed: how.listed }), item.isKept)
    ledger.book.erased += Number(item.isKept)
    item.isKept = false
  }, has('done')),
  call('finished.purge', maybe(), async (ledger, world) => {
    checkSame(world, 'finished.purge', await queueOf(world).finished.purge(), ledger.in('done').filter(({ isKept }) => isKept).length)
    for (const item of ledger.in('done')) item.isKept = false
  }, has('done')),
  ...often(3, call('configure', settings, async ({ book }, world, changes) => {
    book.settings = changed(book.settings, DEFAULT_SETTINGS, changes)
    await queueOf(world).configure({ ...changes, keep: withUnit(changes.keep), keepDead: withUnit(changes.keepDead) })
    checkSame(world, 'the settings', await queueOf(world, 1).settings(), book.settings)
    for (const item of book.items) item.mayLoseId ||= item.state === 'done' && book.settings.dedupe < DEFAULT_SETTINGS.dedupe
  })),
  ...often(2, call('setLimits', limits, setLimits)),
  call('pause', fc.boolean(), async ({ book }, world) => {
    book.isPaused = true
    await queueOf(world).pause()
  }, (_, dice) => dice),
  ...often(4, call('resume', maybe(), async ({ book }, world) => {
    book.isPaused = false
    await queueOf(world).resume()
  }, ({ book }) => book.isPaused)),
  call('wait', fc.constantFrom(500, 3_000, 7_000), async (_, world, ms) => { await world.sleep(ms) }),
  call('change the leader', maybe(), async (_, world) => { await world.changeLeader() }),
  call('restart', fc.constantFrom(0, 3_000), async (ledger, world, downMs) => {
    const stopped = Date.now()
    await world.restart(downMs)
    await afterOutage(ledger, world, stopped)
  }),
  call('back up', maybe(), async (ledger, world) => {
    ledger.backup = { at: Date.now(), bytes: await world.backup(), book: structuredClone(ledger.book) }
  }),
  call('restore', fc.constantFrom(0, 3_000), async (ledger, world, downMs) => {
    const { at, bytes, book } = ledger.backup as NonNullable<Ledger['backup']>
    await world.restore(bytes, downMs)
    Object.assign(ledger, { book, backup: undefined })
    await afterOutage(ledger, world, at)
  }, ({ backup }) => backup !== undefined)
]
