/** Compares raftmesh with etcd for independent callers: over HTTP, with many connections, one request at a time, and with large values. */
import { setTimeout as pause } from 'node:timers/promises'
import { figure } from '../../test/support/table.js'
import { programsForBaseline } from '../support/baseline.js'
import { GoProgram } from '../support/go-program.js'
import { hasWrk, measureHttp } from '../support/http-load.js'
import { describeErrors, median, sumErrors, warmupTurns } from '../support/measure.js'
import { secretsFor } from '../support/secrets.js'
import { watchUsage } from '../support/usage.js'
import { buildHttpLoad, findEtcd } from '../systems/peers.js'
import { etcdContestant, raftmeshContestant } from './caller-contestants.js'
import type { Contestant } from './caller-contestants.js'
import type { HttpClient, HttpMeasurement } from '../support/http-load.js'
import type { LoadOptions } from '../support/load-api.js'
import type { LoopDelay } from '../support/loop-delay.js'
import type { Measurement } from '../support/measure.js'
import type { BenchOptions } from '../support/options.js'

/** CPU time for each request, in µs. `total` is the sum of all members and the load process. */
export interface CallCpu { readonly members: number, readonly load: number, readonly total: number }

export interface CallerRun extends Measurement {
  /** Delay of the leader's event loop. Undefined for etcd. */
  readonly loopDelay: LoopDelay | undefined
  readonly cpu: CallCpu
  /** Peak resident memory of the largest member, in bytes. */
  readonly peakRss: number
  /** The same without the pages of files. */
  readonly peak: number
}

/** The results of one system for one load. */
export interface CallerScore {
  readonly name: string
  readonly version: string
  /** The median round of as many requests as possible. */
  readonly maximum: CallerRun
  /** Requests per second of each round, in order. */
  readonly rounds: readonly number[]
  /** The CPU time of the round that has the median of it. */
  readonly cpu: CallCpu
  /** The run at the fixed rate. Undefined if there was none. */
  readonly paced: CallerRun | undefined
  /** Peaks of all runs, like those of a single one. */
  readonly peakRss: number
  readonly peak: number
  /** Number of requests that failed in any run, also in the warm-up, by error. */
  readonly errors: Record<string, number>
}

export interface CallerResult {
  readonly load: string
  /** The fixed rate, in requests per second: half the maximum of the slowest system, so that all get the same load. */
  readonly rate: number
  /** raftmesh is first. */
  readonly systems: readonly CallerScore[]
}

interface Load extends Pick<LoadOptions, 'operation' | 'concurrency' | 'clients'> {
  readonly name: string
  readonly http?: boolean
  readonly valueBytes?: number
}

type Say = (text: string) => void
type Timing = Pick<LoadOptions, 'warmupMs' | 'measureMs' | 'rate'>

const both = (name: string, load: Omit<Load, 'name' | 'operation'>): Load[] =>
  (['write', 'read'] as const).map(operation => ({ name: `${name}: ${operation}s`, operation, ...load }))

const LOADS: readonly Load[] = [
  { name: 'HTTP, 64 connections: PUT', operation: 'write', concurrency: 64, http: true },
  { name: 'HTTP, 64 connections: GET', operation: 'read', concurrency: 64, http: true },
  ...both('32 clients, a connection each', { concurrency: 32, clients: 32 }),
  ...both('one request at a time', { concurrency: 1 }),
  ...both('one client, 64 at a time', { concurrency: 64 }),
  // Last, because it leaves large values behind for reads.
  { name: '64 KiB, 16 at a time: writes', operation: 'write', concurrency: 16, valueBytes: 65_536 }
]
/** A load uses fewer keys if their values would be more than this. */
const MAX_DATA_BYTES = 64 << 20
/** Time at the start of a measurement that is not counted. */
const SETTLE_MS = 200
/** The same for HTTP. Each measurement opens new connections, and wrk spins during their TLS handshakes. */
const HTTP_SETTLE_MS = 1_000
/** Pause before each measurement. The system that was measured before may still be tidying its store. */
const REST_MS = 300

export async function compareCallers (options: BenchOptions, say: Say): Promise<CallerResult[]> {
  const wanted = LOADS.filter(({ name }) => options.loads.test(name))
  const loads = hasWrk() ? wanted : wanted.filter(({ http }) => http !== true)
  if (loads.length === 0) return []
  if (loads.length < wanted.length) say('no rows for HTTP: install wrk, for example with "apt install wrk" or "brew install wrk"')
  await using programs = options.baseline === undefined ? undefined : await programsForBaseline(options.baseline)
  const httpProgram = loads.some(({ http }) => http) ? buildHttpLoad(say) : undefined
  const etcdPrograms = options.peers.includes('etcd') ? findEtcd(say) : undefined
  await using secrets = await secretsFor(options)
  say('starting three members of each system')
  await using paced = httpProgram === undefined ? undefined : new GoProgram('HTTP load', httpProgram)
  await using own = await raftmeshContestant('raftmesh', { secrets })
  await using plain = options.plain ? await raftmeshContestant('plain') : undefined
  await using unpatched = options.unpatched
    ? await raftmeshContestant('unpatched', { secrets, env: { RAFTMESH_PATCH_LIBP2P: 'off' } })
    : undefined
  await using baseline = programs === undefined ? undefined : await raftmeshContestant('baseline', { root: programs.root, secrets })
  await using etcd = etcdPrograms === undefined ? undefined : await etcdContestant(etcdPrograms, secrets)
  const contestants = [own, plain, unpatched, baseline, etcd].filter(contestant => contestant !== undefined)
  for (const { loader } of contestants) await (await loader()).fill(dataOf(options.keys, options.valueBytes))
  const results: CallerResult[] = []
  for (const load of loads) results.push(await compare(contestants, load, { paced, certFile: secrets?.tls.certFile }, options, say))
  return results
}

