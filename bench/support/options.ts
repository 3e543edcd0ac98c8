import { parseArgs } from 'node:util'
import { ROWS } from '../../integration/support/neighbours/rows.js'
import { MIN_MESH_NODES } from '../mesh/api.js'
import { MIN_POOL_SIZES, POOL_SIZES } from '../scenarios/pool.js'
import { PEERS } from '../systems/peers.js'
import type { NodeKind } from '../../integration/support/neighbours/application.js'
import type { MeshOptions } from '../mesh/measure.js'
import type { PoolSizes } from '../scenarios/pool.js'
import type { PeerName } from '../systems/peers.js'

export type Part = typeof PARTS[number]

export interface Founding {
  /** Size of the mesh, with the founders. */
  readonly nodes: number
  readonly namespaces: number
  /** `expect` has three founders, and `auto` has one. */
  readonly mode: 'expect' | 'auto'
}

export interface NeighboursOptions {
  readonly rows: ReadonlyArray<{ readonly name: string, readonly size: number }>
  readonly kinds: readonly NodeKind[]
  /** Length of each flood. */
  readonly seconds: number
  readonly oneCore: boolean
  readonly twin: boolean
  /** Another built copy of this repository to measure instead of this one. */
  readonly build: string | undefined
}

export interface BenchOptions {
  readonly seconds: number
  readonly warmupSeconds: number
  /** Warm-up of each load of the parts `callers` and `express`, and of each system of the part `overload`. */
  readonly callersWarmupSeconds: number
  readonly rounds: number
  readonly concurrency: readonly number[]
  readonly parts: readonly Part[]
  /** Selects rows of the parts `callers`, `locks`, `queues`, `hosted`, `idle`, `scale` and `calls` by their names. */
  readonly loads: RegExp
  readonly peers: readonly PeerName[]
  /** Also measure the handle of the leader's own process. */
  readonly ownHandle: boolean
  /** raftmesh uses an `encryptionKey`, and its gateway, etcd and NATS use TLS. */
  readonly key: boolean
  /** Also measure raftmesh without a key, in the parts `callers`, `locks` and `growth`. Only with `key`. */
  readonly plain: boolean
  /** Also measure raftmesh without its patches of libp2p, in the part `callers`. */
  readonly unpatched: boolean
  /** Compare queues with BullMQ. */
  readonly bullmq: boolean
  /** Compare many groups with NATS JetStream. */
  readonly nats: boolean
  /** Another built copy of this repository to compare with. */
  readonly baseline: string | undefined
  readonly profile: boolean
  readonly valueBytes: number
  readonly keys: number
  readonly manyKeys: number
  readonly minutes: number
  /** Length of the measurement of the ordinary application, in the part `hosted`. */
  readonly ordinarySeconds: number
  /** Run the nodes with the settings for V8 and glibc that docs/performance.md recommends. */
  readonly tuned: boolean
  readonly failovers: number
  readonly sessions: number
  readonly namespaces: readonly number[]
  readonly groups: readonly number[]
  /** Numbers of finished orders and of values, for the part `growth`. */
  readonly growth: { readonly orders: readonly number[], readonly values: readonly number[] }
  readonly pool: PoolSizes
  readonly neighbours: NeighboursOptions
  readonly mesh: MeshOptions
  readonly foundings: readonly Founding[]
  /** `factors` are the offered rates, as multiples of the capacity. */
  readonly overload: { readonly operation: 'set' | 'push', readonly seconds: number, readonly factors: readonly number[] }
}

const PARTS = [
  'callers', 'writes', 'reads', 'failover', 'groups', 'namespaces', 'pool', 'planner', 'sizes', 'ranges', 'endurance', 'locks', 'queues',
  'distance', 'round-trips', 'cold', 'overload', 'hosted', 'calls', 'mesh', 'growth', 'idle', 'neighbours', 'scale', 'express'
] as const
/** The parts that run by default. The others take a minute or more each. */
export const DEFAULT_PARTS: readonly Part[] = ['callers', 'writes', 'reads', 'failover', 'round-trips']
const PARTS_WITHOUT_KEY: readonly Part[] = ['namespaces', 'pool', 'planner', 'distance', 'mesh']
const FOUNDINGS = '50:1,50:100,50:1000,3:1000,23:1:auto,23:60:auto'
const COMPARED: readonly string[] = ['own', 'plain', ...PEERS, 'bullmq', 'nats', 'unpatched']

