/** Makes an object of each public type, with some version of the package. The working directory gets their data. */
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { importEntry } from '../old-version.js'
import type { Raftmesh } from '../old-version.js'
import type { Client, Cluster, RaftNode } from '../../../src/index.js'
import type * as Gateway from '../../../src/addons/gateway/index.js'
import type * as Keyv from '../../../src/addons/keyv/index.js'
import type * as NodeCron from '../../../src/addons/node-cron/index.js'
import type * as Spawn from '../../../src/spawn/index.js'
import type * as Testing from '../../../src/testing/index.js'

export interface Sample {
  /** Where the object comes from, such as `client of spawnNode`. */
  readonly source: string
  readonly type: string
  readonly object: object
}

/** Objects by the names of their types. */
type Objects = Record<string, object>

/** Types with functions that need no sample, because the program or Nest makes their objects. Types of options need none either. */
export const MADE_BY_OTHERS = [
  'CommandTarget', 'Logger', 'RaftInit', 'StateMachine', 'RaftmeshHealthIndicator', 'raftmesh/nestjs'
]

export const SECRET = 'the-secret-of-the-samples-which-nothing-may-show'
export const ENCRYPTION_KEY = Buffer.from(Array.from({ length: 32 }, (_, i) => 255 - 7 * i)).toString('base64url')

const NAMESPACE = '/raft/samples'
const ALONE = { bootstrap: { mode: 'force' } } as const
const LOOPBACK = { listen: ['/ip4/127.0.0.1/tcp/0'], mdns: false, operatorToken: SECRET }
const HTTP = { host: '127.0.0.1', port: 0, secret: SECRET }
const LONG = { ttl: 600_000 }
const encryptionKey = ENCRYPTION_KEY

export async function makeSamples (checkout: string): Promise<{ samples: Sample[], close: () => Promise<void> }> {
  const raftmesh = await importEntry<Raftmesh>(checkout, 'raftmesh')
  const gateway = await importEntry<typeof Gateway>(checkout, 'raftmesh/gateway')
  const keyv = await importEntry<typeof Keyv>(checkout, 'raftmesh/keyv')
  const nodeCron = await importEntry<typeof NodeCron>(checkout, 'raftmesh/node-cron')
  const spawn = await importEntry<typeof Spawn>(checkout, 'raftmesh/spawn')
  const testing = await importEntry<typeof Testing>(checkout, 'raftmesh/testing')
  const samples: Sample[] = []
  const add = (source: string, objects: Objects): void => {
    samples.push(...Object.entries(objects).map(([type, object]) => ({ source, type, object })))
  }

  add('the package', {
    raftmesh, 'raftmesh/gateway': gateway, 'raftmesh/keyv': keyv, 'raftmesh/node-cron': nodeCron, 'raftmesh/spawn': spawn, 'raftmesh/testing': testing
  })
  // The last release may lack the newer entry points.
  const { exports } = JSON.parse(await readFile(join(checkout, 'package.json'), 'utf8')) as { exports: object }
  const newer: Record<string, Record<string, new (handle: object) => object>> = {}
  for (const name of ['express-rate-limit', 'express-session', 'socket.io'].filter(name => `./${name}` in exports)) {
    newer[`raftmesh/${name}`] = await importEntry(checkout, `raftmesh/${name}`)
  }
  add('the package', newer)
  const stores = Object.values(newer).flatMap(entry => Object.entries(entry)).filter(([name]) => name.endsWith('Store'))
  for (const [name, type] of Object.entries(raftmesh)) {
    if (name.endsWith('Error')) add('the package', { [name]: new (type as ErrorConstructor)('a message') })
  }

  const node = await raftmesh.createNode({ dataDir: 'created', ...LOOPBACK })
  const spawned = await spawn.spawnNode({ dataDir: 'spawned', ...LOOPBACK })
  add('createNode', { RaftNode: node, Raft: node.raft, HttpServer: await gateway.serveHttp(node, HTTP), Gateway: gateway.gateway(node, { secret: SECRET }) })
  add('spawnNode', { SpawnedNode: spawned, SpawnedRaft: spawned.raft, HttpServer: await spawned.serveHttp(HTTP) })
  for (const [kind, own] of Object.entries<Pick<RaftNode, 'join' | 'client' | 'addresses'>>({ createNode: node, spawnNode: spawned })) {
    const cluster = await own.join(NAMESPACE, { ...ALONE, encryptionKey })
    await cluster.ready()
    const client = own.client(NAMESPACE, { encryptionKey, operatorToken: SECRET, peers: own.addresses() })
    const adapters = {
      RaftmeshStore: new keyv.RaftmeshStore(cluster), RaftmeshCoordinator: new nodeCron.RaftmeshCoordinator(cluster),
      ...Object.fromEntries(stores.map(([name, Store]) => [name, new Store(cluster)]))
    }
    add(`member of ${kind}`, { Cluster: cluster, ...await objectsOf(cluster, 'member'), ...adapters })
    add(`client of ${kind}`, { Client: client, ...await objectsOf(client, 'client') })
  }

  const mesh = await testing.testMesh({ nodes: 1, join: { encryptionKey } })
  const pool = await mesh.at(0).node.pool('/raft/pool', { directory: ALONE, replicas: 1, encryptionKey })
  add('testMesh', { TestMesh: mesh, TestNode: mesh.at(0), Pool: pool, Client: await pool.open('tenant'), PoolWorker: await pool.work('work', () => {}) })

  const machine = new raftmesh.ExactlyOnce({
    apply: commands => commands.map(() => new Uint8Array()), snapshot: async function * () { yield new Uint8Array() }, restore: async () => {}
  })
  const custom = await node.join('/raft/machine', { ...ALONE, machine })
  const [ring, store] = [new raftmesh.KeyRing(encryptionKey), await raftmesh.openNodeStore('store')]
  add('the package', {
    ExactlyOnce: machine, CommandSession: await raftmesh.openCommandSession(custom), KeyRing: ring, EncryptionKey: ring.current, NodeStore: store,
    Backups: raftmesh.openBackups('backups', { encryptionKey, env: { AWS_SECRET_ACCESS_KEY: SECRET } })
  })
  return { samples, close: async () => { await Promise.all([node.stop(), spawned.stop(), mesh.close(), store.close()]) } }
}

