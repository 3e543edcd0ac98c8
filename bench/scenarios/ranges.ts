/** Measures scans, queues and locks. They read ranges of keys, so their cost may grow with the keys that were written or deleted before. */
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createNode } from '../../src/index.js'
import { figure, table } from '../../test/support/table.js'
import { measure } from '../support/measure.js'
import { randomValue } from '../support/random-value.js'
import { secretsFor } from '../support/secrets.js'
import { keyOption } from '../support/key-option.js'
import type { Cluster } from '../../src/index.js'
import type { BenchOptions } from '../support/options.js'

export interface RangeResult { readonly name: string, readonly concurrency: number, readonly perSecond: readonly number[] }

interface Load { readonly name: string, readonly concurrency: number, readonly run: (cluster: Cluster, n: number) => Promise<void> }

function loadsOf ({ keys, valueBytes }: BenchOptions): Load[] {
  const writeOrScan: Load['run'] = async (cluster, n) => {
    const key = `key/${n * 7_919 % keys}`
    await (n % 20 === 0 ? cluster.scan({ from: key, limit: 10 }) : cluster.set(key, randomValue(valueBytes)))
  }
  const passItem: Load['run'] = async cluster => {
    const queue = cluster.queue('queue')
    await queue.push(randomValue(valueBytes))
    const [item] = await queue.pop()
    await item.ack()
  }
  return [
    { name: 'writes, and a scan in every 20 requests', concurrency: 64, run: writeOrScan },
    { name: 'queue: push, pop and ack', concurrency: 16, run: passItem },
    { name: 'lock and release', concurrency: 8, run: async (cluster, n) => { await (await cluster.lock(`lock ${n % 16}`)).release() } }
  ]
}

/** Runs each load on a group of one member in this process, so that the cost of the state machine is not hidden by the network. */
export async function measureRanges (options: BenchOptions, say: (text: string) => void): Promise<RangeResult[]> {
  await using secrets = await secretsFor(options)
  const dataDir = await mkdtemp(join(tmpdir(), 'raftmesh-bench-'))
  try {
    await using node = await createNode({ dataDir })
    const results: RangeResult[] = []
    for (const { name, concurrency, run } of loadsOf(options)) {
      say(name)
      const cluster = await node.join(`/raft/bench/${results.length}`, { bootstrap: { mode: 'force' }, ...keyOption(secrets?.encryptionKey) })
      const perSecond: number[] = []
      while (perSecond.length < options.rounds) {
        const round = await measure(async n => { await run(cluster, n) }, { concurrency, warmupMs: 1_000, measureMs: options.seconds * 1_000 })
        if (Object.keys(round.errors).length > 0) throw new Error(`Requests failed (${name}): ${JSON.stringify(round.errors)}`)
        perSecond.push(round.perSecond)
      }
      results.push({ name, concurrency, perSecond })
    }
    return results
  } finally {
    await rm(dataDir, { recursive: true, force: true })
  }
}

export function rangesTable (results: readonly RangeResult[]): string {
  return table(['load', 'at a time', 'per second, in each round'],
    results.map(({ name, concurrency, perSecond }) => [name, figure(concurrency), perSecond.map(figure).join('  ')]))
}
