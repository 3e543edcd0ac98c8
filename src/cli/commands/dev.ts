import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { onClusterFailure } from '../failure.js'
import { commandLogger } from '../logger.js'
import { errorText } from '../output.js'
import { shell } from '../../base/shell.js'
import type { HttpServer } from '../../addons/gateway/index.js'
import type { Cluster, RaftNode } from '../../api/api.js'
import type { Command, Parsed, RunContext } from '../command.js'
import type { Output } from '../output.js'

const NAMESPACE = '/raft/dev'
const DEFAULT_PORT = 8080

/** Runs three nodes with sample data and the dashboard until `signal` aborts or a node fails, and then deletes their data. */
async function runDev (parsed: Parsed, { signal: stop, output }: RunContext): Promise<number> {
  const { createNode } = await import('../../create-node.js')
  const failing = new AbortController()
  const signal = AbortSignal.any([stop, failing.signal])
  const directory = await mkdtemp(join(tmpdir(), 'raftmesh-dev-'))
  const nodes: RaftNode[] = []
  try {
    const start = async (name: string): Promise<void> => {
      const bootstrap = nodes[0]?.addresses() ?? []
      const [dataDir, listen] = [join(directory, name), ['/ip4/127.0.0.1/tcp/0']]
      const node = await createNode({ name: `node-${name}`, logger: commandLogger(), dataDir, listen, bootstrap, signal })
      node.addEventListener('failed', ({ detail }) => { failing.abort(detail) })
      nodes.push(node)
    }
    await start('a')
    await Promise.all([start('b'), start('c')])
    const clusters = await Promise.all(nodes.map(async node => {
      return await node.join(NAMESPACE, {
        // Short enough to see an election, and long enough for a busy laptop.
        preset: 'local', timeouts: { election: 1_000 }, bootstrap: { mode: 'expect', expect: nodes.length }, signal
      })
    }))
    for (const cluster of clusters) onClusterFailure(cluster, error => { failing.abort(error) })
    const [first] = clusters as [Cluster]
    await first.waitForLeader({ signal })
    await using web = await serve(nodes[0] as RaftNode, parsed.number('port'))
    output.out(`Dashboard: ${web.url}`)
    output.out(shell`Write:     curl -X PUT ${web.url}/v1/kv/greeting -d hello`)
    output.out(shell`Watch:     curl -N ${web.url}/v1/watch`)
    output.out('Ctrl-C stops the three nodes and deletes their data.')
    await Promise.all(samples.map(async sample => { await repeat(sample, clusters, signal, output) }))
    output.out('stopping')
  } catch (error) {
    // Ctrl-C also ends a start that is not finished.
    if (!signal.aborted) throw error
  } finally {
    await Promise.allSettled(nodes.map(async node => { await node.stop() }))
    await rm(directory, { recursive: true, force: true })
  }
  failing.signal.throwIfAborted()
  return 0
}

/** Everything runs on this machine and is thrown away, so the dashboard may also change members. */
async function serve (node: RaftNode, port: number | undefined): Promise<HttpServer> {
  const { serveHttp } = await import('../../addons/gateway/index.js')
  const open = { secret: false, admin: true } as const
  if (port !== undefined) return await serveHttp(node, { ...open, port })
  return await serveHttp(node, { ...open, port: DEFAULT_PORT }).catch(async () => await serveHttp(node, open))
}

type Sample = (clusters: readonly Cluster[], signal: AbortSignal) => Promise<void>

/** Runs a part of the sample until the end. While there is no leader, it fails and begins anew. */
async function repeat (sample: Sample, clusters: readonly Cluster[], signal: AbortSignal, output: Output): Promise<void> {
  while (!signal.aborted) {
    try {
      await sample(clusters, signal)
    } catch (error) {
      if (signal.aborted) return
      output.err(`sample: ${errorText(error)}`)
      await sleep(1_000, undefined, { signal }).catch(() => { /* the end */ })
    }
  }
}

const cities = ['Athens', 'Bergen', 'Cork', 'Dakar', 'Essen', 'Faro']

const samples: readonly Sample[] = [
  // Keys that change all the time.
  async ([cluster], signal) => {
    for (let i = 0; ; i++) {
      const city = cities[i % cities.length]
      const degrees = 10 + Math.round(10 * Math.sin(i / 9))
      await cluster?.json().set(`weather/${city}`, { city, degrees, at: new Date().toISOString() }, { signal })
      await sleep(400, undefined, { signal })
    }
  },
  // A job that runs every five seconds on one of the nodes, and sometimes fails.
  async (clusters, signal) => {
    const [first] = clusters as [Cluster]
    const job = { name: 'cleanup', schedule: { every: 5_000 }, delivery: 'at-least-once', retries: { max: 1 } } as const
    await first.cron.add(job, { ifExists: 'keep', signal })
    const workers = await Promise.all(clusters.map(async cluster => await cluster.cron.run('cleanup', async ({ tick }) => {
      await sleep(300, undefined, { signal })
      if (tick.getTime() % 7 === 0) throw new Error('the disk was busy')
    }, { signal })))
    await Promise.all(workers.map(async worker => { await worker.closed }))
  },
  // A queue with a consumer. Every ninth letter cannot be delivered, every fourth needs a second attempt, and every fifth is urgent.
  async ([producer, consumer], signal) => {
    const [outbox, inbox] = [producer, consumer].map(cluster => cluster.json<{ to: string, city?: string }>().queue('letters'))
    await outbox.configure({ maxAttempts: 3 }, { signal })
    await outbox.setLimits({ concurrency: 2, rate: 10, period: '5s' }, { signal })
    await Promise.all([
      (async () => {
        for (let i = 0; ; i++) {
          const letter = { to: `customer ${i + 1}`, ...(i % 9 === 0 ? {} : { city: cities[i % cities.length] }) }
          await outbox.push(letter, { priority: i % 5 === 2 ? 10 : 0, signal })
          await sleep(1_500, undefined, { signal })
        }
      })(),
      inbox.consume(async ({ sequence, attempts, value }) => {
        await sleep(1_000, undefined, { signal })
        if (value.city === undefined) throw new Error(`there is no address for ${value.to}`)
        if (sequence % 4 === 0 && attempts === 1) throw new Error(`the post office in ${value.city} is closed`)
      }, { concurrency: 2, retry: { delay: '3s' }, worker: 'postman', signal })
    ])
  },
  // A paused queue with items for now and for later.
  async ([cluster], signal) => {
    const reports = cluster.json().queue('reports')
    await reports.pause({ signal })
    const items = cities.map((city, i) => ({ value: { city }, id: `report-${city}`, delay: `${Math.max(0, i - 1)}h` }))
    await reports.pushMany(items, { signal })
    await reports.consume(async () => { await sleep(2_000, undefined, { signal }) }, { signal })
  },
  // A lock that the nodes hold in turn.
  async (clusters, signal) => {
    await Promise.all(clusters.map(async cluster => {
      while (!signal.aborted) {
        await using held = await cluster.lock('printer', { signal })
        await sleep(4_000, undefined, { signal: AbortSignal.any([signal, held.signal]) })
      }
    }))
  }
]

export const devCommands = {
  dev: {
    positionals: [],
    summary: 'try raftmesh: three nodes with sample data and the dashboard, until Ctrl-C',
    options: {
      port: { type: 'string', value: 'PORT', help: 'port of the dashboard (default 8080, or any free one if that is taken)' }
    },
    run: runDev
  }
} as const satisfies Record<string, Command>
