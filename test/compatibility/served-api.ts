import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout } from 'node:timers/promises'
import { importEntry } from './old-version.js'
import type { Raftmesh } from './old-version.js'
import type * as gateway from '../../src/addons/gateway/index.js'

/** Routes that the gateway adds beside its endpoints. Nothing lists them, so they are tried. */
const OTHER_ROUTES = ['GET /', 'GET /health', 'GET /ready', 'GET /safe-to-stop', 'GET /openapi.json', 'POST /v1/session', 'DELETE /v1/session']

const SECRET = 'the-secret-of-a-gateway-that-only-this-program-asks'

/** Labels whose values are no part of the API. */
const OPEN_LABELS = new Set(['namespace', 'le', 'queue', 'cron_job', 'lock'])

interface ServedApi {
  readonly openapi: object
  /** Routes that the OpenAPI document does not have. */
  readonly routes: string[]
  /** The type of each metric, and its series with their labels. */
  readonly metrics: string[]
}

/** A lock has a series of its own only after a minute. */
async function twoMinutesLater<T> (run: () => Promise<T>): Promise<T> {
  const { now } = Date
  Date.now = () => now() + 120_000
  return await run().finally(() => { Date.now = now })
}

/** Runs a node of a built checkout, and returns what its gateway offers. */
export async function readServedApi (checkout: string): Promise<ServedApi> {
  const { createNode } = await importEntry<Raftmesh>(checkout, 'raftmesh')
  const { serveHttp } = await importEntry<typeof gateway>(checkout, 'raftmesh/gateway')
  const dataDir = await mkdtemp(join(tmpdir(), 'raftmesh-api-'))
  try {
    await using node = await createNode({ dataDir, listen: ['/ip4/127.0.0.1/tcp/0'] })
    const cluster = await node.join('/raft/api', { bootstrap: { mode: 'force' } })
    // Some metrics exist only with a quota.
    await cluster.setQuota({ bytes: '1MiB', keys: 100 })
    await cluster.set('key', 'value')
    // Others exist only with a lock, with a queue, and with a cron job that has run.
    await cluster.lock('lock')
    await cluster.queue('queue').push('item')
    await cluster.cron.add({ name: 'job', schedule: { at: Date.now() - 1_000 }, missed: 'once', delivery: 'at-least-once' })
    await cluster.cron.run('job', () => {})
    await using server = await serveHttp(node, { secret: SECRET })
    const request = async (route: string): Promise<{ status: number, text: string }> => {
      const [method, path = ''] = route.split(' ')
      const response = await fetch(server.url + path, { method, headers: { Authorization: `Bearer ${SECRET}` } })
      return { status: response.status, text: await response.text() }
    }
    const deadline = Date.now() + 10_000
    while (Date.now() < deadline && !(await request('GET /metrics')).text.includes('raft_cron_last_run_seconds{')) await setTimeout(20)
    const routes: string[] = []
    for (const route of OTHER_ROUTES) if ((await request(route)).status !== 404) routes.push(route)
    return {
      openapi: JSON.parse((await request('GET /openapi.json')).text) as object,
      routes: routes.sort(),
      metrics: parseMetrics((await twoMinutesLater(async () => await request('GET /metrics'))).text)
    }
  } finally {
    await rm(dataDir, { recursive: true })
  }
}

/** Returns the types and series in Prometheus' text format. The values of labels are kept where they name what is measured. */
function parseMetrics (text: string): string[] {
  const types = [...text.matchAll(/^# TYPE (\w+) (\w+)$/mg)].map(([, name, type]) => `${name} (${type})`)
  const series = [...text.matchAll(/^(\w+)\{(.*)\} \S+$/mg)].flatMap(([, name, labels = '']) => {
    return [...labels.matchAll(/(\w+)="([^"]*)"/g)].map(([pair, label]) => `${name}{${OPEN_LABELS.has(label) ? label : pair}}`)
  })
  return [...new Set([...types, ...series])].sort()
}
