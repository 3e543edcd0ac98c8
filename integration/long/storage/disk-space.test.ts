import { randomBytes } from 'node:crypto'
import { join } from 'node:path'
import { raceSignal } from 'race-signal'
import { describe, expect, it, vi } from 'vitest'
import { NEEDED_SETS } from '../../../src/base/command-set.js'
import { SPACE_OVERRIDES } from '../../../src/api/options.js'
import { execute, parseCommand } from '../../../src/cli/args.js'
import { serveHttp } from '../../../src/addons/gateway/index.js'
import { createNode, DiskFullError, NotAuthorizedError } from '../../../src/index.js'
import { directoryBytes } from '../../../src/storage/index.js'
import { KeyLayout } from '../../../src/storage/keys.js'
import { LocalNodes } from '../../support/local-nodes.js'
import type { SpaceOverrides } from '../../../src/api/options.js'
import type { Parsed } from '../../../src/cli/command.js'
import type { Cluster, CreateNodeOptions, JoinOptions, RaftNode } from '../../../src/index.js'
import type { RaftService } from '../../../src/node/raft-service.js'

const MB = 1e6
const NAMESPACE = '/raft/space'
const wait = { timeout: 240_000, interval: 100 }
const ALONE: JoinOptions = { bootstrap: { mode: 'force' }, timeouts: { request: 60_000 } }
/** Values are random, so that LevelDB cannot compress them. */
const value = (): Uint8Array => randomBytes(100_000)
const overriding = (overrides: SpaceOverrides): CreateNodeOptions => ({ [SPACE_OVERRIDES]: overrides }) as CreateNodeOptions

async function inTens (count: number, write: (i: number) => Promise<unknown>): Promise<void> {
  for (let i = 0; i < count; i += 10) await Promise.all(Array.from({ length: 10 }, async (_, j) => await write(i + j)))
}

async function command (...argv: string[]): Promise<{ out: string[], err: string[] }> {
  const [out, err]: string[][] = [[], []]
  const output = { out: (line: string) => { out.push(line) }, err: (line: string) => { err.push(line) } }
  expect(await execute(parseCommand(argv, {}) as Parsed, { signal: new AbortController().signal, output })).toBe(0)
  return { out, err }
}

