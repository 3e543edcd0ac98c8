import { randomUUID } from 'node:crypto'
import { serveHttp } from '../../src/addons/gateway/index.js'
import { randomText } from '../support/random-value.js'
import { calls, inBatches, nameOf, once, times } from './story.js'
import type { Stage, Step, Stories, Story } from './story.js'

const REQUESTS = 50
const HOUR = 3_600_000
const JOB = { schedule: '0 0 1 1 *', delivery: 'at-least-once' } as const

interface Reply { id: number, lease: number, token: number, items: Array<{ sequence: number }> }
/** Returns the body of a request. */
type Body = (n: number) => unknown

/** Starts a gateway with the first request, and returns ways to make steps of its routes. */
function gatewayOf ({ node, cluster, stack }: Stage) {
  const secret = randomUUID()
  let url: Promise<string> | undefined
  const open = async (route: string, body?: unknown, accept = 'application/json'): Promise<Response> => {
    const [method, path] = route.split(' ')
    url ??= serveHttp(node, { secret, admin: true, namespaces: [cluster.namespace] }).then(server => stack.use(server).url)
    const response = await fetch(await url + path, { method, headers: { authorization: `Bearer ${secret}`, accept }, body: JSON.stringify(body) })
    if (!response.ok) throw new Error(`${route} has failed with ${response.status}: ${await response.text()}`)
    return response
  }
  const send = async (route: string, body?: unknown): Promise<Reply> => await (await open(route, body)).json() as Reply
  const read = async (route: string, body?: unknown): Promise<void> => { await (await open(route, body)).body?.pipeTo(new WritableStream()) }
  return {
    send,
    read,
    /** Steps whose cost should not depend on the size. Each request has another name for `{name}`, and another number for `{n}`. */
    each: (...routes: Array<string | [string, Body]>): Record<string, Step> => Object.fromEntries(routes.map(given => {
      const [route, body] = typeof given === 'string' ? [given] : given
      return [route, calls(async n => { await read(route.replace('{name}', nameOf(n)).replace('{n}', String(n + 1)), body?.(n)) }, REQUESTS, 4)]
    })),
    /** A step of one request, which handles `units` things. */
    all: (units: number, route: string, body?: unknown) => ({ [route]: once(units, async () => { await read(route, body) }) }),
    /** A step that reads `units` changes or events of a stream. Each has the `field` once. */
    stream: (units: number, route: string, field: string) => ({
      [`${route}, as a stream`]: async () => {
        let [count, rest] = [0, '']
        for await (const chunk of (await open(route, undefined, 'text/event-stream')).body ?? []) {
          const parts = (rest + Buffer.from(chunk).toString()).split(`"${field}":`)
          count += parts.length - 1
          rest = parts[parts.length - 1]
          if (count >= units) break
        }
        return count
      }
    })
  }
}

const data: Story = stage => {
  const { cluster, size, value } = stage
  const { each, all, stream } = gatewayOf(stage)
  const text = (): string => randomText(value().length)
  return {
    fill: async () => {
      await times(size, async () => await cluster.eventLog('events').append(value()))
      await inBatches(size, n => ({ type: 'create' as const, key: nameOf(n), value: value() }), async batch => await cluster.config('app').batch(batch))
      return size
    },
    ...all(size, 'POST /v1/txn', { then: Array.from({ length: size }, (_, n) => ({ type: 'set', key: `key/${nameOf(n)}`, value: text() })) }),
    ...all(size, 'GET /v1/kv?prefix=key/&limit=10000'),
    ...stream(size, 'GET /v1/watch?prefix=key/&revision=1', 'key'),
    ...all(size, 'GET /v1/config/app'),
    ...all(size, 'GET /v1/events?limit=10000'),
    ...stream(size, 'GET /v1/events?after=0', 'index'),
    ...each(
      'GET /v1/kv/key/{name}', ['PUT /v1/kv/key/{name}', text], 'POST /v1/kv/counter?increment=1', 'DELETE /v1/kv/key/{name}',
      'GET /v1/kv?limit=10', 'GET /v1/config/app/{name}', 'DELETE /v1/config/app/{name}', ['PUT /v1/config/app/{name}', text],
      ['POST /v1/events', text], 'GET /v1/events?limit=10', ['PUT /v1/quota', n => ({ keys: 100 * size + n })], 'GET /v1/quota',
      'DELETE /v1/quota'
    ),
    ...all(size, 'POST /v1/compact')
  }
}

