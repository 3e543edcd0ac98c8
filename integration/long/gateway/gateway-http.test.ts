import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { z } from 'zod'
import { serveHttp } from '../../../src/addons/gateway/index.js'
import { HttpCaller } from '../../support/http-caller.js'
import { cluster, http, node, SECRET, useOneGateway } from '../../support/one-gateway.js'

const NS = '/raft/http'
const asEvents = { accept: 'text/event-stream' }

useOneGateway(NS)

describe.each(['/v1/kv/', '/v1/config/shop/'])('conditions on %s', base => {
  let count = 0
  /** Creates a key, and returns its path and its ETag. */
  async function created (): Promise<[string, string]> {
    const path = `${base}key-${++count}`
    return [path, (await http.call(path, { method: 'PUT', body: 'first' })).headers.get('etag') ?? '']
  }
  const headersOf = (name: string, form: string, etag: string): Record<string, string> => ({ [name]: form.replace('TAG', etag) })

  it.each([
    ['if-none-match', 'TAG', 304], ['if-none-match', 'W/TAG', 304], ['if-none-match', '"a,b", ,W/"9999",TAG', 304], ['if-none-match', '*', 304],
    ['if-none-match', '"9999"', 200], ['if-none-match', 'no tag', 200],
    ['if-match', '"9999", TAG', 200], ['if-match', '*', 200], ['if-match', 'W/TAG', 412], ['if-match', '"9999"', 412]
  ])('a read with %s: %s gets %d', async (name, form, status) => {
    const [path, etag] = await created()
    const response = await http.call(path, { headers: headersOf(name, form, etag) })
    expect([response.status, response.headers.get('etag'), response.headers.get('cache-control')]).toEqual([status, etag, 'no-store'])
  })

  it.each([
    ['if-match', 'TAG', 200], ['if-match', 'TAG, "9999"', 200], ['if-match', '"other", "9999",TAG', 200], ['if-match', '*', 200],
    ['if-match', 'W/TAG', 412], ['if-match', '"9998", "9999"', 412], ['if-match', '"other"', 412], ['if-match', '42', 400], ['if-match', '', 400],
    ['if-none-match', '*', 412], ['if-none-match', '"9999", W/TAG', 412], ['if-none-match', '"9999"', 200], ['if-none-match', '"1" "2"', 400]
  ])('a write with %s: %s gets %d', async (name, form, status) => {
    for (const method of ['PUT', 'DELETE']) {
      const [path, etag] = await created()
      const response = await http.call(path, { method, body: method === 'PUT' ? 'second' : undefined, headers: headersOf(name, form, etag) })
      expect(response.status).toBe(status)
      expect((await http.call(path)).headers.get('etag') === etag).toBe(status !== 200)
      expect(status === 412 ? response.headers.get('etag') : etag).toBe(etag)
    }
  })

  it('a key that does not exist matches no ETag', async () => {
    const path = `${base}absent`
    for (const tag of ['*', '"1"']) expect(await http.status(path, { method: 'PUT', body: 'x', headers: { 'if-match': tag } })).toBe(412)
    expect(await http.status(path, { headers: { 'if-none-match': '*' } })).toBe(404)
    expect(await http.status(path, { method: 'PUT', body: 'x', headers: { 'if-none-match': '"0", "1"' } })).toBe(200)
  })

  it('one of several writers with the same ETag wins', async () => {
    const [path, etag] = await created()
    const headers = { 'if-match': `${etag}, "999999"` }
    const statuses = await Promise.all([1, 2, 3, 4].map(async n => await http.status(path, { method: 'PUT', body: String(n), headers })))
    expect(statuses.sort((a, b) => a - b)).toEqual([200, 412, 412, 412])
  })
})

