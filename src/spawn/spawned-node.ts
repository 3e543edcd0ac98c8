import { emitWarning } from '../base/warn.js'
import { checkPeer, checkPeerOrAddress, resolveClientOptions } from '../api/options.js'
import { checkNamespace } from '../api/validate.js'
import { systemClock } from '../base/async/clock.js'
import { traceCalls } from '../base/caller-stack.js'
import { logFailure, rareLog } from '../base/log.js'
import { copyData } from '../base/realms.js'
import {
  GroupFailedError, InvalidArgumentError, MembershipError, NamespaceDeletedError, UnavailableError, UnknownNamespaceError
} from '../errors.js'
import { isTokenName } from '../access/policy.js'
import { clientPollMs, MEMBER_POLL_MS, sessionAttemptMs } from '../requests/handle/waits.js'
import { HandleClosedError } from '../base/request-errors.js'
import { INTERNALS } from '../member/context/internals.js'
import { KnownPools } from '../node/pools/node-pools.js'
import { RefusedOpens } from '../node/pools/refused-opens.js'
import { checkDrain, endWork } from '../node/stop/end-work.js'
import { runBeforeStop } from '../node/stop/before-stop.js'
import { NodeBase } from '../node/node-base.js'
import { NodeLogger } from '../node/reports/node-logger.js'
import { NOT_JOINED, SHUTTING_DOWN, whyNotReady } from '../node/readiness/node-readiness.js'
import { ReadinessRecord } from '../node/readiness/readiness-record.js'
import { RunningWork } from '../recipes/shared/running-work.js'
import { Calls, UNTIL_SILENT } from './calls.js'
import { notStarted } from './child-command.js'
import { AHEAD, laneOf, PROBES, WHOLE_NODE } from './lanes.js'
import { PipedClient } from './piped-client.js'
import { PipedCluster } from './piped-cluster.js'
import { HandleState } from './piped-handle.js'
import { PipedPool } from './piped-pool.js'
import { REPORT_MS } from './protocol.js'
import { without } from './values.js'
import { printAs, withSummary } from '../base/print-as.js'
import { rememberSecret } from '../secrets.js'
import type { Child } from './child.js'
import type { Lane } from './lanes.js'
import type { MemberSide } from './member-side.js'
import type { PipedHandleInit } from './piped-handle.js'
import type { NewClient, PoolLinks } from './piped-pool.js'
import type { ApplicationSide, ClientReport, ClusterFacts, ClusterReport, NodeReport } from './protocol.js'
import type { SpawnedJoinOptions, SpawnedNode as SpawnedNodeApi, SpawnedPoolOptions, SpawnedRaft, SpawnNodeOptions } from './types.js'
import type {
  BootstrapStatus, Client, ClientOptions, Cluster, Drained, DrainOptions, HttpServer, HttpServerOptions, JoinOptions, NodeStats, Pool,
  StopOptions
} from '../api/api.js'
import type { Expected, NodeInternals, Objection, Unreadiness, WithInternals } from '../member/context/internals.js'
import type { ComponentLogger, PeerId } from '@libp2p/interface'
import type { Multiaddr } from '@multiformats/multiaddr'

const SILENT = 'its process does not respond'
/** A shutdown does not wait for a child that has been silent for this long. Killing it loses no acknowledged write. */
const STOP_LIMIT = { limitMs: 10_000 }

/** libp2p's logger, which the variable DEBUG turns on, is only in the child. */
const noLine = Object.assign(() => {}, { error: () => {}, trace: () => {}, enabled: false })
const NO_DEBUG = { forComponent: () => noLine } as unknown as ComponentLogger

interface Entry {
  readonly known: HandleState<object>
  cluster?: PipedCluster
  pool?: PipedPool
  /** The events from before the caller of `join` could add a listener. */
  early?: CustomEvent[] | undefined
}

/** A node in a child process. It is its own `raft`. */
export class SpawnedNode extends NodeBase implements SpawnedNodeApi, SpawnedRaft, WithInternals<NodeInternals> {
  static { printAs(this, 'SpawnedNode', ['peerId', 'pid']) }
  static { traceCalls(this.prototype) }