async function objectsOf (handle: Cluster | Client, name: string): Promise<Objects> {
  const [view, queue] = [handle.json(), handle.queue(name)]
  await queue.pushMany([{ value: '1' }, { value: '2' }])
  const [[item], [jsonItem]] = [await queue.pop({ visibility: LONG.ttl }), await view.queue(name).pop({ visibility: LONG.ttl })]
  return {
    Session: await handle.session(LONG),
    LeaseOperations: handle.leases,
    Lease: await handle.lease(LONG),
    Watch: await handle.watch({ prefix: 'a' }),
    // The last release has no mirrors.
    ...typeof handle.mirror === 'function' && { BytesMirror: await handle.mirror(), Mirror: await view.mirror() },
    LiveSubscription: await handle.subscribe('topic'),
    Lock: await handle.lock(name, LONG),
    Semaphore: handle.semaphore(name, 100),
    Permit: await handle.semaphore(name, 100).acquire(LONG),
    Election: handle.election(`${name}-free`),
    Leadership: await handle.election(name).campaign('a', LONG),
    NamedBarrier: handle.namedBarrier(name),
    DoubleBarrier: handle.doubleBarrier(name, 1),
    Config: handle.config(name),
    EventLog: handle.eventLog(name),
    Listening: await handle.eventLog(name).listen(),
    Queue: queue,
    QueueItem: item,
    DeadLetters: queue.deadLetters,
    TakenItems: queue.taken,
    FinishedItems: queue.finished,
    CronApi: handle.cron,
    Subscription: await handle.cron.run(name, async () => {}),
    JsonView: view,
    JsonQueue: view.queue(name),
    JsonQueueItem: jsonItem,
    JsonCron: view.cron,
    JsonWatch: await view.watch({ prefix: 'a' }),
    JsonLiveSubscription: await view.subscribe('topic')
  }
}