describe('responses', () => {
  it('say that they depend on Accept, and are not for caches', async () => {
    const { revision } = await cluster.set('varies', 'x')
    for (const [path, headers] of [
      ['/v1/kv/varies', {}], ['/v1/kv/varies', { accept: 'application/json' }], ['/v1/kv/varies', { 'if-none-match': `"${revision}"` }], ['/v1/events', {}]
    ] as const) {
      const response = await http.call(path, { headers })
      expect([response.headers.get('vary'), response.headers.get('cache-control')]).toEqual(['Accept', 'no-store'])
    }
    expect((await http.call('/v1/kv/none')).headers.get('cache-control')).toBe('no-store')
    expect(await (await http.call('/v1/kv/varies', { headers: { accept: 'application/json;q=0, */*' } })).text()).toBe('x')
  })

  it('have only the fields that the description of the API lists', async () => {
    type Paths = Record<string, Record<string, { responses: Record<number, { content: Record<string, { schema: object }> }> }>>
    const { paths } = await http.json('/openapi.json') as { paths: Paths }
    const job = { schedule: { every: '1h' }, delivery: 'at-least-once', retries: { max: 2 }, timeout: '1m', data: 'x' }
    await cluster.config('described').create('described', 'x', { metadata: { author: 'a program' } })
    for (const [method, path, body, query = ''] of [
      ['put', '/v1/cron/{name}', job], ['get', '/v1/cron/{name}'], ['get', '/v1/cron'],
      ['post', '/v1/cron/{name}/trigger'], ['post', '/v1/cron/{name}/pause'],
      ['get', '/v1/config'], ['get', '/v1/logs'],
      ['get', '/v1/config/{project}'], ['get', '/v1/config/{project}/{key}'], ['get', '/v1/config/{project}/{key}', undefined, '?version=1'],
      ['post', '/v1/queues/{name}', 'x'], ['get', '/v1/queues/{name}'], ['post', '/v1/queues/{name}/take'], ['get', '/v1/queues'],
      ['post', '/v1/locks/{name}'], ['get', '/v1/locks'], ['post', '/v1/leases'], ['get', '/v1/members'], ['get', '/v1/status']
    ] as const) {
      const found = await http.json(`${path.replace(/\{\w+\}/g, 'described')}${query}`, { method: method.toUpperCase(), body })
      const { schema } = paths[path][method].responses[path.endsWith('trigger') ? 202 : 200].content['application/json']
      expect(z.fromJSONSchema(schema as never).safeParse(found).error?.issues, `${method} ${path}`).toBeUndefined()
    }
  })

  it('name the methods of a path that has others', async () => {
    const response = await http.call('/v1/txn')
    expect([response.status, response.headers.get('allow')]).toEqual([405, 'POST'])
    expect(await http.status('/v1/nothing')).toBe(404)
  })

  it('refuse a transaction without a body, and text that would become another key', async () => {
    expect(await http.status('/v1/txn', { method: 'POST' })).toBe(400)
    expect(await http.status('/v1/txn', { method: 'POST', body: '{"then":[{"type":"set","key":"\\ud800","value":""}]}' })).toBe(400)
    expect(await http.status('/v1/kv?prefix=%FF')).toBe(400)
    expect(await http.status('/v1/kv/not*base64?pathEncoding=base64url')).toBe(400)
  })

  it('name only the first wrong operation of a transaction', async () => {
    const response = await http.call('/v1/txn', { method: 'POST', body: { then: [{ type: 'get', key: 'a' }, {}, {}] } })
    expect(await response.json()).toMatchObject({ error: { message: expect.stringMatching(/^then\.1\.type: [^;]*$/) } })
  })

  it('to HEAD keep no stream open', async () => {
    await using one = await serveHttp(node, { secret: SECRET, limits: { streams: 1 } })
    const caller = new HttpCaller(() => [one.url], SECRET)
    for (const path of ['/v1/watch', '/v1/mesh', '/v1/watch']) expect(await caller.status(path, { method: 'HEAD' })).toBe(200)
  })

  it('are not served with an empty certificate', async () => {
    await expect(serveHttp(node, { tls: { cert: '', key: '' } })).rejects.toThrow(/option tls is empty/)
  })
})