  peerId!: PeerId
  failure: Error | undefined
  readonly #calls: Calls<MemberSide>
  readonly #report = {} as NodeReport
  readonly #entries = new Map<number, Entry>()
  readonly #joined = new Map<string, PipedCluster>()
  /** The namespaces of the calls of `join` that are under way, by the ids of their handles. */
  readonly #joining = new Map<number, { readonly namespace: string, readonly isOptional: boolean }>()
  readonly #pools = new KnownPools<PipedPool>()
  readonly #refused = new RefusedOpens()
  readonly #deleted = new Set<string>()
  readonly #work = new RunningWork()
  /** The probes of the application. The child has a record of those of `serveHttp`. */
  readonly #readiness = new ReadinessRecord(systemClock, message => { this.logger.warn(message, 'readiness') })
  #lastId = 0
  #namespacesVersion = 0
  #drained: Promise<Drained> | undefined
  #followed: { readonly text: string, readonly call: Promise<void> } | undefined
  #hasEnded = false
  #opensGroups = false

  private constructor (private readonly child: Child, private readonly logger: NodeLogger) {
    super(logger.forComponent('raft:node'))
    // The methods that are fields.
    traceCalls(this)
    logger.describePeer = peer => this.#describePeer(peer)
    this.#calls = new Calls(child.pipe, this.#applicationSide())
    child.onMessage = (message, lane) => { this.#calls.receive(message, lane) }
    child.onSilence = ms => { this.#calls.noteSilence(ms) }
  }

  static async start (child: Child, options: SpawnNodeOptions): Promise<SpawnedNode> {
    const { logger } = options
    const node = new SpawnedNode(child, new NodeLogger(NO_DEBUG, { name: options.name, logger }))
    const args: [SpawnNodeOptions, boolean] = [without(options, 'logger'), logger !== undefined]
    // The key ring of a relay stays lent.
    const started = child.loaded.then(async () => await node.#calls.call('start', args, { loans: [] }))
    const facts = await Promise.race([started, child.whyNotStarted().then(why => { throw notStarted(why) })])
    // The caller has killed the child, and gets no node whose failure it could handle.
    options.signal?.throwIfAborted()
    node.peerId = facts.peerId
    node.#opensGroups = facts.opensGroups
    void child.ended.then(why => { node.#onEnded(why) })
    node.#tellCounters()
    return node
  }

  readonly compact = this.#forward('compact')
  readonly leaveAll = this.#forward('leaveAll')

  readonly [INTERNALS]: NodeInternals = {
    namespacesVersion: () => this.#namespacesVersion,
    whyNotReady: expected => this.#whyNotReady(expected),
    objectionsToStop: async expected => await this.#objectionsToStop(expected),
    warn: (message, kind) => { this.logger.warn(message, kind) },
    work: () => this.#work,
    beginDrain: ms => {
      if (!this.#hasEnded) this.#calls.tell(WHOLE_NODE, 'beginDrain', ms)
      this.#work.stopTaking()
      return this.#work
    }
  }

  get raft (): SpawnedRaft & WithInternals<NodeInternals> { return this }
  get pid (): number { return this.child.pid }
  get isDraining (): boolean { return this.#work.stopping.aborted }
  get libp2p (): never { throw notAcross('node.libp2p') }

  pools (): Pool[] { return this.#pools.all() }
  addresses (): Multiaddr[] { return [...this.#report.addresses] }
  bootstrap (): BootstrapStatus[] { return [...this.#report.bootstrap] }
  stats (): NodeStats { return copyData({ ...this.#report.stats, links: this.#report.links }) }
  namespaces (): string[] { return [...this.#joined.keys()].sort() }
  joined (namespace: string): Cluster | undefined { return this.#joined.get(namespace) }
  isDeleted (namespace: string): boolean { return this.#deleted.has(namespace) }

  async join (namespace: string, options?: SpawnedJoinOptions): Promise<Cluster> {
    if ((options as JoinOptions | undefined)?.machine !== undefined) throw notAcross('The option machine')
    const [id, known] = [++this.#lastId, new HandleState(laneOf(namespace), {} as ClusterReport)]
    const entry: Entry = { known, early: [] }
    this.#entries.set(id, entry)
    const isOptional = options?.optional === true
    const endsReadiness = !isOptional && this.#readiness.hasLasted
    this.#joining.set(id, { namespace, isOptional })
    this.#refused.forget(namespace)
    const followed = this.#follow()
    const joined = this.#calls.call('join', [id, namespace, options], { lane: known.lane, loans: known.loans, isUpkeep: true })
    const [facts] = await Promise.all([joined, followed]).catch((error: unknown) => {
      if (error instanceof NamespaceDeletedError) this.#deleted.add(namespace)
      this.#refused.note(namespace, isOptional, error)
      this.#close(id, error)
      throw error
    })
    this.#joining.delete(id)
    if (endsReadiness) this.#readiness.warnOfJoin(namespace)
    const cluster = entry.cluster = this.#makeCluster(id, namespace, facts, known)
    systemClock.setImmediate(() => {
      const { early = [] } = entry
      entry.early = undefined
      for (const event of early) cluster.dispatchEvent(event)
    })
    return cluster
  }

  async pool (name: string, options?: SpawnedPoolOptions): Promise<Pool> {
    // The child needs the options of a name at once, also while the application is busy.
    if (typeof options?.namespaces === 'function') throw notAcross('A function in the option namespaces')
    return await this.#pools.open(name, options?.optional === true, async () => {
      const [id, known] = [++this.#lastId, new HandleState(WHOLE_NODE, { lacksDirectory: false })]
      const pool = new PipedPool(this.#poolLinks(), name, id, known)
      this.#entries.set(id, { known, pool })
      await pool.start(options)
      return pool
    })
  }

  client (namespace: string, options?: ClientOptions): Client { return this.#makeClient(namespace, options) }

  clientFor (principal: PeerId | string, namespace: string): Client {
    checkNamespace(namespace)
    if (!this.#joined.has(namespace)) {
      throw new UnknownNamespaceError(`This node has not joined ${namespace}: join it, or use a node that has`)
    }
    return this.#makeClient(namespace, undefined, isTokenName(principal) ? principal : checkPeer(principal, 'principal'))
  }

  async dropData (namespace: string): Promise<void> {
    await this.#calls.call('forward', [0, 'dropData', [namespace]], { lane: laneOf(namespace), isUpkeep: true })
    this.#deleted.delete(namespace)
  }

  async serveHttp (options?: HttpServerOptions): Promise<HttpServer> {
    rememberSecret(options?.secret)
    const url = await this.#calls.call('serveHttp', [options])
    const close = async (): Promise<void> => { if (!this.#hasEnded) await this.#calls.call('closeHttp', [url]) }
    return withSummary('HttpServer', ['url'], { url, close, [Symbol.asyncDispose]: close })
  }

  async drain (options: DrainOptions = {}): Promise<Drained> {
    const graceMs = checkDrain(options)
    return await (this.#drained ??= this.#drain(graceMs))
  }

  async #drain (graceMs: number): Promise<Drained> {
    const ended = endWork(this.#work, graceMs)
    // Without a child, there are no other nodes to wait for.
    await this.#calls.call('drain', [graceMs, async () => await ended], STOP_LIMIT).catch((error: unknown) => {
      if (!this.#hasEnded && !this.child.isSilent && !this.isStopping) throw error
    })
    return await ended
  }

  protected override get isSilent (): boolean { return this.child.isSilent && !this.#hasEnded }

  protected get hasPools (): boolean { return this.#pools.byName.size > 0 }

  protected async stopOnce (leave: boolean, onProgress: StopOptions['onProgress']): Promise<void> {
    try {
      // Without a gateway, the stop must reach the child before later calls.
      const steps = runBeforeStop(this)
      if (steps !== undefined) await steps
      await this.#calls.call('stop', [leave, onProgress], STOP_LIMIT)
    } catch (error) {
      if (leave && this.isSilent) {
        throw new MembershipError(`This node may not have left its groups, because ${SILENT}. Keep its disk`, { cause: error })
      }
      if (leave || !(this.#hasEnded || this.child.isSilent)) throw error
    } finally {
      await this.child.kill()
      // A child that has died or hangs has not waited for them.
      await Promise.all([...this.#pools.byName.values()].map(async pool => { await pool?.endWorkers() }))
    }
  }

  /** Judges the reports of the handles, so that the answer fits their events. It adds what the child cannot know yet, or cannot say. */
  #whyNotReady (expected: Expected | undefined): readonly Unreadiness[] {
    if (this.#hasEnded) return [{ why: this.failure?.message ?? SHUTTING_DOWN }]
    if (this.child.isSilent) return [{ why: SILENT }]
    const wasReady = this.#readiness.wasReady || this.#report.wasReady
    const joining = [...this.#joining.values()]
      .filter(({ namespace, isOptional }) => !this.#joined.has(namespace) && !(isOptional && wasReady))
    const facts = { isStopping: this.isStopping, opensGroups: this.#opensGroups, isDiskStalled: this.#report.stats.diskStalled === true }
    const reasons = [
      ...joining.map(({ namespace }) => ({ namespace, why: NOT_JOINED })),
      ...whyNotReady({ ...facts, wasReady, expected, refused: this.#refused.names, raft: this, pools: this.#pools })
    ]
    this.#readiness.noteProbe(reasons.length === 0)
    if (reasons.length === 0 && !wasReady) this.#calls.tell(AHEAD, 'noteReady')
    return reasons
  }

  async #objectionsToStop (expected: Expected | undefined): Promise<Objection[]> {
    try {
      // The child must know each earlier join, because its group may need this node.
      const joining = [...this.#joining.values()].map(({ namespace }) => ({ ...UNTIL_SILENT, lane: laneOf(namespace) }))
      await Promise.all(joining.map(async route => { await this.#calls.call('echo', [], route) }))
      return await this.#calls.call('objectionsToStop', [expected], { ...UNTIL_SILENT, lane: PROBES })
    } catch (error) {
      // Its groups have lost a node without a process already. A child that hangs may come back, and they may need it.
      if (this.#hasEnded) return []
      if (this.child.isSilent) return [{ why: SILENT, summary: SILENT }]
      throw error
    }
  }

  #forward<K extends 'compact' | 'leaveAll'> (method: K): SpawnedRaft[K] {
    return (async (...args: unknown[]) => await this.#calls.call('forward', [0, method, args])) as never
  }

  #handleInit (id: number, namespace: string, component: string): Omit<PipedHandleInit, 'pollMs' | 'requestMs' | 'attemptMs'> {
    const [self, log] = [this.peerId.toString(), rareLog(this.logger, component)]
    return { id, namespace, calls: this.#calls, self, work: this.#work, log, isSilent: () => this.isSilent }
  }

  #makeClient (namespace: string, options: ClientOptions | undefined, principal?: PeerId | string): Client {
    checkNamespace(namespace)
    const resolved = resolveClientOptions(options)
    if (this.isStopping || this.#hasEnded) throw this.failure ?? stopped()
    const { id, known, make } = this.#newClient(namespace, resolved.clusterId, principal !== undefined)
    this.#calls.call('client', [id, namespace, options, principal], known).catch((error: unknown) => { this.#close(id, error) })
    return make(namespace, resolved)
  }

  /** `isForOthers`: the client serves outside callers, whose locks and items are no work of this process. */
  #newClient (lane: Lane, clusterId?: string, isForOthers = false): NewClient {
    const id = ++this.#lastId
    const known = new HandleState<ClientReport>(lane, { clusterId, starting: undefined, whyUnserved: '', deleted: false, peers: [] })
    this.#entries.set(id, { known })
    const make: NewClient['make'] = (namespace, { requestMs, attemptMs }) => new PipedClient({
      ...this.#handleInit(id, namespace, `raft:client:${namespace}`), requestMs, attemptMs,
      work: isForOthers ? undefined : this.#work,
      pollMs: clientPollMs(attemptMs),
      checkPeer: peer => { checkPeerOrAddress(peer, 'peer') }
    }, known)
    return { id, known, make }
  }

  #makeCluster (id: number, namespace: string, facts: ClusterFacts, known: HandleState<ClusterReport>): PipedCluster {
    const limits = { pollMs: MEMBER_POLL_MS, attemptMs: sessionAttemptMs(facts.requestMs) }
    const init = { ...this.#handleInit(id, namespace, `raft:${namespace}`), ...facts, ...limits, node: this.#report }
    const cluster = new PipedCluster(init, known)
    this.#deleted.delete(namespace)
    if (!known.isClosed) this.#joined.set(namespace, cluster)
    this.#namespacesVersion++
    return cluster
  }

  #poolLinks (): PoolLinks {
    const [self, log] = [this.peerId.toString(), this.logger.forComponent('raft:pool')]
    return {
      calls: this.#calls,
      ports: { self, log, clock: systemClock, random: Math.random, shutdown: this.#work.overdue },
      isSilent: () => this.child.isSilent,
      follow: async () => { await this.#follow() },
      newClient: (lane, clusterId) => this.#newClient(lane, clusterId),
      close: (id, reason) => { this.#close(id, reason) }
    }
  }

  /** Gives the child the working directory and the variables. Only a change is sent, because it is a call for the whole node. */
  async #follow (): Promise<void> {
    const [cwd, env] = [workingDirectory(), { ...process.env }]
    const text = JSON.stringify([cwd, env])
    if (this.#followed?.text !== text) this.#followed = { text, call: this.#calls.call('follow', [cwd, env]) }
    await this.#followed.call.catch((error: unknown) => {
      this.#followed = undefined
      throw error
    })
  }

  #applicationSide (): ApplicationSide {
    return {
      report: (id, changes) => {
        const report = id === 0 ? this.#report : this.#entries.get(id)?.known.report
        // A call that was given up while the child hung may still have opened a handle.
        if (report === undefined) this.#calls.tell(AHEAD, 'release', id)
        else Object.assign(report, changes)
      },
      event: (id, type, detail) => { this.#emit(id, type, detail) },
      closing: (id, reason) => { this.#entries.get(id)?.known.closing.abort(reason) },
      closed: id => { this.#close(id, stopped()) },
      hosted: (id, namespace, facts, report) => {
        const known = new HandleState(namespace, report)
        this.#entries.set(id, { known, cluster: this.#makeCluster(id, namespace, facts, known) })
      },
      endWorkers: async id => { await this.#entries.get(id)?.pool?.endWorkers() },
      log: (level, line) => { this.logger.pass(level, line) },
      warning: (message, type, code) => { emitWarning(message, code, type) }
    }
  }

  /** The lines of recipes are written on this side, which knows the names of members only. */
  #describePeer (peer: string): string {
    for (const cluster of this.#joined.values()) {
      const name = cluster.members().find(member => member.peer.toString() === peer)?.name
      if (name !== undefined) return `${name} (${peer})`
    }
    return peer
  }

  #emit (id: number, type: string, detail: unknown): void {
    const [entry, event] = [this.#entries.get(id), new CustomEvent(type, { detail })]
    if (id === 0 && type === 'failed') return this.emitFailure(this.failure = detail as Error)
    if (type === 'deleted' && entry?.cluster !== undefined) this.#deleted.add(entry.cluster.namespace)
    if (entry?.early !== undefined) entry.early.push(event)
    else (id === 0 ? this : entry?.cluster)?.dispatchEvent(event)
  }

  #close (id: number, reason: unknown): void {
    const { known, cluster } = this.#entries.get(id) ?? {}
    if (known === undefined) return
    this.#entries.delete(id)
    this.#joining.delete(id)
    if (cluster !== undefined && this.#joined.get(cluster.namespace) === cluster) this.#joined.delete(cluster.namespace)
    if (cluster !== undefined) this.#namespacesVersion++
    known.isClosed = true
    known.closing.abort(reason)
    for (const end of known.loans.splice(0)) end()
  }

  #onEnded (why: string): void {
    this.#hasEnded = true
    const failure = new GroupFailedError(`The process of this node is gone, because ${why}. ` +
      'Writes that were under way may have happened. End the application, so that its supervisor starts both again')
    const isFailure = !this.isStopping
    this.#calls.end(failure, isFailure ? failure : stopped())
    for (const [id, { known, cluster }] of this.#entries) {
      const [previous, state] = [cluster?.state(), isFailure ? 'failed' : 'closed']
      Object.assign(known.report, { state, leader: undefined, starting: undefined })
      Object.assign((known.report as Partial<ClusterReport>).stats ?? {}, { leader: undefined })
      this.#close(id, isFailure ? failure : new HandleClosedError('The node has stopped'))
      cluster?.safeDispatchEvent('state', { detail: { state, previous } })
      if (isFailure) cluster?.safeDispatchEvent('failed', { detail: failure })
    }
    if (!isFailure) return
    logFailure(this.logger.forComponent('raft:node'), { kind: 'group', source: 'node', message: 'the node has failed', error: failure })
    this.#emit(0, 'failed', failure)
  }

  /** The metrics of the child include the calls that are held back or refused here. */
  #tellCounters (): void {
    for (const [id, { known: { lane, counters, told } }] of this.#entries) {
      const change = { waitingCalls: counters.waitingCalls - told.waitingCalls, refusedCalls: counters.refusedCalls - told.refusedCalls }
      if (change.waitingCalls === 0 && change.refusedCalls === 0) continue
      this.#calls.tell(lane, 'count', id, change)
      Object.assign(told, counters)
    }
    if (!this.#hasEnded) systemClock.setTimer(REPORT_MS, () => { this.#tellCounters() })
  }
}

/** Returns undefined if the folder was deleted. */
function workingDirectory (): string | undefined {
  try {
    return process.cwd()
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error
    return undefined
  }
}

const stopped = (): UnavailableError => new UnavailableError('This node has stopped: start another one with spawnNode')

export function notAcross (what: string): InvalidArgumentError {
  return new InvalidArgumentError(`${what} cannot cross to the process of spawnNode: use createNode for it`)
}
