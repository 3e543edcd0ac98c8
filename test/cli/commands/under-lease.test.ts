import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { pause } from '../../../src/base/async/signals.js'
import { parseCommand } from '../../../src/cli/args.js'
import * as child from '../../../src/cli/child.js'
import { runJob } from '../../../src/cli/commands/cron.js'
import { runElection } from '../../../src/cli/commands/election.js'
import { runLock } from '../../../src/cli/commands/lock.js'
import { runWorker } from '../../../src/cli/commands/queue.js'
import { LockLostError, NotAuthorizedError } from '../../../src/errors.js'
import { decodeKvCommand, encodeKvCommand, takesSpace } from '../../../src/kv/index.js'
import { leaseAt } from '../../../src/kv/rules/leases.js'
import { CronScheduler } from '../../../src/recipes/cron/scheduler.js'
import { LATE_MS } from '../../recipes/support/client.js'
import { World } from '../../recipes/support/world.js'
import type { Handler, Parsed } from '../../../src/cli/command.js'
import type { Held } from '../../../src/recipes/lock/ticket.js'
import type { Fate, SimClient } from '../../recipes/support/client.js'

const NS = '/raft/simulated'
const ELECTION = `election run ${NS} x me --ttl 3000`
let world: World
let client: SimClient
let stop: AbortController
let said: string[]
/** Aborts when the program would get SIGTERM. The program never ends. */
let term: AbortSignal | undefined
beforeEach(() => {
  world = new World()
  client = world.client()
  stop = new AbortController()
  said = []
  term = undefined
  vi.spyOn(child, 'runCommand').mockImplementation(async (_, { until }) => await new Promise(() => { term = until[0] }))
})
afterEach(() => {
  stop.abort()
  world.close()
  vi.restoreAllMocks()
})

async function start (handler: Handler, line: string): Promise<unknown> {
  const output = { out: () => {}, err: (text: string) => { said.push(text) } }
  const context = { signal: stop.signal, json: false, output, node: 'node', startedAt: 0 }
  return await handler(client as never, parseCommand(`${line} -- true`.split(' ')) as Parsed, context).catch((error: unknown) => error)
}

/** Lets real time pass too, which imports and the pauses of a standby need. */
async function until (condition: () => boolean): Promise<void> {
  await vi.waitUntil(async () => {
    await world.advance(50)
    return condition()
  }, { interval: 1, timeout: 20_000 })
}

function setOutage (isDown: boolean): void {
  client.fate = () => isDown ? 'refused' : 'done'
  client.failing = () => isDown
}

it.each<[string, number, Handler]>([
  [`lock ${NS} x --ttl 3000`, 8_000, runLock],
  [`lock ${NS} x --ttl 3000 --try --grace 20s`, 23_000, runLock],
  [`lock ${NS} x --ttl 3000 --grace 0`, 3_000, runLock],
  [`lock ${NS} x --ttl 3000 --grace 24h`, 86_400_000, runLock],
  [ELECTION, 8_000, runElection],
  [`queue work ${NS} x --visibility 3000`, 8_000, runWorker]
])('%s has a lease of %d ms, but renews it and ends its program by the ttl', async (line, ttl, handler) => {
  await world.run(client.queue('x').push('item'))
  void start(handler, line)
  await until(() => term !== undefined)
  expect(await world.run(client.leases.list())).toMatchObject([{ ttl }])
  await world.until(() => client.sent.get('keepAlive') === 1)
  await world.advance(3_500)
  expect(client.sent.get('keepAlive')).toBe(4)
  setOutage(true)
  await world.advance(2_400)
  expect(term?.aborted).toBe(false)
  await world.advance(200)
  expect(term?.aborted).toBe(true)
})

/** Returns the ttls of the leases that keep the rows with this prefix. */
async function ttlsOf (prefix: string): Promise<number[]> {
  const reader = world.client()
  const { rows } = await world.run(reader.scan({ prefix }))
  const leases = await world.run(reader.leases.list())
  return [...new Set(rows.map(row => row.lease))].flatMap(lease => leases.find(({ id }) => id === lease)?.ttl ?? [])
}

const LOCK = `lock ${NS} x --ttl 3000 --grace 10m`
const takeLock = async (): Promise<Held> => await world.client().lock('x', { ttl: 4_000 })
const campaign = async (): Promise<Held> => await world.client().election('x').campaign('other', { ttl: 4_000 })

