/** Makes an object of each public type, on which its methods are called. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { loadModule } from '../../support/mesh/checkout.js'
import type { Pool, RaftNode, StateMachine } from '../../../src/index.js'
import type { SpawnedNode } from '../../../src/spawn/index.js'
import type { World } from '../support/world.js'

const LONG = { ttl: '1h' }
export const ALONE = { bootstrap: { mode: 'force' } } as const

export const machine = (): StateMachine => ({
  apply: commands => commands.map(() => new Uint8Array()), snapshot: () => Readable.from([]), restore: async () => {}
})

/** The state that all calls of a run share. */
export class Scene {
  readonly #directory = mkdtempSync(join(tmpdir(), 'raftmesh-arguments-'))
  #names = 0
  #pool: Promise<Pool> | undefined

  /** `node` has no part in the world's group. */
  private constructor (readonly world: World, readonly node: RaftNode | SpawnedNode) {}

  static async prepare (world: World): Promise<Scene> { return new Scene(world, (await world.startNode('other')).node) }

  name (): string { return `name-${++this.#names}` }

  path (): string { return join(this.#directory, this.name()) }

  async pool (): Promise<Pool> { return await (this.#pool ??= this.node.pool('/raft/pool', { replicas: 1, directory: ALONE, encryptionKey: this.world.encryptionKey })) }

  close (): void { rmSync(this.#directory, { recursive: true, force: true }) }
}

type Target = (scene: Scene) => unknown

const handle = ({ world }: Scene): ReturnType<World['handle']> => world.handle()
const queue = (scene: Scene) => handle(scene).queue(scene.name())
const jsonQueue = (scene: Scene) => handle(scene).json().queue(scene.name())

async function taken (from: ReturnType<typeof queue | typeof jsonQueue>): Promise<unknown> {
  await from.push('1')
  return (await from.pop({ visibility: LONG.ttl }))[0]
}

/** The name of a job and of a configuration's key that exist. A call that fails for a missing one would hide what else it accepts. */
export const EXISTING = 'existing'

async function withJob (scene: Scene): Promise<ReturnType<typeof handle>> {
  await handle(scene).cron.add({ name: EXISTING, schedule: '@yearly', delivery: 'at-least-once', data: '1' }, { ifExists: 'replace' })
  return handle(scene)
}

/** The objects of a handle. */
const OF_HANDLE: Record<string, Target> = {
  BytesMirror: async scene => await handle(scene).mirror({ prefix: 'name-' }),
  Config: async scene => {
    const config = handle(scene).config(scene.name())
    await config.create(EXISTING, '1')
    return config
  },
  CronApi: async scene => (await withJob(scene)).cron,
  DeadLetters: scene => queue(scene).deadLetters,
  DoubleBarrier: scene => handle(scene).doubleBarrier(scene.name(), 1),
  Election: scene => handle(scene).election(scene.name()),
  EventLog: scene => handle(scene).eventLog(scene.name()),
  FinishedItems: scene => queue(scene).finished,
  JsonCron: async scene => (await withJob(scene)).json().cron,
  JsonQueue: jsonQueue,
  JsonQueueItem: async scene => await taken(jsonQueue(scene)),
  JsonView: scene => handle(scene).json(),
  Leadership: async scene => await handle(scene).election(scene.name()).campaign('value', LONG),
  Lease: async scene => await handle(scene).lease(LONG),
  LeaseOperations: scene => handle(scene).leases,
  Lock: async scene => await handle(scene).lock(scene.name(), LONG),
  Mirror: async scene => await handle(scene).json().mirror({ prefix: 'name-' }),
  NamedBarrier: scene => handle(scene).namedBarrier(scene.name()),
  Permit: async scene => await handle(scene).semaphore(scene.name(), 2).acquire(LONG),
  Queue: queue,
  QueueItem: async scene => await taken(queue(scene)),
  Semaphore: scene => handle(scene).semaphore(scene.name(), 2),
  Session: async scene => await handle(scene).session(LONG),
  TakenItems: scene => queue(scene).taken
}

const pool: Target = async scene => await scene.pool()

/** The objects to call in each way, by their types. The handle and the node come last, because some of their methods end them. */
export const TARGETS: Record<World['way'], Record<string, Target>> = {
  member: {
    ...OF_HANDLE,
    raftmesh: ({ world }) => world.raftmesh,
    'raftmesh/gateway': async () => await loadModule('addons/gateway/index', async () => await import('../../../src/addons/gateway/index.js')),
    'raftmesh/express-rate-limit': async () => await loadModule('addons/express-rate-limit/index', async () => await import('../../../src/addons/express-rate-limit/index.js')),
    'raftmesh/express-session': async () => await loadModule('addons/express-session/index', async () => await import('../../../src/addons/express-session/index.js')),
    'raftmesh/keyv': keyv,
    'raftmesh/node-cron': nodeCron,
    'raftmesh/socket.io': async () => await loadModule('addons/socket-io/index', async () => await import('../../../src/addons/socket-io/index.js')),
    Backups: scene => scene.world.raftmesh.openBackups(scene.path()),
    CommandSession: async scene => {
      const { ExactlyOnce, openCommandSession } = scene.world.raftmesh
      return await openCommandSession(await (scene.node as RaftNode).join(`/raft/${scene.name()}`, { ...ALONE, admission: 'open', machine: new ExactlyOnce(machine()) }))
    },
    KeyRing: ({ world }) => new world.raftmesh.KeyRing(world.encryptionKey),
    RaftmeshCoordinator: async scene => new (await nodeCron()).RaftmeshCoordinator(handle(scene)),
    RaftmeshStore: async scene => new (await keyv()).RaftmeshStore(handle(scene)),
    Pool: pool,
    Cluster: handle,
    Raft: ({ node }) => node.raft,
    RaftNode: ({ node }) => node
  },
  client: { ...OF_HANDLE, Client: handle },
  spawnNode: { ...OF_HANDLE, Pool: pool, Cluster: handle, SpawnedRaft: ({ node }) => node.raft, SpawnedNode: ({ node }) => node }
}

async function keyv () { return await loadModule('addons/keyv/index', async () => await import('../../../src/addons/keyv/index.js')) }

async function nodeCron () { return await loadModule('addons/node-cron/index', async () => await import('../../../src/addons/node-cron/index.js')) }

/** The types and methods that no way calls, by the reason. */
export const LEFT_OUT: Record<string, readonly string[]> = {
  'raftmesh or a server calls them, and not the program': ['CommandTarget', 'ExactlyOnce', 'Gateway', 'Logger', 'StateMachine'],
  'the middleware of Express makes their arguments': ['RaftmeshRateLimitStore', 'RaftmeshSessionStore'],
  'it starts a process for each call, which passes the options to createNode': ['raftmesh/spawn'],
  'they need an application of Nest, or are tools for tests': [
    'raftmesh/nestjs', 'RaftmeshHealthIndicator', 'raftmesh/testing', 'TestMesh', 'TestNode'
  ]
}
