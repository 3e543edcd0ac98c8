import { mkdtemp, rm } from 'node:fs/promises'
import { hostname, tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { createNode, InvalidArgumentError } from '../../../src/index.js'
import { serveHttp } from '../../../src/addons/gateway/index.js'
import type { Cluster, CreateNodeOptions, JoinOptions, Logger, RaftNode } from '../../../src/index.js'

const NS = '/raft/logged'
const wait = { timeout: 30_000 }
const alone = { preset: 'local', bootstrap: { mode: 'force' } } as const
const joining = { preset: 'local', bootstrap: { mode: 'join' } } as const

/** Its methods need `this`, like those of pino. */
class Lines implements Logger {
  readonly lines: string[] = []
  debug (message: string): void { this.lines.push(`debug ${message}`) }
  info (message: string): void { this.lines.push(`info ${message}`) }
  warn (message: string): void { this.lines.push(`warn ${message}`) }
  error (message: string): void { this.lines.push(`error ${message}`) }
  async has (pattern: RegExp): Promise<void> { await expect.poll(() => this.lines.join('\n'), wait).toMatch(pattern) }
}

let directory: string
let nodes: RaftNode[]

beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), 'raftmesh-logging-'))
  nodes = []
})

afterEach(async () => {
  await Promise.all(nodes.map(async node => { await node.stop() }))
  await rm(directory, { recursive: true, force: true })
  vi.restoreAllMocks()
})

async function start (options: CreateNodeOptions): Promise<RaftNode> {
  const node = await createNode({ bootstrap: nodes[0]?.addresses() ?? [], ...options })
  nodes.push(node)
  return node
}

async function member (folder: string, options: CreateNodeOptions, joinOptions: JoinOptions): Promise<Cluster> {
  const cluster = await (await start({ dataDir: join(directory, folder), ...options })).join(NS, joinOptions)
  await cluster.waitForLeader()
  return cluster
}

function recordWarnings (): (code: string) => string[] {
  const { mock } = vi.spyOn(process, 'emitWarning').mockImplementation(() => {})
  return code => mock.calls.filter(([, options]) => options?.code === code).map(([message]) => String(message))
}

const fail = (): never => { throw new Error('out of paper') }
const namesOf = (members: ReadonlyArray<{ name?: string | undefined }>): unknown[] => members.map(({ name }) => name).sort()

describe('the option logger', () => {
  it('gets the leader, and failed handlers of members and clients, and nothing goes to standard error', async () => {
    const warnings = recordWarnings()
    const [own, remote] = [new Lines(), new Lines()]
    const cluster = await member('a', { name: 'web-1', logger: own }, alone)
    await own.has(/^info raftmesh web-1: \/raft\/logged: the leader is web-1 \(\/ip4\/127.0.0.1\/tcp\/\d+\/p2p\/12D3\w+\), in term \d+$/m)

    await cluster.cron.add({ name: 'report', schedule: '* * * * * *', delivery: 'at-most-once' })
    const subscription = await cluster.cron.run('report', fail)
    const client = (await start({ name: 'worker', logger: remote })).client(NS)
    await client.queue('mail').push('x')
    const stop = new AbortController()
    const consuming = client.queue('mail').consume(fail, { signal: stop.signal })
    await remote.has(/^error raftmesh worker: \/raft\/logged: .*item \d+ of queue mail, on attempt 1: Error: out of paper\n +at /m)
    await own.has(/^error .*cron job report .*out of paper/m)
    stop.abort()
    await Promise.all([consuming, subscription.close()])
    expect(warnings('RAFTMESH_HANDLER_FAILED')).toEqual([])
  })

  it('gets the errors of listeners, which no longer end the process', async () => {
    const logger = new Lines()
    const cluster = await member('a', { logger }, alone)
    const removed = vi.fn()
    cluster.addEventListener('state', fail)
    cluster.addEventListener('state', async () => { await Promise.reject(new Error('later')) })
    cluster.addEventListener('state', removed)
    cluster.removeEventListener('state', removed)
    await cluster.close()
    await logger.has(/^error .*a listener for the event "state" failed: Error: out of paper/m)
    await logger.has(/^error .*a listener for the event "state" failed: Error: later/m)
    expect(removed).not.toHaveBeenCalled()
  })

  it('does not hurt the node if it throws, which is reported once', async () => {
    const warnings = recordWarnings()
    const cluster = await member('a', { logger: { debug: fail, info: fail, warn: fail, error: fail } }, alone)
    await cluster.set('k', 'v')
    expect(warnings('RAFTMESH_LOGGER_FAILED')).toEqual([expect.stringContaining('out of paper')])
  })

  it('is refused if it lacks a method', async () => {
    await expect(createNode({ logger: { info: fail } as unknown as Logger })).rejects.toThrow(/lacks debug, warn, error/)
  })
})

