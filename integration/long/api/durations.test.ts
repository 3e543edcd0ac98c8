import { once } from 'node:events'
import { readdirSync, readFileSync } from 'node:fs'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { setTimeout as sleep } from 'node:timers/promises'
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest'
import { resolveBackupOptions } from '../../../src/api/backup-options.js'
import { resolveJoinOptions } from '../../../src/api/options.js'
import { commands, execute, parseCommand } from '../../../src/cli/args.js'
import { poolOptionsOf } from '../../../src/cli/commands/start-pool.js'
import { joinOptions } from '../../../src/cli/commands/start.js'
import { UsageError } from '../../../src/cli/usage-error.js'
import { serveHttp } from '../../../src/addons/gateway/index.js'
import { createNode, ExactlyOnce, importEntries, InvalidArgumentError, NotFoundError, openCommandSession, openNodeStore, UnknownNamespaceError } from '../../../src/index.js'
import { RaftmeshStore } from '../../../src/addons/keyv/index.js'
import { RaftmeshHealthIndicator } from '../../../src/addons/nestjs/index.js'
import { RunningNode } from '../../../src/addons/nestjs/running-node.js'
import { RaftmeshCoordinator } from '../../../src/addons/node-cron/index.js'
import { resolvePoolOptions } from '../../../src/addons/pool/options.js'
import { testMesh } from '../../../src/testing/index.js'
import { root } from '../../../test/docs/program.js'
import { HttpCaller } from '../../support/http-caller.js'
import { LocalNodes } from '../../support/local-nodes.js'
import type { CommandSpec, Parsed } from '../../../src/cli/command.js'
import type { HttpServer } from '../../../src/addons/gateway/index.js'
import type { Client, Cluster, Pool, RaftNode } from '../../../src/index.js'

const NS = '/raft/durations'
const POOL = '/raft/pool'
const SECRET = 'the secret of the gateway and the operator in this test'
const VALUES = [2 ** 31, 2 ** 32, 2 ** 53, Infinity, 20_000.5, NaN]
/** An overflow ends a timer after 1 ms. Whatever is still there after this time has none. */
const SOON_MS = 100

let nodes: LocalNodes
let cluster: Cluster
let guest: RaftNode
let client: Client
let pool: Pool
let server: HttpServer
let names = 0
const warnings: string[] = []
const onWarning = ({ name }: Error): void => { if (name.startsWith('Timeout')) warnings.push(name) }
const fresh = (): string => `name-${++names}`

beforeAll(async () => {
  process.on('warning', onWarning)
  nodes = await LocalNodes.start([])
  await nodes.add('a', { operatorToken: SECRET })
  await writeFile(join(nodes.directory, 'token'), SECRET, { mode: 0o600 })
  cluster = await nodes.all[0].join(NS, { bootstrap: { mode: 'force' } })
  await cluster.waitForLeader()
  pool = await nodes.all[0].pool(POOL, { replicas: 1, directory: { bootstrap: { mode: 'force' } } })
  await pool.open('tenant')
  guest = await createNode({ bootstrap: nodes.all[0].addresses() })
  client = guest.client(NS)
  server = await serveHttp(nodes.all[0], { secret: SECRET })
})
afterAll(async () => {
  process.off('warning', onWarning)
  await server.close()
  await guest.stop()
  await nodes[Symbol.asyncDispose]()
})
afterEach(() => { expect(warnings.splice(0)).toEqual([]) })

/** Uses a duration, and throws if it does not work. `name` is free for a key, queue, lock or job. */
type Use = (ms: number, name: string) => unknown

/** Tries all values. A refusal must have the name of the option. Returns the values that were accepted. */
async function check (option: RegExp, use: Use): Promise<number[]> {
  const results = await Promise.all(VALUES.map(async ms => {
    try {
      await use(ms, fresh())
      return [ms]
    } catch (error) {
      if (!(error instanceof InvalidArgumentError) && !(error instanceof UsageError)) throw new Error(`${ms} has failed`, { cause: error })
      expect(error.message, String(ms)).toMatch(option)
      return []
    }
  }))
  expect(results.flat()).not.toContain(NaN)
  return results.flat()
}

