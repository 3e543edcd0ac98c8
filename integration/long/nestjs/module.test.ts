import { Injectable, Logger, Scope } from '@nestjs/common'
import { NestFactory } from '@nestjs/core'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { z } from 'zod'
import { SPACE_OVERRIDES } from '../../../src/api/options.js'
import { createNode } from '../../../src/index.js'
import { CronHandler, QueueHandler, RAFTMESH_HANDLE, RAFTMESH_NODE, RaftmeshModule } from '../../../src/addons/nestjs/index.js'
import { temporaryDirectory } from '../../../test/storage/support.js'
import { handleOf, healthOf, member, provider, start } from '../../adapters/nestjs-app.js'
import { LocalNodes } from '../../support/local-nodes.js'
import type { Provider } from '@nestjs/common'
import type { RaftNode } from '../../../src/index.js'

const PATIENT = { timeout: 60_000 }
const daily = { schedule: '@daily', delivery: 'at-most-once' } as const
const NEVER_FORMS = { bootstrap: { mode: 'expect', expect: 3 } } as const

describe('a start that fails', () => {
  const scoped = provider(QueueHandler('mail'))
  Injectable({ scope: Scope.REQUEST })(scoped)
  const other = Object.defineProperty(provider(CronHandler('report', daily)), 'name', { value: 'Other' })

  it.each<[string, object, Provider[], RegExp]>([
    ['a wrong namespace', { namespace: 'shop' }, [], /"shop"/],
    ['a wrong grace', { grace: 'soon' }, [], /grace must be/],
    ['an unknown option', { dataDir: '.' }, [], /Unknown option "dataDir"/],
    ['both join and client', { client: {} }, [], /both join and client/],
    ['a wrong schedule', {}, [provider(CronHandler('report', { ...daily, schedule: 'often' }))], /^Jobs.handle: .*often/],
    ['a wrong option of a cron worker', {}, [provider(CronHandler('report', { ...daily, concurrency: 0 }))], /^Jobs.handle: concurrency/],
    ['a wrong option of a consumer', {}, [provider(QueueHandler('mail', { concurency: 2 } as never))], /^Jobs.handle: Unknown option/],
    ['a wrong setting', {}, [provider(QueueHandler('mail', { settings: { maxAttempts: -1 } }))], /^Jobs.handle: maxAttempts/],
    ['a wrong limit', {}, [provider(QueueHandler('mail', { settings: {}, limits: { concurrency: -1 } }))], /^Jobs.handle: concurrency/],
    ['settings that differ', {}, [1, 2].map(dedupe => provider(QueueHandler('mail', { settings: { dedupe } }))), /different settings/],
    ['a schema for bytes', {}, [provider(QueueHandler('mail', { bytes: true, schema: z.string() }))], /either schema or bytes/],
    ['a handler for each request', {}, [scoped], /default scope/],
    ['two methods for one job', {}, [provider(CronHandler('report', daily)), other], /Jobs.handle and Other.handle both declare/]
  ])('names %s without a group, and frees the data directory', async (_, wrong, providers, message) => {
    const options = await member()
    await expect(start({ ...options, join: NEVER_FORMS, ...wrong }, providers)).rejects.toThrow(message)
    await using node = await createNode(options.node)
    expect(node.libp2p.status).toBe('started')
  })

  it('refuses a second import of the module', async () => {
    await expect(start(await member(), [], [RaftmeshModule.forRoot(await member())])).rejects.toThrow('imports RaftmeshModule twice')
  })
})

it('refuses a static method', () => {
  expect(() => QueueHandler('mail')(class {}, 'handle', { value: () => {} })).toThrow('needs an instance method')
})

it('gives a job the options of the newest declaration, and leaves it paused', async () => {
  const options = await member()
  const first = await start(options, [provider(CronHandler('report', { ...daily, timeZone: 'Asia/Tokyo', timeout: '1m', retries: { max: 1 } }))])
  await expect.poll(async () => await handleOf(first).cron.get('report'), PATIENT).toMatchObject({ timeout: 60_000 })
  await handleOf(first).cron.pause('report')
  await first.close()
  const { cron } = handleOf(await start(options, [provider(CronHandler('report', { ...daily, schedule: '@hourly' }))]))
  await expect.poll(async () => await cron.get('report'), PATIENT).toMatchObject({ schedule: '@hourly', timeZone: 'UTC', paused: true, retries: { max: 5 } })
  expect((await cron.get('report'))?.timeout).toBeUndefined()
})

