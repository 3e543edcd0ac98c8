import { readFileSync } from 'node:fs'
import { describe, expect, it } from 'vitest'
import { UnavailableError } from '../../../src/errors.js'
import { encodeRecord, runKey } from '../../../src/recipes/cron/rows.js'
import { lockState } from '../../../src/recipes/lock/lock-state.js'
import { numberedKey, ownPrefix } from '../../../src/recipes/shared/names.js'
import { CostMeter } from './cost-meter.js'
import { inMacrotask } from './drain.js'
import { faultKinds } from './plan.js'
import { hostOf, namespace } from './triangle.js'
import { World } from './world.js'
import type { Cost } from './cost-meter.js'
import type { Plan } from './plan.js'
import type { Client } from '../../../src/requests/client/client.js'
import type { Cluster } from '../../../src/member/cluster.js'
import type { Queue, QueueItem } from '../../../src/recipes/queue/queue.js'
import type { Recipes } from '../../../src/recipes/recipes.js'

const [FEW, MANY] = [10, 1_000]
/** How much more a call may cost beside many others. A join of a wait queue looks at up to 65 tickets, and that of a semaphore three times. */
const SLACK: Cost = { calls: 8, messages: 8, commands: 2, rows: 200 }
/** Time in ms after a call in which the work of others still counts for it. */
const AFTERMATH_MS = 300
const PATIENCE_MS = 600_000
/** No lease is renewed during a scene, and no delayed item or job is due. */
const DAY = 86_400_000
const LONG = { ttl: DAY }

/** The calls that are known to grow, by their crowd. Each has the text of its row in docs/internals/limits.md. */
const GROWING: Record<string, Record<string, string>> = {
  'waiters of the lock': { lockState: 'the state of a lock in the command line and over HTTP' },
  'holders of the semaphore': {
    'semaphore.acquire, waiting': 'an `acquire` that waits',
    'permit.release, with waiters': '`release` of a permit'
  },
  'candidates of the election': { 'election.observe': '`observe`' },
  'observers of the election': { 'election.campaign': '`campaign`' },
  'participants of earlier rounds of the double barrier': {
    'doubleBarrier.enter': '`enter` and `leave` of a double barrier', 'doubleBarrier.leave': '`enter` and `leave` of a double barrier'
  },
  'items in each state': {
    'queue.remove, an unknown id': '`remove` and `promote` with an id that the queue does not know',
    'queue.promote, an unknown id': '`remove` and `promote` with an id that the queue does not know'
  },
  'idle consumers of the queue': { 'queue.pushMany, above the rate': 'a push or take while the `rate` holds items back' },
  'idle consumers of the queue, each with a handle of its own': { 'queue.push': 'any change of a queue' },
  'workers of the job': { 'cron.trigger': 'a run of a cron job, and `cron.remove`', 'cron.remove': 'a run of a cron job, and `cron.remove`' },
  'finished runs of the job': {
    'cron.get': '`cron.trigger`, and `cron.get` of a job without a worker', 'cron.trigger': '`cron.trigger`, and `cron.get` of a job without a worker'
  }
}

interface Scene {
  /** The size of the crowd. */
  readonly n: number
  /** The client that makes the measured calls. */
  readonly kv: Client
  /** The client of the crowd. */
  readonly others: Client
  readonly leader: Cluster
  /** Runs a call, and records its cost. The name is `object.method`, and may go on after a comma. */
  readonly measure: <T>(name: string, call: () => Promise<T>) => Promise<T>
  /** Returns the object. The test fails unless some scene measures each of its methods. */
  readonly covers: <T extends object>(name: string, object: T) => T
  /** Makes `count` calls at once, by default `n`, and waits for them. */
  readonly all: <T>(call: (i: number) => Promise<T>, count?: number) => Promise<T[]>
  /** Starts `count` calls that wait, by default `n`, and lets them come to rest. */
  readonly waiting: (call: (i: number) => Promise<unknown>, count?: number) => Promise<void>
  /** Starts a call that waits, and aborts it after a moment. */
  readonly briefly: (call: (signal: AbortSignal) => Promise<unknown>) => Promise<void>
  readonly sleep: (ms: number) => Promise<void>
}

