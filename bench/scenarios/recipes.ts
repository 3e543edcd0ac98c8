/** Compares locks with etcd's, and queues with BullMQ's. raftmesh has three members, and its load goes through a `Client`. */
import { setTimeout as pause } from 'node:timers/promises'
import { Child } from '../../test/support/child.js'
import { programPath } from '../../test/support/program.js'
import { figure, table } from '../../test/support/table.js'
import { programsForBaseline } from '../support/baseline.js'
import { EtcdLoader } from '../support/loader.js'
import { countErrors, describeErrors, median, warmupTurns } from '../support/measure.js'
import { programOf } from '../support/program-of.js'
import { secretsFor } from '../support/secrets.js'
import { startEtcd } from '../systems/etcd-system.js'
import { findEtcd, packageVersion } from '../systems/peers.js'
import { RaftmeshSystem } from '../systems/raftmesh-system.js'
import { startRedis, startRedisIfInstalled } from '../systems/redis-server.js'
import { TIMEOUTS } from './bench.js'
import type { BenchOptions } from '../support/options.js'
import type { LockLoad, RecipeMethods } from '../support/recipe-api.js'
import type { Variant } from '../support/secrets.js'
import type { RaftmeshTarget } from '../systems/driver.js'

/** One row of a comparison. */
export interface RecipeResult {
  readonly load: string
  /** Operations per second of each system, with raftmesh first. `perSecond` is the median of `rounds`. `label` heads the column of the ratio. */
  readonly systems: ReadonlyArray<{ readonly name: string, readonly label?: string, readonly perSecond: number, readonly rounds: readonly number[] }>
}

interface Load { readonly name: string, readonly concurrency: number, readonly contended: boolean, readonly idle?: boolean }

/** `measure` returns operations per second. */
interface Contestant { readonly name: string, readonly label?: string, readonly measure: (load: LockLoad & Pick<Load, 'idle'>) => Promise<number> }

interface LoadProcess extends AsyncDisposable { readonly child: Child<RecipeMethods> }

type Say = (text: string) => void

const LOCK_LOADS: readonly Load[] = [
  { name: '1', concurrency: 1, contended: false },
  { name: '16, each its own lock', concurrency: 16, contended: false },
  { name: '8 clients, one lock', concurrency: 8, contended: true }
]
const JOB_LOADS: readonly Load[] = [
  ...[64, 16, 1].map(concurrency => ({ name: String(concurrency), concurrency, contended: false })),
  { name: 'idle worker: 1 s ÷ time from push to handler', concurrency: 1, contended: false, idle: true }
]
/** Time at the start of a measurement of locks that is not counted. */
const SETTLE_MS = 250
/** Pause before each measurement. The system that was measured before may still be tidying its store. */
const REST_MS = 500

export async function compareLocks (options: BenchOptions, say: Say): Promise<RecipeResult[]> {
  const programs = options.peers.includes('etcd') ? findEtcd(say) : undefined
  await using secrets = await secretsFor(options)
  await using other = options.baseline === undefined ? undefined : await programsForBaseline(options.baseline)
  await using own = await startRaftmesh('raftmesh', { secrets })
  await using plain = options.plain ? await startRaftmesh('plain', {}) : undefined
  await using baseline = other === undefined ? undefined : await startRaftmesh('baseline', { root: other.root, secrets })
  await using etcd = programs === undefined ? undefined : await startEtcd(programs.server, TIMEOUTS, secrets?.tls)
  await using client = programs === undefined ? undefined : new EtcdLoader(programs.client)
  const contestants = [own, plain, baseline].filter(group => group !== undefined).map(({ name, child, target }): Contestant =>
    ({ name, measure: async load => await child.call('locks', { target, ...load }) }))
  if (client !== undefined && etcd !== undefined) {
    contestants.push({
      name: `etcd ${etcd.version}`,
      measure: async load => {
        await client.open(await etcd.target())
        const { perSecond, errors } = await client.measure(load, 'locks')
        if (countErrors(errors) > 0) throw new Error(`Locks of etcd failed during the measurement: ${describeErrors(errors).join(', ')}`)
        return perSecond
      }
    })
  }
  return await inTurns(contestants, LOCK_LOADS, options, say)
}