describe('every key and name of the library', () => {
  const awkward = fc.constantFrom('.', '..', '/', '%', '%2F', '%2e', '\\', '?', '#', '+', ' ', '\n', '\r', '\t', '\u2028', '\ufeff', '\u007f', 'ä', '😀', 'take', 'a')
  const text = fc.oneof(awkward, fc.array(fc.oneof(awkward, fc.string({ unit: 'binary', minLength: 1, maxLength: 2 })), { minLength: 1, maxLength: 6 }).map(parts => parts.join('')))
  const name = text.filter(name => !name.includes('\0'))
  const key = fc.oneof(text.map(text => Buffer.from(text)), fc.uint8Array({ minLength: 1 })).filter(key => key[0] !== 0)

  /** Returns the path for each encoding that can carry these names. */
  function pathsOf (template: string, ...names: Array<string | Uint8Array>): string[] {
    const fill = (encode: (bytes: Buffer) => string): string => {
      const left = [...names]
      return template.replaceAll('{}', () => encode(Buffer.from(left.shift() as Uint8Array)))
    }
    const base64 = `${fill(bytes => bytes.toString('base64url'))}?pathEncoding=base64url`
    if (names.some(name => /^\.\.?$/.test(Buffer.from(name as Uint8Array).toString()))) return [base64]
    return [base64, fill(bytes => bytes.toString('hex').replace(/../g, '%$&'))]
  }

  it('can be read, written and deleted as a key', async () => {
    const examples: Array<[Uint8Array]> = [[Buffer.from('..')], [Buffer.from('a\nb')], [Buffer.alloc(cluster.limits.key, 0xff)]]
    await fc.assert(fc.property(key, async key => {
      for (const path of pathsOf('/v1/kv/{}', key)) {
        await cluster.set(key, 'from the library')
        expect(await (await http.call(path)).text()).toBe('from the library')
        await http.json(path, { method: 'PUT', body: 'from HTTP' })
        expect(await cluster.getText(key)).toBe('from HTTP')
        expect(await http.json(path, { method: 'DELETE' })).toMatchObject({ deleted: 1 })
      }
    }), { numRuns: 60, examples })
  })

  it('can be used for a queue, a lock, a cron job, configuration and an event log', async () => {
    const examples: Array<[string, string]> = [['.', '..'], ['a\nb/', '\0/\n'], ['ä'.repeat(127), 'ä'.repeat(512)]]
    let run = 0
    await fc.assert(fc.property(name, text, async (name, key) => {
      const value = `value ${++run}`
      for (const [i, path] of pathsOf('/v1/queues/{}', name).entries()) {
        await http.json(path, { method: 'POST', body: value })
        expect(await cluster.queue(name).counts()).toMatchObject({ ready: 1 })
        expect(await http.json('/v1/queues')).toMatchObject({ queues: expect.arrayContaining([expect.objectContaining({ name, ready: 1 })]) })
        expect(await http.json(pathsOf('/v1/queues/{}/take', name)[i], { method: 'POST', body: { visibility: '1h' } })).toMatchObject({ items: [{ value }] })
      }
      for (const path of pathsOf('/v1/locks/{}', name)) {
        const { lease } = await http.json(path, { method: 'POST' })
        expect(await cluster.tryLock(name)).toBeUndefined()
        expect(await http.json(path)).toMatchObject({ name, holder: { lease } })
        await cluster.leases.revoke(lease as number)
      }
      for (const path of pathsOf('/v1/cron/{}', name)) {
        await http.json(path, { method: 'PUT', body: { schedule: '0 0 1 1 *', delivery: 'at-most-once' } })
        expect([await cluster.cron.get(name), await http.json(path)]).toMatchObject([{ name }, { name }])
        expect(await http.status(path, { method: 'DELETE' })).toBe(204)
      }
      for (const path of pathsOf('/v1/config/{}/{}', name, key)) {
        await http.json(path, { method: 'PUT', body: value })
        expect(await http.json(path)).toMatchObject({ key, value })
        await cluster.config(name).delete(key)
      }
      const { index } = await http.json(`/v1/events?log=${encodeURIComponent(name)}`, { method: 'POST', body: value })
      expect(await cluster.eventLog(name).lastIndex()).toBe(index)
    }), { numRuns: 20, examples })
  })
})