/** Expects that a call goes on until its signal aborts. */
async function waits (call: (signal: AbortSignal) => Promise<unknown>): Promise<void> {
  const stop = new AbortController()
  const ended = call(stop.signal).then(() => 'ended')
  expect(await Promise.race([ended, sleep(SOON_MS, 'waiting')])).toBe('waiting')
  stop.abort(new Error('enough'))
  await ended.catch((error: unknown) => {
    // A refusal may be slow.
    if (error instanceof InvalidArgumentError || error instanceof UsageError) throw error
  })
}

async function stays (key: string, write: Promise<unknown>): Promise<void> {
  await write
  await sleep(SOON_MS)
  expect(await cluster.get(key)).toBeDefined()
}

async function isDelayed (queue: string, write: Promise<unknown>): Promise<void> {
  await write
  expect(await cluster.queue(queue).pop({ wait: SOON_MS })).toEqual([])
}

/** Runs a job once with a handler that takes a moment, and expects that it is not aborted. */
async function runsJob (name: string, options: object): Promise<void> {
  await client.cron.add({ name, schedule: '@yearly', delivery: 'at-least-once', ...options })
  const worker = await client.cron.run(name, async ({ signal }) => { await sleep(SOON_MS, undefined, { signal }) })
  await client.cron.trigger(name)
  await expect.poll(async () => await client.cron.history(name), { timeout: 20_000 }).toMatchObject([{ state: 'done', attempt: 1 }])
  await worker.close()
}

/** Handles one item, and expects that it is not aborted. */
async function consumes (name: string, options: object): Promise<void> {
  const stop = new AbortController()
  const seen: boolean[] = []
  await client.queue(name).push('x')
  await client.queue(name).consume(async ({ signal }) => {
    await sleep(SOON_MS)
    seen.push(signal.aborted)
    stop.abort()
  }, { ...options, signal: stop.signal })
  expect(seen).toEqual([false])
}

/** Expects that a restore or a recovery gets past its options, and ends because it has nothing to begin with. */
async function findsNothing (call: Promise<unknown>): Promise<void> {
  await call.then(() => { expect.unreachable() }, (error: unknown) => {
    if (!(error instanceof NotFoundError) && !(error instanceof UnknownNamespaceError)) throw error
  })
}

/** Expects that the function of a worker runs for a moment, and that `close` waits for it. */
async function works (name: string, options: object): Promise<void> {
  const seen: boolean[] = []
  const worker = await pool.work(name, async (_tenant, _name, signal) => {
    await sleep(SOON_MS)
    seen.push(signal.aborted)
    if (!signal.aborted) await once(signal, 'abort')
    await sleep(SOON_MS)
    seen.push(signal.aborted)
  }, options)
  await expect.poll(() => seen, { timeout: 20_000 }).toEqual([false])
  await worker.close()
  expect(seen).toEqual([false, true])
}

const joins = (options: (ms: number) => object): Use => ms => resolveJoinOptions(options(ms))