const range = (count: number): number[] => Array.from({ length: count }, (_, i) => i)
const NEVER = new AbortController().signal

async function first<T> (iterable: AsyncIterable<T>): Promise<T | undefined> {
  for await (const value of iterable) return value
  return undefined
}

function beginToWait (iterable: AsyncIterable<unknown>): void { first(iterable).catch(() => {}) }

async function drainOf (iterable: AsyncIterable<unknown>): Promise<void> { for await (const value of iterable) void value }

/** Measures the calls of a queue whose cost must not depend on its other items. Its own items have a priority, so it takes only those. */
async function queueCalls ({ measure, covers }: Scene, queue: Queue): Promise<void> {
  const [own, limit] = [{ priority: 9 }, 5]
  const pop = async (): Promise<QueueItem> => (await queue.pop({ visibility: DAY }))[0]
  const taken = async (): Promise<QueueItem> => { await queue.push('own', own); return await pop() }
  const dead = async (): Promise<number> => { const item = await taken(); await item.fail('no', { final: true }); return item.sequence }
  covers('queue', queue)
  for (const part of ['taken', 'deadLetters', 'finished'] as const) covers(part, queue[part])

  await measure('queue.configure', () => queue.configure({ keep: { count: 5_000 } }))
  await measure('queue.setLimits', () => queue.setLimits({ concurrency: 5_000 }))
  for (const call of ['settings', 'limits', 'counts', 'pause', 'resume'] as const) await measure<unknown>(`queue.${call}`, () => queue[call]())
  await measure('queue.peek', () => queue.peek({ limit }))
  for (const state of ['ready', 'delayed', 'taken', 'dead'] as const) await measure(`queue.list, ${state}`, () => queue.list(state, { limit }))
  await measure('deadLetters.list', () => queue.deadLetters.list({ limit }))
  await measure('finished.list', () => queue.finished.list({ limit }))
  await measure('finished.list, newest', () => queue.finished.list({ limit, newest: true }))

  const { sequence } = await measure('queue.push, with an id', () => queue.push('own', { ...own, id: 'own' }))
  await measure('queue.get', () => queue.get('own'))
  await measure('queue.get, an unknown id', () => queue.get('unknown'))
  const item = covers('item', await measure('queue.pop', pop))
  await measure('item.extend', () => item.extend())
  await measure('item.progress', async () => { item.progress(1) })
  await measure('item.ack', () => item.ack({ result: 'done' }))
  await measure('queue.result', () => queue.result(sequence))
  await measure('finished.remove', () => queue.finished.remove(sequence))

  let held = await taken()
  await measure('item.release', () => held.release())
  held = await pop()
  await measure('taken.progress', () => queue.taken.progress(held.token, held.sequence, 1))
  await measure('taken.release', () => queue.taken.release(held.token, [held.sequence]))
  held = await pop()
  await measure('taken.ack', () => queue.taken.ack(held.token, [held.sequence]))
  held = await taken()
  await measure('item.fail', () => held.fail('no', { final: true }))
  await measure('deadLetters.retry', () => queue.deadLetters.retry([held.sequence]))
  held = await pop()
  await measure('taken.fail', () => queue.taken.fail(held.token, held.sequence, 'no', { final: true }))
  await measure('deadLetters.remove', () => queue.deadLetters.remove([held.sequence]))
  await dead()
  await measure('deadLetters.redrive', () => queue.deadLetters.redrive({ limit: 1 }))

  await queue.push('own', own)
  await measure('queue.consume', async () => {
    const stop = new AbortController()
    await queue.consume(() => { stop.abort() }, { signal: stop.signal })
  })
  const later = await measure('queue.push, delayed', () => queue.push('own', { delay: DAY }))
  await measure('queue.promote', () => queue.promote(later.sequence))
  await measure('queue.remove', () => queue.remove(later.sequence))
  await measure('queue.remove, an unknown id', () => queue.remove('unknown'))
  await measure('queue.promote, an unknown id', () => queue.promote('unknown'))
  await measure('queue.push', () => queue.push('own'))
  await measure('queue.pushMany', () => queue.pushMany([{ value: 'a' }, { value: 'b', key: 'k' }, { value: 'c', pendingId: 'p' }]))
}

