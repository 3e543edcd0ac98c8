import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { parseCommand } from '../../../src/cli/args.js'
import { UsageError } from '../../../src/cli/usage-error.js'
import { addJob, jobHistory, listJobs, rewindJob, triggerJob, updateJob } from '../../../src/cli/commands/cron.js'
import { InvalidArgumentError, NotFoundError } from '../../../src/errors.js'
import { World } from '../../recipes/support/world.js'
import { encodeRecord, progressKey, runKey } from '../../../src/recipes/cron/rows.js'
import { printed } from './printed.js'
import type { JobProgress } from '../../../src/recipes/cron/types.js'
import type { SimClient } from '../../recipes/support/client.js'

let world: World
let client: SimClient
let said: string[]
beforeEach(() => {
  world = new World()
  client = world.client()
  said = []
})
afterEach(() => { world.close() })

async function add (...options: string[]): Promise<number> {
  const parsed = parseCommand(['cron', 'add', '/raft/simulated', 'j', ...options])
  if (!('command' in parsed)) throw new Error('not a command')
  const output = { out: (line: string) => { said.push(line) }, err: (line: string) => { said.push(line) } }
  return await world.run(addJob(client, parsed, { signal: new AbortController().signal, json: false, output }))
}

it('cron add --at needs a future time with a time zone', async () => {
  for (const time of ['5', 'tomorrow', '2030-01-01', '2030-01-01T09:30:00', '2030-13-01T00:00:00Z']) await expect(add('--at', time, '--delivery', 'at-most-once'), time).rejects.toThrow(UsageError)
  for (const delivery of ['at-most-once', 'at-least-once']) {
    await expect(add('--at', '2020-01-01T00:00:00Z', '--delivery', delivery)).rejects.toThrow(/has passed/)
  }
  await expect(add('--at', '2999-01-01T00:00:00Z', '--delivery', 'at-most-once', '--time-zone', 'Europe/Berlin')).rejects.toThrow(InvalidArgumentError)
  expect(said).toEqual([])
  expect(await add('--at', '2999-01-01T09:30:00+02:00', '--delivery', 'at-most-once')).toBe(0)
  expect(said).toEqual(['added j, next at 2999-01-01T07:30:00.000Z'])
})

it('cron add --at accepts a past time with --missed once', async () => {
  expect(await add('--at', '2020-01-01T00:00:00Z', '--delivery', 'at-most-once', '--missed', 'once')).toBe(0)
  expect((await world.run(client.cron.list())).map(({ missed }) => missed)).toEqual(['once'])
})

it('cron add needs --delivery, and refuses options that this delivery does not have', async () => {
  await expect(add('--every', '5000')).rejects.toThrow(/needs --delivery/)
  for (const option of ['--retries', '--backoff']) await expect(add('--every', '5000', '--delivery', 'at-most-once', option, '7')).rejects.toThrow(/at-least-once/)
  await expect(add('--every', '5000', '--delivery', 'at-least-once', '--time-zone', 'Mars')).rejects.toThrow(InvalidArgumentError)
  expect(await world.run(client.cron.list())).toEqual([])
  await add('--every', '5000', '--delivery', 'at-least-once', '--retries', '7', '--backoff', '70')
  expect((await world.run(client.cron.list())).map(({ retries }) => retries)).toMatchObject([{ max: 7, backoff: 70 }])
})