const items: Story = stage => {
  const { size, value } = stage
  const { each, all, send, read } = gatewayOf(stage)
  const queue = '/v1/queues/queue'
  const taken: Array<{ token: number, item: number }> = []
  const one = (n: number): object => ({ token: taken[n].token, items: [taken[n].item] })
  return {
    ...all(size, `POST ${queue}/batch`, { items: Array.from({ length: size }, (_, n) => ({ value: randomText(value().length), id: nameOf(n) })) }),
    ...each([`POST ${queue}/keep`, () => ({ count: size })], [`POST ${queue}?delay=1h&id=late{n}`, () => 'late']),
    [`POST ${queue}/take`]: calls(async () => {
      const { token, items: [{ sequence }] } = await send(`POST ${queue}/take`, { visibility: HOUR })
      taken[sequence - 1] = { token, item: sequence }
    }, 4 * REQUESTS, 4),
    ...each(
      `GET ${queue}?limit=10`, `GET ${queue}/item?id={name}`, [`POST ${queue}/progress`, n => ({ ...taken[n], progress: n })],
      [`POST ${queue}/fail`, n => ({ ...taken[n], error: 'failed', final: true })], `POST ${queue}/dead/{n}/retry`,
      [`POST ${queue}/ack`, n => one(REQUESTS + n)], [`POST ${queue}/release`, n => one(2 * REQUESTS + n)],
      [`POST ${queue}/promote`, n => ({ item: `late${n + 1}` })], [`POST ${queue}/remove`, n => ({ item: `late${n + 1}` })],
      [`POST ${queue}/promote-all`, () => ({})], [`POST ${queue}/redrive`, () => ({})], `POST ${queue}/pause`, `POST ${queue}/resume`,
      [`POST ${queue}/limits`, n => ({ concurrency: size + n })]
    ),
    [`DELETE ${queue}/done/{n}`]: calls(async n => { await read(`DELETE ${queue}/done/${taken[REQUESTS + n].item}`) }, REQUESTS, 4),
    [`fail, and DELETE ${queue}/dead/{n}`]: calls(async n => {
      await read(`POST ${queue}/fail`, { ...taken[3 * REQUESTS + n], error: 'failed', final: true })
      await read(`DELETE ${queue}/dead/${taken[3 * REQUESTS + n].item}`)
    }, REQUESTS, 4),
    ...all(size, `POST ${queue}/purge`, {}),
    ...all(size, `DELETE ${queue}`)
  }
}

const names: Story = stage => {
  const { cluster, size, value } = stage
  const { each, all, send, read } = gatewayOf(stage)
  const [leases, tokens]: number[][] = [[], []]
  /** A list has at most 200 names. */
  const page = (route: string): Record<string, Step> => ({ [route]: calls(async () => { await read(route) }, 3, 1) })
  return {
    fill: calls(async n => await Promise.all([
      cluster.queue(nameOf(n)).push(value()), cluster.lock(`held/${n}`, { ttl: HOUR }), cluster.cron.add({ name: nameOf(n), ...JOB }),
      cluster.config(nameOf(n)).create('key', value()), cluster.eventLog(nameOf(n)).append(value())
    ]), size, 8),
    ...Object.assign({}, ...['queues', 'locks', 'config', 'logs', 'status', 'mesh', 'members'].map(list => page(`GET /v1/${list}`))),
    ...page('GET /metrics'),
    ...all(size, 'GET /v1/cron'),
    ...each(
      'GET /health', 'GET /ready', ['POST /v1/locks/{name}', () => ({ ttl: HOUR })], 'GET /v1/locks/{name}', ['PUT /v1/cron/{name}', () => JOB],
      'POST /v1/cron/{name}/trigger', 'GET /v1/cron/{name}', 'POST /v1/cron/{name}/pause', 'POST /v1/cron/{name}/resume',
      'POST /v1/cron/{name}/rewind', 'DELETE /v1/cron/{name}'
    ),
    'POST /v1/leases': calls(async () => leases.push((await send('POST /v1/leases', { ttl: HOUR })).id), REQUESTS, 4),
    'PUT /v1/leases/{id}': calls(async n => { await read(`PUT /v1/leases/${leases[n]}`) }, REQUESTS, 4),
    'DELETE /v1/leases/{id}': calls(async n => { await read(`DELETE /v1/leases/${leases[n]}`) }, REQUESTS, 4),
    'POST /v1/tokens': calls(async n => tokens.push((await send('POST /v1/tokens', { label: `token-${n}` })).id), size / 10, 1),
    ...all(size / 10, 'GET /v1/tokens'),
    'DELETE /v1/tokens/{id}': calls(async n => { await read(`DELETE /v1/tokens/${tokens[n]}`) }, size / 10, 1)
  }
}

export const ROUTES: Stories = {
  'routes of keys, configurations and events': [data, 1_000],
  'routes of a long queue': [items, 1_000],
  'routes beside many names': [names, 100]
}
