/** Measures three members that are 50 or 200 ms away from each other and from their client. */
import { loadavg } from 'node:os'
import { DelayingProxy } from '../../integration/support/delaying-proxy.js'
import { programPath } from '../../test/support/program.js'
import { table } from '../../test/support/table.js'
import { programsForBaseline } from '../support/baseline.js'
import { startDistantEtcd } from '../systems/distant-etcd.js'
import { startDistantRaftmesh } from '../systems/distant-raftmesh.js'
import { findEtcdServer } from '../systems/peers.js'
import type { BenchOptions } from '../support/options.js'
import type { DistantGroup } from '../systems/distant-group.js'

const ROUND_TRIPS_MS = [50, 200]
/** Time for the windows to grow before large writes are counted. */
const WARMUP_MS = 2_000
/** Number of large values that a member has missed: 63 MB, which a leader still keeps in its log. */
const MISSED_VALUES = 240

/** `load` is the machine's load average of the last minute. */
export interface DistanceResult {
  readonly system: string
  readonly roundTripMs: number
  readonly what: string
  readonly value: number
  readonly load: number
}

type Say = (text: string) => void
type Start = (proxy: DelayingProxy) => Promise<DistantGroup>
type Note = (roundTripMs: number, what: string, value: number) => void

export async function compareDistances (options: BenchOptions, say: Say): Promise<DistanceResult[]> {
  await using baseline = options.baseline === undefined ? undefined : await programsForBaseline(options.baseline)
  const etcd = options.peers.includes('etcd') ? findEtcdServer(say) : undefined
  const systems = new Map<string, Start>([['raftmesh', async proxy => await startDistantRaftmesh(proxy, programPath(''))]])
  if (baseline !== undefined) systems.set('baseline', async proxy => await startDistantRaftmesh(proxy, baseline.root))
  if (etcd !== undefined) systems.set(`etcd ${etcd.version}`, async proxy => await startDistantEtcd(proxy, etcd))
  const results: DistanceResult[] = []
  for (const [system, start] of systems) {
    const note: Note = (roundTripMs, what, value) => {
      const [load] = loadavg()
      results.push({ system, roundTripMs, what, value, load })
      say(`${system}, ${roundTripMs} ms: ${what}: ${value.toFixed(1)} (load average ${load.toFixed(1)})`)
    }
    for (const roundTripMs of ROUND_TRIPS_MS) await measureCalls(start, roundTripMs, options, note)
    await measureCatchingUp(start, note)
  }
  return results
}

async function measureCalls (start: Start, roundTripMs: number, { rounds, seconds }: BenchOptions, note: Note): Promise<void> {
  await using proxy = new DelayingProxy(roundTripMs)
  await using group = await start(proxy)
  for (const place of ['leader', 'follower', 'client'] as const) {
    const times = await group.timeCalls(place, rounds)
    for (const [call, ms] of Object.entries(times)) note(roundTripMs, `round trips of ${call}, ${place}`, ms / roundTripMs)
  }
  for (const place of ['leader', 'client'] as const) {
    note(roundTripMs, `MB/s of large writes, ${place}`, await group.writeLargeValues(place, { warmupMs: WARMUP_MS, ms: seconds * 1_000 }) / 1e6)
  }
}

/** Only the returning member is far away, so that the others can write the data quickly. */
async function measureCatchingUp (start: Start, note: Note): Promise<void> {
  await using proxy = new DelayingProxy(0)
  await using group = await start(proxy)
  for (const source of group.dropLog === undefined ? ['log'] : ['log', 'snapshot']) {
    for (const roundTripMs of ROUND_TRIPS_MS) {
      const mark = `${source} ${roundTripMs}`
      await group.killFollower()
      await group.fill({ count: MISSED_VALUES, mark })
      if (source === 'snapshot') await group.dropLog?.()
      proxy.roundTripMs = roundTripMs
      using transfer = watchTransfer(proxy)
      const began = performance.now()
      const used = await group.catchUp(mark)
      if (used !== source) throw new Error(`A member has caught up from the ${used}, and not from the ${source}`)
      note(roundTripMs, `seconds from the restart until caught up, ${source}`, (performance.now() - began) / 1_000)
      note(roundTripMs, `MB/s of catching up, ${source}`, transfer.bytesPerSecond() / 1e6)
    }
  }
}

/** Measures the rate at which bytes enter the proxy, from the first megabyte to the last. */
function watchTransfer (proxy: DelayingProxy): Disposable & { bytesPerSecond: () => number } {
  const before = proxy.bytes
  const samples: Array<{ at: number, bytes: number }> = []
  const sample = (): number => samples.push({ at: performance.now(), bytes: proxy.bytes })
  const timer = setInterval(sample, 5)
  return {
    bytesPerSecond: () => {
      sample()
      const [first, last] = [before + 1e6, proxy.bytes - 1e6].map(bytes => samples[samples.findIndex(each => each.bytes >= bytes)])
      return (last.bytes - first.bytes) / (last.at - first.at) * 1_000
    },
    [Symbol.dispose]: () => { clearInterval(timer) }
  }
}

export function distanceReport (results: readonly DistanceResult[]): string {
  const columnOf = ({ system, roundTripMs }: DistanceResult): string => `${system}, ${roundTripMs} ms`
  const columns = [...new Set(results.map(columnOf))]
  const rows = [...new Set(results.map(({ what }) => what))].map(what => [
    what, ...columns.map(column => results.find(each => each.what === what && columnOf(each) === column)?.value.toFixed(1) ?? '–')
  ])
  const loads = columns.map(column => Math.max(...results.filter(each => columnOf(each) === column).map(({ load }) => load)).toFixed(1))
  return table(['', ...columns], [...rows, ['highest load average', ...loads]])
}