describe('event streams', () => {
  it('that a token may not read get 403, and many that it may read open at once', async () => {
    const roles = [{ role: 'read', prefix: 'bills/' }, { role: 'read', log: 'bills' }]
    const token = (await http.json('/v1/tokens', { method: 'POST', body: { label: 'bills', roles } }))['token'] as string
    for (const path of ['/v1/watch', '/v1/watch?prefix=b', '/v1/watch?key=other&revision=1', '/v1/events?log=other', '/v1/events?log=other&after=0']) {
      expect([path, await http.status(path, { token, headers: asEvents })]).toEqual([path, 403])
    }
    const paths = ['/v1/watch?prefix=bills/', '/v1/watch?key=bills/1', '/v1/events?log=bills']
    await Promise.all(Array.from({ length: 90 }, async (_, i) => {
      const events = await http.events(paths[i % 3], { token, headers: asEvents })
      expect(await events.next()).toMatchObject({ event: 'ready' })
      await events.close()
    }))
  })

  it('of a node that is still starting are to be tried again, like other requests', async () => {
    await using early = await serveHttp(node, { secret: SECRET, namespaces: ['/raft/later'] })
    const caller = new HttpCaller(() => [early.url], SECRET)
    for (const path of ['/v1/kv/a', '/v1/kv/a?ns=/raft/later', '/v1/watch']) expect(await caller.status(path)).toBe(503)
    expect(await caller.status('/v1/kv/a?ns=/raft/never')).toBe(404)
    // The node cannot know yet whether a token is valid.
    const { token } = await http.json('/v1/tokens', { method: 'POST', body: { label: 'early' } })
    expect(await caller.status('/v1/kv/a', { token: token as string })).toBe(503)
    const events = await caller.events('/v1/watch?ns=/raft/later', { headers: asEvents })
    expect([await events.next(), await events.next()]).toMatchObject([{ event: 'unavailable', data: { name: 'UnavailableError' } }, undefined])
  })

  it('of a quiet prefix advance their id, also for a client that is behind the others', async () => {
    const { revision: old } = await cluster.set('noise', '0')
    await cluster.set('noise', '1')
    const streams = [await http.call('/v1/watch?prefix=quiet/')]
    streams.push(await http.call('/v1/watch?prefix=quiet/', { headers: { 'last-event-id': String(old) } }))
    const texts = streams.map(({ body }) => {
      const seen = { text: '' }
      const reader = (body as ReadableStream<Uint8Array>).getReader()
      const reading = (async () => {
        for (let part = await reader.read(); !part.done; part = await reader.read()) seen.text += Buffer.from(part.value).toString()
      })()
      return { seen, close: async () => { await Promise.all([reader.cancel(), reading]) } }
    })
    await expect.poll(() => node.raft.stats().used.watches, { timeout: 30_000 }).toBeGreaterThanOrEqual(2)
    const { revision } = await cluster.set('noise', '2')
    await cluster.compact(revision)
    for (const { seen, close } of texts) {
      await expect.poll(() => Number([...seen.text.matchAll(/^id: (\d+)$/gm)].at(-1)?.[1]), { timeout: 30_000 }).toBeGreaterThanOrEqual(revision)
      expect(seen.text.match(/^event: .*$/gm)).toEqual(['event: ready'])
      await close()
    }
  })
})