/** Measures the calls that work on a whole queue. Their results grow with its items. */
async function wholeQueueCalls ({ measure }: Scene, queue: Queue): Promise<void> {
  await measure('queue.promoteAll', () => queue.promoteAll())
  await measure('queue.purge', () => queue.purge())
  await measure('finished.purge', () => queue.finished.purge())
  await measure('queue.delete', () => queue.delete())
}

const JOB = { schedule: { every: DAY }, delivery: 'at-least-once', history: 1_000 } as const

/** Measures the calls of the job `job`. */
async function cronCalls ({ kv, measure, covers }: Scene): Promise<void> {
  const cron = covers('cron', kv.cron)
  await measure('cron.add', () => cron.add({ name: 'job', ...JOB }, { ifExists: 'update' }))
  await measure('cron.update', () => cron.update('job', { data: 'new' }))
  for (const call of ['get', 'pause', 'resume', 'rewind'] as const) await measure(`cron.${call}`, () => cron[call]('job'))
  const worker = covers('worker', await measure('cron.run', () => cron.run('job', () => {}, LONG)))
  await measure('cron.get, with a worker', () => cron.get('job'))
  // The run itself is in the aftermath.
  await measure('cron.trigger', () => cron.trigger('job'))
  expect(await measure('cron.history', () => cron.history('job', { limit: 1 }))).toMatchObject([{ state: 'done' }])
  await measure('worker.close', () => worker.close())
}