/** A use of each option that has the type `Duration`, by its file in src/ and in the order of that file. */
const OPTIONS: Record<string, Array<[option: string, use: Use]>> = {
  'api/backup.ts': [['every', every => resolveBackupOptions({ to: 'backups', every })]],
  'api/client.ts': (['request', 'attempt'] as const).map(option => [option, async ms => {
    await using own = guest.client(NS, { timeouts: { [option]: ms } })
    await own.set('key', 'value')
  }]),
  'api/join-options.ts': [
    ['heartbeat', joins(heartbeat => ({ timeouts: { heartbeat } }))],
    ['election', joins(election => ({ timeouts: { election } }))],
    ['request', joins(request => ({ timeouts: { request } }))],
    ['timeout', joins(timeout => ({ bootstrap: { timeout } }))],
    ['interval', joins(interval => ({ snapshots: { interval } }))],
    ['age', async (age, name) => { await (await nodes.all[0].join(`/raft/${name}`, { bootstrap: { mode: 'force' }, history: { age } })).set('a', 'b') }],
    ['replaceAfter', joins(replaceAfter => ({ replaceAfter }))],
    ['removeAfter', async (removeAfter, name) => { await (await nodes.all[0].join(`/raft/${name}`, { bootstrap: { mode: 'force' }, removeAfter })).set('a', 'b') }]
  ],
  'api/membership.ts': [
    ['timeout', async (timeout, name) => { await (await nodes.all[0].join(`/raft/${name}`, { bootstrap: { mode: 'force' } })).leave({ timeout, force: true }) }],
    ['timeout', async timeout => { await client.ready({ timeout }) }]
  ],
  'api/node.ts': [
    ['grace', async grace => {
      await using node = await createNode()
      await node.raft.drain({ grace })
    }],
    ['waitForDataDir', async (waitForDataDir, name) => { await (await createNode({ dataDir: join(nodes.directory, name), waitForDataDir })).stop() }]
  ],
  'api/pool-restore.ts': [['maxLeaseWait', async (maxLeaseWait, name) => { await findsNothing(pool.recover(name, { maxLeaseWait })) }]],
  'api/pool.ts': [
    ['repairAfter', repairAfter => resolvePoolOptions({ repairAfter }, true)],
    ['ttl', async (ttl, name) => { await works(name, { ttl }) }],
    ['grace', async (grace, name) => { await works(name, { grace }) }]
  ],
  'api/verification.ts': [['timeout', async timeout => await cluster.verify({ timeout })]],
  'backup/store/retention.ts': [['age', age => resolveBackupOptions({ to: 'backups', keep: { age } })]],
  'addons/nestjs/health.ts': [['timeout', async timeout => {
    const indicator = new RaftmeshHealthIndicator(new RunningNode(guest, client, { namespace: NS, node: {} }))
    expect(await indicator.isHealthy('group', { timeout })).toEqual({ group: { status: 'up' } })
  }]],
  'recipes/command-session.ts': [['timeout', async (timeout, name) => {
    const machine = new ExactlyOnce({ apply: all => all.map(() => new Uint8Array(0)), snapshot: () => Readable.from([]), restore: async () => {} })
    const group = await nodes.all[0].join(`/raft/${name}`, { bootstrap: { mode: 'force' }, machine })
    await (await openCommandSession(group)).apply(Uint8Array.of(1), { timeout })
  }]],
  'recipes/cron/types.ts': [
    ['every', async (every, name) => { await runsJob(name, { schedule: { every } }) }],
    ['backoff', async (backoff, name) => { await runsJob(name, { retries: { backoff } }) }],
    ['maxBackoff', async (maxBackoff, name) => { await runsJob(name, { retries: { maxBackoff } }) }],
    ['grace', async (grace, name) => { await runsJob(name, { grace }) }],
    ['timeout', async (timeout, name) => { await runsJob(name, { timeout }) }]
  ],
  'recipes/import/import-entries.ts': [
    ['ttl', async (ttl, key) => { await stays(key, importEntries(client, Readable.from([{ key, value: '', ttl }]))) }],
    ['ttl', async (ttl, key) => { await stays(key, importEntries(client, Readable.from([{ key: `${key}/permanent`, value: '', ttl: null }, { key, value: '', ttl }]))) }]
  ],
  'recipes/key-value.ts': [
    ['maxAge', async maxAge => await client.get('key', { consistency: 'bounded', maxAge })],
    ['barrier', async barrier => await client.get('key', { barrier })],
    ['ttl', async (ttl, key) => { await stays(key, client.set(key, '', { ttl })) }],
    ['ttl', async (ttl, key) => { await stays(key, client.increment(key, 1, { ttl })) }],
    ['ttl', async (ttl, key) => { await stays(key, client.txn({ then: [{ type: 'set', key, value: '' }, { type: 'touch', key, ttl }] })) }],
    ['ttl', async (ttl, key) => { await stays(key, client.set(key, '').then(async () => await client.touch(key, ttl))) }],
    ['ttl', async (ttl, key) => { await stays(key, client.batch([{ type: 'set', key, value: '', ttl }])) }],
    ['delay', async (delay, name) => { await isDelayed(name, client.queue(name).push('', { delay })) }],
    ['ttl', async (ttl, key) => { await stays(key, client.txn({ then: [{ type: 'set', key, value: '', ttl }] })) }],
    ['ttl', async (ttl, key) => { await stays(key, client.txn({ then: [{ type: 'increment', key, ttl }] })) }],
    ['ttl', async (ttl, key) => {
      await using lease = await client.lease({ ttl })
      await stays(key, client.set(key, '', { lease: lease.id }))
    }]
  ],
  'recipes/lock/turns.ts': [['wait', async (wait, name) => {
    await using held = await cluster.lock(name)
    await waits(async signal => await client.lock(held.name, { wait, signal }))
  }]],
  'recipes/mirror-types.ts': [['confirmEvery', async (confirmEvery, prefix) => { await (await client.mirror({ prefix, confirmEvery })).close() }]],
  'recipes/queue/queue-consumer.ts': [
    ['visibility', async (visibility, name) => await client.queue(name).pop({ visibility })],
    ['wait', async (wait, name) => { await waits(async signal => await client.queue(name).pop({ wait, signal })) }],
    ['visibility', async (visibility, name) => { await consumes(name, { visibility }) }],
    ['timeout', async (timeout, name) => { await consumes(name, { timeout }) }],
    ['backoff', async (backoff, name) => { await consumes(name, { backoff }) }],
    ['delay', async (delay, name) => { await consumes(name, { retry: { delay } }) }],
    ['maxDelay', async (maxDelay, name) => { await consumes(name, { retry: { maxDelay } }) }]
  ],
  'recipes/queue/queue-failures.ts': [['delay', async (delay, name) => {
    await client.queue(name).push('')
    const [item] = await client.queue(name).pop()
    await isDelayed(name, item.fail(new Error('later'), { delay }))
  }]],
  'recipes/queue/queue-item.ts': [['delay', async (delay, name) => {
    await client.queue(name).push('')
    const [item] = await client.queue(name).pop()
    await isDelayed(name, item.release({ delay }))
  }]],
  'recipes/queue/queue-lookup.ts': [['wait', async (wait, name) => {
    const { sequence } = await client.queue(name).push('')
    await waits(async signal => await client.queue(name).get(sequence, { wait, signal }))
  }]],
  'recipes/queue/queue.ts': [['period', async (period, name) => {
    const queue = client.queue(name)
    await queue.setLimits({ rate: 1, period })
    await queue.pushMany([{ value: '1' }, { value: '2' }])
    await isDelayed(name, queue.pop())
  }]],
  'recipes/session.ts': [['ttl', async ttl => { await (await client.session({ ttl })).close() }]],
  'storage/node/node-store.ts': [
    ['waitForDataDir', async (waitForDataDir, name) => { await (await openNodeStore(join(nodes.directory, name), { waitForDataDir })).close() }]
  ],
  'testing/types.ts': [['delay', async delay => { await (await testMesh({ nodes: 1, delay })).close() }]]
}