export const help = `npm run bench [-- OPTIONS]

  --seconds N         length of each measurement (default 4, 10 for neighbours, and 15 for overload and hosted)
  --rounds N          how often to repeat each measurement; the median is reported (default 3)
  --warmup N          seconds of load before the first measurement of each part (default 30), and of each load of callers, express and overload (default 6)
  --concurrency LIST  numbers of requests in flight at the same time, for writes and reads (default 1,16,64,256,1024)
  --only PART         measure only this part (repeatable). Default: the first four
                        callers     HTTP, many connections, single requests and large values, against etcd. HTTP needs wrk
                        writes      one client with many writes at a time
                        reads       the same with linearizable reads
                        failover    pause and failed writes when the leader is killed or frozen
                        groups      writes that are spread over many namespaces, against NATS JetStream
                        namespaces  time, CPU and memory that many namespaces cost
                        idle        CPU time of idle namespaces and tenants, with createNode and spawnNode
                        neighbours  calls, locks and cron runs of a small namespace while other namespaces of its nodes are busy
                        pool        a pool under writes, while nodes are lost, added and drained
                        planner     the planner of pools alone, with 1,000 nodes and a million namespaces
                        sizes       many keys, large values, five members
                        growth      new members, a backup and a restart after many orders and with many values, against etcd
                        scale       CPU time and memory of the calls and routes, at a usual size and at ten times that size
                        ranges      scans, queues and locks
                        endurance   long load
                        locks       against etcd
                        queues      against BullMQ, on one Redis and on a Redis with two replicas
                        distance    round trips of each call, large values and catching up, with 50 and 200 ms, against etcd
                        round-trips calls on a follower with 100 ms between the members, always with a key, against etcd
                        cold        the first seconds of a new group, one write at a time, against etcd
                        overload    more writes than a group can do, beside a process that holds a lock, against etcd
                        hosted      members inside ordinary and busy applications, with createNode and spawnNode, against etcd's Node client and BullMQ
                        express     an Express application with sessions and a rate limit, against Redis
                        calls       functions, messages, system calls, timers, promises and CPU time of one call
                        mesh        connections, idle traffic and requests of a node and a client, in a small and a large mesh, and founding times
  --load PATTERN      measure only the rows of callers, locks, queues, hosted, idle, express and calls that match this regular expression
  --key               raftmesh uses an encryptionKey, and its HTTP gateway TLS. etcd and NATS use TLS for clients and peers. HashiCorp Raft
                      and Redis have no TLS. Not for ${PARTS_WITHOUT_KEY.join(', ')}
  --peers LIST        what to compare the client with: own,plain,etcd,hashicorp-raft,bullmq,nats (default), some of them, or none. "own" is
                      the leader's own handle. "plain" is raftmesh without a key, for callers, locks and growth with --key. etcd,
                      hashicorp-raft and nats need Go, which builds them and their load. An etcd, or a nats-server from 2.10, on the PATH
                      is used as it is. bullmq needs redis-server on the PATH. "unpatched" is raftmesh without its patches of libp2p,
                      for callers. It runs only if the list names it
  --baseline DIR      also measure another copy of this repository, which must be built, in the same run
  --failovers N       number of times to kill and to freeze the leader (default 3)
  --namespaces LIST   numbers of namespaces for --only namespaces and idle (default 1,100,1000). Takes six minutes for each, or more
  --groups LIST       numbers of namespaces for --only groups (default 100,1000)
  --sessions N        number of sessions for --only express (default 200000)
  --rows LIST         rows for --only neighbours, each as NAME or NAME:SIZE (default: all). bench/README.md has the names
  --small             for --only neighbours: rows without a SIZE get their small size
  --kinds LIST        kinds of node for --only neighbours: spawnNode (default), createNode, or both
  --one-core          for --only neighbours: all nodes share one core. Needs taskset
  --no-twin           for --only neighbours: leave out the twin, which halves the number of processes
  --build DIR         for --only neighbours: measure another built copy of this repository instead of this one
  --orders LIST       numbers of finished orders for --only growth (default 0,10000,30000), or none
  --values LIST       numbers of values for --only growth (default 100000,1000000), or none
  --pool-nodes N      number of processes for --only pool (default 7, at least 5)
  --pool-names N      number of namespaces for --only pool (default 300, at least 10)
  --repair-after N    seconds until a node counts as lost, for --only pool (default 10)
  --mesh-nodes LIST   sizes of the meshes for --only mesh (default 20,200, at least ${MIN_MESH_NODES}), or none
  --mesh-replicas N   number of replicas of one namespace for --only mesh (default 50), or none
  --mesh-foundings L  foundings in real time for --only mesh, or none. Each is NODES:NAMESPACES for three founders with "expect", or
                      NODES:NAMESPACES:auto for one founder (default ${FOUNDINGS})
  --mesh-minutes N    minutes of test time over which --only mesh averages the idle figures (default 30)
  --mesh-pings        for --only mesh: send libp2p's pings instead of adding their bytes. Takes several times as long
  --factors LIST      offered rates for --only overload, as multiples of the capacity (default 0.5,1,2,5)
  --pushes            for --only overload: raftmesh gets pushes to a queue instead of writes of keys
  --value BYTES       size of a value (default 256)
  --keys N            number of different keys (default 10000)
  --many-keys N       largest number of keys for --only sizes, and of events for scale (default 1000000)
  --minutes N         length of the load for --only endurance (default 60), and of the ordinary application of --only hosted (default 3)
  --tuned             run the nodes with the settings for V8 and glibc of examples/deploy/Containerfile
  --profile           write CPU profiles of raftmesh's leader, a follower and the load process to bench/results, and print a summary.
                      For writes and reads. For neighbours, it profiles the three nodes`

