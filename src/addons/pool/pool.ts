import { NamespaceDeletedError, NotFoundError, UnknownNamespaceError } from '../../errors.js'
import { traceCalls } from '../../base/caller-stack.js'
import { checkBoolean, checkOptions } from '../../base/arguments.js'
import { FreshRuns } from '../../base/async/fresh-runs.js'
import { checkReady } from '../../api/ready-options.js'
import { withHooks } from '../../api/pool-hooks.js'
import { checkNamespace } from '../../api/validate.js'
import { resolveKeyRing } from '../../api/options.js'
import { PoolAdmin } from './admin.js'
import { PoolRestorer } from './restore/restorer.js'
import { Departures } from './departures.js'
import { Directory } from './directory.js'
import { Handles } from './handles.js'
import { Host } from './host.js'
import { DirectoryIdentity } from './identity.js'
import { checkSettings, refuseMachine, resolvePoolOptions } from './options.js'
import { describeShortfalls, PoolReadiness } from './readiness.js'
import { DirectoryMember } from './directory-member.js'
import { waitUntil } from './wait.js'
import { poolClosedError, poolStoppedError, Workers } from './workers/workers.js'
import { printAs } from '../../base/print-as.js'
import { checkProtections, keyOption } from '../../api/protections.js'
import { isWeak, weakKeyError } from '../../crypto/key-ring.js'
import type { Location } from './handles.js'
import type { ResolvedPoolOptions } from './options.js'
import type { PoolPorts } from './ports.js'
import type { CheckOptions, Shortfall } from './readiness.js'
import type { ReadyOptions } from '../../api/membership.js'
import type { Clock } from '../../base/async/clock.js'
import type {
  Client, Pool as PoolApi, PoolClientOptions, PoolDeleteOptions, PoolDrainOptions, PoolListOptions, PoolNamespaceSettings,
  PoolOpenOptions, PoolOptions, PoolPlacement, PoolStatus, PoolWorker, PoolWorkFunction, PoolWorkOptions
} from '../../api/api.js'
import type { PoolBackupOptions, PoolBackupProgress } from '../../api/backup.js'
import type {
  PoolAdopted, PoolRecoverOptions, PoolRestoreAllOptions, PoolRestoreOptions, PoolRestoreResult
} from '../../api/pool-restore.js'
import type { AbortOptions } from '../../base/async/signals.js'
import type { PeerId } from '@libp2p/interface'

/** Longest rest between two checks for a stop, in ms. */
const STOP_CHECK_REST_MS = 1_000

/**
 * Makes a node a part of a pool. It does not wait for the directory, which may still have to form.
 *
 * @throws InvalidArgumentError for a wrong option; the errors of `join` for the directory
 */
export async function createPool (ports: PoolPorts, name: string, given: PoolOptions = {}, hasRestarted = false): Promise<Pool> {
  checkNamespace(name)
  const { memory } = ports
  const options = resolvePoolOptions(given, memory !== undefined)
  given.signal?.throwIfAborted()
  ports.setLocalOnly?.(options.isLocalOnly)
  const identity = new DirectoryIdentity(ports, name, options)
  const member = memory === undefined || !options.hosts ? undefined : new DirectoryMember(ports, memory, name, options.directory, identity)
  identity.onDeleted = () => { member?.restart() }
  try {
    await identity.load(given)
    identity.start()
    await member?.start(given)
  } catch (error) {
    await Promise.all([identity.stop(), member?.stop()])
    // The node has found the destruction of the directory in its own log. It has the marker now, and begins as a newcomer.
    if (error instanceof NamespaceDeletedError && !hasRestarted) return await createPool(ports, name, given, true)
    throw error
  }
  const pool = new Pool(ports, name, options, member, identity)
  try {
    await pool.start()
  } catch (error) {
    await pool.close()
    throw error
  }
  return pool
}

/** Returns why a pool is not ready for a deploy of another node, or undefined if it is. */
export async function whyNotReadyOn (pool: PoolApi, node: string, options: AbortOptions): Promise<string | undefined> {
  return await (pool as Pool).whyNotReady({ ...options, node })
}

/** A pool on one node: see {@link PoolApi}. */
export class Pool implements PoolApi {
  static { printAs(this, 'Pool', ['name']) }
  static { traceCalls(this.prototype) }

  /** All parts use this client, also on a member, because the planner may change which nodes are members. */
  readonly #client: Client
  readonly #directory: Directory
  readonly #admin: PoolAdmin
  readonly #handles: Handles
  readonly #workers: Workers
  readonly #endWorkers: PoolPorts['endWorkers']
  #wasClosed = false
  readonly #restorer: PoolRestorer
  readonly #host: Host | undefined
  readonly #clock: Clock
  readonly #readiness: PoolReadiness
  /** Shared, because anybody may ask `/safe-to-stop`. */
  #stopChecks: FreshRuns<Shortfall[]> | undefined
  readonly departures: Departures
  #stopping: Promise<void> | undefined
  #closing: Promise<void> | undefined

