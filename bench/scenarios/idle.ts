import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { Child } from '../../test/support/child.js'
import { programPath } from '../../test/support/program.js'
import { table } from '../../test/support/table.js'
import { programsForBaseline } from '../support/baseline.js'
import { median } from '../support/measure.js'
import { secretsFor } from '../support/secrets.js'
import { watchUsage } from '../support/usage.js'
import type { IdleLoad, IdleMethods } from './idle-process.js'
import type { BenchOptions } from '../support/options.js'

/** `cpu` is that of the busiest node with its application, in cores. */
export interface IdleResult { readonly name: string, readonly cpu: number }

const PROGRAM = 'bench/scenarios/idle-process.js'
/** Time for the leaders to spread, and for the groups to rest, in ms. */
const SETTLE_MS = 15_000

export async function measureIdle (options: BenchOptions, say: (text: string) => void): Promise<IdleResult[]> {
  await using baseline = options.baseline === undefined ? undefined : await programsForBaseline(options.baseline)
  const builds = [['', programPath(PROGRAM)], ...baseline === undefined ? [] : [[', baseline', join(baseline.root, PROGRAM)]]]
  const loads = options.namespaces.flatMap(count => (['namespaces', 'tenants'] as const).flatMap(what => {
    return (['createNode', 'spawnNode'] as const).map(kind => ({ count, what, kind }))
  }))
  const results: IdleResult[] = []
  for (const load of loads) {
    for (const [suffix, script] of builds) {
      const name = `${load.count} ${load.what}, ${load.kind}${suffix}`
      if (!options.loads.test(name)) continue
      const rounds = await measureRounds(script, load, options)
      say(`${name}: ${rounds.map(cpu => cpu.toFixed(3)).join(', ')} of a core`)
      results.push({ name, cpu: median(rounds, cpu => cpu) })
    }
  }
  return results
}

async function measureRounds (script: string, load: IdleLoad, options: BenchOptions): Promise<number[]> {
  await using secrets = await secretsFor(options)
  const directory = await mkdtemp(join(tmpdir(), 'raftmesh-idle-'))
  const apps = ['a', 'b', 'c'].map(name => new Child<IdleMethods>({ name, script }))
  try {
    const nodes: Array<{ address: string, pids: number[] }> = []
    for (const app of apps) {
      const bootstrap = nodes.map(({ address }) => address)
      nodes.push(await app.call('start', { kind: load.kind, dataDir: join(directory, app.name), bootstrap }))
    }
    await Promise.all(apps.map(async app => { await app.call('open', { ...load, encryptionKey: secrets?.encryptionKey }) }))
    await pause(SETTLE_MS)
    const rounds: number[] = []
    while (rounds.length < options.rounds) {
      const end = await watchUsage(nodes.flatMap(({ pids }) => pids.map(pid => ({ name: String(pid), pid }))))
      await pause(options.seconds * 1_000)
      const usage = await end()
      rounds.push(Math.max(...nodes.map(({ pids }) => pids.reduce((sum, pid) => sum + (usage[pid]?.cpu ?? NaN), 0))))
    }
    return rounds
  } finally {
    await Promise.all(apps.map(async app => await app.kill()))
    // A child of `spawnNode` outlives its application for a moment.
    await rm(directory, { recursive: true, force: true, maxRetries: 10 })
  }
}

export function idleTable (results: readonly IdleResult[]): string {
  return table(['idle', 'cores'], results.map(({ name, cpu }) => [name, cpu.toFixed(3)]))
}
