/** Measures the latency of the calls of three applications that each make a few calls a second. It is a load of the part `hosted`. */
import { randomInt } from 'node:crypto'
import { setTimeout as pause } from 'node:timers/promises'
import { presets } from '../../src/index.js'
import { percentile } from '../../test/support/table.js'
import { REQUEST_TIMEOUT_MS, sumErrors } from '../support/measure.js'
import { startEtcd } from '../systems/etcd-system.js'
import { etcdUrls, startHostedGroup } from '../systems/hosted-group.js'
import { packageVersion } from '../systems/peers.js'
import { startRedis, startRedisIfInstalled } from '../systems/redis-server.js'
import type { BenchOptions } from '../support/options.js'
import type { Secrets } from '../support/secrets.js'
import type { App, HostedGroup } from '../systems/hosted-group.js'
import type { PeerProgram } from '../systems/peers.js'
import type { RedisServer } from '../systems/redis-server.js'

export const CALLS = ['write', 'read', 'lock', 'job'] as const
export type Call = typeof CALLS[number]

/** The calls of one kind on one system. `samples` counts those that succeeded, and the percentiles are their latencies in ms. */
export interface OrdinaryRow {
  readonly system: string
  readonly call: Call
  readonly samples: number
  readonly p50: number
  readonly p95: number
  readonly p99: number
  readonly errors: Record<string, number>
}
export interface OrdinaryResult { readonly warmupSeconds: number, readonly seconds: number, readonly versions: string[], readonly rows: OrdinaryRow[] }

/** One kind of call on one system. */
interface Series { readonly system: string, readonly call: Call, readonly apps: readonly App[] }
/** A latency in ms, or the error of a call that failed. */
type Outcome = number | string

/** Each series has one call in a cycle. So raftmesh gets ten calls a second, and so do etcd and one Redis together. */
const CYCLE_MS = 400
/** Largest delay of a call, as a share of its turn. It keeps the calls out of step with the heartbeats. */
const JITTER = 0.25
/** Length of the warm-up, as a share of the measurement. */
const WARMUP_SHARE = 1 / 6
const KEYS = Array.from({ length: 20 }, (_, i) => `key/${i}`)

let nextId = 0

export async function compareOrdinary (
  etcdServer: PeerProgram | undefined, secrets: Secrets | undefined, options: BenchOptions, say: (text: string) => void
): Promise<OrdinaryResult> {
  const onRedis = async (server: RedisServer | undefined): Promise<HostedGroup | undefined> =>
    server === undefined ? undefined : await startHostedGroup('bullmq', [`redis://127.0.0.1:${server.port}`], undefined)
  await using etcd = etcdServer === undefined ? undefined : await startEtcd(etcdServer, presets.regional, secrets?.tls)
  await using redis = options.bullmq ? await startRedisIfInstalled(say) : undefined
  await using replicated = redis === undefined ? undefined : await startRedis({ replicas: 2 })
  await using spawned = await startHostedGroup('spawnNode', [], secrets)
  await using embedded = await startHostedGroup('createNode', [], secrets)
  await using etcdApps = etcd === undefined ? undefined : await startHostedGroup('etcd', await etcdUrls(etcd, secrets), secrets)
  await using redisApps = await onRedis(redis)
  await using replicatedApps = await onRedis(replicated)
  const series = [
    ...await prepare('spawnNode', spawned, CALLS),
    ...await prepare('createNode', embedded, CALLS),
    ...await prepare('etcd', etcdApps, ['write', 'read', 'lock']),
    ...await prepare('BullMQ, one Redis', redisApps, ['job']),
    ...await prepare('BullMQ, two replicas', replicatedApps, ['job'])
  ]

  const seconds = options.ordinarySeconds
  const warmupSeconds = seconds * WARMUP_SHARE
  say(`ordinary application: warming up for ${Math.round(warmupSeconds)} s, and then measuring for ${Math.round(seconds)} s`)
  const warmup = await callInTurns(series, warmupSeconds)
  const measured = await callInTurns(series, seconds)
  // A replica that is lost would flatter Redis.
  await replicated?.awaitReplicas()
  const versions = [
    ...etcd === undefined ? [] : [`etcd ${etcd.version} with etcd3 ${packageVersion('etcd3')}`],
    ...redis === undefined ? [] : [`BullMQ ${packageVersion('bullmq')} on Redis ${redis.version}`]
  ]
  return { warmupSeconds, seconds, versions, rows: series.map((one, i) => summarise(one, warmup[i], measured[i])) }
}