/** Each scene builds its crowd, and measures calls beside it. */
const SCENES: Record<string, (scene: Scene) => Promise<void>> = {
  async 'waiters of the lock' ({ kv, others, measure, covers, waiting, briefly }) {
    const lock = covers('lock', await kv.lock('x', LONG))
    await waiting(() => others.lock('x', LONG))
    await measure('handle.lock', () => briefly(signal => kv.lock('x', { ...LONG, signal })))
    expect(await measure('handle.tryLock', () => kv.tryLock('x', LONG))).toBeUndefined()
    await measure('lockState', () => lockState(kv, 'x', NEVER, 3))
    await measure('lock.release', () => lock.release())
  },

  async 'holders of other locks' ({ kv, others, measure, all }) {
    await all(i => others.lock(`x${i}`, LONG))
    const lock = await measure('handle.lock', () => kv.lock('x', LONG))
    await measure('lockState', () => lockState(kv, 'x', NEVER, 3))
    await measure('lock.release', () => lock.release())
    expect(await measure('handle.tryLock', () => kv.tryLock('x', LONG))).toBeDefined()
  },

  async 'holders of the semaphore' ({ n, kv, others, measure, covers, all, waiting, briefly }) {
    const semaphore = covers('semaphore', kv.semaphore('x', n + 2))
    await all(() => others.semaphore('x', n + 2).acquire(LONG))
    const permit = covers('permit', await measure('semaphore.acquire, a free permit', () => semaphore.acquire(LONG)))
    await measure('permit.release', () => permit.release())
    const last = await measure('semaphore.tryAcquire, a free permit', () => semaphore.tryAcquire(LONG))
    await semaphore.acquire(LONG)
    expect(await measure('semaphore.tryAcquire, refused', () => semaphore.tryAcquire(LONG))).toBeUndefined()
    await measure('semaphore.acquire, waiting', () => briefly(signal => semaphore.acquire({ ...LONG, signal })))
    await waiting(() => others.semaphore('x', n + 2).acquire(LONG), n / 10)
    await measure('permit.release, with waiters', async () => { await last?.release() })
  },

  async 'waiters of a semaphore with three permits' ({ kv, others, measure, all, waiting, briefly }) {
    const semaphore = kv.semaphore('x', 3)
    const [permit] = await all(() => semaphore.acquire(LONG), 3)
    await waiting(() => others.semaphore('x', 3).acquire(LONG))
    expect(await measure('semaphore.tryAcquire, refused', () => semaphore.tryAcquire(LONG))).toBeUndefined()
    await measure('semaphore.acquire, waiting', () => briefly(signal => semaphore.acquire({ ...LONG, signal })))
    await measure('permit.release', () => permit.release())
  },

  async 'candidates of the election' ({ kv, others, measure, covers, waiting, briefly }) {
    const election = covers('election', kv.election('x'))
    const leadership = covers('leadership', await election.campaign('me', LONG))
    await waiting(() => others.election('x').campaign('other', LONG))
    await measure('election.campaign', () => briefly(signal => election.campaign('late', { ...LONG, signal })))
    await measure('election.leader', () => election.leader())
    await measure('election.observe', () => first(election.observe()))
    await measure('election.lead', () => briefly(async signal => {
      await election.lead('late', () => {}, { ...LONG, signal })
      signal.throwIfAborted()
    }))
    await measure('leadership.proclaim', () => leadership.proclaim('new'))
    await measure('leadership.resign', () => leadership.resign())
  },

  async 'observers of the election' ({ kv, others, measure, waiting, briefly }) {
    const election = kv.election('x')
    await election.campaign('me', LONG)
    await waiting(() => drainOf(others.election('x').observe()))
    await measure('election.leader', () => election.leader())
    await measure('election.observe', () => first(election.observe()))
    await measure('election.campaign', () => briefly(signal => election.campaign('late', { ...LONG, signal })))
  },

  async 'waiters at a barrier' ({ kv, others, measure, covers, waiting, briefly }) {
    const [barrier, another] = [covers('barrier', kv.namedBarrier('x')), kv.namedBarrier('y')]
    for (const one of [barrier, another]) await one.hold()
    await waiting(() => others.namedBarrier('x').wait())
    await measure('barrier.hold', () => barrier.hold())
    await measure('barrier.wait', () => briefly(signal => barrier.wait({ signal })))
    await measure('barrier.release, another one', () => another.release())
  },

  async 'participants of other double barriers' ({ kv, others, measure, covers, waiting }) {
    await waiting(i => others.doubleBarrier(`x${i}`, 2).enter(LONG))
    const both = range(2).map(() => covers('doubleBarrier', kv.doubleBarrier('x', 2)))
    await measure('doubleBarrier.enter', () => Promise.all(both.map(one => one.enter(LONG))))
    await measure('doubleBarrier.leave', () => Promise.all(both.map(one => one.leave())))
  },

  async 'participants of earlier rounds of the double barrier' ({ n, kv, others, measure }) {
    // The tickets are written directly, because each `enter` would read all earlier ones. The second write starts the round of a ticket.
    const prefix = numberedKey(ownPrefix('barrier/all', 'x'), 0)
    const tickets = range(n).map(i => ({ type: 'set' as const, key: numberedKey(prefix, i), value: 'round 0' }))
    for (let writes = 0; writes < 2; writes++) await others.batch(tickets)
    const both = range(2).map(() => kv.doubleBarrier('x', 2))
    await measure('doubleBarrier.enter', () => Promise.all(both.map(one => one.enter(LONG))))
    await measure('doubleBarrier.leave', () => Promise.all(both.map(one => one.leave())))
  },

  async sessions ({ kv, others, measure, covers, all }) {
    await all(async i => { const session = await others.session(LONG); await session.set(`k${i}`, 'v', { lease: session.id }) })
    const leases = covers('leases', kv.leases)
    const { id } = await measure('leases.grant', () => leases.grant(LONG))
    await measure('handle.set, with a lease', () => kv.set('own', 'v', { lease: id }))
    await measure('leases.keepAlive', () => leases.keepAlive(id))
    await measure('leases.timeToLive', () => leases.timeToLive(id))
    await measure('leases.revoke', () => leases.revoke(id))
    const lease = covers('lease', await measure('handle.lease', () => kv.lease(LONG)))
    await measure('lease.revoke', () => lease.revoke())
    const session = await measure('handle.session', () => kv.session(LONG))
    await measure('session.increment', () => session.increment('count'))
    await measure('session.close', () => session.close())
  },

  // The limits for topics and for the listeners of one are 1,000, and a client may have only half of the topics.
  async 'other topics' ({ n, kv, leader, measure, waiting }) {
    await waiting(async i => { await drainOf(await leader.subscribe(`t${i}`)) }, n - 5)
    const subscription = await measure('handle.subscribe', () => kv.subscribe('t'))
    await measure('handle.publish', () => Promise.all([kv.publish('t', 'v'), subscription.next()]))
  },

  async 'listeners of a topic' ({ n, kv, others, measure, waiting }) {
    await waiting(async () => { await drainOf(await others.subscribe('t')) }, n - 5)
    await measure('handle.subscribe', () => kv.subscribe('t'))
    await measure('handle.publish, on another topic', () => kv.publish('u', 'v'))
  },

  async 'items in each state' (scene) {
    const { n, kv, others, measure, all } = scene
    const queue = others.queue('q')
    const push = async (options: object = {}): Promise<unknown> => await queue.pushMany(range(n).map(() => ({ value: 'v', ...options })))
    const take = async (): Promise<QueueItem[]> => {
      await push()
      return (await all(() => queue.pop({ limit: 10, visibility: DAY }), n / 10)).flat()
    }
    await queue.configure({ keep: { count: 5_000 } })
    await Promise.all((await take()).map(item => item.ack()))
    await Promise.all((await take()).map(item => item.fail('no', { final: true })))
    await take()
    await push({ delay: DAY })
    await push({ key: 'k' })
    await push()
    await queueCalls(scene, kv.queue('q'))
    await measure('queue.pop, the first of a key', async () => { await (await kv.queue('q').pop({ limit: 3 })).find(({ key }) => key === 'k')?.ack() })
  },

  async 'other queues with an item or an idle consumer' (scene) {
    const { kv, others, all, waiting } = scene
    await all(i => others.queue(`full${i}`).push('v'))
    await waiting(i => others.queue(`empty${i}`).consume(() => {}, { visibility: DAY }))
    await queueCalls(scene, kv.queue('q'))
    await wholeQueueCalls(scene, kv.queue('q'))
  },

  async 'idle consumers of the queue' (scene) {
    const { kv, others, measure, waiting, briefly, sleep } = scene
    const queue = kv.queue('q')
    await queue.configure({ keep: { count: 10 } })
    await waiting(() => others.queue('q').consume(() => 'done', { visibility: DAY }))
    await measure('queue.push', () => queue.push('v'))
    await measure('queue.result', async () => await queue.result((await queue.push('v')).sequence))
    await measure('queue.pushMany', () => queue.pushMany([{ value: 'a', key: 'k' }, { value: 'b', key: 'k' }]))
    await measure('queue.push, delayed', () => queue.push('v', { delay: DAY }))
    await measure('queue.pop', () => briefly(signal => queue.pop({ wait: Infinity, signal })))
    await measure('queue.counts', () => queue.counts())
    await measure('queue.pause', () => queue.pause())
    // Consumers that watch the queue take their turns for a long time.
    await measure('queue.push, paused', async () => { await queue.push('v'); await sleep(2_000) })
    await measure('queue.resume', () => queue.resume())
    await wholeQueueCalls(scene, queue)
    await measure('queue.setLimits', () => queue.setLimits({ rate: 1, period: DAY }))
    await measure('queue.pushMany, above the rate', async () => { await queue.pushMany([{ value: 'a' }, { value: 'b' }]); await sleep(2_000) })
  },

  async 'idle consumers of the queue, each with a handle of its own' ({ kv, others, measure, waiting }) {
    await waiting(async () => { await (await others.session(LONG) as unknown as Recipes).queue('q').consume(() => {}, { visibility: DAY }) })
    await measure('queue.push', () => kv.queue('q').push('v'))
  },

  async 'callers that wait for results' ({ n, kv, others, measure, waiting }) {
    const queue = kv.queue('q')
    await queue.configure({ keep: { count: 10 } })
    const pushed = await queue.pushMany(range(n).map(() => ({ value: 'v' })))
    await waiting(i => others.queue('q').result(pushed[i].sequence))
    await measure('queue.push', () => queue.push('v'))
    const [item] = await measure('queue.pop', () => queue.pop({ visibility: DAY }))
    await measure('item.ack', () => item.ack())
  },

  async 'other jobs with a worker' (scene) {
    const { kv, others, measure, waiting } = scene
    await waiting(async i => { await others.cron.add({ name: `job${i}`, ...JOB }); await others.cron.run(`job${i}`, () => {}, LONG) })
    await cronCalls(scene)
    await measure('cron.remove', () => kv.cron.remove('job'))
  },

  async 'workers of the job' (scene) {
    const { kv, others, measure, waiting } = scene
    await waiting(() => others.cron.run('job', () => {}, LONG))
    await cronCalls(scene)
    await measure('cron.remove', () => kv.cron.remove('job'))
  },

  async 'finished runs of the job' (scene) {
    const { n, others, waiting } = scene
    await others.cron.add({ name: 'job', ...JOB })
    // The runs are written directly, because each `trigger` would read all earlier ones.
    const value = encodeRecord({ state: 'done', failures: 0, losses: 0 })
    await waiting(() => others.batch(range(n).map(tick => ({ type: 'set', key: runKey('job', tick), value }))), 1)
    await cronCalls(scene)
  },

  async 'keys of the configuration, and their watches' ({ kv, others, measure, covers, all, waiting }) {
    await all(i => others.config('p').create(`k${i}/`, 'v'))
    await waiting(async i => { await drainOf(await others.config('p').watch({ prefix: `k${i}/` })) })
    const config = covers('config', kv.config('p'))
    await measure('config.watch', async () => { beginToWait(await config.watch({ prefix: 'own' })) })
    await measure('config.create', () => config.create('own', 'v'))
    await measure('config.update', () => config.update('own', 'w', { expectedVersion: 1 }))
    await measure('config.batch', () => config.batch([{ type: 'create', key: 'own too', value: 'v' }]))
    await measure('config.get', () => config.get('own'))
    await measure('config.getVersion', () => config.getVersion('own', 1))
    await measure('config.history', () => config.history('own'))
    await measure('config.list', () => config.list({ prefix: 'own' }))
    await measure('config.delete', () => config.delete('own'))
  },

  async 'events of the log, and followers of another log' ({ kv, others, measure, covers, all, waiting }) {
    const indexes = (await all(() => others.eventLog('x').append('v'))).map(({ index }) => index).sort((a, b) => a - b)
    await waiting(() => drainOf(others.eventLog('y').follow()))
    const log = covers('eventLog', kv.eventLog('x'))
    const after = await measure('eventLog.lastIndex', () => log.lastIndex())
    await measure('eventLog.append', () => log.append('v'))
    await measure('eventLog.count', () => log.count())
    await measure('eventLog.read', () => log.read({ limit: 5 }))
    await measure('eventLog.follow', () => first(log.follow({ after })))
    await measure('eventLog.listen', () => log.listen())
    await measure('eventLog.emit', () => log.emit('v'))
    await measure('eventLog.trim', () => log.trim(indexes[2]))
  },

  async 'JSON keys, and their watches' ({ n, kv, others, measure, covers, waiting }) {
    await others.batch(range(n).map(i => ({ type: 'set', key: `k${i}`, value: '1' })))
    await waiting(async i => { await drainOf(await others.watch({ key: `k${i}` })) })
    const json = covers('json', kv.json<number>())
    await measure('json.watch', async () => { beginToWait(await json.watch({ key: 'own' })) })
    await measure('json.set', () => json.set('own', 1))
    await measure('json.get', () => json.get('own'))
    await measure('json.read', () => json.read('own'))
    await measure('json.update', () => json.update('own', () => 2))
    await measure('json.increment', () => json.increment('own'))
    await measure('json.touch', () => json.touch('own', '1d'))
    await measure('json.batch', () => json.batch([{ type: 'set', key: 'own too', value: 1 }]))
    await measure('json.txn', () => json.txn({ compare: [{ key: 'own', exists: true }], then: [{ type: 'get', key: 'own' }] }))
    await measure('json.scan', () => json.scan({ limit: 5 }))
    await measure('json.rows', () => first(json.rows({ limit: 5 })))
    await measure('json.keys', () => json.keys({ limit: 5 }))
    await measure('json.subscribe', () => json.subscribe('t'))
    await measure('json.publish', () => json.publish('t', 1))
    await measure('json.delete', () => json.delete('own'))
    await measure('json.deleteRange', () => json.deleteRange({ prefix: 'own' }))
  }
}

