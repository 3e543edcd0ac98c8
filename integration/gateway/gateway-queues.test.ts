import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { u64 } from '../../src/base/codec.js'
import { BODY_SHAPE } from '../../src/addons/gateway/body.js'
import { serveHttp } from '../../src/addons/gateway/index.js'
import { queueKeys } from '../../src/kv/rules/queue-rows.js'
import { HttpCaller } from '../support/http-caller.js'
import { LocalNodes } from '../support/local-nodes.js'
import type { Cluster } from '../../src/index.js'
import type { HttpServer } from '../../src/addons/gateway/index.js'

const SECRET = 'the secret of the gateway in this test'

let nodes: LocalNodes
let cluster: Cluster
let server: HttpServer
const http = new HttpCaller(() => [server.url], SECRET)

beforeAll(async () => {
  nodes = await LocalNodes.start(['a'])
  cluster = await nodes.all[0].join('/raft/queues', { preset: 'local', bootstrap: { mode: 'force' } })
  await cluster.waitForLeader({ signal: AbortSignal.timeout(60_000) })
  server = await serveHttp(nodes.all[0], { secret: SECRET })
})
afterAll(async () => {
  await server.close()
  await nodes[Symbol.asyncDispose]()
})

interface Taken { token: number, items: Array<{ sequence: number, value: string }> }

const post = async (path: string, body?: string | object): Promise<unknown> => await http.json(`/v1/${path}`, { method: 'POST', body })
const statusOf = async (path: string, body?: string | object): Promise<number> => await http.status(`/v1/${path}`, { method: 'POST', body })
const take = async (queue: string, options: object = {}): Promise<Taken> => await post(`queues/${queue}/take`, options) as Taken