it('cron ls and cron history show skipped ticks with their reason', async () => {
  const [at, later] = [Date.UTC(2030, 0, 1), Date.UTC(2030, 0, 1, 0, 0, 10)]
  const skips = [{ reason: 'missed', from: at, to: at }, { reason: 'busy', from: later, to: later + 4_000, count: 3 }]
  await world.run(client.cron.add({ name: 'j', schedule: { every: 2_000 }, delivery: 'at-most-once' }))
  await world.run(client.set(progressKey('j'), encodeRecord({ cursor: later + 4_000, skipped: 3, skips } as JobProgress)))
  await world.run(client.set(runKey('j', later - 2_000), encodeRecord({ state: 'done', failures: 0, losses: 0 })))
  const context = (json: boolean): Parameters<typeof listJobs>[2] => ({ signal: new AbortController().signal, json, output: { out: line => { said.push(line) }, err: () => {} } })
  const parsed = parseCommand(['cron', 'history', '/raft/simulated', 'j'])
  if (!('command' in parsed)) throw new Error('not a command')
  await world.run(listJobs(client, parsed, context(false)))
  expect(said.splice(0).join('\n')).toMatch(/LAST SKIPPED\n.*2030-01-01T00:00:14.000Z: an earlier run had not ended$/)
  await world.run(jobHistory(client, parsed, context(false)))
  expect(said.slice(1).map(line => line.split(/ {2,}/))).toEqual([
    ['2030-01-01T00:00:14.000Z', 'skipped', '0', '-', 'an earlier run had not ended (3 ticks since 2030-01-01T00:00:10.000Z)'],
    ['2030-01-01T00:00:08.000Z', 'done', '1', '-'],
    ['2030-01-01T00:00:00.000Z', 'skipped', '0', '-', 'there was no worker or no leader']
  ])
  await world.run(jobHistory(client, parsed, context(true)))
  expect((JSON.parse(said.pop() ?? '') as Array<{ state: string }>).map(({ state }) => state)).toEqual(['skipped', 'done', 'skipped'])
})

it('cron history fails for a job that does not exist', async () => {
  const parsed = parseCommand(['cron', 'history', '/raft/simulated', 'j'])
  if (!('command' in parsed)) throw new Error('not a command')
  const history = async (): Promise<number> =>
    await world.run(jobHistory(client, parsed, { signal: new AbortController().signal, json: false, output: { out: line => { said.push(line) }, err: () => {} } }))
  await expect(history()).rejects.toThrow(NotFoundError)
  await world.run(client.cron.add({ name: 'j', schedule: '@daily', delivery: 'at-most-once' }))
  expect(await history()).toBe(0)
  expect(said).toEqual([])
})

it('cron history says why a job has not run', async () => {
  const why = async (): Promise<string> => (await world.run(printed(jobHistory, client, 'cron history /raft/simulated j'))).err
  await world.run(client.cron.add({ name: 'j', schedule: { at: new Date('2999-01-01T00:00:00Z') }, delivery: 'at-most-once' }))
  expect(await why()).toMatch(/has no worker\. Start one .*\n.*is not due until 2999/)
  const worker = await world.run(client.cron.run('j', () => {}))
  expect(await why()).toBe('The job j is not due until 2999-01-01T00:00:00.000Z\n')
  await world.run(client.cron.pause('j'))
  expect(await why()).toBe('The job j is paused. Resume it with "raftmesh cron resume /raft/simulated j"\n')
  await world.run(worker.close())
})

it('cron trigger adds a run and prints its tick', async () => {
  const parsed = parseCommand(['cron', 'trigger', '/raft/simulated', 'j'])
  if (!('command' in parsed)) throw new Error('not a command')
  const context = { signal: new AbortController().signal, json: false, output: { out: (line: string) => { said.push(line) }, err: () => {} } }
  await expect(world.run(triggerJob(client, parsed, context))).rejects.toThrow(NotFoundError)
  await add('--every', '5000', '--delivery', 'at-most-once')
  expect(await world.run(triggerJob(client, parsed, context))).toBe(0)
  const [run] = await world.run(client.cron.history('j'))
  expect(said.at(-1)).toBe(`triggered j, as the run of ${run.tick.toISOString()}`)
})

async function type (handler: typeof updateJob, ...argv: string[]): Promise<void> {
  const parsed = parseCommand(['cron', ...argv])
  if (!('command' in parsed)) throw new Error('not a command')
  const output = { out: (line: string) => { said.push(line) }, err: (line: string) => { said.push(line) } }
  await world.run(handler(client, parsed, { signal: new AbortController().signal, json: false, output }))
}

