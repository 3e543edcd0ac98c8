/** Measures what the own work of three applications costs the callers of their group, for both kinds of node and for etcd. */
import { execFileSync } from 'node:child_process'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { presets } from '../../src/index.js'
import { Child } from '../../test/support/child.js'
import { programPath } from '../../test/support/program.js'
import { figure, ms as inMs, percentile, table } from '../../test/support/table.js'
import { secretsFor } from '../support/secrets.js'
import { sourcePath } from '../support/source-path.js'
import { watchUsage } from '../support/usage.js'
import { etcdUrl, startEtcd } from '../systems/etcd-system.js'
import { findEtcdServer } from '../systems/peers.js'
import type { BenchOptions } from '../support/options.js'
import type { Secrets } from '../support/secrets.js'
import type { HostedMethods, Kind, Quiet, Work } from '../systems/hosted-process.js'

/** `isOwn`: the calls come from one of the applications, ten a second. Otherwise from a client that holds a lock, five a second. */
const ROWS: ReadonlyArray<{ readonly name: string, readonly work: Work, readonly isOwn?: boolean }> = [
  { name: 'idle', work: {} },
  { name: 'blocks for 0.5 s', work: { blockMs: 500 } },
  { name: 'blocks for 3 s', work: { blockMs: 3_000 } },
  { name: '20 tasks in the pool', work: { tasks: 20 } },
  { name: '300 tasks in the pool', work: { tasks: 300 } },
  { name: 'own calls, idle', work: {}, isOwn: true },
  { name: 'own calls, 70 % busy', work: { blockMs: 50, freeMs: 20 }, isOwn: true }
]
const CONCURRENCY = 64

type App = Child<HostedMethods>
interface Row extends Omit<Quiet, 'latencies'> {
  readonly name: string
  readonly median: number | undefined
  readonly elections: number
  readonly hasLostLock: boolean
}
/** `bytes`: memory of one application and its child, without the pages of files, before the first load. */
interface HostedSystem { readonly kind: Kind, readonly rows: Row[], readonly rate: number, readonly bytes: number }
export interface HostedResult { readonly systems: HostedSystem[], readonly importMs: Record<string, number> }

export async function compareHosted (options: BenchOptions, say: (text: string) => void): Promise<HostedResult> {
  const server = options.peers.includes('etcd') ? findEtcdServer(say) : undefined
  await using secrets = await secretsFor(options)
  const systems = [await measure('createNode', [], secrets, options, say), await measure('spawnNode', [], secrets, options, say)]
  if (server !== undefined) {
    await using etcd = await startEtcd(server, presets.regional, secrets?.tls)
    systems.push(await measure('etcd', (await etcd.target()).endpoints.map(endpoint => etcdUrl(endpoint, secrets?.tls)), secrets, options, say))
  }
  return { systems, importMs: Object.fromEntries(['raftmesh', 'raftmesh/spawn', 'bullmq'].map(name => [name, importTime(name)])) }
}

async function measure (kind: Kind, hosts: string[], secrets: Secrets | undefined, options: BenchOptions, say: (text: string) => void): Promise<HostedSystem> {
  const directory = await mkdtemp(join(tmpdir(), 'raftmesh-hosted-'))
  const [client, ...apps] = ['client', 'a', 'b', 'c'].map((name): App => new Child({ name, script: programPath('bench/systems/hosted-process.js') }))
  const keys = { encryptionKey: secrets?.encryptionKey, cert: secrets?.tls.cert }
  try {
    const [peers, pids] = [[...hosts], [] as number[][]]
    for (const app of apps) {
      const started = await app.call('start', { kind, dataDir: join(directory, app.name), peers, ...keys })
      if (kind !== 'etcd') peers.push(started.address)
      pids.push(started.pids)
    }
    await client.call('start', { kind: kind === 'etcd' ? kind : 'createNode', peers, ...keys })
    await Promise.all(apps.map(async app => { await app.call('join', undefined) }))
    await client.call('join', undefined)
    const usage = await (await watchUsage(pids[0].map(pid => ({ name: String(pid), pid }))))()
    const bytes = Object.values(usage).reduce((sum, { anonymous }) => sum + anonymous, 0)
    const rate = async (seconds: number): Promise<number> => {
      const rates = await Promise.all(apps.map(async app => await app.call('rate', { concurrency: CONCURRENCY, ms: seconds * 1_000 })))
      return rates.reduce((sum, one) => sum + one)
    }
    await Promise.all([rate(options.callersWarmupSeconds), client.call('rate', { concurrency: 1, ms: options.callersWarmupSeconds * 1_000 })])
    const system: HostedSystem = { kind, rows: [], rate: await rate(options.overload.seconds), bytes }
    for (const row of ROWS.filter(({ name }) => options.loads.test(name))) {
      system.rows.push(await measureRow(row, client, apps, { ms: options.overload.seconds * 1_000, directory }))
      say(`${kind}, ${row.name}: ${describe(system.rows.at(-1) as Row)}`)
    }
    return system
  } finally {
    await Promise.all([client, ...apps].map(async app => await app.kill()))
    await rm(directory, { recursive: true, force: true })
  }
}

async function measureRow (
  { name, work, isOwn = false }: typeof ROWS[number], client: App, apps: readonly App[], run: { ms: number, directory: string }
): Promise<Row> {
  const elections = async (): Promise<number> => {
    return (await Promise.all(apps.map(async app => await app.call('elections', undefined)))).reduce((sum, one) => sum + one)
  }
  // The group has recovered from the row before.
  await Promise.all(apps.map(async app => await app.call('quiet', { perSecond: 10, ms: 1_000 })))
  await client.call('lock', undefined)
  const before = await elections()
  const [{ latencies, ...quiet }] = await Promise.all([
    (isOwn ? apps[0] : client).call('quiet', { perSecond: isOwn ? 10 : 5, ms: run.ms }),
    ...apps.map(async app => { await app.call('work', { ...work, ...run }) })
  ])
  const median = latencies.length === 0 ? undefined : percentile(latencies, 0.5)
  return { name, ...quiet, median, hasLostLock: await client.call('release', undefined), elections: await elections() - before }
}

/** Returns the median CPU time of an import in five new processes, in ms. */
function importTime (name: string): number {
  const code = `const before = process.cpuUsage(); await import('${name}'); const { user, system } = process.cpuUsage(before); console.log(user + system)`
  const times = Array.from({ length: 5 }, () => Number(execFileSync(process.execPath, ['--input-type=module', '--eval', code], { cwd: sourcePath('.') })))
  return percentile(times.sort((a, b) => a - b), 0.5) / 1_000
}

function describe ({ median, failed, elections, hasLostLock }: Row): string {
  const harm = [failed > 0 && `${failed} failed`, elections > 0 && `${elections} elections`, hasLostLock && 'lock lost']
  return [median !== undefined && inMs(median), ...harm].filter(part => part !== false).join(', ')
}

export function hostedReport ({ systems, importMs }: HostedResult): string {
  const rows = [
    ...systems[0].rows.map(({ name }, i) => [name, ...systems.map(system => describe(system.rows[i]))]),
    [`writes per second, ${CONCURRENCY} at a time in each`, ...systems.map(({ rate }) => figure(rate))],
    ['memory of an application, in MB', ...systems.map(({ bytes }) => figure(bytes / 1e6))]
  ]
  const imports = Object.entries(importMs).map(([name, time]) => `${name} ${inMs(time)}`).join(', ')
  return `${table(['each application', ...systems.map(({ kind }) => kind)], rows)}\n\nCPU time of an import: ${imports}`
}