export async function compareQueues (options: BenchOptions, say: Say): Promise<RecipeResult[]> {
  await using redis = options.bullmq ? await startRedisIfInstalled(say) : undefined
  await using replicated = redis === undefined ? undefined : await startRedis({ replicas: 2 })
  await using secrets = await secretsFor(options)
  await using programs = options.baseline === undefined ? undefined : await programsForBaseline(options.baseline)
  await using own = await startRaftmesh('raftmesh', { secrets })
  await using baseline = programs === undefined ? undefined : await startRaftmesh('baseline', { root: programs.root, secrets })
  await using other = redis === undefined ? undefined : loadProcess('BullMQ')
  const { valueBytes } = options
  const contestants = [own, baseline].filter(group => group !== undefined).map(({ name, child, target }): Contestant =>
    ({ name, measure: async load => await child.call('jobs', { target, valueBytes, ...load }) }))
  for (const [server, copies] of [[redis, 'one Redis'], [replicated, 'two replicas']] as const) {
    if (server === undefined || other === undefined) continue
    contestants.push({
      name: `BullMQ ${packageVersion('bullmq')} on Redis ${server.version}${server === replicated ? ` with ${copies}` : ''}`,
      label: copies,
      measure: async load => {
        const rate = await other.child.call('jobs', { target: { system: 'bullmq', port: server.port }, valueBytes, ...load })
        // Outside the measured time. A replica that is behind would slow the next system, and one that is lost would flatter this one.
        await server.awaitReplicas()
        return rate
      }
    })
  }
  return await inTurns(contestants, JOB_LOADS, options, say)
}

export function recipeTable (results: readonly RecipeResult[]): string {
  const names = results[0].systems.map(({ name }) => name)
  const ratios = results[0].systems.slice(1).map(({ name, label = name.split(' ')[0] }) => `÷ ${label}`)
  return table(['at a time', ...names, ...ratios], results.map(({ load, systems }) => {
    const [own, ...peers] = systems.map(({ perSecond }) => perSecond)
    return [load, ...[own, ...peers].map(rate => figure(rate)), ...peers.map(rate => (own / rate).toFixed(2))]
  }))
}

/** Starts three members and their load process. */
async function startRaftmesh (name: string, variant: Variant): Promise<LoadProcess & { readonly name: string, readonly target: RaftmeshTarget }> {
  const system = await RaftmeshSystem.start(TIMEOUTS, variant)
  const load = loadProcess(name, variant.root)
  return {
    name,
    child: load.child,
    target: await system.target(),
    [Symbol.asyncDispose]: async () => { for (const part of [load, system]) await part[Symbol.asyncDispose]() }
  }
}

function loadProcess (system: string, root = programPath('')): LoadProcess {
  const script = programOf(root, 'support/recipe-process.js')
  const child = new Child<RecipeMethods>({ name: `load of ${system}`, script })
  return { child, [Symbol.asyncDispose]: async () => { await child.kill('SIGKILL') } }
}

/** Measures each load several times, with the systems in turns, so that other work on the machine affects them equally. */
async function inTurns (
  contestants: readonly Contestant[], loads: readonly Load[], { warmupSeconds, seconds, rounds, loads: wanted }: BenchOptions, say: Say
): Promise<RecipeResult[]> {
  const results: RecipeResult[] = []
  for (const { name: load, ...shape } of loads.filter(({ name }) => wanted.test(name))) {
    // For each load, because each runs other code, which V8 compiles only after some thousand calls.
    say(`warming up each system for ${warmupSeconds} s`)
    for (const measureMs of warmupTurns(warmupSeconds)) {
      for (const { measure } of contestants) await measure({ ...shape, warmupMs: 0, measureMs })
    }
    const rates = contestants.map((): number[] => [])
    for (let round = 0; round < rounds; round++) {
      for (const [i, { name, measure }] of contestants.entries()) {
        await pause(REST_MS)
        const rate = await measure({ ...shape, warmupMs: SETTLE_MS, measureMs: seconds * 1_000 })
        say(`${name}, at a time ${load}: ${figure(rate)} /s`)
        rates[i].push(rate)
      }
    }
    const systems = contestants.map(({ name, label }, i) => ({ name, label, perSecond: median(rates[i], rate => rate), rounds: rates[i] }))
    results.push({ load, systems })
  }
  return results
}
