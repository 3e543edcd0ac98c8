import { isDeepStrictEqual } from 'node:util'
import { HOUR, SLACK, textOf } from './ledger.js'
import type { Queue, QueueState } from '../../../src/index.js'
import type { World } from '../support/world.js'
import type { Item, Ledger, Retention } from './ledger.js'

export const STATES: readonly QueueState[] = ['ready', 'delayed', 'taken', 'dead']
/** The longest time for which a run waits until an item is due, in ms. */
export const PATIENCE = 20_000

export const queueOf = (world: World, program = 0): Queue => world.handle(program).queue('jobs')
export const sequencesOf = (items: ReadonlyArray<{ sequence: number }>): number[] => items.map(({ sequence }) => sequence)

export function checkSame (world: World, what: string, found: unknown, expected: unknown): void {
  world.check('whole', isDeepStrictEqual(found, expected), () => `${what}: ${JSON.stringify(found)}, and not ${JSON.stringify(expected)}`)
}

/** Waits until no item is within `horizon` ms of its time, so that the ledger knows the state of each. */
export async function settle (ledger: Ledger, world: World, horizon = SLACK): Promise<void> {
  await checkRetention(ledger, world)
  for (;;) {
    const near = ledger.in('waiting').filter(({ notBefore, dueBy }) => notBefore - horizon < Date.now() && Date.now() < dueBy + SLACK)
    if (near.length === 0) return
    for (const item of near.filter(({ dueBy }) => dueBy > Date.now() + PATIENCE)) {
      await queueOf(world).promote(item.sequence)
      item.notBefore = item.dueBy = 0
    }
    await world.sleep(Math.max(0, ...near.map(({ dueBy }) => dueBy + SLACK - Date.now())))
  }
}

/** Learns which ended items `keep` and `keepDead` have deleted, and checks that these were all beyond the limits and no others. */
async function checkRetention (ledger: Ledger, world: World): Promise<void> {
  const { settings: { keep, keepDead }, erased } = ledger.book
  const queue = queueOf(world)
  const missing = async (items: Item[], { count = Infinity, age = HOUR }: Retention, spare: number, list: Lister): Promise<Item[]> => {
    if (items.length === 0 || (items.length + spare <= count && age === HOUR)) return []
    // An item may stay a second longer than its age.
    await world.sleep(age === HOUR ? SLACK : age + 1_000 + 2 * SLACK)
    const there = sequencesOf(await paged(list, 1_000))
    const [most, gone] = [age === HOUR ? count : 0, items.filter(({ sequence }) => !there.includes(sequence))]
    const oldestKept = Math.min(...items.filter(item => !gone.includes(item)).map(({ endedAt }) => endedAt))
    world.check('limit', there.length <= most, `${there.length} ended items are kept, and the limit is ${most}`)
    world.check('nothing vanishes', there.length >= Math.min(items.length, most - spare), `only ${there.length} ended items are kept`)
    // A failed item dies only after its back-off.
    world.check('order', gone.every(({ endedAt }) => endedAt <= oldestKept + PATIENCE), 'an item was deleted before an older one')
    return gone
  }
  for (const item of await missing(ledger.in('dead'), keepDead ?? {}, 0, queue.deadLetters.list)) ledger.end(item, 'deleted')
  const kept = ledger.in('done').filter(({ isKept }) => isKept)
  for (const item of await missing(kept, keep ?? { age: 0 }, erased, queue.finished.list)) item.isKept = false
}

type Lister<T = { sequence: number }> = (options: { limit?: number | undefined, after?: number | undefined }) => Promise<T[]>

/** The loop of the manual. */
export async function paged<T extends { sequence: number }> (list: Lister<T>, limit: number | undefined): Promise<T[]> {
  const all: T[] = []
  for (let page = await list({ limit }); page.length > 0; page = await list({ limit, after: page.at(-1)?.sequence })) all.push(...page)
  return all
}

/** Compares the numbers of items with the ledger. If they differ, the lists show which law is broken. */
export async function checkCounts (ledger: Ledger, world: World): Promise<void> {
  const counts = await queueOf(world, 1).counts()
  const expected = STATES.map(state => ledger.shown(state).length)
  if (STATES.some((state, i) => counts[state] !== expected[i])) await checkStates(ledger, world)
  checkSame(world, `the numbers of items that are ${STATES.join(', ')}`, STATES.map(state => counts[state]), expected)
  checkSame(world, 'paused, blocked and done', [counts.paused, counts.blocked ?? 0, counts.done ?? 0], [
    ledger.book.isPaused, ledger.in('waiting').filter(item => ledger.ahead(item)).length, ledger.in('done').filter(item => item.isKept).length
  ])
  const holders = ledger.in('dead').filter(({ key, hadPendingId }) => key !== undefined && !hadPendingId)
  if (counts.blocked !== undefined || counts.heldKeys !== undefined) checkSame(world, 'held keys', counts.heldKeys ?? 0, holders.length)
}

/** Compares the items of each state with the ledger. */
export async function checkStates (ledger: Ledger, world: World): Promise<void> {
  const queue = queueOf(world)
  const listed = (await Promise.all(STATES.map(state => paged(options => queue.list(state, options), 1_000)))).flat()
  for (const { sequence } of listed.filter(({ state }) => state === 'ready')) ledger.checkReady(sequence, 'ready')
  for (const state of STATES) {
    for (const { sequence, value, id, key, pendingId, priority, attempts } of ledger.shown(state)) {
      const found = listed.find(each => each.sequence === sequence)
      world.check('nothing vanishes', found?.state === state, `item ${sequence} is ${found?.state ?? 'gone'}, and must be ${state}`)
      if (found === undefined) continue
      world.check('same value', textOf(found.value) === value, `the value of item ${sequence} has changed`)
      checkSame(world, `the id, key, pending id, priority and attempts of item ${sequence}`,
        [found.id, found.key, found.pendingId, found.priority, found.attempts], [id, key, pendingId, priority, attempts])
    }
  }
  checkSame(world, 'the number of listed items', listed.length, ledger.queued.length)
}

/** Reads each list in one call, and in the loop of the manual. */
export async function checkLists (ledger: Ledger, world: World, limit: number | undefined): Promise<void> {
  const queue = queueOf(world, 1)
  const kept = ledger.in('done').filter(({ isKept }) => isKept)
  const lists: Array<[string, Lister, Item[]]> = [
    ...STATES.map((state): [string, Lister, Item[]] => [`list of ${state}`, options => queue.list(state, options), ledger.shown(state)]),
    ['deadLetters.list', options => queue.deadLetters.list(options), ledger.shown('dead')],
    ['finished.list', options => queue.finished.list(options), kept],
    ['peek', options => queue.peek(options), ledger.line]
  ]
  for (const [name, list, items] of lists) {
    const expected = sequencesOf(items)
    checkSame(world, name, sequencesOf(await list(limit === undefined ? {} : { limit })), expected.slice(0, limit))
    if (expected.length < 20 * (limit ?? 10)) checkSame(world, `the pages of ${name}`, sequencesOf(await paged(list, limit)), expected)
  }
  const newest = await queue.finished.list({ newest: true, limit })
  for (let page = newest; page.length > 0; newest.push(...page)) {
    page = await queue.finished.list({ newest: true, before: page.at(-1)?.place })
  }
  checkSame(world, 'the newest finished items', sequencesOf(newest).sort((a, b) => a - b), sequencesOf(kept))
}