it('runs handlers for JSON and bytes on a client, and none in a process without workers', async () => {
  const seen: unknown[] = []
  const host = await start({ ...await member(), workers: false }, [provider(QueueHandler('mail'), () => seen.push('on the host'))])
  await handleOf(host).json().queue('mail').push('anna')
  await handleOf(host).queue('files').push(Uint8Array.of(255))
  const note = ({ value }: { value: unknown }): void => { seen.push(value instanceof Uint8Array ? [...value] : value) }
  const client = await start({ namespace: '/raft/shop', node: { bootstrap: host.get<RaftNode>(RAFTMESH_NODE).addresses() }, client: {} }, [
    provider(QueueHandler('mail', { schema: z.string().transform(name => name.toUpperCase()) }), note),
    class Inherited extends provider(QueueHandler('files', { bytes: true }), note) {}
  ])
  await expect.poll(() => seen, PATIENT).toHaveLength(2)
  expect(seen).toEqual(expect.arrayContaining(['ANNA', [255]]))
  expect(await healthOf(client)).toEqual({ status: 'up' })
  await host.close()
  expect(await healthOf(client)).toMatchObject({ status: 'down' })
})

it('is up on a member whose disk is full, and the leader indeed serves it', async () => {
  const join = { bootstrap: { mode: 'expect', expect: 3 } } as const
  await using others = await LocalNodes.start(['a', 'b'])
  const [other] = await Promise.all(others.all.map(async node => await node.join('/raft/shop', join)))
  let freeBytes = 1e9
  const node = {
    dataDir: await temporaryDirectory(), bootstrap: others.all[0].addresses(), diskReserve: 1e8,
    [SPACE_OVERRIDES]: { diskSize: async () => ({ freeBytes, totalBytes: 1e10 }) }
  }
  const app = await start({ namespace: '/raft/shop', node, join })
  await handleOf(app).ready()
  freeBytes = 0
  await expect.poll(() => handleOf(app).stats().disk?.state === 'full' && !handleOf(app).isLeader(), PATIENT).toBe(true)
  await other.set('key', 'value')
  expect(await healthOf(app)).toEqual({ status: 'up' })
  expect(await handleOf(app).getText('key')).toBe('value')
})

it('is down after a worker has ended with an error', async () => {
  const app = await start(await member(), [provider(CronHandler('report', { ...daily, ttl: -1 }))])
  await expect.poll(async () => await healthOf(app), PATIENT).toEqual({ status: 'down', message: expect.stringContaining('Jobs.handle') as string })
})

it('ends a wait for a result that holds up its shutdown', async () => {
  class Waits { async beforeApplicationShutdown (): Promise<void> { await waiting } }
  const app = await start({ ...await member(), grace: 0 }, [Waits])
  const reports = handleOf(app).queue('reports')
  await reports.configure({ keep: { count: 10 } })
  const waiting = reports.result((await reports.push('nobody takes it')).sequence).catch((error: unknown) => error)
  await app.close()
  expect(await waiting).toMatchObject({ name: 'ClosedError' })
})

it('starts a cron job when the namespace has room for it', async () => {
  const options = await member()
  const first = await start(options)
  await handleOf(first).setQuota({ keys: 1 })
  await handleOf(first).set('key', 'fills the quota')
  await first.close()
  let runs = 0
  const app = await start(options, [provider(CronHandler('report', { ...daily, schedule: { every: '1s' } }), () => { runs++ })])
  const warned = vi.spyOn(Logger.prototype, 'warn')
  onTestFinished(() => { warned.mockRestore() })
  await expect.poll(() => warned.mock.calls.join(), PATIENT).toContain('Jobs.handle waits')
  await handleOf(app).setQuota({})
  await expect.poll(() => runs, PATIENT).toBeGreaterThan(0)
  expect(await healthOf(app)).toEqual({ status: 'up' })
})

