import { existsSync } from 'node:fs'
import { whenAborted } from '../base/async/signals.js'
import { ClosedError } from '../errors.js'
import { KvHandle } from '../requests/handle/handle.js'
import { PIPE_END } from '../requests/handle/pipe-end.js'
import { startNode } from '../create-node.js'
import { INTERNALS } from '../member/context/internals.js'
import { SIGNS, surroundingsOf } from '../member/change-signs.js'
import { takenOverError } from '../requests/protocol/deletion.js'
import { OutgoingWrite } from '../requests/protocol/outgoing-write.js'
import { counted } from '../recipes/shared/running-work.js'
import { Calls } from './calls.js'
import { AHEAD, WHOLE_NODE } from './lanes.js'
import { areSame, Reporter } from './reporter.js'
import { Plain } from './values.js'
import type { PeerId } from '@libp2p/interface'
import type { Message } from './calls.js'
import type { Lane } from './lanes.js'
import type { Pipe } from './pipe.js'
import type { ApplicationSide, ClientReport, ClusterFacts, ClusterReport, HandleReport, NodeReport, PoolReport } from './protocol.js'
import type { Signs } from './reporter.js'
import type {
  ClientOptions, ClusterEvents, CreateNodeOptions, HttpServer, HttpServerOptions, JoinOptions, NodeStats, Pool as PoolApi,
  PoolClientOptions, PoolOpenOptions, PoolOptions, PoolRestoreOptions, Raft, RaftNodeEvents, StopOptions
} from '../api/api.js'
import type { Logger } from '../api/logger.js'
import type { AbortOptions } from '../base/async/signals.js'
import type { LoadCounters } from '../scheduling/work-queue.js'
import type { InProcessNode } from '../create-node.js'
import type { Client } from '../requests/client/client.js'
import type { PipeEnd } from '../requests/handle/pipe-end.js'
import type { WorkReading } from '../kv/leader/work-reading.js'
import type { Expected, Objection } from '../member/context/internals.js'
import type { Cluster } from '../member/cluster.js'
import type { Proposed } from '../requests/protocol/proposed.js'
import type { Answer, Query, QueryType } from '../requests/protocol/queries.js'
import type { AskOptions, ProposeOptions } from '../requests/handle/handle-context.js'

const NODE_EVENTS = Object.keys({ bootstrap: true, failed: true, name: true } satisfies Record<keyof RaftNodeEvents, true>)
const CLUSTER_EVENTS = Object.keys({
  deleted: true, failed: true, formation: true, leader: true, members: true, split: true, state: true
} satisfies Record<keyof ClusterEvents, true>)

type Handle = Cluster | Client
type Pool = Awaited<ReturnType<InProcessNode['openPool']>>
type Events = Pick<EventTarget, 'addEventListener'>

/** Serves the calls of the application in the child. It has a node of `createNode`, and knows each handle by a number. */
export class MemberSide {
  readonly #reporter: Reporter
  readonly #calls: Calls<ApplicationSide>
  readonly #handles = new Map<number, Handle>()
  /** Ends the listeners on each client, so that a client that is released can be collected. */
  readonly #releases = new Map<number, () => void>()
  /** The calls of each handle that wait in the application, as far as they are counted here. */
  readonly #waitingCalls = new Map<number, number>()
  /** The writes whose commands the application may withdraw, by the numbers of handle and write. */
  readonly #outgoing = new Map<string, OutgoingWrite>()
  readonly #pools = new Map<number, Pool>()
  readonly #servers = new Map<string, HttpServer>()
  /** The group in which each handle has served a call after it caught up. Until then, each result is preceded by a report. */
  readonly #usedGroups = new WeakMap<Handle, string>()
  #node!: InProcessNode
  #stats: NodeStats | undefined
  #surroundings: ReturnType<typeof surroundingsOf> = { facts: [], roundTrips: {} }
  #isStopping = false
  #lastOwnId = 0

