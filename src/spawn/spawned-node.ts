import { checkPeer, checkPeerOrAddress, resolveClientOptions } from '../api/options.js'
import { checkReady } from '../api/ready-options.js'
import { checkNamespace } from '../api/validate.js'
import { checkBoolean, checkOptions, warnOfIgnored } from '../base/arguments.js'
import { systemClock } from '../base/async/clock.js'
import { logFailure, rareLog } from '../base/log.js'
import { GroupFailedError, InvalidArgumentError, NamespaceDeletedError, UnavailableError, UnknownNamespaceError } from '../errors.js'
import { isTokenName } from '../access/policy.js'
import { GuardedEmitter } from '../base/guarded-emitter.js'
import { HandleClosedError } from '../protocol/retry.js'
import { BEGIN_DRAIN, checkGrace, endWork, tooLateToLeave } from '../node/service/end-work.js'
import { NodeLogger } from '../node/service/node-logger.js'
import { RunningWork } from '../recipes/shared/running-work.js'
import { Calls } from './calls.js'
import { notStarted } from './child.js'
import { PipedClient } from './piped-client.js'
import { PipedCluster } from './piped-cluster.js'
import { HandleState } from './piped-handle.js'
import { REPORT_MS } from './protocol.js'
import { without } from './values.js'
import type { Child } from './child.js'
import type { MemberSide } from './member-side.js'
import type { PipedHandleInit } from './piped-handle.js'
import type { ApplicationSide, ClientReport, ClusterReport, HandleReport, NodeReport } from './protocol.js'
import type { SpawnedJoinOptions, SpawnedNode as SpawnedNodeApi, SpawnedRaft, SpawnNodeOptions } from './types.js'
import type {
  BootstrapStatus, Client, ClientOptions, Cluster, Drained, DrainOptions, JoinOptions, RaftNodeEvents, ShutdownOptions, StopOptions
} from '../api/api.js'
import type { HttpServer, HttpServerOptions } from '../gateway/index.js'
import type { ComponentLogger, PeerId } from '@libp2p/interface'
import type { Multiaddr } from '@multiformats/multiaddr'

/** As for the handles in the child. */
const POLL_MS = { member: 60_000, client: 10_000 }
const SESSION_TRIES = 3
/** A shutdown does not wait for a child that has been silent for this long. Killing it loses no acknowledged write. */
const STOP_LIMIT = { limitMs: 10_000 }

/** libp2p's logger, which the variable DEBUG turns on, is only in the child. */
const noLine = Object.assign(() => {}, { error: () => {}, trace: () => {}, enabled: false })
const NO_DEBUG = { forComponent: () => noLine } as unknown as ComponentLogger

interface Entry {
  readonly known: HandleState<HandleReport>
  cluster?: PipedCluster
  /** The events from before the caller of `join` could add a listener. */
  early?: CustomEvent[] | undefined
}

/** A node in a child process. It is its own `raft`. */
export class SpawnedNode extends GuardedEmitter<RaftNodeEvents> implements SpawnedNodeApi, SpawnedRaft {
  peerId!: PeerId
  failure: Error | undefined
  readonly #calls: Calls<MemberSide>
  readonly #report = {} as NodeReport
  readonly #entries = new Map<number, Entry>()
  readonly #joined = new Map<string, PipedCluster>()
  readonly #deleted = new Set<string>()
  readonly #work = new RunningWork()
  #lastId = 0
  #drained: Promise<Drained> | undefined
  #stopped: Promise<void> | undefined
  /** Whether the first call of `stop` has asked to leave. */
  #leaves = false
  #hasEnded = false

