import { join } from 'node:path'
import { inspect } from 'node:util'
import { afterEach, describe, expect, it, vi } from 'vitest'
import { systemClock } from '../../src/base/async/clock.js'
import { execute, parseCommand } from '../../src/cli/args.js'
import { createNode } from '../../src/index.js'
import { LocalNodes } from '../support/local-nodes.js'
import { cluster, http, node, useOneGateway } from '../support/one-gateway.js'
import type { Parsed } from '../../src/cli/command.js'

const NS = '/raft/jobs'
const wait = { timeout: 30_000 }

useOneGateway(NS)
afterEach(() => { vi.restoreAllMocks() })

async function cli (line: string): Promise<{ code: number, out: string, err: string }> {
  const all = { out: '', err: '' }
  const output = { out: (text: string) => { all.out += `${text}\n` }, err: (text: string) => { all.err += `${text}\n` } }
  const parsed = parseCommand([...line.replace('NS', NS).split(' '), '--peer', String(node.addresses()[0])]) as Parsed
  return { code: await execute(parsed, { signal: AbortSignal.timeout(60_000), output }), ...all }
}

const post = async (path: string, body?: object): Promise<number> => await http.status(`/v1/${path}`, { method: 'POST', body })

describe('an operator', () => {
  it('promotes items', async () => {
    const queue = cluster.queue('later')
    await queue.pushMany(['a', 'b', 'c', 'd'].map(id => ({ id, value: id, delay: '1d' })))
    expect([await post('queues/later/promote', { item: 'a' }), await post('queues/later/promote', { item: 'a' })]).toEqual([204, 404])
    expect([(await cli('queue promote NS later --id b')).code, (await cli('queue promote NS later --id b')).code]).toEqual([0, 1])
    await expect(cli('queue promote NS later')).rejects.toThrow('--all')
    expect((await cli('queue promote NS later --all')).out).toBe('promoted 2 items\n')
    await queue.push('e', { delay: '1d' })
    expect(await http.json('/v1/queues/later/promote-all', { method: 'POST' })).toEqual({ promoted: 1 })
    await queue.delete()
  })

  it('reads a dead letter, and limits them in many queues, while other items come due', async () => {
    const queues = Array.from({ length: 12 }, (_, i) => cluster.queue(`dead${i}`))
    await Promise.all(queues.map(async queue => {
      await queue.pushMany(Array.from({ length: 30 }, (_, i) => ({ id: `i${i}`, value: `letter ${i}` })))
      await Promise.all((await queue.pop({ limit: 30 })).map(async item => { await item.fail('no', { final: true }) }))
    }))
    expect((await cli('queue get NS dead0 --id i3')).out).toMatch(/8 bytes: --value shows it\n$/)
    expect((await cli('queue get NS dead0 --id i3 --value')).out).toMatch(/\nletter 3\n$/)
    await Promise.all([
      cluster.queue('due').pushMany(Array.from({ length: 400 }, () => ({ value: 'x', delay: 1 }))),
      ...queues.map(async queue => { await queue.configure({ keepDead: { count: 5 } }) })
    ])
    await expect.poll(async () => await Promise.all(queues.map(async queue => (await queue.counts()).dead)), wait).toEqual(queues.map(() => 5))
    await expect.poll(async () => (await cluster.queue('due').counts()).ready, wait).toBe(400)
    await cluster.queue('due').delete()
    expect((await cli('queue keep-dead NS dead0 --count 2')).out).toBe('keeps dead letters, at most 2\n')
    expect((await cli('queue keep-dead NS dead1 --all')).out).toBe('keeps all dead letters\n')
    expect(await post('queues/dead2/keep-dead', { age: '1s' })).toBe(204)
    await expect.poll(async () => await http.json('/v1/queues/dead2'), wait).toMatchObject({ dead: 0, keepDead: { age: 1_000 } })
  })

  it('runs a paused job once', async () => {
    await cluster.cron.add({ name: 'job', schedule: { every: 1_000 }, delivery: 'at-most-once', overlap: 'queue', paused: true })
    await using worker = await cluster.cron.run('job', () => {})
    expect(await http.json('/v1/cron/job/trigger', { method: 'POST' }).catch(String)).toMatch(/409.*whilePaused=true/)
    expect([await post('cron/job/trigger?whilePaused=true'), (await cli('cron trigger NS job --while-paused')).code]).toEqual([202, 0])
    await expect.poll(async () => await cluster.cron.history('job'), wait).toMatchObject([{ state: 'done' }, { state: 'done' }])
    await worker.close()
  })

  it('sees the ages of a backlog and of a lock', async () => {
    expect((await cli('status NS')).out).not.toContain('backlog')
    await cluster.queue('mail').pushMany([{ value: 'a' }, { value: 'b' }])
    await using lock = await cluster.lock('backup')
    vi.spyOn(systemClock, 'wall').mockImplementation(() => Date.now() + 7_200_000)
    await using young = await cluster.lock('young')
    expect(await cli('status NS')).toMatchObject({ code: 0, out: expect.stringMatching(/backlog +queue mail: 2 ready, the oldest for 2 h 0 min/) })
    const { out, err } = await cli('lock ls NS')
    expect(out).toMatch(new RegExp(`backup .* ${lock.token} .* 2 h 0 min .*\nyoung .* ${young.token} .* \\d+ s +\\d+ s `))
    expect(err).toMatch(/lease revoke \/raft\/jobs LEASE.*does not stop the holder/)
    const metrics = await (await http.call('/metrics')).text()
    expect(metrics.match(/^raft_lock.*/mg)).toEqual([
      expect.stringMatching(/^raft_lock_oldest_held_seconds\S+ 72\d\d/), expect.stringMatching(/^raft_lock_held_seconds\S+lock="backup"\} 72\d\d/)
    ])
  })
})

describe('a mistake', () => {
  it.each([[1], [true], [[]], [() => {}]])('with %o as the options of serveHttp is refused', async given => {
    await expect(node.serveHttp(given as never)).rejects.toThrow('an object such as { port: 8080 }')
  })

  it('with tls or a schedule is named', async () => {
    await expect(node.serveHttp({ tls: { cert: 'cert.pem', key: 'key.pem' } })).rejects.toThrow(/tls.cert .* not its name/)
    await expect(node.serveHttp({ tls: { cert: '-----BEGIN X', key: '-----BEGIN Y' } })).rejects.toThrow(/option tls .*cannot be used/)
    const job = { name: 'wrong', schedule: { pattern: '* * * * *' }, timeZone: 'UTC', delivery: 'at-most-once' }
    await expect(cluster.cron.add(job as never)).rejects.toThrow(/Pass the expression itself/)
  })

  it('with a second copy of a program names only the data directory', async () => {
    await using nodes = await LocalNodes.start(['first'])
    const error: unknown = await createNode({ dataDir: join(nodes.directory, 'first') }).catch((error: unknown) => error)
    expect(inspect(error)).toMatch(/^StoreInUseError/)
    expect(inspect(error)).not.toContain('EADDRINUSE')
  })
})
