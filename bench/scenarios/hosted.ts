/**
 * Measures three applications, for both kinds of node and for etcd: first under an ordinary load, and then what their own work costs the
 * callers of their group.
 */
import { execFileSync } from 'node:child_process'
import { presets } from '../../src/index.js'
import { figure, ms as inMs, percentile, table } from '../../test/support/table.js'
import { secretsFor } from '../support/secrets.js'
import { sourcePath } from '../support/source-path.js'
import { watchUsage } from '../support/usage.js'
import { startEtcd } from '../systems/etcd-system.js'
import { etcdUrls, startHostedGroup } from '../systems/hosted-group.js'
import { findEtcdServer } from '../systems/peers.js'
import { compareOrdinary } from './ordinary.js'
import { ordinaryReport } from './ordinary-report.js'
import type { BenchOptions } from '../support/options.js'
import type { Secrets } from '../support/secrets.js'
import type { App } from '../systems/hosted-group.js'
import type { Quiet, Work } from '../systems/hosted-process.js'
import type { Kind } from '../systems/hosted-stores.js'
import type { OrdinaryResult } from './ordinary.js'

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
const RATE_ROW = `writes per second, ${CONCURRENCY} at a time in each`
const ORDINARY_LOAD = 'ordinary application'

interface Row extends Omit<Quiet, 'latencies'> {
  readonly name: string
  readonly median: number | undefined
  readonly elections: number
  readonly hasLostLock: boolean
}
/** `bytes`: memory of one application and its child, without the pages of files, before the first load. */
interface HostedSystem { readonly kind: Kind, readonly rows: Row[], readonly rate: number, readonly bytes: number }
/** `systems` and `importMs` are empty if `--load` selects none of their rows. */
export interface HostedResult { readonly ordinary?: OrdinaryResult, readonly systems: HostedSystem[], readonly importMs: Record<string, number> }

export async function compareHosted (options: BenchOptions, say: (text: string) => void): Promise<HostedResult> {
  const server = options.peers.includes('etcd') ? findEtcdServer(say) : undefined
  await using secrets = await secretsFor(options)
  // It has processes of its own, because the full speed of the other loads would warm them up.
  const ordinary = options.loads.test(ORDINARY_LOAD) ? await compareOrdinary(server, secrets, options, say) : undefined
  if (![RATE_ROW, ...ROWS.map(({ name }) => name)].some(name => options.loads.test(name))) return { ordinary, systems: [], importMs: {} }
  const systems = [await measure('createNode', [], secrets, options, say), await measure('spawnNode', [], secrets, options, say)]
  if (server !== undefined) {
    await using etcd = await startEtcd(server, presets.regional, secrets?.tls)
    systems.push(await measure('etcd', await etcdUrls(etcd, secrets), secrets, options, say))
  }
  return { ordinary, systems, importMs: Object.fromEntries(['raftmesh', 'raftmesh/spawn', 'bullmq'].map(name => [name, importTime(name)])) }
}

async function measure (kind: Kind, hosts: string[], secrets: Secrets | undefined, options: BenchOptions, say: (text: string) => void): Promise<HostedSystem> {
  await using group = await startHostedGroup(kind, hosts, secrets)
  const { apps, pids, directory } = group
  const client = await group.startClient()
  const usage = await (await watchUsage(pids.map(pid => ({ name: String(pid), pid }))))()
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

export function hostedReport (result: HostedResult): string {
  return [result.ordinary !== undefined && ordinaryReport(result.ordinary), result.systems.length > 0 && busyReport(result)]
    .filter(part => part !== false).join('\n\n')
}

function busyReport ({ systems, importMs }: HostedResult): string {
  const rows = [
    ...systems[0].rows.map(({ name }, i) => [name, ...systems.map(system => describe(system.rows[i]))]),
    [RATE_ROW, ...systems.map(({ rate }) => figure(rate))],
    ['memory of an application, in MB', ...systems.map(({ bytes }) => figure(bytes / 1e6))]
  ]
  const imports = Object.entries(importMs).map(([name, time]) => `${name} ${inMs(time)}`).join(', ')
  return `${table(['each application', ...systems.map(({ kind }) => kind)], rows)}\n\nCPU time of an import: ${imports}`
}