export class UsageError extends Error {
  constructor (message: string) {
    super(message)
    this.name = 'UsageError'
  }
}

/** Returns the options, or undefined if the user asked for help. Throws UsageError. */
export function parseOptions (argv: readonly string[]): BenchOptions | undefined {
  const { values } = parse(argv)
  if (values.help === true) return undefined
  const number = (text: string | undefined, fallback: number, name: string, max: number): number => {
    const value = text === undefined ? fallback : Number(text)
    if (!(value > 0 && value <= max)) throw new UsageError(`--${name} must be a number above 0 and at most ${max}, got "${text}"`)
    return value
  }
  const atLeast = (min: number, text: string | undefined, fallback: number, name: string, max: number): number => {
    const value = Math.trunc(number(text, fallback, name, max))
    if (value < min) throw new UsageError(`--${name} must be at least ${min}, got "${text}"`)
    return value
  }
  const counts = (min: number, list: string, name: string): number[] => list === 'none'
    ? []
    : [...new Set(list.split(',').map(text => text === '0' && min === 0 ? 0 : atLeast(1, text, 1, name, 1e8)))].sort((a, b) => a - b)
  const parts = values.only === undefined ? DEFAULT_PARTS : PARTS.filter(part => values.only?.includes(part))
  const unknown = values.only?.find(part => !PARTS.includes(part as Part))
  if (unknown !== undefined) throw new UsageError(`--only takes ${PARTS.join(', ')}, got "${unknown}"`)
  const peers: readonly string[] = values.peers?.split(',') ?? COMPARED.filter(name => name !== 'unpatched')
  const stranger = peers.find(name => name !== 'none' && !COMPARED.includes(name))
  if (stranger !== undefined) throw new UsageError(`--peers takes ${COMPARED.join(', ')} or none, got "${stranger}"`)
  const key = values.key === true
  const keyless = parts.find(part => PARTS_WITHOUT_KEY.includes(part))
  if (key && keyless !== undefined) throw new UsageError(`--key does not work with --only ${keyless}: measure that part in a run without --key`)
  if (!key && values.peers !== undefined && peers.includes('plain')) throw new UsageError('--peers plain needs --key: add it, or leave out plain')
  return {
    seconds: number(values.seconds, 4, 'seconds', 3_600),
    warmupSeconds: number(values.warmup, 30, 'warmup', 3_600),
    callersWarmupSeconds: number(values.warmup, 6, 'warmup', 3_600),
    rounds: Math.trunc(number(values.rounds, 3, 'rounds', 99)),
    concurrency: (values.concurrency ?? '1,16,64,256,1024').split(',').map(text => Math.trunc(number(text, 1, 'concurrency', 8_192))),
    parts,
    loads: pattern(values.load ?? ''),
    peers: PEERS.filter(name => peers.includes(name)),
    ownHandle: peers.includes('own'),
    key,
    plain: key && peers.includes('plain'),
    unpatched: peers.includes('unpatched'),
    bullmq: peers.includes('bullmq'),
    nats: peers.includes('nats'),
    baseline: values.baseline,
    profile: values.profile === true,
    valueBytes: Math.trunc(number(values.value, 256, 'value', 1 << 20)),
    keys: Math.trunc(number(values.keys, 10_000, 'keys', 1e8)),
    manyKeys: Math.trunc(number(values['many-keys'], 1e6, 'many-keys', 1e8)),
    minutes: Math.ceil(number(values.minutes, 60, 'minutes', 10_000)),
    ordinarySeconds: 60 * number(values.minutes, 3, 'minutes', 10_000),
    tuned: values.tuned === true,
    sessions: Math.trunc(number(values.sessions, 200_000, 'sessions', 10_000_000)),
    failovers: Math.trunc(number(values.failovers, 3, 'failovers', 100)),
    namespaces: (values.namespaces ?? '1,100,1000').split(',').map(text => Math.trunc(number(text, 1, 'namespaces', 100_000))),
    groups: (values.groups ?? '100,1000').split(',').map(text => Math.ceil(number(text, 1, 'groups', 100_000))),
    growth: { orders: counts(0, values.orders ?? '0,10000,30000', 'orders'), values: counts(1, values.values ?? '100000,1000000', 'values') },
    neighbours: {
      rows: (values.rows?.split(',') ?? Object.keys(ROWS)).map(text => neighboursRow(text, values.small === true)),
      kinds: (values.kinds ?? 'spawnNode').split(',').map(nodeKind),
      seconds: number(values.seconds, 10, 'seconds', 3_600),
      oneCore: values['one-core'] === true,
      twin: values['no-twin'] !== true,
      build: values.build
    },
    overload: {
      operation: values.pushes === true ? 'push' : 'set',
      seconds: number(values.seconds, 15, 'seconds', 3_600),
      factors: (values.factors ?? '0.5,1,2,5').split(',').map(text => number(text, 1, 'factors', 100))
    },
    mesh: {
      nodes: values['mesh-nodes'] === 'none'
        ? []
        : (values['mesh-nodes'] ?? '20,200').split(',').map(text => atLeast(MIN_MESH_NODES, text, 1, 'mesh-nodes', 10_000)),
      replicas: values['mesh-replicas'] === 'none' ? 0 : atLeast(1, values['mesh-replicas'], 50, 'mesh-replicas', 1_000),
      idleMinutes: atLeast(1, values['mesh-minutes'], 30, 'mesh-minutes', 10_000),
      pings: values['mesh-pings'] === true
    },
    foundings: values['mesh-foundings'] === 'none' ? [] : (values['mesh-foundings'] ?? FOUNDINGS).split(',').map(founding),
    pool: {
      nodes: atLeast(MIN_POOL_SIZES.nodes, values['pool-nodes'], POOL_SIZES.nodes, 'pool-nodes', 100),
      namespaces: atLeast(MIN_POOL_SIZES.namespaces, values['pool-names'], POOL_SIZES.namespaces, 'pool-names', 100_000),
      repairAfter: 1_000 * atLeast(1, values['repair-after'], POOL_SIZES.repairAfter / 1_000, 'repair-after', 3_600)
    }
  }
}