/** The object that each recipe returns. The type makes a new recipe an error until it is here. */
const RECIPES: Record<keyof Recipes, string> = {
  lock: 'lock', tryLock: 'lock', semaphore: 'semaphore', election: 'election', namedBarrier: 'barrier', doubleBarrier: 'doubleBarrier',
  queue: 'queue', config: 'config', eventLog: 'eventLog', json: 'json', cron: 'cron'
}

/** The methods that need no scene. */
const UNMEASURED = [
  // They send nothing.
  'lock.fence', 'permit.fence', 'leadership.fence', 'lease.remaining',
  // They return all there is, and have no limit.
  'leases.list', 'cron.list', 'json.mirror',
  // The first is `resign`. The second only converts the values of a queue.
  'leadership.release', 'json.queue'
]

/** The methods that the scenes have seen, and those that they have measured. */
const [methods, measured] = [new Set<string>(), new Set<string>()]

function methodsOf (object: object | null): string[] {
  if (object === null || object === Object.prototype) return []
  const own = Object.entries(Object.getOwnPropertyDescriptors(object)).filter(([name, { value }]) => typeof value === 'function' && !['constructor', 'toJSON'].includes(name))
  return [...own.map(([name]) => name), ...methodsOf(Object.getPrototypeOf(object) as object | null)]
}