function sources (): Array<[file: string, code: string]> {
  return readdirSync(`${root}src`, { recursive: true, encoding: 'utf8' }).filter(file => file.endsWith('.ts'))
    .map(file => [file.replaceAll('\\', '/'), readFileSync(`${root}src/${file}`, 'utf8')])
}

describe('a duration of the library works, or is refused by name', () => {
  it('and this test has all of them', () => {
    const declared = sources().flatMap(([file, code]) => {
      return [...code.replace(/^.*\bfunction .*$/mg, '').matchAll(/(\w+)\??: (?:boolean \| )?Duration\b/g)].map(([, option]) => `${file} ${option}`)
    })
    expect(Object.entries(OPTIONS).flatMap(([file, uses]) => uses.map(([option]) => `${file} ${option}`)).sort()).toEqual(declared.sort())
  })

  it.each(Object.entries(OPTIONS).flatMap(([file, uses]) => uses.map(([option, use]) => ({ file, option, use }))))('$option in $file', async ({ option, use }) => {
    await check(new RegExp(option), use)
  })
})

describe('an adapter', () => {
  it('for Keyv takes every ttl', async () => {
    const store = new RaftmeshStore(client)
    expect(await check(/ttl/, async (ttl, key) => {
      await store.set(key, 'value', ttl)
      await sleep(SOON_MS)
      expect(await store.get(key)).toBe('value')
    })).toEqual(VALUES.slice(0, -1))
  })

  it('for node-cron takes every ttl', async () => {
    const coordinator = new RaftmeshCoordinator(client)
    expect(await check(/ttl/, async (ttl, run) => {
      expect(await coordinator.shouldRun(run, ttl)).toBe(true)
      await sleep(SOON_MS)
      expect(await coordinator.shouldRun(run, ttl)).toBe(false)
    })).toEqual(VALUES.slice(0, -1))
  })

  it('for tests takes a long timeout, or refuses it by name', async () => {
    await using mesh = await testMesh({ nodes: 1 })
    expect(await check(/timeout/, async timeout => await mesh.leader({ timeout }))).toContain(2 ** 32)
  })
})