describe('without a logger', () => {
  it('many failures of one handler are one warning', async () => {
    const warnings = recordWarnings()
    const queue = (await member('a', {}, alone)).queue('mail')
    await queue.push('x')
    const stop = new AbortController()
    await queue.consume(item => {
      if (item.attempts === 3) stop.abort()
      fail()
    }, { backoff: 0, signal: stop.signal })
    expect(warnings('RAFTMESH_HANDLER_FAILED')).toEqual([expect.stringMatching(/queue mail, on attempt 1: Error: out of paper/)])
  })

  it('a failed group is a warning with its cause', async () => {
    const warnings = recordWarnings()
    const machine = { apply: fail, snapshot: fail, restore: fail }
    const cluster = await member('a', {}, { ...alone, machine })
    await expect(cluster.apply(Uint8Array.of(1))).rejects.toThrow()
    await expect.poll(() => warnings('RAFTMESH_GROUP_FAILED'), wait).toEqual([expect.stringMatching(/\/raft\/logged.*out of paper/s)])
  })
})

describe('names of nodes', () => {
  it('reach all members, clients and the HTTP API, and change with a restart', async () => {
    const logger = new Lines()
    const a = await member('a', { name: 'web-1', logger }, alone)
    const events: string[] = []
    nodes[0].addEventListener('name', ({ detail }) => { events.push(detail.name) })
    const others = [await member('b', {}, joining), await member('c', { name: 'web-3' }, { ...joining, role: 'learner' })]
    const all = ['web-1', hostname(), 'web-3'].sort()
    for (const cluster of [a, ...others]) await expect.poll(() => namesOf(cluster.members()), wait).toEqual(all)
    await logger.has(/^info raftmesh web-1: web-3 \(.*\) is a member$/m)
    expect(namesOf((await (await start({})).client(NS).members()).members)).toEqual(all)
    await using web = await serveHttp(nodes[0], { secret: false, port: 0 })
    expect(namesOf((await (await fetch(`${web.url}/v1/members`)).json() as { members: [] }).members)).toEqual(all)

    await nodes[2].stop()
    const again = await member('c', { name: 'renamed' }, { ...joining, role: 'learner' })
    for (const cluster of [a, again]) await expect.poll(() => namesOf(cluster.members()), wait).toContain('renamed')
    expect(events).toEqual([hostname(), 'web-3', 'renamed'])
  })

  it('are hidden from a client that may not read', async () => {
    const cluster = await member('a', { name: 'secret' }, { ...alone, admission: () => true })
    const outsider = await start({})
    await cluster.setRole(outsider.peerId, 'none')
    expect(namesOf((await outsider.client(NS).members()).members)).toEqual([undefined])
  })

  it.each(['', ' ', 'a\nb', 'a\u202eb', 'x'.repeat(65), 7])('are refused if they are %j', async name => {
    await expect(createNode({ name: name as string })).rejects.toThrow(InvalidArgumentError)
  })
})