function founding (text: string): Founding {
  const [, nodes, namespaces, auto] = /^(\d+):([1-9]\d*)(:auto)?$/.exec(text) as Array<string | undefined> | null ?? []
  if (!(Number(nodes) >= 3)) throw new UsageError(`--mesh-foundings takes NODES:NAMESPACES or NODES:NAMESPACES:auto, with at least 3 nodes, got "${text}"`)
  return { nodes: Number(nodes), namespaces: Number(namespaces), mode: auto === undefined ? 'expect' : 'auto' }
}

function neighboursRow (text: string, isSmall: boolean): NeighboursOptions['rows'][number] {
  const [, name = '', size] = /^([^:]+)(?::([1-9]\d*))?$/.exec(text) as Array<string | undefined> | null ?? []
  if (!Object.hasOwn(ROWS, name)) throw new UsageError(`--rows takes NAME or NAME:SIZE, got "${text}". The names are ${Object.keys(ROWS).join(', ')}`)
  return { name, size: Number(size ?? ROWS[name].sizes[isSmall ? 0 : 1]) }
}

function nodeKind (text: string): NodeKind {
  if (text !== 'spawnNode' && text !== 'createNode') throw new UsageError(`--kinds takes spawnNode, createNode or spawnNode,createNode, got "${text}"`)
  return text
}

