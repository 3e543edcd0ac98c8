// `npm run test:spawned` runs the tests of the API against such nodes. integration/long/spawn/ has the cases with signals and tools.
import { once } from 'node:events'
import { mkdtemp, readFile, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest'
import { createNode } from '../../src/index.js'
import { Child } from '../../src/spawn/child.js'
import { ConflictError, generateEncryptionKey, GroupFailedError, InvalidArgumentError, KeyRing, spawnNode } from '../../src/spawn/index.js'
import { Pipe } from '../../src/spawn/pipe.js'
import { SpawnedNode as PipedNode } from '../../src/spawn/spawned-node.js'
import { temporaryDirectory } from '../../test/storage/support.js'
import type { Cluster, QueueItem, StateMachine } from '../../src/index.js'
import type { SpawnedNode } from '../../src/spawn/index.js'

const NS = '/raft/shop'
const WAIT = { timeout: 30_000 }

describe('a node in a child process', () => {
  const first = generateEncryptionKey()
  const keys = new KeyRing({ keys: [first] })
  const lines: string[] = []
  let dataDir: string
  let node: SpawnedNode
  let cluster: Cluster

  beforeAll(async () => {
    dataDir = await mkdtemp(join(tmpdir(), 'raftmesh-spawn-'))
    const keep = (line: string): void => { lines.push(line) }
    node = await spawnNode({ dataDir, logger: { debug: keep, info: keep, warn: keep, error: keep } })
    cluster = await node.join(NS, { encryptionKey: keys, bootstrap: { mode: 'force' } })
  })
  afterAll(async () => {
    await node.stop()
    await rm(dataDir, { recursive: true })
  })

  it('has reported its state when a write resolves, and passes on errors with their classes, and the log', async () => {
    await cluster.set('a', '1')
    expect([cluster.isLeader(), node.isReady(), cluster.leader()?.equals(node.peerId)]).toEqual([true, true, true])
    await expect(cluster.set('a', '2', { version: 0 })).rejects.toThrow(ConflictError)
    expect(lines.join('\n')).toContain(NS)
  })

  it('refuses what cannot cross by its name', async () => {
    await expect(spawnNode({ libp2p: {} } as object)).rejects.toThrow(/option libp2p cannot cross/)
    await expect(node.join('/raft/own', { machine: {} } as object)).rejects.toThrow(/option machine cannot cross/)
    await expect(spawnNode({ dataDir: 7 } as object)).rejects.toThrow(InvalidArgumentError)
  })

  it("passes a client's commands to a state machine of another node, in order", async () => {
    await using host = await createNode({ dataDir: await temporaryDirectory() })
    const machine: StateMachine = { apply: commands => commands.map(({ data }) => data), async * snapshot () {}, restore: async () => {} }
    await (await host.join('/raft/echo', { machine, bootstrap: { mode: 'force' } })).ready()
    await using client = node.client('/raft/echo', { peers: host.addresses() })
    const done = await Promise.all([1, 2, 3].map(byte => client.apply(Uint8Array.of(byte))))
    expect(done.map(({ index, result }) => [index - done[0].index, ...result])).toEqual([[0, 1], [1, 2], [2, 3]])
    await expect(client.apply('text' as never)).rejects.toThrow(InvalidArgumentError)
  })

  it('uses a key from the moment in which the ring has it, and has no key in its arguments', async () => {
    const old = keys.current.id
    keys.add(generateEncryptionKey())
    keys.use(keys.keys.find(({ id }) => id !== old)?.id as string)
    const pieces = await collect(cluster.backup())
    expect(Buffer.concat(pieces).includes(Buffer.from(keys.current.id, 'hex')) || Buffer.concat(pieces).includes(keys.current.id)).toBe(true)
    if (process.platform === 'linux') expect(await readFile(`/proc/${node.pid}/cmdline`, 'utf8')).toMatch(/member-process\.js\0$/)
  })

  it('takes options that are inherited, and ignores what a function returns', async () => {
    class Options {
      readonly #key = first
      readonly bootstrap = { mode: 'force' } as const
      get encryptionKey (): typeof first { return this.#key }
    }
    await using sealed = await node.join('/raft/sealed', new Options())
    expect(sealed.isEncrypted).toBe(true)
    const tangle: unknown[] = []
    tangle.push(...Array.from({ length: 100 }, () => ({ tangle })))
    const onProgress = vi.fn(() => tangle)
    await using unformed = await node.join('/raft/waiting', { bootstrap: { mode: 'join' } })
    await expect(unformed.ready({ timeout: 1_500, onProgress })).rejects.toThrow()
    expect(onProgress).toHaveBeenCalled()
  })

  it('rejects with the reason of a signal, also if the application is blocked after the abort', async () => {
    await using unformed = await node.join('/raft/unformed', { bootstrap: { mode: 'join' } })
    const [aborter, reason] = [new AbortController(), new Error('enough')]
    const waiting = unformed.waitForLeader({ signal: aborter.signal })
    await cluster.barrier()
    aborter.abort(reason)
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 1_200)
    await expect(waiting).rejects.toBe(reason)
  })

  it('sends the renewals of a lock as control, and its other calls in turns', async () => {
    const send = vi.spyOn(Pipe.prototype, 'send')
    const controls = (): string[] => send.mock.calls.filter(([, route]) => route.isControl === true).map(([message]) => JSON.stringify(message))
    try {
      const lock = await cluster.lock('renewed', { ttl: 3_000 })
      await cluster.get('a')
      await vi.waitFor(() => { expect(controls()).not.toEqual([]) }, WAIT)
      await lock.release()
      // Only a renewal has this option.
      expect(controls().filter(message => !message.includes('overdueMs'))).toEqual([])
    } finally {
      send.mockRestore()
    }
  })

  it('serves HTTP from the child', async () => {
    await using server = await node.serveHttp({ secret: false, port: 0 })
    expect((await fetch(`${server.url}/health`)).status).toBe(200)
  })

  it('has metrics of the queues that the application uses', async () => {
    await using server = await node.serveHttp({ secret: false, port: 0, namespaces: [NS] })
    const queue = cluster.queue('measured')
    await queue.push('a')
    expect(await queue.counts()).toMatchObject({ ready: 1 })
    await (await queue.pop())[0].ack()
    const text = await (await fetch(`${server.url}/metrics`)).text()
    expect(text).toContain(`raft_queue_attempts_total{namespace="${NS}",queue="measured",outcome="done"} 1\n`)
    expect(text).toContain(`raft_queue_waiting_seconds_count{namespace="${NS}",queue="measured"} 1\n`)
  })

  it('counts the waiting calls of each client only until that client is closed', async () => {
    const waiting = (): number | undefined => node.raft.stats().used.waitingCalls
    const clients = ['/raft/absent/1', '/raft/absent/2'].map(namespace => node.client(namespace, { timeouts: { request: 60_000 } }))
    const ended = Promise.allSettled(clients.flatMap(client => Array.from({ length: 200 }, async () => await client.keys())))
    await vi.waitFor(() => { expect(waiting()).toBeGreaterThan(200) }, WAIT)
    await clients[0].close()
    await vi.waitFor(() => { expect(waiting()).toBeLessThan(200) }, WAIT)
    expect(waiting()).toBeGreaterThan(0)
    await clients[1].close()
    await ended
    await vi.waitFor(() => { expect(waiting()).toBe(0) }, WAIT)
  })

  it('is not ready, does not lead, and ends its calls while its child is frozen', async () => {
    await using client = node.client(NS, { encryptionKey: keys, timeouts: { request: 2_000 } })
    process.kill(node.pid, 'SIGSTOP')
    try {
      const outcomes = await Promise.all([client.get('a'), client.set('c', '1')].map(async call => await call.catch((error: unknown) => error)))
      expect(outcomes).toMatchObject([{ outcome: 'refused' }, { outcome: 'unknown', message: expect.stringContaining('has not responded') }])
      expect([node.isReady(), cluster.isLeader()]).toEqual([false, false])
    } finally {
      process.kill(node.pid, 'SIGCONT')
    }
    await vi.waitFor(() => { expect(node.isReady()).toBe(true) }, WAIT)
  })

  it('fails when its child dies, ends locks and jobs, and leaves the directory to createNode', async () => {
    const lock = await cluster.lock('l')
    await cluster.queue('q').push('job')
    const item = await new Promise<QueueItem>(resolve => {
      // The consumer rejects with the failure.
      cluster.queue('q').consume(async taken => { resolve(taken); await once(taken.signal, 'abort') }).catch(() => {})
    })
    const failed = once(node, 'failed')
    process.kill(node.pid, 'SIGSTOP')
    const sent = cluster.set('b', '1').catch((error: unknown) => error)
    await new Promise(resolve => setTimeout(resolve, 50))
    process.kill(node.pid, 'SIGKILL')
    await failed
    expect(await sent).toMatchObject({ outcome: 'unknown' })
    expect(node.raft.failure).toBeInstanceOf(GroupFailedError)
    expect([node.isReady(), cluster.state(), lock.signal.aborted, item.signal.aborted]).toEqual([false, 'failed', true, true])

    await using embedded = await createNode({ dataDir })
    expect(await (await embedded.join(NS, { encryptionKey: keys })).getText('a')).toBe('1')
  })
})

it('a node in a child process says that it has stopped, and not that it has crashed', async () => {
  const node = await spawnNode()
  await node.stop()
  await expect(node.compact()).rejects.toMatchObject({ name: 'UnavailableError', outcome: 'refused' })
})

it('a node in a child process survives a jump of fake timers', async () => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'], shouldAdvanceTime: true })
  try {
    await using node = await spawnNode({ dataDir: await temporaryDirectory() })
    const cluster = await node.join(NS, { bootstrap: { mode: 'force' } })
    await cluster.set('a', '1')
    vi.advanceTimersByTime(3_600_000)
    expect([cluster.isLeader(), await cluster.getText('a')]).toEqual([true, '1'])
  } finally {
    vi.useRealTimers()
  }
})

describe('a node in a child process fails, and says why,', () => {
  it.each(['the application', 'the child'])('if %s cannot read a message', async reader => {
    const child = new Child()
    await using node = await PipedNode.start(child, { dataDir: await temporaryDirectory() })
    const cluster = await node.join(NS, { bootstrap: { mode: 'force' } })
    const failed = once(node, 'failed')
    if (reader === 'the child') child.pipe.send(0 as never, { lane: NS })
    else child.onMessage = () => { throw new Error('Unreadable') }
    await expect(cluster.set('a', '1')).rejects.toThrow(/is gone, because .*a message between .* could not be read/)
    await failed
    expect(() => process.kill(node.pid, 0)).toThrow('ESRCH')
  })
})

async function collect (source: AsyncIterable<Uint8Array>): Promise<Uint8Array[]> {
  const pieces: Uint8Array[] = []
  for await (const piece of source) pieces.push(piece)
  return pieces
}