  constructor (private readonly pipe: Pipe<Message>) {
    this.#calls = new Calls(pipe, this)
    this.#reporter = new Reporter(this.#calls, pipe)
    pipe.onMessage = (message, lane) => { this.#calls.receive(message, lane) }
    process.on('warning', ({ message, name, code }: Error & { code?: string }) => { this.#reporter.warning(message, name, code) })
  }

  async start (options: CreateNodeOptions, hasLogger: boolean): Promise<{ peerId: PeerId, opensGroups: boolean }> {
    const at = (level: keyof Logger) => (line: string): void => { this.#reporter.log(level, line) }
    const logger = hasLogger ? { debug: at('debug'), info: at('info'), warn: at('warn'), error: at('error') } : undefined
    const node = this.#node = await startNode({ ...options, logger })
    this.pipe.scheduler = node.raft.parts.node.scheduler
    this.#reporter.add(0, (): NodeReport => {
      // A node that has stopped has none.
      if (!this.#isStopping || this.#stats === undefined) {
        this.#stats = node.raft.stats()
        const before = this.#surroundings
        this.#surroundings = surroundingsOf(node.raft.parts.node)
        if (!areSame(before.facts, this.#surroundings.facts)) this.#reporter.outdateAll()
      }
      const [{ links, ...stats }, { roundTrips }] = [this.#stats, this.#surroundings]
      const { wasReady } = node.raft.readiness
      return { addresses: node.addresses(), bootstrap: node.bootstrap(), wasReady, stats, links, roundTrips }
    }, { lane: AHEAD, restless: ['links'] })
    // A listener of `failed` finds all that has happened before it.
    this.#passEvents(0, node, NODE_EVENTS, type => type === 'failed' ? WHOLE_NODE : AHEAD)
    return { peerId: node.peerId, opensGroups: node.raft.opensGroups }
  }

  /** Takes over the application's present folder and variables, which paths and the credentials of buckets depend on. */
  follow (cwd: string | undefined, env: NodeJS.ProcessEnv): void {
    Object.assign(process.env, env)
    // The application may be in a folder that was deleted. Absolute paths work all the same.
    if (cwd !== undefined && existsSync(cwd)) process.chdir(cwd)
  }

  async join (id: number, namespace: string, options: JoinOptions | undefined): Promise<ClusterFacts> {
    const cluster = await this.#node.join(namespace, options) as Cluster
    this.#addCluster(id, cluster)
    this.#reporter.now(0)
    return factsOf(cluster)
  }

  /** With `principal`, it is a client of `clientFor`. */
  client (id: number, namespace: string, options: ClientOptions | undefined, principal?: PeerId | string): void {
    const { raft } = this.#node
    const client = (principal === undefined ? raft.client(namespace, options) : raft.clientFor(principal, namespace)) as Client
    this.#addClient(id, client)
  }

  /** Forgets a client without closing it, because the application no longer refers to it. Any other id is ignored. */
  release (id: number): void {
    const end = this.#releases.get(id)
    if (end === undefined) return
    end()
    this.#forget(id)
  }

  /** `directory` becomes the id of the pool's client of its directory. Returns which parts of the pool have a key. */
  async pool (id: number, directory: number, name: string, options: PoolOptions | undefined): Promise<Record<'pool' | 'names', boolean>> {
    const { raft } = this.#node
    const pool = await this.#node.openPool(name, options, ports => ({
      ...ports,
      raft: {
        join: async (...args) => this.#addHosted(await raft.join(...args) as Cluster),
        client: (...args) => raft.client(...args),
        joined: namespace => raft.joined(namespace),
        get failure () { return raft.failure }
      },
      endWorkers: async reason => {
        this.#calls.tell(WHOLE_NODE, 'closing', id, reason)
        await this.#calls.call('endWorkers', [id])
      }
    }))
    this.#pools.set(id, pool)
    this.#reporter.add(id, (): PoolReport => ({ lacksDirectory: pool.lacksDirectory }), { lane: AHEAD })
    this.#addClient(directory, pool.directoryClient as Client)
    this.#reporter.now(0)
    // All names have the same options.
    return { pool: pool.isEncrypted(), names: pool.isEncrypted('any') }
  }

  /** Gives the handle of `open` the number `id`. Returns false instead if it is the handle `held`, which the application has already. */
  async poolOpen (pool: number, id: number, name: string, options?: PoolOpenOptions, held?: number): Promise<boolean> {
    const client = await this.#pool(pool).open(name, options) as Client
    this.#reporter.now(pool)
    if (held !== undefined && this.#handles.get(held) === client) return false
    this.#addClient(id, client)
    return true
  }

  async poolClient (pool: number, id: number, name: string, options: PoolClientOptions | undefined): Promise<void> {
    this.#addClient(id, await this.#pool(pool).client(name, options) as Client)
  }

  poolClientAt (pool: number, id: number, ...where: Parameters<Pool['clientAt']>): void {
    this.#addClient(id, this.#pool(pool).clientAt(...where) as Client)
  }

  /** Restores from a stream of the application. `read` resolves with its next piece, and with undefined at its end. */
  async restoreStream (
    pool: number, name: string, options: Omit<PoolRestoreOptions, 'from'>, read: () => Promise<Uint8Array | undefined>
  ): ReturnType<PoolApi['restore']> {
    const pieces = async function * (): AsyncGenerator<Uint8Array> {
      for (let piece = await read(); piece !== undefined; piece = await read()) yield piece
    }
    return await this.#pool(pool).restore(name, Object.assign(options, { from: pieces() }))
  }

  async closePool (id: number): Promise<void> {
    await this.#pool(id).close()
    this.#forget(id)
  }

  /** Calls any method of a handle or a pool. The id 0 stands for the raft service. `seen` is the cluster id that the application knows. */
  async forward (id: number, method: string, args: unknown[], seen?: string): Promise<unknown> {
    const target: Handle | Pool | Raft = id === 0 ? this.#node.raft : this.#pools.get(id) ?? this.#handle(id)
    try {
      if (method === 'destroy' && seen !== undefined && seen !== this.#handle(id).clusterId) throw takenOverError()
      return await Reflect.apply(Reflect.get(target, method) as () => unknown, target, args)
    } finally {
      this.#reporter.now(id)
      this.#reporter.now(0)
    }
  }

  /** `number` names the write for {@link withdraw}. */
  async propose (
    id: number, what: string, command: Uint8Array, kv: boolean, options: ProposeOptions, number?: number
  ): Promise<Plain<Proposed>> {
    if (number === undefined) return await this.#serve(id, end => end.write(what, command, kv, options))
    const [key, outgoing] = [`${id} ${number}`, new OutgoingWrite()]
    this.#outgoing.set(key, outgoing)
    try {
      return await this.#serve(id, end => end.write(what, command, kv, { ...options, outgoing }))
    } finally {
      this.#outgoing.delete(key)
    }
  }

  /** See `OutgoingWrite.withdraw`. A write that has ended may have happened. */
  withdraw (id: number, number: number, position: number | undefined): boolean {
    return this.#outgoing.get(`${id} ${number}`)?.withdraw(position) ?? false
  }

  async isCutOff (id: number): Promise<boolean> {
    const isCutOff = await KvHandle.contextOf(this.#handle(id)).isCutOff?.() === true
    // The application's error needs the reason.
    if (isCutOff) this.#reporter.now(id)
    return isCutOff
  }

  async ask (id: number, query: Query, options: AskOptions): Promise<Plain<Answer<QueryType>>> {
    return await this.#serve(id, end => end.ask<QueryType>(query, options))
  }

  async barrier (id: number, options: AskOptions): Promise<Plain<number>> {
    return await this.#serve(id, end => end.barrier(options), true)
  }

  /** `take` resolves when the application wants the next piece. */
  async backup (id: number, options: AbortOptions, take: (piece: Uint8Array) => Promise<void>): Promise<void> {
    for await (const piece of this.#handle(id).backup(options)) await take(piece)
  }

  /** Adds the calls that wait in the application, or were refused there, to the figures of a handle. */
  count (id: number, change: LoadCounters): void {
    const counters = this.#handles.get(id)?.[PIPE_END].counters
    if (counters === undefined) return
    counters.waitingCalls += change.waitingCalls
    counters.refusedCalls += change.refusedCalls
    this.#waitingCalls.set(id, (this.#waitingCalls.get(id) ?? 0) + change.waitingCalls)
  }

  async readWork (id: number): Promise<Plain<WorkReading>> { return new Plain(await (this.#handle(id) as Cluster)[INTERNALS].readWork()) }
  async objectionsToStop (expected?: Expected): Promise<Objection[]> { return await this.#node.raft[INTERNALS].objectionsToStop(expected) }
  /** The response shows that the earlier calls of the lane have begun. */
  echo (): void {}
  /** The probes of the application and of `serveHttp` share one first readiness. */
  noteReady (): void { this.#node.raft.readiness.wasReady = true }
  beginDrain (ms: number): void { this.#node.raft[INTERNALS].beginDrain(ms) }

  /** The node has no work of its own. It counts that of the application, which has ended when `whenEnded` resolves. */
  async drain (grace: number, whenEnded: () => Promise<unknown>): Promise<void> {
    const { raft } = this.#node
    await Promise.all([counted(raft.parts.node.work, 'workers', whenEnded), raft.drain({ grace })])
  }

  async serveHttp (options: HttpServerOptions | undefined): Promise<string> {
    const server = await this.#node.serveHttp(options)
    this.#servers.set(server.url, server)
    return server.url
  }

  async closeHttp (url: string): Promise<void> {
    await this.#servers.get(url)?.close()
    this.#servers.delete(url)
  }

  async stop (leave: boolean, onProgress: StopOptions['onProgress']): Promise<void> {
    this.#isStopping = true
    await this.#node.stop({ leave, onProgress })
  }

  /** `needsReport`: the program may look at the state of the handle next. */
  async #serve<T> (id: number, call: (end: PipeEnd) => Promise<T>, needsReport = false): Promise<Plain<T>> {
    const handle = this.#handle(id)
    let isRoutine = false
    try {
      const result = await call(handle[PIPE_END])
      const group = handle[PIPE_END].servingGroup ?? ''
      isRoutine = this.#usedGroups.get(handle) === group
      if (!isRoutine && !(INTERNALS in handle && handle[INTERNALS].whyBehind() !== undefined)) this.#usedGroups.set(handle, group)
      return new Plain(result)
    } finally {
      // A report costs more than a call, and such a result changes only figures.
      if (isRoutine && !needsReport) this.#reporter.soon(id)
      else for (const each of [id, 0]) this.#reporter.now(each)
    }
  }

  #handle (id: number): Handle {
    const handle = this.#handles.get(id)
    if (handle === undefined) throw new ClosedError('The handle is closed: join again, or create another client')
    return handle
  }

  #pool (id: number): Pool {
    const pool = this.#pools.get(id)
    if (pool === undefined) throw new ClosedError('The pool is closed on this node: open it again, or use another node')
    return pool
  }

  /** Returns a function that ends the listener. */
  #add (id: number, handle: Handle, read: () => HandleReport, signs: () => Signs, vitalSigns?: () => Signs): () => void {
    const { signal } = handle[PIPE_END]
    this.#handles.set(id, handle)
    this.#reporter.add(id, read, { lane: handle.namespace, signs, vitalSigns })
    return whenAborted(signal, () => {
      this.#reporter.now(id)
      this.#calls.tell(handle.namespace, 'closing', id, signal.reason)
    })
  }

  #addCluster (id: number, cluster: Cluster): void {
    this.#passEvents(id, cluster, CLUSTER_EVENTS, () => cluster.namespace)
    // The event `deleted` follows the last change of the state.
    cluster.addEventListener('state', ({ detail }) => { if (detail.state === 'closed') queueMicrotask(() => { this.#forget(id) }) })
    this.#add(id, cluster, () => clusterReport(cluster), () => cluster[SIGNS], () => vitalSignsOf(cluster))
  }

  /** Shows the application a member that a pool has joined, so that its probes and its gateway see all namespaces of the node. */
  #addHosted (cluster: Cluster): Cluster {
    if (cluster.state() === 'closed') return cluster
    const id = --this.#lastOwnId
    this.#calls.tell(cluster.namespace, 'hosted', id, cluster.namespace, factsOf(cluster), clusterReport(cluster))
    this.#addCluster(id, cluster)
    return cluster
  }

  #addClient (id: number, client: Client): void {
    const signs = (): Signs => [...Object.values(handleReport(client)), client.deleted, ...client.peers()]
    const ends = [
      this.#add(id, client, (): ClientReport => ({ ...handleReport(client), deleted: client.deleted, peers: client.peers() }), signs),
      whenAborted(client[PIPE_END].signal, () => { this.#forget(id) })
    ]
    if (!client.closed) this.#releases.set(id, () => { for (const end of ends) end() })
  }

  #forget (id: number): void {
    const lane = this.#handles.get(id)?.namespace ?? WHOLE_NODE
    this.#reporter.delete(id)
    // All clients of the node share their counters, and the end of these calls will be reported too late.
    this.count(id, { waitingCalls: -(this.#waitingCalls.get(id) ?? 0), refusedCalls: 0 })
    for (const known of [this.#handles, this.#releases, this.#waitingCalls, this.#pools]) known.delete(id)
    this.#calls.tell(lane, 'closed', id)
  }

  #passEvents (id: number, source: object, types: readonly string[], laneOf: (type: string) => Lane): void {
    for (const type of types) {
      (source as Events).addEventListener(type, event => {
        this.#reporter.event(laneOf(type), id, type, (event as CustomEvent).detail)
      })
    }
  }
}

function factsOf (cluster: Cluster): ClusterFacts {
  return { isEncrypted: cluster.isEncrypted, limits: cluster.limits, requestMs: cluster[PIPE_END].requestMs }
}

function handleReport (handle: Handle): HandleReport {
  const { starting, servingGroup, whyUnserved } = handle[PIPE_END]
  return { clusterId: handle.clusterId, servingGroup, starting, whyUnserved: whyUnserved() }
}

function vitalSignsOf (cluster: Cluster): Signs {
  const [{ starting, servingGroup }, internals] = [cluster[PIPE_END], cluster[INTERNALS]]
  return [
    cluster.state(), cluster.leader()?.toString(), cluster.clusterId, starting, servingGroup, internals.whyBehind() === undefined,
    internals.isChangingLeader(), internals.isWaiting(), internals.rollout().isExcused
  ]
}

function clusterReport (cluster: Cluster): ClusterReport {
  const stats = { ...cluster.stats() }
  delete stats.disk
  delete stats.late
  delete stats.conditions
  const { backups } = stats
  const internals = cluster[INTERNALS]
  return {
    ...handleReport(cluster), state: cluster.state(), leader: cluster.leader(), whyBehind: internals.whyBehind(),
    rollout: internals.rollout(), members: cluster.members(), policy: cluster.policy(), localQuota: cluster.localQuota(),
    isChangingLeader: internals.isChangingLeader(),
    isWaiting: internals.isWaiting(),
    lagsSince: backups === undefined || backups.lagMs === 0 ? undefined : Date.now() - backups.lagMs,
    stats: backups?.last === undefined ? stats : { ...stats, backups: { ...backups, last: { ...backups.last, ageMs: 0 } } }
  }
}
