import * as fc from 'fast-check'
import { often } from '../support/steps.js'
import { HOUR, SLACK } from './ledger.js'
import { call, has, maybe, pick, rarely, which } from './steps.js'
import { checkSame, PATIENCE, queueOf, sequencesOf } from './views.js'
import type { ConsumeOptions, PopOptions, QueueItem } from '../../../src/index.js'
import type { World } from '../support/world.js'
import type { Item, Ledger, Return } from './ledger.js'
import type { QueueStep } from './steps.js'

/** Takes items, and checks that they are the first ones, and as many as the limits allow. */
async function pop (ledger: Ledger, world: World, program: number, options: PopOptions): Promise<Array<[Item, QueueItem]>> {
  const { line, book: { isPaused, limits: { concurrency, rate } } } = ledger
  const free = isPaused ? 0 : concurrency === 0 ? Infinity : Math.max(0, concurrency - ledger.in('taken').length)
  const most = Math.min(options.limit ?? 1, free, line.length)
  const taken = await queueOf(world, program).pop(options)
  const seen = taken.map((each): [Item, QueueItem] => [ledger.saw(each), each])
  if (options.wait !== undefined && (most === 0 || rate > 0)) return seen
  const [found, expected] = [taken, line.slice(0, taken.length)].map(items => sequencesOf(items).join())
  world.check('order', found === expected, `a take returns the items ${found}, and the first ones are ${expected}`)
  const least = rate > 0 ? 0 : line.some(({ value }) => value.length > 1_000) ? Math.min(1, most) : most
  world.check('nothing vanishes', taken.length >= least, `a take returns ${taken.length} items, and ${least} are ready for it`)
  return seen
}

/** How a program ends its hold on an item. */
const ending = fc.record({
  type: fc.constantFrom('ack', 'ack', 'ack in a transaction', 'release', 'release', 'fail', 'fail', 'fail'),
  untried: maybe(true, true, false), final: maybe(true, true, false), delay: rarely(0, 1_200, HOUR), hasResult: fc.boolean(),
  byToken: fc.boolean()
})
type Ending = typeof ending extends fc.Arbitrary<infer T> ? T : never

/** Without `held`, only the token is left. The ledger comes first, because another consumer may see the effect before the caller. */
async function end (ledger: Ledger, world: World, item: Item, held: QueueItem | undefined, how: Ending): Promise<void> {
  const [{ type, untried, final, delay }, { token, sequence }, { taken }] = [how, item, queueOf(world)]
  const own = how.byToken ? undefined : held
  const result = how.hasResult ? `result of ${sequence}` : undefined
  if (type === 'release') {
    ledger.returned(item, { untried, wait: delay ?? 0 })
    await (own?.release({ untried, delay }) ?? taken.release(token, [sequence], { untried, delay }))
  } else if (type === 'fail') {
    const [error, options] = [new Error('no'), { final, delay, worker: 'w' }]
    ledger.returned(item, { final, wait: delay ?? 0 })
    await (own?.fail(error, options) ?? taken.fail(token, sequence, error, options))
  } else {
    ledger.done(item, result)
    if (type === 'ack') await (own?.ack({ result }) ?? taken.ack(token, [sequence], { result }))
    else await world.handle().txn({ then: [{ type: 'ack', item: own ?? { queue: 'jobs', token, sequence }, result }] })
  }
}

const consumer = fc.record({
  concurrency: maybe(1, 3, 8), visibility: maybe(5_000), worker: maybe('w'), timeout: rarely(400),
  waits: fc.oneof(
    fc.record({ backoff: maybe(0, 0, 300, 300, 1_500, 600_000) }),
    fc.record({ retry: fc.record({ delay: maybe(0, 300, 1_500, 2 * HOUR), maxDelay: rarely(200, 3_000), jitter: rarely(0, 1) }) })
  )
})
const fate = fc.oneof(fc.constantFrom('return', 'return', 'throw', 'throw', 'throw a final error', 'hang'), ending)
type Fate = typeof fate extends fc.Arbitrary<infer T> ? T : never

/** Returns the waits that the caller has written for the next attempt. They double, and the defaults may only lengthen them. */
function waitsOf ({ backoff, retry }: ConsumeOptions, attempts: number): Return {
  const [first, most] = [retry === undefined ? backoff : retry.delay, retry?.maxDelay ?? Infinity] as Array<number | undefined>
  const capped = (ms: number): number => Math.min(ms, most ?? Infinity)
  return { wait: capped(first ?? 0) * (1 - (retry?.jitter ?? 0)), longest: capped((first ?? 1_000) * 2 ** (attempts - 1)) }
}

