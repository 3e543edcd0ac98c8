/** Measures whether the cost of a step grows faster than the number of events, items or keys that it handles. */
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { createNode } from '../../src/index.js'
import { figure, table } from '../../test/support/table.js'
import { backlogs } from '../scale/backlogs.js'
import { KEYS } from '../scale/keys.js'
import { LOCKS } from '../scale/locks.js'
import { OTHERS } from '../scale/others.js'
import { QUEUES } from '../scale/queues.js'
import { RECIPES } from '../scale/recipes.js'
import { ROUTES } from '../scale/routes.js'
import { keyOption } from '../support/key-option.js'
import { randomValue } from '../support/random-value.js'
import { secretsFor } from '../support/secrets.js'
import type { Step, Story } from '../scale/story.js'
import type { BenchOptions } from '../support/options.js'

interface Cost { readonly units: number, readonly cpuUs: number, readonly heapBytes: number, readonly bufferBytes: number }
export interface ScaleResult { readonly step: string, readonly small: Cost, readonly large: Cost }

const LOOK_MS = 100

async function costOf (step: Step): Promise<Cost> {
  const [before, running] = [process.cpuUsage(), step()]
  let [heapBytes, bufferBytes] = [0, 0]
  do {
    const { heapUsed, arrayBuffers } = process.memoryUsage()
    heapBytes = Math.max(heapBytes, heapUsed)
    bufferBytes = Math.max(bufferBytes, arrayBuffers)
  } while (await Promise.race([running, sleep(LOOK_MS)]) === undefined)
  const [units, { user, system }] = [await running, process.cpuUsage(before)]
  return { units, cpuUs: (user + system) / units, heapBytes, bufferBytes }
}

export async function measureScale (options: BenchOptions, say: (text: string) => void): Promise<ScaleResult[]> {
  await using secrets = await secretsFor(options)
  const play = async (story: Story, size: number): Promise<Map<string, Cost>> => {
    const root = await mkdtemp(join(tmpdir(), 'raftmesh-bench-'))
    try {
      await using node = await createNode({ dataDir: join(root, 'node'), listen: ['127.0.0.1:0'] })
      const encryptionKey = secrets?.encryptionKey
      const cluster = await node.join('/raft/bench', { bootstrap: { mode: 'force' }, ...keyOption(encryptionKey) })
      await cluster.ready()
      await using stack = new AsyncDisposableStack()
      const value = (): Uint8Array => randomValue(options.valueBytes)
      const steps = story({ node, cluster, size, value, directory: await mkdtemp(join(root, 'files-')), encryptionKey, stack })
      const costs = new Map<string, Cost>()
      for (const [name, step] of Object.entries(steps)) {
        const cost = await costOf(step)
        costs.set(name, cost)
        say(`${name}: ${figure(cost.units)} times ${figure(cost.cpuUs)} µs`)
      }
      return costs
    } finally {
      await rm(root, { recursive: true, force: true })
    }
  }
  const results: ScaleResult[] = []
  const stories = { ...backlogs(options.manyKeys), ...KEYS, ...LOCKS, ...QUEUES, ...RECIPES, ...OTHERS, ...ROUTES }
  for (const [name, [story, size]] of Object.entries(stories).filter(([name]) => options.loads.test(name))) {
    say(`${name}: ${figure(size)} and ${figure(10 * size)}`)
    await play(story, size)
    const [small, large] = [await play(story, size), await play(story, 10 * size)]
    for (const [step, cost] of small) results.push({ step: `${name}: ${step}`, small: cost, large: large.get(step) as Cost })
  }
  return results
}

export function scaleTable (results: readonly ScaleResult[]): string {
  return table(['step', 'units', 'µs at a tenth', 'µs', 'growth', 'most heap, MB', 'most buffers, MB'], results.map(({ step, small, large }) =>
    [step, ...[large.units, small.cpuUs, large.cpuUs, large.cpuUs / small.cpuUs, large.heapBytes / 1e6, large.bufferBytes / 1e6].map(figure)]))
}
