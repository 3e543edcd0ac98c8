import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { pause } from '../../../src/base/async/signals.js'
import { parseCommand } from '../../../src/cli/args.js'
import * as child from '../../../src/cli/child.js'
import { runJob } from '../../../src/cli/commands/cron.js'
import { runElection } from '../../../src/cli/commands/election.js'
import { runLock } from '../../../src/cli/commands/lock.js'
import { runWorker } from '../../../src/cli/commands/queue.js'
import { NotAuthorizedError } from '../../../src/errors.js'
import { World } from '../../recipes/support/world.js'
import type { Handler, Parsed } from '../../../src/cli/command.js'
import type { SimClient } from '../../recipes/support/client.js'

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

it('adds the grace to the lease of cron run, and not to those of other handles', async () => {
  await world.run(client.cron.add({ name: 'x', schedule: { every: 60_000 }, delivery: 'at-most-once' }))
  void start(runJob, `cron run ${NS} x --ttl 3000`)
  await until(() => said.length > 0)
  await world.run(world.client().lock('x', { ttl: 3_000 }))
  expect(await world.run(client.leases.list())).toMatchObject([{ ttl: 8_000 }, { ttl: 3_000 }])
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