describe('the space of deleted data', () => {
  it('returns by itself after 400 MB of keys and queue items, on a node that was restarted and gets no writes', async () => {
    await using nodes = await LocalNodes.start(['a'])
    const size = async (): Promise<number> => await directoryBytes(join(nodes.directory, 'a'))
    const cluster = await nodes.all[0].join(NAMESPACE, ALONE)
    const queue = cluster.queue('jobs')
    await cluster.set('small', 'stays')
    await inTens(2_000, async i => await cluster.set(`big/${i}`, value()))
    await inTens(2_000, async () => await queue.push(value()))
    // The backup of an older group leaves a snapshot of all this.
    const older = vi.spyOn(NEEDED_SETS, 'streamedBackups', 'get').mockReturnValue(Infinity as never)
    for await (const piece of cluster.backup()) expect(piece.length).toBeGreaterThan(0)
    older.mockRestore()
    await cluster.deleteRange({ prefix: 'big/' })
    await queue.purge()
    await nodes.all.pop()?.stop()
    const before = await size()
    expect(before).toBeGreaterThan(400 * MB)

    // The history has its default size, and the compactions their usual rate.
    const node = await nodes.add('a', overriding({ roundMs: 2_000 }))
    const again = await node.join(NAMESPACE, ALONE)
    await expect.poll(size, wait).toBeLessThan(100 * MB)
    await expect.poll(() => again.stats().disk?.directoryBytes, wait).toBeLessThan(100 * MB)
    await nodes.all.pop()?.stop()
    const last = await (await nodes.add('a')).join(NAMESPACE, ALONE)
    expect(await last.keys()).toHaveLength(1)
    expect((await last.verify()).ok).toBe(true)
  }, 480_000)

  it('returns at once with "raftmesh compact", which only the operator may run', async () => {
    await using nodes = await LocalNodes.start(['a'])
    const [node] = nodes.all
    const cluster = await node.join(NAMESPACE, { ...ALONE, history: { bytes: '1MiB' } })
    await inTens(400, async i => await cluster.set(`big/${i}`, value()))
    const kept = value()
    await cluster.set('kept', kept)
    const first = await node.compact()
    expect(first.bytesAfter).toBeLessThan(first.bytesBefore)
    await cluster.deleteRange({ prefix: 'big/' })
    await expect(command('compact', '--peer', node.addresses()[0].toString())).rejects.toThrow(NotAuthorizedError)
    const { out, err } = await command('compact', '--data', join(nodes.directory, 'a'), '--json')
    const { bytesBefore, bytesAfter } = JSON.parse(out[0]) as Record<string, number>
    expect(bytesBefore - bytesAfter).toBeGreaterThan(38 * MB)
    // The rest is history, which the leader brings within its limit at its next check.
    await expect.poll(async () => (await node.compact()).bytesAfter, { ...wait, interval: 2_000 }).toBeLessThan(5 * MB)
    expect(JSON.parse(err[0])).toHaveProperty('phase')
    expect(Buffer.from(await cluster.get('kept') ?? [])).toEqual(kept)
  }, 120_000)

  it('waits for no read of another namespace, and the call, the command and the route say what that holds', async () => {
    await using nodes = await LocalNodes.start(['a'])
    const [node] = nodes.all
    const [cluster, slow] = await Promise.all([NAMESPACE, '/raft/slow'].map(async name => await node.join(name, ALONE)))
    await slow.set('a', '1')
    await inTens(50, async i => await cluster.set(`big/${i}`, value()))
    await node.compact()
    const view = (node.raft as RaftService).running?.store?.store.snapshot([new KeyLayout('/raft/slow').all])
    await cluster.compact((await cluster.deleteRange({ prefix: 'big/' })).revision)
    const held = { bytes: expect.toSatisfy((bytes: number) => bytes > 2 * MB), namespaces: expect.arrayContaining(['/raft/slow']) }
    await vi.waitFor(async () => { expect(await node.compact()).toMatchObject({ held }) }, wait)
    const data = join(nodes.directory, 'a')
    expect(JSON.parse((await command('compact', '--data', data, '--json')).out[0])).toMatchObject({ held })
    expect((await command('compact', '--data', data)).out[0]).toMatch(/MB of that will be freed when the running reads of .*\/raft\/slow/)
    const secret = randomBytes(16).toString('hex')
    await using http = await serveHttp(node, { secret })
    const response = await fetch(new URL('/v1/compact', http.url), { method: 'POST', headers: { authorization: `Bearer ${secret}` } })
    expect(await response.json()).toMatchObject({ held })
    await view?.close()
    expect((await node.compact()).bytesAfter).toBeLessThan(3 * MB)
  }, 60_000)
})