describe('the longer lease of a holder', () => {
  const cases = [
    { line: LOCK, handler: runLock, take: takeLock, prefix: '\0lock/', longer: 603_000 },
    { line: ELECTION, handler: runElection, take: campaign, prefix: '\0election/', longer: 8_000 }
  ]

  it.each(cases)('a killed waiter of $line costs only its ttl', async ({ line, handler, take }) => {
    const held = await world.run(take())
    void start(handler, line)
    await world.advance(500)
    setOutage(true)
    const killedAt = world.clock.now()
    await world.run(held[Symbol.asyncDispose]() as Promise<void>)
    await world.run(take())
    expect(world.clock.now() - killedAt).toBeGreaterThan(2_000)
    expect(world.clock.now() - killedAt).toBeLessThan(4_000)
  })

  it.each(cases)('$line keeps its place and token, and a killed holder costs the grace', async ({ line, handler, take, prefix, longer }) => {
    const held = await world.run(take())
    void start(handler, line)
    await world.advance(500)
    let next: Held | undefined
    take().then(turn => { next = turn }, () => {})
    await world.advance(500)
    const [, waiting] = (await world.run(client.scan({ prefix }))).rows
    await world.run(held[Symbol.asyncDispose]() as Promise<void>)
    await until(() => term !== undefined)
    expect(await ttlsOf(prefix)).toEqual([longer, 4_000])
    const [holding] = (await world.run(client.scan({ prefix }))).rows
    expect(holding).toMatchObject({ key: waiting.key, value: waiting.value, createRevision: waiting.createRevision })
    expect(Object.values(vi.mocked(child.runCommand).mock.calls[0][1].env)).toContain(String(waiting.createRevision))
    setOutage(true)
    await world.advance(longer - 1_100)
    expect([term?.aborted, next]).toEqual([true, undefined])
    await world.until(() => next !== undefined)
    expect(next?.token).toBeGreaterThan(waiting.createRevision)
  })
})

it('names the holder of the longer lease', async () => {
  void start(runLock, LOCK)
  await until(() => term !== undefined)
  const { rows: [{ lease }] } = await world.run(client.scan({ prefix: '\0lock/' }))
  expect(leaseAt(world.group.kv.view, lease)).toMatchObject({ ttl: 603_000, peer: 'node 1' })
})

it.each<Fate>(['refused', 'lost', 'unanswered', 'late'])('starts a program only under the longer lease, after a %s move', async fate => {
  client.fate = what => what === 'txn' && client.sent.get('txn') === 1 ? fate : 'done'
  void start(runLock, LOCK)
  await until(() => term !== undefined)
  expect(await ttlsOf('\0lock/')).toEqual([603_000])
  await world.advance(5_000)
  expect([term?.aborted, await ttlsOf('\0lock/')]).toEqual([false, [603_000]])
})

it('starts no program, and leaves no lease, if the ticket ends before its move', async () => {
  const propose = client.propose.bind(client)
  client.propose = async (what, ...write) => {
    if (what === 'txn') await world.client().leases.revoke((await client.scan({ prefix: '\0lock/' })).rows[0].lease)
    return await propose(what, ...write)
  }
  expect(await world.run(start(runLock, `${LOCK} --try`))).toBeInstanceOf(LockLostError)
  expect([term, await world.run(client.leases.list())]).toEqual([undefined, []])
})

it('starts the program of a waiter although the quota has no room for another key, and the disk is short of space', async () => {
  world.group.apply(encodeKvCommand({ type: 'quota-set', limits: { keys: 1 } }))
  client.fate = (_, command) => takesSpace(decodeKvCommand(command)) ? 'refused' : 'done'
  void start(runLock, LOCK)
  await until(() => term !== undefined)
  expect(await ttlsOf('\0lock/')).toEqual([603_000])
})

it('gives an idle queue worker no lease', async () => {
  void start(runWorker, `queue work ${NS} x`)
  await until(() => client.sent.has('queue-take'))
  await world.advance(100)
  expect(await world.run(client.leases.list())).toEqual([])
})