/** Starts one member and two clients. Followers would only repeat the work of each command. */
function groupOfOne (): World {
  const world = new World(1, {
    unchecked: true,
    plan: {
      nodes: 1, clients: 2, founded: true, drift: 0, tight: false, meetAfterMs: undefined, programs: [], requestMs: PATIENCE_MS,
      namespaces: [{ ...namespace, founders: [0], heartbeat: 1_500, election: 4_500, snapshotEvery: 1_000_000 }],
      every: Object.fromEntries(faultKinds.map(kind => [kind, Infinity])) as Plan['every'],
      disk: { writeMs: 0, syncMs: 0.2 },
      network: { meanMs: 0.2, loss: 0, duplicate: 0, reorder: 0, quiet: 0 }
    }
  })
  world.found()
  for (const node of world.nodes) node.start()
  return world
}

/** Runs a scene in a new group, and returns the cost of each call. */
function costsOf (scene: (scene: Scene) => Promise<void>, n: number): Map<string, Cost> {
  const world = groupOfOne()
  const [kv, others] = world.clients.map(node => node.client(namespace, { timeouts: { request: PATIENCE_MS } }))
  const costs = new Map<string, Cost>()
  using meter = new CostMeter()
  let failure: unknown
  world.await('the scene ends', PATIENCE_MS, async () => {
    for (const client of [kv, others]) await client.set('first', world.workload.value())
    await scene({
      n, kv, others, leader: hostOf(world.nodes[0]).cluster,
      async measure (name, call) {
        await world.sleep(AFTERMATH_MS)
        meter.take()
        const result = await call()
        await world.sleep(AFTERMATH_MS)
        costs.set(name, meter.take())
        measured.add(name.split(',')[0])
        return result
      },
      covers (name, object) {
        for (const method of methodsOf(object)) methods.add(`${name}.${method}`)
        return object
      },
      all: async (call, count = n) => await Promise.all(range(count).map(call)),
      async waiting (call, count = n) {
        for (const i of range(count)) call(i).catch((error: unknown) => { failure ??= error })
        await world.sleep(3_000)
      },
      sleep: async ms => { await world.sleep(ms) },
      async briefly (call) {
        const [stop, reason] = [new AbortController(), new UnavailableError('the test waits no longer')]
        void world.sleep(100).then(() => { stop.abort(reason) })
        expect(await call(stop.signal).catch((error: unknown) => error)).toBe(reason)
      }
    })
  })
  expect(failure).toBeUndefined()
  return costs
}

