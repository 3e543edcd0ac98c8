/** Three replicas of an Express application with sessions and a rate limit, on raftmesh and on Redis. */
import { createHmac, randomBytes, randomInt } from 'node:crypto'
import { once } from 'node:events'
import { mkdtempDisposable } from 'node:fs/promises'
import { Agent, get } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { Child } from '../../test/support/child.js'
import { programPath } from '../../test/support/program.js'
import { figure, table } from '../../test/support/table.js'
import { measure, median, warmupTurns } from '../support/measure.js'
import { failureLines } from '../support/report.js'
import { secretsFor } from '../support/secrets.js'
import { watchUsage } from '../support/usage.js'
import { startRedis } from '../systems/redis-server.js'
import type { IncomingMessage } from 'node:http'
import type { Measurement } from '../support/measure.js'
import type { BenchOptions } from '../support/options.js'
import type { ExpressKind, ExpressMethods } from '../systems/express-process.js'

export interface ExpressRow {
  readonly route: string
  readonly system: string
  readonly busy: Measurement
  readonly paced: Measurement
  /** CPU time of all processes of the system for one request of `busy`, in ms. */
  readonly cpuMs: number
  /** Bytes of all these processes, without the pages of files. */
  readonly memory: number
}

interface Site { readonly name: string, readonly ports: readonly number[], readonly pids: readonly number[] }

const ROUTES = ['unchanged', 'limited', 'changed']
const CONCURRENCY = 32
const PACED_PER_SECOND = 200
const FILLED_IN_ONE_CALL = 10_000

export async function compareExpress (options: BenchOptions, say: (text: string) => void): Promise<ExpressRow[]> {
  await using stack = new AsyncDisposableStack()
  const encryptionKey = stack.use(await secretsFor(options))?.encryptionKey
  const directory = stack.use(await mkdtempDisposable(join(tmpdir(), 'raftmesh-express-'))).path
  const secret = randomBytes(32).toHex()
  const ids = Array.from({ length: options.sessions }, () => randomBytes(24).toString('base64url'))
  const cookies = ids.map(id => {
    return `connect.sid=${encodeURIComponent(`s:${id}.${createHmac('sha256', secret).update(id).digest('base64').replaceAll('=', '')}`)}`
  })

  const startSite = async (name: string, kind: ExpressKind, peers: string[] = [], pids: number[] = []): Promise<Site> => {
    say(`${name}: ${ids.length} sessions`)
    const apps = [0, 1, 2].map(i => {
      const app = new Child<ExpressMethods>({ name: `${name} ${i}`, script: programPath('bench/systems/express-process.js') })
      return stack.adopt(app, async () => { await app.kill() })
    })
    for (const app of apps) {
      const { address, childPid } = await app.call('start', { kind, dataDir: join(directory, app.name), peers, encryptionKey })
      if (address !== undefined) peers.push(address)
      pids.push(app.pid, ...childPid === undefined ? [] : [childPid])
    }
    const ports = await Promise.all(apps.map(async app => await app.call('listen', secret)))
    for (let first = 0; first < ids.length; first += FILLED_IN_ONE_CALL) {
      await apps[first / FILLED_IN_ONE_CALL % 3].call('fill', ids.slice(first, first + FILLED_IN_ONE_CALL))
    }
    return { name, ports, pids }
  }
  const sites = [await startSite('spawnNode', 'spawnNode'), await startSite('createNode', 'createNode')]
  for (const [name, settings] of [['Redis, in memory', { syncs: false }], ['Redis, synced, 2 replicas', { replicas: 2 }]] as const) {
    const redis = stack.use(await startRedis(settings))
    if (redis === undefined) say(`no comparison with "${name}": install Redis, so that redis-server is on the PATH`)
    else sites.push(await startSite(name, 'redis', [`redis://127.0.0.1:${redis.port}`], [...redis.pids]))
  }

  const agent = stack.adopt(new Agent({ keepAlive: true }), own => { own.destroy() })
  const load = async ({ ports }: Site, route: string, measureMs: number, rate?: number): Promise<Measurement> => await measure(async n => {
    const visitor = randomInt(ids.length)
    const request = get({ host: '127.0.0.1', port: ports[n % 3], path: `/${route}`, agent, headers: { cookie: cookies[visitor] } })
    const [response] = await once(request, 'response') as [IncomingMessage]
    if (await text(response) !== ids[visitor]) throw new Error(`The response has the status ${response.statusCode}, and not the user`)
  }, { concurrency: CONCURRENCY, warmupMs: 0, measureMs, rate })

  const measureOnce = async (site: Site, route: string): Promise<ExpressRow> => {
    const end = await watchUsage(site.pids.map(pid => ({ name: String(pid), pid })))
    const busy = await load(site, route, options.seconds * 1_000)
    const usage = Object.values(await end())
    const sum = (field: 'anonymous' | 'cpuSeconds'): number => usage.reduce((total, one) => total + one[field], 0)
    const paced = await load(site, route, options.seconds * 1_000, PACED_PER_SECOND)
    return { route, system: site.name, busy, paced, cpuMs: 1_000 * sum('cpuSeconds') / busy.operations, memory: sum('anonymous') }
  }
  const rows: ExpressRow[] = []
  for (const route of ROUTES.filter(name => options.loads.test(name))) {
    say(`/${route}`)
    for (const ms of warmupTurns(options.callersWarmupSeconds)) for (const site of sites) await load(site, route, ms)
    const rounds = sites.map((): ExpressRow[] => [])
    for (let round = 0; round < options.rounds; round++) for (const [i, site] of sites.entries()) rounds[i].push(await measureOnce(site, route))
    rows.push(...rounds.map(all => ({ ...median(all, ({ busy }) => busy.perSecond), paced: median(all, ({ paced }) => paced.p50).paced })))
  }
  return rows
}

export function expressReport (rows: readonly ExpressRow[]): string {
  const head = ['route', 'system', 'requests/s', 'p99 ms', `p50 ms at ${PACED_PER_SECOND}/s`, 'p99 ms', 'CPU ms/request', 'MiB']
  const lines = rows.map(({ route, system, busy, paced, cpuMs, memory }) =>
    [route, system, ...[busy.perSecond, busy.p99, paced.p50, paced.p99, cpuMs, memory / 2 ** 20].map(value => figure(value))])
  const failures = rows.flatMap(({ route, system, busy, paced }) => [busy, paced].map(({ errors }) => ({ what: `${system}, ${route}`, errors })))
  return [table(head, lines), ...failureLines(failures)].join('\n')
}