describe('the declared settings of a queue', () => {
  const declared = { settings: { maxAttempts: 2, keep: { count: 5 } }, limits: { concurrency: 3 } }

  it('do not hold up a start without a group', async () => {
    const app = await start({ ...await member(), join: NEVER_FORMS }, [provider(QueueHandler('mail', declared))])
    expect(handleOf(app).isLeader()).toBe(false)
  })

  it.each([false, true])('apply to the first item: spawn %s', async spawn => {
    const mail = handleOf(await start({ ...await member(), spawn }, [provider(QueueHandler('mail', declared), () => 'sent')])).json().queue('mail')
    expect(await mail.result((await mail.push('anna')).sequence)).toBe('sent')
    expect({ settings: await mail.settings(), limits: await mail.limits() }).toMatchObject(declared)
  })

  it('do not keep a consumer from emptying a full namespace', async () => {
    const options = await member()
    const first = await start(options)
    await handleOf(first).json().queue('mail').push('anna')
    await handleOf(first).setQuota({ keys: 1 })
    await first.close()
    const handled = Promise.withResolvers<void>()
    const cluster = handleOf(await start(options, [provider(QueueHandler('mail', declared), () => { handled.resolve() })]))
    await handled.promise
    await cluster.setQuota({})
    await expect.poll(async () => await cluster.queue('mail').settings(), PATIENT).toMatchObject(declared.settings)
  })
})

it('runs its handlers on an overridden handle, and lets them end when it closes', async () => {
  const cluster = handleOf(await start(await member()))
  const module = RaftmeshModule.forRoot(await member())
  module.providers?.push({ provide: RAFTMESH_HANDLE, useValue: cluster })
  const [go, signals] = [Promise.withResolvers<void>(), [] as AbortSignal[]]
  const handler = async ({ signal }: { signal: AbortSignal }): Promise<void> => {
    signals.push(signal)
    await go.promise
  }
  const providers = [provider(QueueHandler('mail'), handler), provider(CronHandler('report', { ...daily, schedule: { every: '1s' } }), handler)]
  const app = await NestFactory.createApplicationContext({ module: class {}, imports: [module], providers }, { logger: false })
  onTestFinished(async () => { await app.close() })
  for (const name of ['anna', 'ben']) await cluster.json().queue('mail').push(name)
  await expect.poll(() => signals, PATIENT).toHaveLength(2)
  const closed = app.close()
  await expect.poll(async () => await healthOf(app), PATIENT).toMatchObject({ status: 'down' })
  expect(signals.map(({ aborted }) => aborted)).toEqual([false, false])
  go.resolve()
  await closed
  expect(await cluster.queue('mail').counts()).toMatchObject({ ready: 1, taken: 0, dead: 0 })
})

it.each([false, true])('ends leaderships before the hooks of a shutdown, and locks after them: spawn %s', async spawn => {
  const host = await start(await member())
  const held = await handleOf(host).lock('busy')
  const aborted: boolean[] = []
  const taken: unknown[] = []
  class Late {
    async beforeApplicationShutdown (): Promise<void> {
      taken.push(await handleOf(host).tryLock('slow'))
      await held.release()
      await using awaited = await waiting
      const forgotten = await handleOf(app).lock('forgotten', { ttl: '5m' })
      aborted.push(...[leadership, awaited, forgotten].map(({ signal }) => signal.aborted))
    }
  }
  const node = { bootstrap: host.get<RaftNode>(RAFTMESH_NODE).addresses() }
  const app = await start({ namespace: '/raft/shop', node, client: {}, spawn, grace: 0 }, [Late])
  await handleOf(app).lock('slow')
  const waiting = handleOf(app).lock('busy')
  const leadership = await handleOf(app).election('boss').campaign('me')
  await app.close()
  expect([taken, aborted]).toEqual([[undefined], [true, false, false]])
  await using freed = await handleOf(host).tryLock('forgotten')
  expect(freed).toBeDefined()
})