describe('three nodes', () => {
  const NAMES = ['a', 'b', 'c']
  const RESERVE = 100 * MB

  /** Starts a group that node a leads. `freeOf` returns the free space of a node. */
  async function start (nodes: LocalNodes, freeOf: (name: string, path: string) => Promise<number>): Promise<Cluster[]> {
    for (const name of NAMES) {
      const diskSize: SpaceOverrides['diskSize'] = async path => ({ freeBytes: await freeOf(name, path), totalBytes: 1e10 })
      await nodes.add(name, { name: `node-${name}`, diskReserve: RESERVE, ...overriding({ diskSize, roundMs: 10_000 }) })
    }
    const options: JoinOptions = { bootstrap: { mode: 'expect', expect: 3 }, history: { bytes: '1MiB' }, timeouts: { request: 30_000 } }
    const clusters = await Promise.all(nodes.all.map(async node => await node.join(NAMESPACE, options)))
    await clusters[0].ready()
    if (!clusters[0].isLeader()) await clusters[0].transferLeadership(nodes.all[0].peerId)
    return clusters
  }

  const refusalOf = async (write: Promise<unknown>): Promise<unknown> => await write.then(() => undefined, (error: unknown) => error)
  const statesOf = (nodes: readonly RaftNode[]): unknown[] => nodes.map(({ raft }) => raft.stats().disk?.state)

  it('do not count a voter that lacks space, and survive the stop that they allow', async () => {
    await using nodes = await LocalNodes.start([])
    const free: Record<string, number> = { a: 2 * RESERVE, b: 2 * RESERVE, c: 2 * RESERVE }
    const clusters = await start(nodes, async name => await Promise.resolve(free[name]))
    await using healthy = await serveHttp(nodes.all[1], { secret: false, port: 0 })
    await using lacking = await serveHttp(nodes.all[2], { secret: false, port: 0 })
    const probe = async ({ url }: { url: string }, path: string): Promise<number> => (await fetch(new URL(path, url))).status
    const words = (): string[] => clusters.map(cluster => `${cluster.stats().faultTolerance} ${cluster.stats().faults?.join() ?? ''}`)
    const allSay = async (word: RegExp): Promise<void> => {
      await expect.poll(words, { timeout: 20_000 }).toEqual(NAMES.map(() => expect.stringMatching(word) as unknown))
    }
    for (const [bytes, word] of [[RESERVE / 2, /^0 node node-c.* is short of disk space$/], [400_000, /^0 node node-c.* has a full disk$/]] as const) {
      free.c = bytes
      await allSay(word)
      await clusters[0].set('key', 'two voters have room')
      await expect(clusters[1].ready({ timeout: 1_000 })).rejects.toThrow(/no voter may fail now: node node-c.* disk/)
      expect(await probe(healthy, '/safe-to-stop')).toBe(503)
      expect([await probe(lacking, '/safe-to-stop'), await probe(lacking, '/ready'), await probe(healthy, '/ready')]).toEqual([200, 200, 200])
    }
    free.c = 2 * RESERVE
    await allSay(/^1 $/)
    await clusters[0].ready()
    await nodes.all[1].stop()
    await clusters[0].set('key', 'one voter was allowed to fail')
  }, 120_000)

  it('with equally full disks refuse growth, serve reads and deletions, and recover', async () => {
    await using nodes = await LocalNodes.start([])
    let capacity = RESERVE + 60 * MB
    let least = Infinity
    const clusters = await start(nodes, async (_, path) => {
      const free = capacity - await directoryBytes(path)
      least = Math.min(least, free)
      return free
    })
    await using outside = await createNode()
    const client = outside.client(NAMESPACE, { peers: nodes.all[1].addresses() })
    await client.queue('jobs').push('waits')
    // The log and the rows together fill the disks. Freeing the log makes room again.
    let refusals = 0
    for (let written = 0; written < 450;) {
      const error = await refusalOf(client.set(`big/${written}`, value()))
      if (error === undefined) written++
      else {
        expect(error).toBeInstanceOf(DiskFullError)
        refusals++
        await expect.poll(() => statesOf(nodes.all).filter(state => state === 'ok').length, wait).toBeGreaterThan(1)
      }
    }
    expect(refusals).toBeGreaterThan(0)
    // Now the rows alone are too many.
    capacity -= 20 * MB
    await expect.poll(() => statesOf(nodes.all), wait).toEqual(['short', 'short', 'short'])
    for (const handle of [...clusters, client]) {
      await expect.poll(async () => await refusalOf(handle.set('small', 'x')), wait).toMatchObject({
        name: 'DiskFullError', outcome: 'refused', message: expect.stringMatching(/node .*node-[abc].* MiB free/) as string
      })
      expect(await handle.get('big/0')).toHaveLength(100_000)
    }
    await expect(client.queue('jobs').push('more')).rejects.toThrow(DiskFullError)
    // These two share a bundle.
    const [put, deleted] = await Promise.all([refusalOf(client.set('small', 'x')), refusalOf(client.delete('big/0'))])
    expect([put, deleted]).toEqual([expect.any(DiskFullError), undefined])
    const [item] = await client.queue('jobs').pop()
    await item.ack()
    await (await client.lock('cleanup')).release()

    await client.deleteRange({ prefix: 'big/' })
    await expect.poll(() => statesOf(nodes.all), wait).toEqual(['ok', 'ok', 'ok'])
    await expect.poll(async () => await refusalOf(client.set('after', value())), wait).toBeUndefined()
    expect(nodes.all.map(({ raft }) => raft.failure)).toEqual([undefined, undefined, undefined])
    expect(least).toBeGreaterThan(0)
  }, 300_000)

  it('serve reads while all disks are full, also with a write that cannot commit, and with a new leader', async () => {
    await using nodes = await LocalNodes.start([])
    let free = 2 * RESERVE
    const clusters = await start(nodes, async () => await Promise.resolve(free))
    await using outside = await createNode()
    const client = outside.client(NAMESPACE, { peers: nodes.all[1].addresses() })
    await client.set('key', 'value')
    await client.queue('jobs').pushMany([{ value: '1' }, { value: '2' }])
    const [held] = await client.queue('jobs').pop({ visibility: '10m' })
    free = RESERVE / 10
    await expect.poll(() => statesOf(nodes.all), wait).toEqual(['full', 'full', 'full'])
    // A leader that noticed first may have handed over. These reads wait for its successor.
    await Promise.all(clusters.map(async cluster => await cluster.get('key')))
    const leader = clusters.findIndex(cluster => cluster.isLeader())
    const { lastIndex } = clusters[leader].stats()
    const acknowledged = refusalOf(held.ack())
    await expect.poll(() => clusters[leader].stats().lastIndex, wait).toBeGreaterThan(lastIndex)
    for (const handle of [...clusters, client]) {
      expect(await handle.getText('key')).toBe('value')
      expect(await handle.queue('jobs').counts()).toMatchObject({ ready: 1, taken: 1 })
      expect(await handle.queue('jobs').get(2)).toMatchObject({ state: 'ready' })
    }
    await nodes.all[leader].stop()
    for (const handle of [...clusters.toSpliced(leader, 1), client]) expect(await handle.getText('key')).toBe('value')
    free = 2 * RESERVE
    await expect.poll(async () => await refusalOf(client.set('key', 'there is room again')), wait).toBeUndefined()
    await acknowledged
  }, 120_000)

  it.each([['leader', 0], ['follower', 2]])('serve the watches, locks and cron workers of a %s whose disk fills up', async (_, index) => {
    await using nodes = await LocalNodes.start([])
    const free: Record<string, number> = { a: 2 * RESERVE, b: 2 * RESERVE, c: 2 * RESERVE }
    const clusters = await start(nodes, async name => free[name])
    const [full, other] = [clusters[index], clusters[1]]
    // These waits end before a long poll would.
    const signal = AbortSignal.timeout(40_000)
    await other.cron.add({ name: 'job', schedule: { every: '1h' }, delivery: 'at-least-once' })
    let onRun = (): void => {}
    const ran = new Promise<void>(resolve => { onRun = resolve })
    await full.cron.run('job', () => { onRun() })
    const held = await other.lock('lock')
    await using watch = await full.watch({ key: 'key', signal })
    const waits = Promise.all([watch.nextBatch(), full.lock('lock', { signal }), raceSignal(ran, signal)])

    free[NAMES[index]] = RESERVE / 10
    await expect.poll(() => statesOf(nodes.all)[index] === 'full' && !full.isLeader(), wait).toBe(true)
    await Promise.all([other.set('key', 'value'), held.release(), other.cron.trigger('job')])
    const [changes, lock] = await waits
    expect(changes).toMatchObject([{ type: 'set' }])
    expect(lock.token).toBeGreaterThan(held.token)
    expect(await full.get('key', { consistency: 'stale' })).toBeUndefined()
  }, 120_000)

  it('manage tokens, list locks and refuse a backup through a follower whose disk is full', async () => {
    await using nodes = await LocalNodes.start([])
    const free: Record<string, number> = { a: 2 * RESERVE, b: 2 * RESERVE, c: 2 * RESERVE }
    const [leader] = await start(nodes, async name => free[name])
    const secret = randomBytes(32).toString('hex')
    await using healthy = await serveHttp(nodes.all[1], { port: 0, secret })
    await using full = await serveHttp(nodes.all[2], { port: 0, secret })
    const call = async ({ url }: typeof full, method: string, path: string, token = secret, body?: object): Promise<Response> =>
      await fetch(new URL(path, url), { method, headers: { authorization: `Bearer ${token}` }, body: JSON.stringify(body) })
    const create = async (gateway: typeof full): Promise<{ id: string, token: string }> => {
      const response = await call(gateway, 'POST', '/v1/tokens', secret, { label: 'app' })
      expect(response.status).toBe(201)
      return await response.json() as { id: string, token: string }
    }
    free['c'] = RESERVE / 10
    await expect.poll(() => statesOf(nodes.all)[2], wait).toBe('full')

    for (const { id, token } of [await create(healthy), await create(full)]) {
      await expect.poll(async () => (await call(healthy, 'GET', '/v1/kv', token)).status, wait).toBe(200)
      expect((await call(full, 'GET', '/v1/kv', token)).status).toBe(503)
      expect(await (await call(full, 'GET', '/v1/tokens')).text()).toContain(id)
      expect((await call(full, 'DELETE', `/v1/tokens/${id}`)).status).toBe(204)
      await expect.poll(async () => (await call(healthy, 'GET', '/v1/kv', token)).status, wait).toBe(401)
    }
    await leader.lock('held')
    await expect.poll(async () => await (await call(full, 'GET', '/v1/locks')).json(), wait).toMatchObject({ locks: [{ name: 'held' }] })

    const backup = command('backup', NAMESPACE, join(nodes.directory, 'backup'), '--data', join(nodes.directory, 'c'), '--timeout', '2s')
    await expect(backup).rejects.toThrow('the disk of this member is full')
  }, 120_000)

  it('give a backup from a disk that is full', async () => {
    await using nodes = await LocalNodes.start([])
    const free: Record<string, number> = { a: 2 * RESERVE, b: 2 * RESERVE, c: 2 * RESERVE }
    const [leader, , follower] = await start(nodes, async name => free[name])
    await leader.set('key', 'value')
    await follower.barrier()
    Object.assign(free, { a: RESERVE / 10, b: RESERVE / 10, c: RESERVE / 10 })
    await expect.poll(() => statesOf(nodes.all), wait).toEqual(['full', 'full', 'full'])
    await command('backup', NAMESPACE, '--to', join(nodes.directory, 'backups'), '--data', join(nodes.directory, 'c'))
  }, 120_000)

  it('go on without one whose disk is full, and it catches up when it has room', async () => {
    await using nodes = await LocalNodes.start([])
    const free: Record<string, number> = { a: 2 * RESERVE, b: 2 * RESERVE, c: 2 * RESERVE }
    const [a, b, c] = await start(nodes, async name => free[name])
    free['a'] = RESERVE / 2
    await expect.poll(() => b.isLeader() || c.isLeader(), wait).toBe(true)
    await b.set('short', 'x')
    await expect.poll(async () => await a.get('short', { consistency: 'stale' }), wait).toBeDefined()

    free['a'] = RESERVE / 10
    await expect.poll(() => statesOf(nodes.all), wait).toEqual(['full', 'ok', 'ok'])
    const { lastIndex } = a.stats()
    await inTens(20, async i => await b.set(`full/${i}`, 'x'))
    // The leader serves its callers.
    await a.set('through', 'a')
    expect(await a.get('through')).toHaveLength(1)
    expect(a.stats()).toMatchObject({ lastIndex, state: 'follower' })

    free['a'] = 2 * RESERVE
    await expect.poll(async () => await a.get('full/19', { consistency: 'stale' }), wait).toBeDefined()
    expect(nodes.all[0].raft.failure).toBeUndefined()
  }, 120_000)
})