describe('cron run', () => {
  const WORKERS = '\0cron/worker/'
  const ends: Array<(code: number) => void> = []
  async function trigger (): Promise<void> {
    const { length } = ends
    await world.run(world.client().cron.trigger('x'))
    await until(() => ends.length > length)
  }
  async function finish (): Promise<void> {
    ends.shift()?.(0)
    await world.advance(200)
  }
  beforeEach(async () => {
    ends.length = 0
    vi.mocked(child.runCommand).mockImplementation(async (_, { until }) => await new Promise(resolve => {
      term = until[0]
      ends.push(resolve)
    }))
    const scheduler = new CronScheduler(world.client()['recipes'])
    scheduler.start()
    await world.run(client.cron.add({ name: 'x', schedule: { every: 3_600_000 }, delivery: 'at-most-once', overlap: 'allow' }))
    void start(runJob, `cron run ${NS} x --ttl 3000 --concurrency 2`)
    await until(() => said.length > 0)
    return () => { void scheduler.stop() }
  })

  it('has the grace only while a program runs', async () => {
    expect(await ttlsOf(WORKERS)).toEqual([3_000])
    await trigger()
    expect(await ttlsOf(WORKERS)).toEqual([8_000])
    await trigger()
    await finish()
    expect(await ttlsOf(WORKERS)).toEqual([8_000])
    await finish()
    expect(await ttlsOf(WORKERS)).toEqual([3_000])
  })

  it('keeps the grace after a stop signal, and leaves no lease', async () => {
    await trigger()
    stop.abort()
    await world.advance(200)
    expect(await ttlsOf(WORKERS)).toEqual([8_000])
    await finish()
    expect(await world.run(client.leases.list())).toEqual([])
  })

  it('does not lose the grace to a delayed write of the previous run', async () => {
    await trigger()
    const move = (client.sent.get('txn') ?? 0) + 2
    client.fate = what => what === 'txn' && client.sent.get('txn') === move ? 'late' : 'done'
    await finish()
    await trigger()
    await world.advance(LATE_MS)
    expect(await ttlsOf(WORKERS)).toEqual([8_000])
  })

  it('ends its program if the longer lease is revoked', async () => {
    await trigger()
    await world.run(client.leases.revoke((await world.run(client.scan({ prefix: WORKERS }))).rows[0].lease))
    await world.advance(1_200)
    expect(term?.aborted).toBe(true)
  })
})

it('gives back a lost lock whose program has ended before the grace is over', async () => {
  vi.spyOn(child, 'runCommand').mockImplementation(async (_, { until: [lost] }) => await new Promise(resolve => {
    setOutage(true)
    lost.addEventListener('abort', () => {
      setOutage(false)
      resolve(0)
    })
  }))
  const propose = client.propose.bind(client)
  client.propose = async (...write) => await pause(world.clock, 200).then(async () => await propose(...write))
  // The end of the process ends all its requests.
  await world.run(start(runLock, `lock ${NS} x --ttl 3000 --grace 10m`).then(() => { setOutage(true) }))
  expect(await world.run(world.client().tryLock('x'))).toBeDefined()
})

it('repeats no item whose program is in its grace after a timeout', async () => {
  await world.run(client.queue('x').push('item'))
  void start(runWorker, `queue work ${NS} x --timeout-run 1s --backoff 10`)
  await until(() => term !== undefined)
  await world.advance(1_000 + child.GRACE_MS)
  expect(child.runCommand).toHaveBeenCalledOnce()
  await until(() => vi.mocked(child.runCommand).mock.calls.length === 2)
})

it('lets a standby wait through an outage', async () => {
  const leader = await world.run(world.client().election('x').campaign('other'))
  void start(runElection, ELECTION)
  await world.advance(1_000)
  setOutage(true)
  await until(() => said.length === 2)
  setOutage(false)
  expect(term).toBeUndefined()
  await world.run(leader.resign())
  await until(() => term !== undefined)
})

it('lets a waiter for a lock wait through an outage, but begins no wait in one', async () => {
  const held = await world.run(world.client().lock('x'))
  void start(runLock, `lock ${NS} x --ttl 3000`)
  await world.advance(1_000)
  setOutage(true)
  await until(() => said.length > 0)
  expect(await world.run(start(runLock, `lock ${NS} y`))).toMatchObject({ outcome: 'refused' })
  setOutage(false)
  await world.run(held.release())
  await until(() => term !== undefined)
})

it('lets a standby stop in an outage', async () => {
  setOutage(true)
  const ended = start(runElection, ELECTION)
  await until(() => said.length > 0)
  stop.abort()
  expect(await ended).toBe(stop.signal.reason)
})

it('ends a standby at an error that waiting does not mend', async () => {
  client.propose = async () => { throw new NotAuthorizedError('no right') }
  expect(await world.run(start(runElection, ELECTION))).toBeInstanceOf(NotAuthorizedError)
})
