/** Measures how long new namespaces take to form in a mesh, in real time and over TCP on loopback. */
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { generateEncryptionKey } from '../../src/index.js'
import { programPath } from '../../test/support/program.js'
import { Child } from '../../test/support/child.js'
import { figure, table } from '../../test/support/table.js'
import { namesOf } from '../scenarios/namespaces.js'
import { programsForBaseline } from '../support/baseline.js'
import { median } from '../support/measure.js'
import { watchUsage } from '../support/usage.js'
import type { ManyMethods } from '../scenarios/many-api.js'
import type { BenchOptions, Founding } from '../support/options.js'

interface Cost {
  /** From the first `join` until each founder knows the leaders of all namespaces. */
  readonly seconds: number
  /** CPU time of all founders together. */
  readonly cpuSeconds: number
  /** Cores that the process of the other nodes has used. Near 1, that process limits the founders, as separate machines would not. */
  readonly othersCpu: number
}

export interface FoundingResult extends Founding {
  readonly raftmesh: Cost
  readonly baseline: Cost | undefined
}

const LIMIT_MS = 15 * 60_000

export async function compareFoundings (
  { foundings, baseline, rounds, warmupSeconds }: Pick<BenchOptions, 'foundings' | 'baseline' | 'rounds' | 'warmupSeconds'>, say: (text: string) => void
): Promise<FoundingResult[]> {
  await using other = baseline === undefined ? undefined : await programsForBaseline(baseline)
  const results: FoundingResult[] = []
  for (const founding of foundings) {
    const run = async (name: string, root: string): Promise<Cost> => {
      const cost = await measure(founding, root, warmupSeconds)
      const [seconds, cpuSeconds, othersCpu] = [cost.seconds, cost.cpuSeconds, cost.othersCpu].map(value => value.toFixed(2))
      say(`${name}, ${nameOf(founding)}: ${seconds} s, ${cpuSeconds} s of the founders' CPU time, other nodes at ${othersCpu} cores`)
      return cost
    }
    const [own, others]: Cost[][] = [[], []]
    while (own.length < rounds) {
      own.push(await run('raftmesh', programPath('')))
      if (other !== undefined) others.push(await run('baseline', other.root))
    }
    const middle = (costs: Cost[]): Cost => median(costs, ({ seconds }) => seconds)
    results.push({ ...founding, raftmesh: middle(own), baseline: other && middle(others) })
  }
  return results
}

/** Each founder has a process of its own, and the other nodes share one. The first node is the bootstrap node of all. */
async function measure ({ nodes, namespaces, mode }: Founding, root: string, warmupSeconds: number): Promise<Cost> {
  const directory = await mkdtemp(join(tmpdir(), 'raftmesh-foundings-'))
  const spawn = (name: string): Child<ManyMethods> => new Child({ name, script: join(root, 'bench/scenarios/many-process.js') })
  const founders = Array.from({ length: mode === 'auto' ? 1 : 3 }, (_, i) => spawn(`founder ${i + 1}`))
  const others = spawn('other nodes')
  try {
    const addresses: string[] = []
    for (const child of [...Array<typeof others>(nodes - founders.length).fill(others), ...founders]) {
      addresses.push(await child.call('start', { dataDir: join(directory, String(addresses.length)), bootstrap: addresses.slice(0, 1) }))
    }
    // The nodes fill their DHT tables, and close the connections that they do not need.
    await pause(warmupSeconds * 1_000)

    const request = { namespaces: namesOf(namespaces), timeoutMs: LIMIT_MS, encryptionKey: generateEncryptionKey(), ...mode === 'auto' && { bootstrap: { mode } } }
    const endWatch = await watchUsage([others, ...founders])
    const began = performance.now()
    const joined = await Promise.all(founders.map(async founder => await founder.call('join', request)))
    const seconds = (performance.now() - began) / 1_000
    const missing = Math.max(...joined.map(({ missing }) => missing))
    if (missing > 0) throw new Error(`${missing} of ${namespaces} namespaces among ${nodes} nodes have no leader after ${LIMIT_MS / 1_000} s`)
    const usage = await endWatch()
    return { seconds, cpuSeconds: founders.reduce((sum, { name }) => sum + (usage[name]?.cpuSeconds ?? NaN), 0), othersCpu: usage[others.name]?.cpu ?? NaN }
  } finally {
    await Promise.all([others, ...founders].map(async child => await child.kill()))
    await rm(directory, { recursive: true, force: true })
  }
}

const nameOf = ({ nodes, namespaces, mode }: Founding): string => `${figure(namespaces)} in ${mode} among ${nodes} nodes`

export function foundingsTable (results: readonly FoundingResult[]): string {
  const compared = results.some(({ baseline }) => baseline !== undefined) ? ['baseline', 'ratio'] : []
  const cells = ({ raftmesh, baseline }: FoundingResult, key: keyof Cost): string[] =>
    [raftmesh[key], ...baseline === undefined ? [] : [baseline[key], raftmesh[key] / baseline[key]]].map(value => value.toFixed(2))
  return table(
    ['namespaces', 'seconds', ...compared, 'CPU seconds of the founders', ...compared],
    results.map(result => [nameOf(result), ...cells(result, 'seconds'), ...cells(result, 'cpuSeconds')]))
}
