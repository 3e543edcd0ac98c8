/** An application with a key and the default timeouts. It is a member or a client. */
import { writeFile } from 'node:fs/promises'
import { Readable } from 'node:stream'
import { json } from 'node:stream/consumers'
import { createNode } from '../../../src/index.js'
import { serveHttp } from '../../../src/addons/gateway/index.js'
import { spawnNode } from '../../../src/spawn/index.js'
import { emit, serve } from '../../../test/support/rpc.js'
import { runCli } from '../../support/cli-process.js'
import { until } from '../shop/until.js'
import { LEDGER, POOL, SHOP, TENANT } from './api.js'
import { Uses } from './uses.js'
import type { Client, Cluster, Command, RaftNode, StateMachine } from '../../../src/index.js'
import type { SpawnedNode } from '../../../src/spawn/index.js'
import type { AppConfig, AppMethods, Elected } from './api.js'

/** Each command starts a process, which takes much CPU time. */
const COMMAND_REST_MS = 1_000
const FOUNDING = { mode: 'expect', expect: 3 } as const

/** Counts how often each command was applied. It has no protection against repetitions. */
class Counters implements StateMachine {
  #counts: Record<string, number> = {}

  apply (commands: readonly Command[]): Uint8Array[] {
    return commands.map(({ data }) => {
      const key = Buffer.from(data).toString()
      this.#counts[key] = (this.#counts[key] ?? 0) + 1
      return Buffer.from(String(this.#counts[key]))
    })
  }

  snapshot (): AsyncIterable<Uint8Array> { return Readable.from([Buffer.from(JSON.stringify(this.#counts))]) }

  async restore (source: AsyncIterable<Uint8Array>): Promise<void> {
    this.#counts = await json(source) as Record<string, number>
  }
}

interface App {
  readonly node: RaftNode | SpawnedNode
  readonly shop: Client | Cluster
  readonly ledger?: Client | Cluster
  readonly tenant?: Client
}

async function open ({ kind, encryptionKey, bootstrap, member }: AppConfig): Promise<App> {
  const options = { bootstrap: [...bootstrap], ...member && { dataDir: member.dataDir, listen: [member.listen] } }
  // One machine must lead all namespaces when it fails.
  const node = kind === 'spawnNode' ? await spawnNode(options) : await createNode({ ...options, balanceLeaders: false })
  const joining = { encryptionKey, bootstrap: FOUNDING }
  const shop = member === undefined ? node.client(SHOP, { encryptionKey }) : await node.join(SHOP, joining)
  if ('pid' in node) return { node, shop }
  const ledger = member === undefined
    ? node.client(LEDGER, { encryptionKey })
    : await node.join(LEDGER, { ...joining, machine: new Counters() })
  const pool = await node.pool(POOL, { encryptionKey, ...member && { directory: { bootstrap: FOUNDING } } })
  return { node, shop, ledger, tenant: await pool.open(TENANT) }
}

let app: App
let uses: Uses
let commandOptions: string[] = []
let url: string | undefined
const clusters: Cluster[] = []

async function host ({ node, tenant }: App): Promise<void> {
  const options = { namespaces: [SHOP], port: 0, secret: false as const }
  url = (await ('pid' in node ? node.serveHttp(options) : serveHttp(node, options))).url
  if (tenant !== undefined) await until('a copy of the tenant', 60_000, () => node.raft.joined(tenant.namespace) !== undefined)
  clusters.push(...node.raft.namespaces().flatMap(namespace => node.raft.joined(namespace) ?? []))
  for (const cluster of clusters) {
    const { namespace } = cluster
    cluster.addEventListener('leader', ({ detail }) => {
      if (detail.leader?.equals(node.peerId) === true) emit('elected', { namespace } satisfies Elected)
    })
  }
}

async function incrementByHttp (key: string): Promise<number> {
  const response = await fetch(new URL(`/v1/kv/${key}?increment=1`, url), { method: 'POST' })
  if (!response.ok) throw new Error(await response.text())
  return (await response.json() as { value: number }).value
}

async function incrementByCommand (key: string): Promise<number> {
  const { code, out, err } = await runCli(['increment', SHOP, key, ...commandOptions])
  if (code !== 0) throw new Error(err)
  return Number(out)
}

const methods: AppMethods = {
  start: async config => {
    app = await open(config)
    if (config.member !== undefined) {
      const { dataDir } = config.member
      await writeFile(`${dataDir}.key`, config.encryptionKey, { mode: 0o600 })
      commandOptions = ['--data', dataDir, '--key-file', `${dataDir}.key`]
      await host(app)
    }
    return 'pid' in app.node ? app.node.pid : process.pid
  },
  lead: async () => {
    await Promise.all(clusters.map(async cluster => {
      await cluster.ready()
      await cluster.barrier()
      if (!cluster.isLeader()) await cluster.transferLeadership(app.node.peerId)
    }))
  },
  begin: async ({ prefix, usesCommandLine }) => {
    const { shop, ledger, tenant } = app
    uses = new Uses(prefix)
    if (ledger !== undefined) {
      uses.addCounter('apply', async key => Number(Buffer.from((await ledger.apply(Buffer.from(key))).result).toString()))
    }
    if (tenant !== undefined) uses.addCounter('tenant', async key => (await tenant.increment(key)).value)
    if (url !== undefined) uses.addCounter('HTTP', incrementByHttp)
    if (usesCommandLine) uses.addCounter('command line', incrementByCommand, COMMAND_REST_MS)
    await uses.addAll(shop)
  },
  hurry: async () => { await uses.hurry() },
  waiting: async since => [...uses.progress].filter(([, times]) => (times.at(-1) ?? 0) <= since)
    .map(([use]) => uses.violations.find(text => text.startsWith(`${use}:`)) ?? use),
  end: async () => await uses.end()
}

serve({ ...methods })