function dataOf (keys: number, valueBytes: number): Pick<LoadOptions, 'keys' | 'valueBytes'> {
  return { keys: Math.min(keys, Math.floor(MAX_DATA_BYTES / valueBytes)), valueBytes }
}

/** Measures one load with the systems in turns, so that other work on the machine affects them equally. */
async function compare (
  contestants: readonly Contestant[], load: Load, httpClient: HttpClient, options: BenchOptions, say: Say
): Promise<CallerResult> {
  const { name, http = false, valueBytes = options.valueBytes, ...shape } = load
  const inTurns = async (what: string, timing: Timing): Promise<CallerRun[]> => {
    const loadOptions = { ...shape, ...dataOf(options.keys, valueBytes), ...timing }
    const runs: CallerRun[] = []
    for (const contestant of contestants) {
      const { api, url, loader } = contestant
      await pause(REST_MS)
      const target = await (http ? url() : loader())
      const run = typeof target === 'string'
        ? await observe(contestant, httpClient.paced, timing, async () => await measureHttp(target, api, loadOptions, httpClient))
        : await observe(contestant, target, timing, async () => await target.measure(loadOptions))
      say([`${name}, ${what}, ${contestant.name}: ${figure(run.perSecond)}/s`, ...describeErrors(run.errors)].join(', '))
      runs.push(run)
    }
    return runs
  }
  const timing = { warmupMs: http ? HTTP_SETTLE_MS : SETTLE_MS, measureMs: options.seconds * 1_000 }
  // For each load, because each runs other code, which V8 compiles only after some thousand calls.
  const warmups: CallerRun[][] = []
  for (const measureMs of warmupTurns(options.callersWarmupSeconds)) warmups.push(await inTurns('warm-up', { warmupMs: 0, measureMs }))
  const rounds: CallerRun[][] = []
  for (let round = 1; round <= options.rounds; round++) rounds.push(await inTurns(`round ${round}`, timing))
  const maxima = contestants.map((_, i) => median(rounds.map(runs => runs[i]), ({ perSecond }) => perSecond))
  const rate = Math.min(...maxima.map(({ perSecond }) => perSecond)) / 2
  const pacedRuns = rate > 0 && (!http || httpClient.paced !== undefined) ? await inTurns('fixed rate', { ...timing, rate }) : []
  const systems = contestants.map(({ name, system }, i): CallerScore => {
    const all = [...warmups, ...rounds, pacedRuns].flatMap(runs => runs.at(i) ?? [])
    return {
      name,
      version: name === 'baseline' ? options.baseline ?? '' : system.version,
      maximum: maxima[i],
      rounds: rounds.map(runs => runs[i].perSecond),
      cpu: median(rounds.map(runs => runs[i].cpu), ({ total }) => total),
      paced: pacedRuns.at(i),
      peakRss: Math.max(...all.map(({ peakRss }) => peakRss)),
      peak: Math.max(...all.map(({ peak }) => peak)),
      errors: sumErrors(all)
    }
  })
  return { load: name, rate, systems }
}

/** Runs a measurement, and meanwhile watches the CPU time and memory of the processes, and the event loop of the leader. */
async function observe (
  { system, watchLoop }: Contestant, loader: { readonly pid: number } | undefined, { warmupMs }: Timing, measure: () => Promise<HttpMeasurement>
): Promise<CallerRun> {
  const endUsage = await watchUsage([...system.processes(), ...loader === undefined ? [] : [{ name: 'load', pid: loader.pid }]], { peaks: true })
  const endLoop = await watchLoop?.()
  const { wrk, ...measurement } = await measure()
  const loopDelay = await endLoop?.()
  const { load: loaderUsage, ...memberUsage } = await endUsage()
  const usage = Object.values(memberUsage)
  const largest = (kind: 'peak' | 'peakRss'): number => Math.max(...usage.map(each => each[kind]))
  // The CPU time includes the requests at the start that are not counted.
  const requests = wrk?.requests ?? measurement.operations + measurement.perSecond * warmupMs / 1_000
  const members = 1e6 * usage.reduce((sum, { cpuSeconds }) => sum + cpuSeconds, 0) / requests
  const load = 1e6 * (wrk === undefined ? (loaderUsage?.cpuSeconds ?? NaN) / requests : wrk.cpuSeconds / measurement.operations)
  return { ...measurement, loopDelay, cpu: { members, load, total: members + load }, peakRss: largest('peakRss'), peak: largest('peak') }
}