describe('a duration of the command line works, or is refused by name', () => {
  const flags = Object.entries<CommandSpec>(commands).flatMap(([command, { options }]) => {
    return Object.entries(options).filter(([, { value }]) => value === 'MS').map(([flag, { env }]) => ({ command, flag, env }))
  })
  /** The library refuses some values, and names its own option. */
  const IN_LIBRARY: Record<string, string> = { 'request-timeout': 'timeouts.request', 'snapshot-interval': 'snapshots.interval', 'timeout-run': 'timeout', 'max-retry': 'maxDelay' }
  const named = (flag: string): RegExp => new RegExp(`${flag.replaceAll('-', '.?')}|${IN_LIBRARY[flag] ?? flag}`, 'i')
  const parse = (argv: string[], env = {}): Parsed => parseCommand(argv, env) as Parsed
  const CHILD = ['--', process.execPath, '-e', '']
  const JOB = ['--delivery', 'at-least-once']

  async function run (command: string, argv: string[], signal = new AbortController().signal, reach = ['--data', join(nodes.directory, 'a')]): Promise<void> {
    const code = await execute(parse([...command.split(' '), ...reach, ...argv], { RAFTMESH_TOKEN_FILE: join(nodes.directory, 'token') }), { signal, output: { out: () => {}, err: () => {} } })
    if (!signal.aborted) expect(code).toBe(0)
  }

  /** How to use the flags of a command, except those of `start` and the `--timeout` of a request. */
  const USES: Record<string, (name: string, flag: string[]) => Promise<unknown>> = {
    set: async (name, flag) => { await stays(name, run('set', [NS, name, 'v', ...flag])) },
    increment: async (name, flag) => { await stays(name, run('increment', [NS, name, ...flag])) },
    touch: async (name, flag) => { await stays(name, client.set(name, '').then(async () => await run('touch', [NS, name, ...flag]))) },
    'lease grant': async (_, flag) => { await run('lease grant', [NS, ...flag]) },
    lock: async (name, flag) => { await run('lock', [NS, name, ...flag, ...CHILD]) },
    'election run': async (name, flag) => { await run('election run', [NS, name, 'v', ...flag, ...CHILD]) },
    'cron add': async (name, flag) => { await run('cron add', [NS, name, ...JOB, ...flag[0] === '--every' ? [] : ['-s', '@yearly'], ...flag]) },
    'cron update': async (name, flag) => {
      await run('cron add', [NS, name, ...JOB, '-s', '@yearly'])
      await run('cron update', [NS, name, ...flag])
    },
    'cron run': async (name, flag) => { await waits(async signal => { await run('cron run', [NS, name, ...flag, ...CHILD], signal) }) },
    'queue push': async (name, flag) => { await isDelayed(name, run('queue push', [NS, name, 'v', ...flag])) },
    'queue work': async (name, flag) => { await waits(async signal => { await run('queue work', [NS, name, ...flag, ...CHILD], signal) }) },
    'queue limits': async (name, flag) => { await run('queue limits', [NS, name, '--rate', '1', ...flag]) },
    'queue keep': async (name, flag) => { await run('queue keep', [NS, name, ...flag]) },
    'queue keep-dead': async (name, flag) => { await run('queue keep-dead', [NS, name, ...flag]) },
    'pool restore': async (name, flag) => { await findsNothing(run('pool restore', [POOL, '--from', nodes.directory, '--name', name, ...flag])) },
    'pool recover': async (name, flag) => { await findsNothing(run('pool recover', [POOL, name, ...flag])) }
  }

  it.each(flags.filter(({ command, flag }) => command !== 'start' && flag !== 'timeout'))('$command --$flag', async ({ command, flag }) => {
    expect(Object.keys(USES)).toContain(command)
    await check(named(flag), async (ms, name) => await USES[command](name, [`--${flag}`, String(ms)]))
  })

  it.each(flags.filter(({ command }) => command === 'start'))('start --$flag and $env', async ({ flag, env }) => {
    const resolve = async (parsed: Parsed): Promise<unknown> => [resolveJoinOptions(joinOptions(parsed)), await poolOptionsOf(parsed, joinOptions(parsed))]
    const argv = ['start', '--namespace', NS, '--pool', '/raft/pool']
    await check(named(flag), async ms => await resolve(parse([...argv, `--${flag}`, String(ms)])))
    if (env !== undefined) await check(named(flag), async ms => await resolve(parse(argv, { [env]: String(ms) })))
  })

  for (const way of ['--data', '--peer']) {
    // Without the peer id, so that the command must connect to find it.
    const reach = (): string[] | undefined => way === '--data' ? undefined : ['--peer', nodes.all[0].addresses()[0].toString().replace(/\/p2p\/.*/, '')]

    it.each([['set', NS, 'key', 'value'], ['status', NS], ['compact'], ['lock', NS, 'free', ...CHILD]])(`%s ${way} takes every --timeout`, async (command, ...argv) => {
      const accepted = await check(/--timeout/, async ms => { await run(command, ['--timeout', String(ms), ...argv], undefined, reach()) })
      expect(accepted).toEqual(VALUES.filter(Number.isFinite))
    })

    it.each(['ready', 'verify'])(`%s ${way} --timeout`, async command => {
      await check(/timeout/, async ms => { await run(command, [NS, '--timeout', String(ms)], undefined, reach()) })
    })

    it(`lock ${way} --timeout 0 has time to connect`, async () => { await run('lock', [NS, fresh(), '--timeout', '0', ...CHILD], undefined, reach()) })
  }
})