const grows = (few: Cost, many: Cost): boolean => (Object.keys(SLACK) as Array<keyof Cost>).some(unit => many[unit] > few[unit] + SLACK[unit])
const show = ({ calls, messages, commands, rows }: Cost): string => `${calls} calls, ${messages} messages, ${commands} commands, ${rows} rows`

// With SHOW_COSTS set, it prints the cost of each call.
describe('a call costs about as much beside 1,000 others as beside 10', () => {
  const played = new Set<string>()

  it.each(Object.keys(SCENES))('%s', async crowd => {
    const [few, many] = await inMacrotask(() => [FEW, MANY].map(n => costsOf(SCENES[crowd], n)))
    played.add(crowd)
    const known = GROWING[crowd] ?? {}
    const lines = [...few].map(([call, cost]) => ({ call, cost, beside: many.get(call) as Cost }))
    if (process.env.SHOW_COSTS !== undefined) for (const { call, cost, beside } of lines) console.warn(`${call}: from ${show(cost)} to ${show(beside)}`)
    const growing = lines.filter(({ cost, beside }) => grows(cost, beside))
    expect(growing.filter(({ call }) => !(call in known)).map(({ call, cost, beside }) => `${call}: from ${show(cost)} to ${show(beside)}`)).toEqual([])
    expect(growing.map(({ call }) => call).sort(), 'remove a call that no longer grows from GROWING and limits.md').toEqual(Object.keys(known).sort())
  })

  it('measures every method of every recipe', async () => {
    // The scenes that a filter has left out.
    for (const [crowd, scene] of Object.entries(SCENES)) if (!played.has(crowd)) await inMacrotask(() => costsOf(scene, FEW))
    expect(Object.values(RECIPES).filter(name => ![...methods].some(method => method.startsWith(`${name}.`)))).toEqual([])
    expect([...methods].filter(method => !measured.has(method)).sort()).toEqual(UNMEASURED.toSorted())
  })

  it('limits.md names the calls that grow', () => {
    const page = readFileSync(new URL('../../../docs/internals/limits.md', import.meta.url), 'utf8')
    const section = page.split('\n## ').find(part => part.startsWith('Calls that grow')) ?? ''
    const rows = section.split('\n').filter(line => line.startsWith('| ')).slice(1).map(line => line.split(' | ')[0].slice(2))
    expect(rows.sort()).toEqual([...new Set(Object.values(GROWING).flatMap(calls => Object.values(calls)))].sort())
  })
})