/** Runs a consumer whose handler meets the fates in turn. */
export async function consume (ledger: Ledger, world: World, program: number, options: ConsumeOptions, fates: Fate[]): Promise<void> {
  let [calls, running] = [0, 0]
  const planned = new Error('planned')
  const handler = async (held: QueueItem): Promise<string | undefined> => {
    const [item, fate] = [ledger.saw(held), fates[calls++ % fates.length]]
    world.check('limit', ++running <= (options.concurrency ?? 1), `a consumer runs ${running} handlers`)
    const isHanging = fate === 'hang' && options.timeout !== undefined
    await (isHanging ? new Promise(resolve => { held.signal.addEventListener('abort', resolve) }) : world.sleep(100 + calls % 3 * 70))
    running--
    if (typeof fate === 'object') return void await end(ledger, world, item, held, { ...fate, byToken: false })
    if (fate === 'return' || (fate === 'hang' && !isHanging)) {
      ledger.done(item, 'returned')
      return 'returned'
    }
    const final = fate === 'throw a final error'
    ledger.returned(item, { final, ...waitsOf(options, item.attempts) })
    throw final ? new world.raftmesh.FinalError('planned', { cause: planned }) : planned
  }
  await queueOf(world, program).consume(handler, {
    ...options,
    onError: error => {
      const isPlanned = error === planned || (error as Error).cause === planned || /took more than/.test(String(error))
      world.check('nothing vanishes', isPlanned, () => `a handler has failed with ${String(error)}`)
    }
  })
}

const consumers = fc.record({
  all: fc.array(consumer, { minLength: 1, maxLength: 2 }), fates: fc.array(fate, { minLength: 1, maxLength: 4 }),
  ms: fc.constantFrom(50, 1_000, 4_000), changesLeader: fc.boolean()
})

const taking = fc.record({ program: fc.nat(1), limit: maybe(2, 5, 100), wait: rarely(2_000), worker: maybe('w') })

export const consumerSteps: QueueStep[] = [
  ...often(4, call('pop', taking, async (ledger, world, { program, ...options }) => {
    for (const [item, held] of await pop(ledger, world, program, { ...options, visibility: HOUR })) ledger.popped.set(item.sequence, held)
  })),
  ...often(5, call('pop and end', fc.tuple(taking, ending), async (ledger, world, [{ program, ...options }, how]) => {
    for (const [item, held] of await pop(ledger, world, program, options)) await end(ledger, world, item, held, how)
  })),
  ...often(4, call('end', fc.tuple(which, maybe(100), ending), async (ledger, world, [index, count = 1, how]) => {
    for (const item of new Set([pick(ledger.in('taken'), index), ...ledger.in('taken').slice(0, count - 1)])) {
      await end(ledger, world, item, ledger.popped.get(item.sequence), how)
    }
  }, has('taken'))),
  call('end without holding', fc.tuple(which, fc.boolean()), async (ledger, world, [index, acks]) => {
    const [{ token, sequence }, { taken }] = [pick(ledger.in('waiting', 'dead', 'done', 'deleted'), index), queueOf(world)]
    const error = await taken[acks ? 'ack' : 'release'](token || 1, [sequence]).catch((thrown: unknown) => thrown)
    world.check('one holder', error instanceof world.raftmesh.LockLostError, `item ${sequence} is ended by a former holder`)
  }, has('waiting', 'dead', 'done', 'deleted')),
  call('progress', fc.tuple(which, fc.boolean()), async (ledger, world, [index, byToken]) => {
    const [{ token, sequence }, progress] = [pick(ledger.in('taken'), index), { step: ledger.next() }]
    const held = byToken ? undefined : ledger.popped.get(sequence)
    if (held === undefined) await queueOf(world).taken.progress(token, sequence, progress)
    else held.progress(progress)
    await world.sleep(SLACK)
    checkSame(world, `the progress of item ${sequence}`, (await queueOf(world, 1).get(sequence))?.progress, progress)
  }, has('taken')),
  ...often(2, call('let an item expire', fc.record({ extended: fc.boolean(), changesLeader: fc.boolean() }), async (ledger, world, how) => {
    let since = Date.now()
    for (const [item, held] of await pop(ledger, world, 1, { visibility: 1_000 })) {
      if (how.extended) {
        await world.sleep(400)
        since = Date.now()
        await held.extend()
      }
      if (how.changesLeader) await world.changeLeader()
      while ((await queueOf(world).get(item.sequence))?.state === 'taken' && Date.now() < since + PATIENCE) await world.sleep(200)
      world.check('time', Date.now() >= since + 1_000, `item ${item.sequence} expires before its visibility has ended`)
      world.check('one holder', held.signal.aborted, `item ${item.sequence} is free, and the signal of its holder is live`)
      ledger.returned(item, { expired: true })
    }
  }, has('waiting'))),
  ...often(5, call('consume', consumers, async (ledger, world, { all, fates, ms, changesLeader }) => {
    const stop = new AbortController()
    const running = Promise.all(all.map(async ({ waits, ...options }, program) => {
      await consume(ledger, world, program, { ...options, ...waits, signal: stop.signal }, fates)
    }))
    await Promise.race([running, world.sleep(ms / 2)])
    if (changesLeader) await world.changeLeader()
    await world.sleep(ms / 2)
    stop.abort()
    await running
  }, has('waiting')))
]