describe('a queue over HTTP', () => {
  it('takes items for later and with a priority', async () => {
    await post('queues/order', 'plain')
    await post('queues/order?priority=3', 'urgent')
    await post('queues/order?delay=1h', 'later')
    await post('queues/order/batch', { items: [{ value: 'tomorrow', at: new Date(Date.now() + 86_400_000) }, { valueBase64: 'Zmlyc3Q=', priority: 4 }] })
    expect((await take('order', { limit: 10 })).items.map(({ value }) => value)).toEqual(['first', 'urgent', 'plain'])
    expect(await http.json('/v1/queues/order?state=delayed')).toMatchObject({
      ready: 0, delayed: 2, taken: 3, items: [{ value: 'later', state: 'delayed', dueIn: expect.any(Number) }, { value: 'tomorrow' }]
    })
  })

  it('lists finished items newest first, with their times and errors', async () => {
    await statusOf('queues/ended/keep', { count: 5 })
    await post('queues/ended/batch', { items: [{ value: 'retried' }, { value: 'plain' }] })
    const { token, items: [retried, plain] } = await take('ended', { limit: 2 })
    await statusOf('queues/ended/fail', { token, item: retried.sequence, error: 'no', stack: 'File "work.py", line 3' })
    await post('queues/ended/ack', { token, items: [plain.sequence] })
    await post('queues/ended/ack', { token: (await take('ended')).token, items: [retried.sequence] })
    const [list, time] = ['/v1/queues/ended?state=done&newest=true&limit=1', expect.stringMatching(/^\d{4}-.*Z$/)]
    expect(await http.json(list)).toMatchObject({
      more: true,
      items: [{ value: 'retried', place: 1, pushedAt: time, readyAt: time, startedAt: time, errors: [{ message: 'no', stack: 'File "work.py", line 3' }] }]
    })
    expect(await http.json(`${list}&before=1`)).toMatchObject({ more: false, items: [{ value: 'plain' }] })
    expect(await http.status('/v1/queues/ended?newest=true')).toBe(400)
  })

  it('takes items with a key and a pending id', async () => {
    await post('queues/keyed?key=k', 'first')
    await post('queues/keyed/batch', { items: [{ value: 'second', key: 'k', pendingId: 'p' }] })
    await post('txn', { then: [{ type: 'push', queue: 'keyed', value: 'third', key: 'k' }] })
    expect(await post('queues/keyed?pendingId=p', 'again')).toEqual({ sequence: 2, fresh: false })
    expect(await http.json('/v1/queues/keyed?state=delayed')).toMatchObject({
      ready: 1, delayed: 2, blocked: 2, items: [{ key: 'k', pendingId: 'p', behind: 1 }, { key: 'k', behind: 2 }]
    })
  })

  it('keeps results, and shows the progress and the end of an item', async () => {
    expect([await statusOf('queues/kept/keep', {}), await statusOf('queues/kept/keep', { count: 5, age: '1h' })]).toEqual([400, 204])
    await post('queues/kept/batch', { items: [{ value: 'a', id: 'first' }, { value: 'b' }] })
    const { token } = await take('kept', { limit: 2 })
    expect(await statusOf('queues/kept/progress', { token, item: 1, progress: { percent: 5 } })).toBe(204)
    expect(await http.json('/v1/queues/kept/item?id=first')).toMatchObject({ state: 'taken', progress: { percent: 5 } })
    const ended = http.json('/v1/queues/kept/item?sequence=1&wait=30s')
    await post('queues/kept/ack', { token, items: [1], result: 'fine' })
    expect(await ended).toMatchObject({ state: 'done', result: 'fine', finishedAt: expect.any(String) })
    await post('txn', { then: [{ type: 'ack', item: { queue: 'kept', token, sequence: 2 }, resultBase64: '/w==' }] })
    expect(await http.json('/v1/queues/kept?state=done')).toMatchObject({
      done: 2, keep: { count: 5, age: 3_600_000 }, items: [{ result: 'fine' }, { resultBase64: '/w==' }]
    })
    expect(await post('queues/kept/purge', { states: ['done'] })).toEqual({ deleted: 2 })
    expect([await http.status('/v1/queues/kept/item?sequence=1'), await http.status('/v1/queues/kept/item')]).toEqual([404, 400])
    expect(await http.status('/v1/queues/kept/keep', { method: 'DELETE' })).toBe(204)
  })

  it('refuses wrong options, and then stores nothing', async () => {
    for (const query of ['priority=256', 'delay=soon', 'at=2030-01-01', 'delay=1s&at=2030-01-01T00:00:00Z']) {
      expect(await statusOf(`queues/wrong?${query}`, 'v'), query).toBe(400)
    }
    for (const item of [{}, { value: 'v', priority: -1 }, { value: 'v', later: true }]) {
      expect(await statusOf('queues/wrong/batch', { items: [{ value: 'v' }, item] })).toBe(400)
    }
    expect(await statusOf('queues/wrong/limits', { concurency: 1 })).toBe(400)
    expect(await http.status('/v1/queues/wrong?dead=true&state=ready')).toBe(400)
    expect(await http.json('/v1/queues/wrong')).toMatchObject({ ready: 0, delayed: 0 })
  })

  it('takes a batch with more JSON values than other requests may have', async () => {
    const items = Array.from({ length: BODY_SHAPE.values / 2 }, (_, i) => ({ value: 'v', id: `${i}`, priority: 1, delay: '1h' }))
    expect(await post('queues/large/batch', { items })).toHaveProperty('items.length', items.length)
    expect(await post('queues/large/purge')).toEqual({ deleted: items.length })
  })

  it('keeps errors, and retries an item after its delay or by hand', async () => {
    await post('queues/errors', 'v')
    const first = { token: (await take('errors')).token, item: 1 }
    expect(await statusOf('queues/errors/fail', { ...first, error: 'busy', delay: 20, worker: 'w' })).toBe(204)
    expect(await statusOf('queues/errors/fail', { ...first, error: 'again' })).toBe(409)
    const second = await take('errors', { wait: '50s' })
    expect(second.items).toMatchObject([{ attempts: 2, errors: [{ attempt: 1, message: 'busy', worker: 'w', time: expect.stringMatching(/Z$/) }] }])
    await statusOf('queues/errors/fail', { token: second.token, item: 1, error: 'broken', final: true })
    expect(await http.json('/v1/queues/errors?dead=true')).toMatchObject({ dead: 1, items: [{ errors: [{ message: 'busy' }, { message: 'broken' }] }] })
    expect(await statusOf('queues/errors/dead/1/retry')).toBe(204)
    expect(await http.json('/v1/queues/errors')).toMatchObject({ ready: 1, dead: 0 })
  })

  it('obeys a pause and its limits, and can be emptied', async () => {
    await post('queues/held/batch', { items: ['a', 'b', 'c', 'd'].map(id => ({ id, value: id })) })
    await statusOf('queues/held/pause')
    expect((await take('held')).items).toEqual([])
    await statusOf('queues/held/resume')
    expect(await post('queues/held/limits', { concurrency: 1, rate: 5, period: '1m' })).toEqual({ concurrency: 1, rate: 5, period: 60_000 })
    expect((await take('held', { limit: 4 })).items).toHaveLength(1)
    expect([await statusOf('queues/held/remove', { item: 'b' }), await statusOf('queues/held/remove', { item: 'b' })]).toEqual([204, 404])
    expect(await post('queues/held/purge')).toEqual({ deleted: 2 })
    expect(await post('queues/held/purge', { states: ['taken'] })).toEqual({ deleted: 1 })
  })

  it('removes the limits that are null', async () => {
    await post('queues/freed/limits', { concurrency: 1, rate: 5, period: '1m' })
    expect(await post('queues/freed/limits', { concurrency: null, period: null })).toEqual({ concurrency: 0, rate: 5, period: 1_000 })
  })

  it('finds and removes an item by its pending id, and hands out the key', async () => {
    await post('queues/tied/batch', { items: [{ value: 'a', pendingId: 'p' }, { value: 'b', key: 'k' }] })
    expect(await http.json('/v1/queues/tied/item?pendingId=p')).toMatchObject({ sequence: 1 })
    const name = { item: { pendingId: 'p' } }
    expect([await statusOf('queues/tied/remove', name), await statusOf('queues/tied/remove', name)]).toEqual([204, 404])
    expect((await take('tied')).items).toMatchObject([{ sequence: 2, key: 'k' }])
  })

  it('shows the holder and the age of taken items', async () => {
    await post('queues/holders/batch', { items: [{ value: 'a' }, { value: 'b' }] })
    await take('holders', { worker: 'mailer' })
    await take('holders')
    expect(await http.json('/v1/queues/holders?state=taken')).toMatchObject({
      items: ['mailer', nodes.all[0].peerId.toString()].map(holder => ({ holder, age: expect.any(Number) }))
    })
  })

  it('changes in one step with keys', async () => {
    const pushed = await post('txn', { then: [{ type: 'set', key: 'order', value: 'v' }, { type: 'push', queue: 'mail', value: 'v', id: 'm' }] })
    expect(pushed).toMatchObject({ results: [{ type: 'set' }, { type: 'push', sequence: 1, fresh: true }] })
    const ack = { type: 'ack', item: { queue: 'mail', token: (await take('mail')).token, sequence: 1 } }
    expect(await statusOf('txn', { then: [{ type: 'set', key: 'sent', value: 'once' }, ack] })).toBe(200)
    expect(await statusOf('txn', { then: [{ type: 'set', key: 'sent', value: 'twice' }, ack] })).toBe(409)
    expect(await cluster.getText('sent')).toBe('once')
  })

  it('changes an item by a sequence from before a merge only if that is listed', async () => {
    await cluster.queue('merged').configure({ keep: { count: 1 } })
    await post('queues/merged', 'done')
    for (const item of await cluster.queue('merged').pop()) await item.ack()
    await post('queues/merged?delay=1h', 'later')
    await cluster.set(queueKeys('merged').ambiguous, u64(3))
    for (const path of ['queues/merged/promote', 'queues/merged/remove']) {
      expect([await statusOf(path, { item: 2 }), await statusOf(path, { item: 2, listed: true })]).toEqual([404, 204])
    }
    const erase = async (query: string): Promise<number> => await http.status(`/v1/queues/merged/done/1${query}`, { method: 'DELETE' })
    expect([await erase(''), await erase('?listed=true')]).toEqual([404, 204])
  })

  // Last, because new queues no longer begin at 1 afterwards.
  it('is deleted with its blocked items, and its sequences go on', async () => {
    await post('queues/deleted/batch', { items: ['a', 'b', 'c'].map(value => ({ value, key: 'k' })) })
    expect(await http.json('/v1/queues/deleted', { method: 'DELETE' })).toEqual({ deleted: 3 })
    expect(await post('queues/deleted', 'd')).toEqual({ sequence: 4, fresh: true })
  })
})