  private constructor (private readonly child: Child, private readonly logger: NodeLogger) {
    super(logger.forComponent('raft:node'))
    this.#calls = new Calls(child.pipe, this.#applicationSide())
    child.onMessage = message => { this.#calls.receive(message) }
    child.onSilence = ms => { this.#calls.noteSilence(ms) }
  }

  static async start (child: Child, options: SpawnNodeOptions): Promise<SpawnedNode> {
    const { logger } = options
    const node = new SpawnedNode(child, new NodeLogger(NO_DEBUG, { name: options.name, logger }))
    const args: [SpawnNodeOptions, boolean] = [without(options, 'logger'), logger !== undefined]
    // The key ring of a relay stays lent.
    const started = child.loaded.then(async () => await node.#calls.call('start', args, { loans: [] }))
    node.peerId = (await Promise.race([started, child.ended.then(why => { throw notStarted(why) })])).peerId
    void child.ended.then(why => { node.#onEnded(why) })
    node.#tellCounters()
    return node
  }

  readonly compact = this.#forward('compact')
  readonly leaveAll = this.#forward('leaveAll')
  readonly safeToStop = this.#forward('safeToStop')

  get raft (): SpawnedRaft { return this }
  get pid (): number { return this.child.pid }
  get isDraining (): boolean { return this.#work.stopping.aborted }
  get libp2p (): never { throw notAcross('node.libp2p') }

  pool (): never { throw notAcross('A pool') }
  addresses (): Multiaddr[] { return [...this.#report.addresses] }
  bootstrap (): BootstrapStatus[] { return [...this.#report.bootstrap] }
  stats (): NodeReport['stats'] { return structuredClone(this.#report.stats) }
  namespaces (): string[] { return [...this.#joined.keys()].sort() }
  joined (namespace: string): Cluster | undefined { return this.#joined.get(namespace) }
  isDeleted (namespace: string): boolean { return this.#deleted.has(namespace) }

  isReady (): boolean {
    return this.#report.isReady && !this.child.isSilent && !this.isDraining && (this.failure ?? this.#stopped) === undefined
  }

  async join (namespace: string, options?: SpawnedJoinOptions): Promise<Cluster> {
    if ((options as JoinOptions | undefined)?.machine !== undefined) throw notAcross('The option machine')
    const [id, known] = [++this.#lastId, new HandleState({} as ClusterReport)]
    const entry: Entry = { known, early: [] }
    this.#entries.set(id, entry)
    const followed = this.#calls.call('follow', [process.cwd(), { ...process.env }])
    const [facts] = await Promise.all([this.#calls.call('join', [id, namespace, options], known), followed]).catch((error: unknown) => {
      if (error instanceof NamespaceDeletedError) this.#deleted.add(namespace)
      this.#close(id, error)
      throw error
    })
    this.#deleted.delete(namespace)
    const limits = { pollMs: POLL_MS.member, attemptMs: facts.requestMs / SESSION_TRIES }
    const ofNode = { nodeStats: () => this.#report.stats, isSilent: () => this.child.isSilent }
    const init = { ...this.#handleInit(id, namespace, `raft:${namespace}`), ...facts, ...limits, ...ofNode }
    const cluster = entry.cluster = new PipedCluster(init, known)
    if (!known.isClosed) this.#joined.set(namespace, cluster)
    systemClock.setImmediate(() => {
      const { early = [] } = entry
      entry.early = undefined
      for (const event of early) cluster.dispatchEvent(event)
    })
    return cluster
  }

  client (namespace: string, options?: ClientOptions): Client { return this.#makeClient(namespace, options) }

  clientFor (principal: PeerId | string, namespace: string): Client {
    checkNamespace(namespace)
    if (!this.#joined.has(namespace)) {
      throw new UnknownNamespaceError(`This node has not joined ${namespace}: call join('${namespace}') first`)
    }
    return this.#makeClient(namespace, undefined, isTokenName(principal) ? principal : checkPeer(principal, 'principal'))
  }

  async dropData (namespace: string): Promise<void> {
    await this.#forward('dropData')(namespace)
    this.#deleted.delete(namespace)
  }

  async serveHttp (options?: HttpServerOptions): Promise<HttpServer> {
    const url = await this.#calls.call('serveHttp', [options])
    const close = async (): Promise<void> => { if (!this.#hasEnded) await this.#calls.call('closeHttp', [url]) }
    return { url, close, [Symbol.asyncDispose]: close }
  }

  [BEGIN_DRAIN] (ms: number): RunningWork {
    if (!this.#hasEnded) this.#calls.tell('beginDrain', ms)
    this.#work.stopTaking()
    return this.#work
  }

  async drain (options: DrainOptions = {}): Promise<Drained> {
    checkOptions(options, ['grace'], 'the options of drain')
    return await (this.#drained ??= this.#drain(checkGrace(options)))
  }

  async shutdown (options: ShutdownOptions = {}): Promise<Drained> {
    checkOptions(options, ['grace', 'leave', 'onProgress'], 'the options of shutdown')
    checkReady({ onProgress: options.onProgress })
    const leave = checkBoolean(options.leave, false, 'leave')
    const drained = await this.drain({ grace: options.grace })
    await this.stop({ leave })
    return drained
  }

  /** `onProgress` has nothing to report, because it is for the copies of a pool. */
  async stop (options: StopOptions = {}): Promise<void> {
    warnOfIgnored(options, 'stop', ['leave', 'onProgress'])
    const leave = Boolean(options.leave)
    if (this.#stopped === undefined) this.#leaves = leave
    await (this.#stopped ??= this.#stop(leave))
    if (leave && !this.#leaves) throw tooLateToLeave()
  }

  async [Symbol.asyncDispose] (): Promise<void> { await this.stop() }

  async #drain (graceMs: number): Promise<Drained> {
    const ended = endWork(this.#work, graceMs)
    // Without a child, there are no other nodes to wait for.
    await this.#calls.call('drain', [graceMs, async () => await ended], STOP_LIMIT).catch((error: unknown) => {
      if (!this.#hasEnded && !this.child.isSilent && this.#stopped === undefined) throw error
    })
    return await ended
  }

  async #stop (leave: boolean): Promise<void> {
    try {
      await this.#calls.call('stop', [leave], STOP_LIMIT)
    } catch (error) {
      if (leave || !(this.#hasEnded || this.child.isSilent)) throw error
    } finally {
      await this.child.kill()
    }
  }

  #forward<K extends 'compact' | 'dropData' | 'leaveAll' | 'safeToStop'> (method: K): (SpawnedNodeApi & SpawnedRaft)[K] {
    return (async (...args: unknown[]) => await this.#calls.call('forward', [0, method, args])) as never
  }

  #handleInit (id: number, namespace: string, component: string): Omit<PipedHandleInit, 'pollMs' | 'requestMs' | 'attemptMs'> {
    return { id, namespace, calls: this.#calls, self: this.peerId.toString(), work: this.#work, log: rareLog(this.logger, component) }
  }

  #makeClient (namespace: string, options: ClientOptions | undefined, principal?: PeerId | string): Client {
    checkNamespace(namespace)
    const { requestMs, attemptMs, clusterId } = resolveClientOptions(options)
    if (this.#stopped !== undefined || this.#hasEnded) throw this.failure ?? stopped()
    const id = ++this.#lastId
    const known = new HandleState<ClientReport>({ clusterId, starting: undefined, whyUnserved: '', deleted: false, peers: [] })
    this.#entries.set(id, { known })
    this.#calls.call('client', [id, namespace, options, principal], known).catch((error: unknown) => { this.#close(id, error) })
    return new PipedClient({
      ...this.#handleInit(id, namespace, `raft:client:${namespace}`), requestMs, attemptMs,
      pollMs: Math.min(POLL_MS.client, attemptMs),
      checkPeer: peer => { checkPeerOrAddress(peer, 'peer') }
    }, known)
  }

  #applicationSide (): ApplicationSide {
    return {
      report: (id, changes) => { Object.assign(id === 0 ? this.#report : this.#entries.get(id)?.known.report ?? {}, changes) },
      event: (id, type, detail) => { this.#emit(id, type, detail) },
      closing: (id, reason) => { this.#entries.get(id)?.known.closing.abort(reason) },
      closed: id => { this.#close(id, stopped()) },
      log: (level, line) => { this.logger.pass(level, line) },
      warning: (message, type, code) => { process.emitWarning(message, { type, code }) }
    }
  }

  #emit (id: number, type: string, detail: unknown): void {
    const [entry, event] = [this.#entries.get(id), new CustomEvent(type, { detail })]
    if (id === 0 && type === 'failed') this.failure ??= detail as Error
    if (type === 'deleted' && entry?.cluster !== undefined) this.#deleted.add(entry.cluster.namespace)
    if (entry?.early !== undefined) entry.early.push(event)
    else (id === 0 ? this : entry?.cluster)?.dispatchEvent(event)
  }

  #close (id: number, reason: unknown): void {
    const { known, cluster } = this.#entries.get(id) ?? {}
    if (known === undefined) return
    this.#entries.delete(id)
    if (cluster !== undefined && this.#joined.get(cluster.namespace) === cluster) this.#joined.delete(cluster.namespace)
    known.isClosed = true
    known.closing.abort(reason)
    for (const end of known.loans.splice(0)) end()
  }

  #onEnded (why: string): void {
    this.#hasEnded = true
    const failure = new GroupFailedError(`The process of this node is gone, because ${why}. ` +
      'Writes that were under way may have happened. End the application, so that its supervisor starts both again')
    const isFailure = this.#stopped === undefined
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
    for (const [id, { known: { counters, told } }] of this.#entries) {
      const change = { waitingCalls: counters.waitingCalls - told.waitingCalls, refusedCalls: counters.refusedCalls - told.refusedCalls }
      if (change.waitingCalls !== 0 || change.refusedCalls !== 0) this.#calls.tell('count', id, change)
      Object.assign(told, counters)
    }
    if (!this.#hasEnded) systemClock.setTimer(REPORT_MS, () => { this.#tellCounters() })
  }
}

const stopped = (): UnavailableError => new UnavailableError('This node has stopped: start another one with spawnNode')

export function notAcross (what: string): InvalidArgumentError {
  return new InvalidArgumentError(`${what} cannot cross to the process of spawnNode: use createNode for it`)
}