it('cron update --unset removes each option that a flag can set', async () => {
  const flags = { 'time-zone': 'Asia/Tokyo', missed: 'all', grace: '5s', overlap: 'queue', retries: '1', backoff: '2', 'max-backoff': '3', 'timeout-run': '4', history: '5', input: 'x' }
  const update = async (...options: string[]): Promise<void> => { await type(updateJob, 'update', '/raft/simulated', 'j', ...options) }
  await add('--schedule', '@daily', '--delivery', 'at-least-once')
  const read = async (): Promise<object> => ({ ...await world.run(client.cron.get('j')), version: 0, decidedUpTo: 0 })
  const plain = await read()
  for (const [flag, value] of Object.entries(flags)) {
    await update(`--${flag}`, value)
    expect(await read(), flag).not.toEqual(plain)
    await update('--unset', flag)
    expect(await read(), flag).toEqual(plain)
  }
  await expect(update('--unset', 'delivery')).rejects.toThrow('--unset must be one of time-zone, missed')
  await expect(update('--unset', 'history', '--history', '1')).rejects.toThrow('not both')
})

it('cron ls marks a job that is ahead, and cron rewind lets it go on', async () => {
  await add('--every', '5s', '--delivery', 'at-most-once')
  const [now, cursor] = [world.clock.wall(), world.clock.wall() + 3_600_000]
  await world.run(client.set(progressKey('j'), encodeRecord({ cursor, skipped: 0, from: now, gaps: [[now, cursor - 1]] })))
  await type(listJobs, 'ls', '/raft/simulated')
  expect(said.join('\n')).toMatch(/Z \(ahead\)[^]*raftmesh cron rewind/)
  await type(rewindJob, 'rewind', '/raft/simulated', 'j')
  expect(said.at(-1)).toBe(`rewound j, next at ${new Date(now + 5_000).toISOString()}`)
})

async function whyNot (more = ''): Promise<string> {
  const now = vi.spyOn(Date, 'now').mockImplementation(() => world.clock.wall())
  return (await world.run(printed(jobHistory, client, `cron history /raft/simulated j${more}`)).finally(() => { now.mockRestore() })).err
}

it.each(['* * * * * *', { every: 2_000 }])('cron history does not call a job "not due" whose tick has passed: %j', async schedule => {
  await world.run(client.cron.add({ name: 'j', schedule, delivery: 'at-least-once' }))
  // This world has no scheduler, which would note the start of the schedule.
  const from = world.clock.wall()
  await world.run(client.set(progressKey('j'), encodeRecord({ cursor: from, from, skipped: 0 })))
  expect(await whyNot()).toContain('is not due until')
  await world.advance(3_000)
  expect(await whyNot()).toMatch(/^The job j has no worker[^\n]*\n$/)
})

it('cron history names a run that does not end, also if the limit hides it', async () => {
  await world.run(client.cron.add({ name: 'j', schedule: '* * * * * *', delivery: 'at-least-once', overlap: 'queue', timeout: 500 }))
  const startedAt = world.clock.wall()
  await world.run(client.set(runKey('j', startedAt), encodeRecord({ state: 'running', failures: 0, losses: 0, worker: 7, startedAt })))
  await world.run(client.set(runKey('j', startedAt + 1_000), encodeRecord({ state: 'waiting', failures: 0, losses: 0 })))
  await world.advance(5_000)
  expect(await whyNot(' --limit 1')).toMatch(/running for \d+ s, so later ticks wait\. The run is past its timeout: restart a worker/)
})

it('cron history speaks of a dead worker only after it has missed a renewal', async () => {
  await world.run(client.cron.add({ name: 'j', schedule: '* * * * * *', delivery: 'at-least-once' }))
  const { id: worker } = await world.run(client.leases.grant({ ttl: 30_000 }))
  const startedAt = world.clock.wall()
  await world.run(client.set(runKey('j', startedAt), encodeRecord({ state: 'running', failures: 0, losses: 0, worker, startedAt })))
  await world.advance(9_000)
  expect(await whyNot()).toMatch(/running for \d+ s[^.]*\n$/)
  await world.advance(9_000)
  expect(await whyNot()).toContain('If it has died')
})