function pattern (text: string): RegExp {
  try {
    return new RegExp(text)
  } catch (error) {
    throw new UsageError(`--load takes a regular expression: ${(error as Error).message}`)
  }
}

interface Values {
  help?: boolean
  seconds?: string
  rounds?: string
  warmup?: string
  concurrency?: string
  only?: string[]
  load?: string
  key?: boolean
  peers?: string
  failovers?: string
  sessions?: string
  namespaces?: string
  groups?: string
  rows?: string
  small?: boolean
  kinds?: string
  'one-core'?: boolean
  'no-twin'?: boolean
  build?: string
  orders?: string
  values?: string
  'pool-nodes'?: string
  'pool-names'?: string
  'repair-after'?: string
  'mesh-nodes'?: string
  'mesh-replicas'?: string
  'mesh-foundings'?: string
  'mesh-minutes'?: string
  'mesh-pings'?: boolean
  factors?: string
  pushes?: boolean
  value?: string
  keys?: string
  'many-keys'?: string
  minutes?: string
  tuned?: boolean
  baseline?: string
  profile?: boolean
}

function parse (argv: readonly string[]): { values: Values } {
  try {
    return parseArgs({
      args: [...argv],
      options: {
        help: { type: 'boolean', short: 'h' },
        load: { type: 'string' },
        seconds: { type: 'string' },
        rounds: { type: 'string' },
        warmup: { type: 'string' },
        concurrency: { type: 'string' },
        only: { type: 'string', multiple: true },
        key: { type: 'boolean' },
        peers: { type: 'string' },
        failovers: { type: 'string' },
        sessions: { type: 'string' },
        namespaces: { type: 'string' },
        groups: { type: 'string' },
        rows: { type: 'string' },
        small: { type: 'boolean' },
        kinds: { type: 'string' },
        'one-core': { type: 'boolean' },
        'no-twin': { type: 'boolean' },
        build: { type: 'string' },
        orders: { type: 'string' },
        values: { type: 'string' },
        'pool-nodes': { type: 'string' },
        'pool-names': { type: 'string' },
        'repair-after': { type: 'string' },
        'mesh-nodes': { type: 'string' },
        'mesh-replicas': { type: 'string' },
        'mesh-foundings': { type: 'string' },
        'mesh-minutes': { type: 'string' },
        'mesh-pings': { type: 'boolean' },
        factors: { type: 'string' },
        pushes: { type: 'boolean' },
        value: { type: 'string' },
        keys: { type: 'string' },
        'many-keys': { type: 'string' },
        minutes: { type: 'string' },
        tuned: { type: 'boolean' },
        baseline: { type: 'string' },
        profile: { type: 'boolean' }
      }
    })
  } catch (error) {
    throw new UsageError((error as Error).message)
  }
}