/** Writes the keys and starts the workers that these calls need. Returns no series for a system that is left out. */
async function prepare (system: string, group: HostedGroup | undefined, calls: readonly Call[]): Promise<Series[]> {
  if (group === undefined) return []
  const { apps } = group
  if (calls.includes('read')) for (const [i, key] of KEYS.entries()) await apps[i % apps.length].call('timeWrite', key)
  if (calls.includes('job')) for (const app of apps) await app.call('startWorker', undefined)
  return calls.map(call => ({ system, call, apps }))
}

/** Gives each series one turn in each cycle, in a random order. A call begins whether or not earlier ones have ended. */
async function callInTurns (series: readonly Series[], seconds: number): Promise<Outcome[][]> {
  const outcomes = series.map((): Array<Promise<Outcome>> => [])
  const turnMs = CYCLE_MS / series.length
  const began = performance.now()
  for (let turn = 0; turn * turnMs < seconds * 1_000;) {
    for (const waiting = [...series.keys()]; waiting.length > 0; turn++) {
      const [i] = waiting.splice(randomInt(waiting.length), 1)
      await pause(Math.max(0, began + (turn + Math.random() * JITTER) * turnMs - performance.now()))
      outcomes[i].push(outcomeOf(series[i]))
    }
  }
  return await Promise.all(outcomes.map(async calls => await Promise.all(calls)))
}

async function outcomeOf (series: Series): Promise<Outcome> {
  const ended = new AbortController()
  try {
    const timeout = pause(REQUEST_TIMEOUT_MS, `no result within ${REQUEST_TIMEOUT_MS} ms`, { signal: ended.signal })
    return await Promise.race([timeCall(series, ended.signal), timeout])
  } catch (error) {
    return String(error)
  } finally {
    ended.abort()
  }
}

/** Makes one call from a random application. The applications read the clock, so the latency excludes the messages of this process. */
async function timeCall ({ call, apps }: Series, signal: AbortSignal): Promise<number> {
  const app = apps[randomInt(apps.length)]
  const id = nextId++
  if (call === 'lock') return await app.call('timeLock', `lock/${id}`)
  if (call !== 'job') return await app.call(call === 'write' ? 'timeWrite' : 'timeRead', KEYS[randomInt(KEYS.length)])
  const done = apps.map(async worker => await worker.until(`job ${id}`, ({ event, detail }) => event === 'done' && detail === id, { signal }))
  const [pushedAt, { at }] = await Promise.all([app.call('push', id), Promise.race(done)])
  return at - pushedAt
}

/** The failures include those of the warm-up, and the errors of the workers. */
function summarise ({ system, call, apps }: Series, warmup: readonly Outcome[], measured: readonly Outcome[]): OrdinaryRow {
  const latencies = measured.filter(outcome => typeof outcome === 'number').sort((a, b) => a - b)
  const workerErrors = call === 'job' ? apps.flatMap(app => app.events).filter(({ event }) => event === 'workerError') : []
  const failures = [...warmup, ...measured, ...workerErrors.map(({ detail }) => String(detail))].filter(outcome => typeof outcome === 'string')
  const [p50, p95, p99] = [0.5, 0.95, 0.99].map(part => percentile(latencies, part))
  return { system, call, samples: latencies.length, p50, p95, p99, errors: sumErrors(failures.map(error => ({ errors: { [error]: 1 } }))) }
}