describe('a duration of the HTTP API works, or is refused by name', () => {
  const http = new HttpCaller(() => [server.url], SECRET)
  const job = { schedule: '@yearly', delivery: 'at-least-once' }
  type Request = [route: string, body?: object | string]
  const ROUTES: Array<[field: string, request: (ms: number | string, name: string) => Request]> = [
    ['maxAge', ms => [`GET /v1/kv?consistency=bounded&maxAge=${ms}`]],
    ['ttl', (ms, name) => [`PUT /v1/kv/${name}?ttl=${ms}`, 'value']],
    ['ttl', (ms, name) => [`POST /v1/kv/${name}?increment=1&ttl=${ms}`]],
    ['ttl', (ttl, key) => ['POST /v1/txn', { then: [{ type: 'set', key, value: '', ttl }] }]],
    ['ttl', ttl => ['POST /v1/leases', { ttl }]],
    ['ttl', (ttl, name) => [`POST /v1/locks/${name}`, { ttl }]],
    ['wait', (wait, name) => [`POST /v1/locks/${name}`, { wait }]],
    ['delay', (ms, name) => [`POST /v1/queues/${name}?delay=${ms}`, 'value']],
    ['visibility', (visibility, name) => [`POST /v1/queues/${name}/take`, { visibility }]],
    ['wait', (wait, name) => [`POST /v1/queues/${name}/take`, { wait }]],
    ['period', (period, name) => [`POST /v1/queues/${name}/limits`, { rate: 1, period }]],
    ['age', (age, name) => [`POST /v1/queues/${name}/keep`, { age }]],
    ['every', (every, name) => [`PUT /v1/cron/${name}`, { ...job, schedule: { every } }]],
    ['grace', (grace, name) => [`PUT /v1/cron/${name}`, { ...job, grace }]],
    ['timeout', (timeout, name) => [`PUT /v1/cron/${name}`, { ...job, timeout }]],
    ['backoff', (backoff, name) => [`PUT /v1/cron/${name}`, { ...job, retries: { backoff } }]],
    ['maxBackoff', (maxBackoff, name) => [`PUT /v1/cron/${name}`, { ...job, retries: { maxBackoff } }]]
  ]

  it.each(ROUTES.map(([field, request]) => ({ field, request, route: request('MS', 'NAME')[0] })))('$field of $route', async ({ field, request }) => {
    const send = async (ms: number | string, name: string): Promise<void> => {
      const [route, body] = request(ms, name)
      const [method, path] = route.split(' ')
      const response = await http.call(`${path}${path.includes('?') ? '&' : '?'}ns=${NS}`, { method, body })
      const text = await response.text()
      if (response.status === 400) throw new InvalidArgumentError(text)
      expect(response.ok, text).toBe(true)
    }
    // Shows that the refusals below are about the duration.
    await send('1s', fresh())
    await check(new RegExp(field), async (ms, name) => { await send(Number.isFinite(ms) ? ms : String(ms), name) })
  })
})