  constructor (
    ports: PoolPorts, readonly name: string, private readonly options: ResolvedPoolOptions,
    private readonly member: DirectoryMember | undefined, private readonly identity: DirectoryIdentity
  ) {
    const { raft, memory, clock, random, reach, self } = ports
    const client = this.#client = raft.client(name, { ...keyOption(options.keys), ...withHooks({ binding: identity }) })
    identity.onEnded = () => { this.stop().catch((error: unknown) => { ports.log.error('the pool %s has not stopped: %e', name, error) }) }
    const directory = this.#directory = new Directory(client)
    const admin = this.#admin = new PoolAdmin({ directory: client, clock, random, reach, self, whenServing: this.#whenServing })
    this.#restorer = new PoolRestorer({
      directory, clock, random, reach,
      adoption: ports.adoption,
      caller: member === undefined ? client : undefined,
      keysOf: name => resolveKeyRing(options.optionsOf(name).join.encryptionKey),
      onAdopted: name => { this.#handles.distrust(name) }
    })
    this.#clock = clock
    this.#readiness = new PoolReadiness({ ports, client, directory, options })
    this.departures = new Departures({ ports, client, directory, admin, member })
    this.#handles = new Handles({ ports, directory, admin, options })
    this.#workers = new Workers({ ports, directory, handles: this.#handles })
    this.#endWorkers = ports.endWorkers
    this.#host = member === undefined || memory === undefined ? undefined : new Host({ ports, memory, client, directory, member, options })
  }

  get isClosed (): boolean { return this.#stopping !== undefined }
  /** Whether this node hosts copies, and has never found the directory: it has not formed, or it refuses this node. */
  get lacksDirectory (): boolean { return this.member !== undefined && this.identity.id === undefined }

  /** Returns the peer ids of the pool's nodes. */
  async peers (options: AbortOptions): Promise<string[]> { return [...(await this.#directory.nodes(options)).records.keys()] }

  async start (): Promise<void> {
    await this.#host?.start()
    this.departures.start()
  }

  async open (name: string, options: PoolOpenOptions = {}): Promise<Client> {
    refuseMachine(options)
    checkOptions(options, ['create', 'quota', 'preset', 'signal'], 'the options of open')
    this.#checkOpen()
    this.#directory.namespaceOf(name)
    options.signal?.throwIfAborted()
    const [mayCreate, given] = [checkBoolean(options.create, true, 'create'), checkSettings(options)]
    await this.#whenServing(options)
    const client = await this.#openName(name, mayCreate ? given : undefined, options)
    if ((given.quota ?? given.preset) !== undefined) await this.#handles.checkSettings(name, client, given, options)
    return client
  }

  /** `settings`: those for a new namespace, or undefined if none may be created. */
  async #openName (name: string, settings: PoolNamespaceSettings | undefined, options: AbortOptions): Promise<Client> {
    if (settings === undefined) return await this.#handles.open(name, undefined, options)
    const { quota, preset } = settings
    const common = this.options.optionsOf(name)
    const key = resolveKeyRing(common.join.encryptionKey)?.current
    // The key of the directory stays in use for new names, so that a stored pool keeps working.
    if (key !== undefined && isWeak(key) && key.id !== this.options.keys?.current.id) {
      return await this.#handles.open(name, undefined, options).catch((error: unknown) => {
        throw error instanceof UnknownNamespaceError ? weakKeyError(key, `create ${this.#directory.namespaceOf(name)}`) : error
      })
    }
    return await this.#handles.open(name, { quota: quota ?? common.quota, preset: preset ?? common.join.preset }, options)
  }

  async client (name: string, options: PoolClientOptions = {}): Promise<Client> {
    checkOptions(options, ['preset', 'timeouts', 'accessToken', 'signal'], 'the options of client')
    checkProtections(options)
    this.#checkOpen()
    this.#directory.namespaceOf(name)
    await this.#whenServing(options)
    return await this.#handles.client(name, options)
  }

  async work (work: string, run: PoolWorkFunction, options?: PoolWorkOptions): Promise<PoolWorker> {
    this.#checkOpen()
    return this.#workers.add(work, run, options)
  }

  isEncrypted (name?: string): boolean { return this.keyOf(name) !== undefined }

  /** Returns the key of a name. Without a name: that of the directory, which is a ring. */
  keyOf (name?: string): PoolOptions['encryptionKey'] {
    return (name === undefined ? this.options.directory : this.options.optionsOf(name).join).encryptionKey
  }

  get directoryClient (): Client { return this.#client }

  /** Returns a new handle on a group, for a worker in another process. */
  clientAt (name: string, location: Location): Client { return this.#handles.clientAt(name, location) }

  async find (name: string, options?: AbortOptions): Promise<PoolPlacement | undefined> {
    return await this.#open.find(name, options)
  }

  async list (options?: PoolListOptions): Promise<PoolPlacement[]> {
    return await this.#open.list(options)
  }

  async drain (node: PeerId | string, options?: PoolDrainOptions): Promise<void> { await this.#open.drain(node, options) }
  async backup (options?: PoolBackupOptions): Promise<PoolBackupProgress> { return await this.#open.backup(options) }
  async status (options?: AbortOptions): Promise<PoolStatus> { return await this.#open.status(options) }

  async ready (options?: ReadyOptions): Promise<void> {
    const limits = { ...checkReady(options), failure: `${this.name} is not ready` }
    await waitUntil(this.#clock, async signal => await this.whyNotReady({ signal }), limits)
  }

  /** Looks once. Returns undefined if the pool is ready. */
  async whyNotReady (options: Pick<CheckOptions, 'node' | 'signal'>): Promise<string | undefined> {
    this.#checkOpen()
    return describeShortfalls(this.name, await this.#readiness.check({ ...options, purpose: 'ready' }))
  }

  /** Returns what keeps this node from stopping. The pool needs nothing of a node that hosts nothing. */
  async shortfallsForStop (isUncounted: CheckOptions['isUncounted']): Promise<Shortfall[]> {
    if (this.member === undefined) return []
    const check = async (): Promise<Shortfall[]> => await this.#readiness.check({ purpose: 'stop', isUncounted })
    return await (this.#stopChecks ??= new FreshRuns(this.#clock, STOP_CHECK_REST_MS, check)).run()
  }

  async drained (node: PeerId | string, options?: ReadyOptions): Promise<void> {
    const [given, limits] = [String(node), checkReady(options, 'drained')]
    let wasKnown = false
    await waitUntil(this.#clock, async signal => {
      this.#checkOpen()
      const { missing, isKnown } = await this.departures.progress(given, { signal })
      // Otherwise a mistyped name would count as drained.
      if (!isKnown && !wasKnown) throw new NotFoundError(`The pool ${this.name} has no node "${given}": its status lists the nodes`)
      wasKnown = true
      return missing
    }, { ...limits, failure: `Node ${given} is not drained` })
  }

  async leave (options?: ReadyOptions): Promise<void> {
    this.#checkOpen()
    await this.departures.leave(checkReady(options, 'leave'))
  }

  async delete (name: string, options?: PoolDeleteOptions): Promise<boolean> {
    const existed = await this.#open.delete(name, options)
    await this.#handles.forget(name)
    return existed
  }

  async restore (name: string, options: PoolRestoreOptions): Promise<PoolAdopted> { return await this.#restores.restore(name, options) }
  async restoreAll (options: PoolRestoreAllOptions): Promise<PoolRestoreResult[]> { return await this.#restores.restoreAll(options) }
  async recover (name: string, options?: PoolRecoverOptions): Promise<PoolAdopted> { return await this.#restores.recover(name, options) }
  async cancelRestore (name: string, options?: AbortOptions): Promise<boolean> { return await this.#restores.cancelRestore(name, options) }

  /** Ends all work of the pool, and leaves its groups open. A node that stops closes them together with its others. */
  async stop (): Promise<void> {
    // The workers first, because their functions may use the handles and copies while they end.
    this.#stopping ??= (this.#endWorkers?.(this.identity.failure ?? this.#closedError()) ?? this.#workers.close()).then(async () => {
      await Promise.all([this.#host?.stop(), this.member?.stop(), this.#handles.close()])
      await this.departures.stop()
      await this.identity.stop()
      await this.#client.close()
    })
    await this.#stopping
  }

  async close (): Promise<void> {
    this.#wasClosed = true
    this.#closing ??= this.stop().then(async () => {
      await this.#host?.close()
      await this.member?.close()
    })
    await this.#closing
  }

  async [Symbol.asyncDispose] (): Promise<void> { await this.close() }

  get #open (): PoolAdmin {
    this.#checkOpen()
    return this.#admin
  }

  get #restores (): PoolRestorer {
    this.#checkOpen()
    return this.#restorer
  }

  /** Lets a program's calls on an optional pool wait for its directory. Those of an operator, such as `status`, time out. */
  readonly #whenServing = async ({ signal }: AbortOptions): Promise<void> => {
    if (this.options.directory.optional === true) await this.member?.whenStarted({ signal })
    this.#checkOpen()
  }

  #checkOpen (): void {
    if (this.identity.failure !== undefined) throw this.identity.failure
    if (this.isClosed) throw this.#closedError()
  }

  /** A node stops its pools without closing them. */
  #closedError (): Error { return this.#wasClosed ? poolClosedError(this.name) : poolStoppedError(this.name) }
}
