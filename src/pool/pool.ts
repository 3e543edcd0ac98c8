import { ClosedError } from '../errors.js'
import { checkBoolean, checkOptions } from '../base/arguments.js'
import { checkNamespace } from '../api/validate.js'
import { resolveKeyRing } from '../api/options.js'
import { PoolAdmin } from './admin.js'
import { PoolRestorer } from './restore/restorer.js'
import { Directory } from './directory.js'
import { Handles } from './handles.js'
import { Host } from './host.js'
import { checkSettings, refuseMachine, resolvePoolOptions } from './options.js'
import { DirectorySeat } from './seat.js'
import { Workers } from './workers/workers.js'
import type { ResolvedPoolOptions } from './options.js'
import type { PoolPorts } from './ports.js'
import type {
  Client, Pool as PoolApi, PoolClientOptions, PoolDeleteOptions, PoolDrainOptions, PoolListOptions, PoolOpenOptions, PoolOptions,
  PoolPlacement, PoolStatus, PoolWorker, PoolWorkFunction, PoolWorkOptions
} from '../api/api.js'
import type { PoolBackupOptions, PoolBackupProgress } from '../api/backup.js'
import type {
  PoolAdopted, PoolRecoverOptions, PoolRestoreAllOptions, PoolRestoreOptions, PoolRestoreResult
} from '../api/pool-restore.js'
import type { AbortOptions } from '../base/async/signals.js'
import type { PeerId } from '@libp2p/interface'

/**
 * Makes a node a part of a pool. It does not wait for the directory, which may still have to form.
 *
 * @throws InvalidArgumentError for a wrong option; the errors of `join` for the directory
 */
export async function createPool (ports: PoolPorts, name: string, given: PoolOptions = {}): Promise<Pool> {
  checkNamespace(name)
  const { memory } = ports
  const options = resolvePoolOptions(given, memory !== undefined)
  given.signal?.throwIfAborted()
  const seat = memory === undefined || !options.hosts ? undefined : new DirectorySeat(ports, memory, name, options.directory)
  await seat?.start(given)
  const pool = new Pool(ports, name, options, seat)
  try {
    await pool.start()
  } catch (error) {
    await pool.close()
    throw error
  }
  return pool
}

/** A pool on one node: see {@link PoolApi}. */
export class Pool implements PoolApi {
  /** All parts use this client, also on a member, because the planner may change which nodes are members. */
  readonly #client: Client
  readonly #directory: Directory
  readonly #admin: PoolAdmin
  readonly #handles: Handles
  readonly #workers: Workers
  readonly #restorer: PoolRestorer
  readonly #host: Host | undefined
  #stopping: Promise<void> | undefined
  #closing: Promise<void> | undefined

  constructor (
    ports: PoolPorts, readonly name: string, private readonly options: ResolvedPoolOptions, private readonly seat: DirectorySeat | undefined
  ) {
    const { raft, memory, clock, random, reach, self } = ports
    const client = this.#client = raft.client(name, { encryptionKey: options.directory.encryptionKey })
    const directory = this.#directory = new Directory(client)
    const admin = this.#admin = new PoolAdmin({ directory: client, clock, random, reach, self })
    this.#restorer = new PoolRestorer({
      directory, clock, random, reach,
      adoption: ports.adoption,
      caller: seat === undefined ? client : undefined,
      keysOf: name => resolveKeyRing(options.optionsOf(name).join.encryptionKey),
      onAdopted: name => { this.#handles.distrust(name) }
    })
    this.#handles = new Handles({ ports, directory, admin, options })
    this.#workers = new Workers({ ports, directory, handles: this.#handles })
    this.#host = seat === undefined || memory === undefined ? undefined : new Host({ ports, memory, client, directory, seat, options })
  }

  get isClosed (): boolean { return this.#stopping !== undefined }

  async start (): Promise<void> { await this.#host?.start() }

  async open (name: string, options: PoolOpenOptions = {}): Promise<Client> {
    refuseMachine(options)
    checkOptions(options, ['create', 'quota', 'preset', 'signal'], 'the options of open')
    this.#checkOpen()
    this.#directory.namespaceOf(name)
    options.signal?.throwIfAborted()
    if (!checkBoolean(options.create, true, 'create')) return await this.#handles.open(name, undefined, options)
    const { quota, preset } = checkSettings(options)
    const common = this.options.optionsOf(name)
    return await this.#handles.open(name, { quota: quota ?? common.quota, preset: preset ?? common.join.preset }, options)
  }

  async client (name: string, options: PoolClientOptions = {}): Promise<Client> {
    checkOptions(options, ['preset', 'timeouts', 'accessToken', 'signal'], 'the options of client')
    this.#checkOpen()
    this.#directory.namespaceOf(name)
    return await this.#handles.client(name, options)
  }

  async work (work: string, run: PoolWorkFunction, options?: PoolWorkOptions): Promise<PoolWorker> {
    this.#checkOpen()
    return this.#workers.add(work, run, options)
  }

  isEncrypted (name?: string): boolean {
    return (name === undefined ? this.options.directory : this.options.optionsOf(name).join).encryptionKey !== undefined
  }

  async find (name: string, options?: AbortOptions): Promise<PoolPlacement | undefined> { return await this.#open.find(name, options) }
  async list (options?: PoolListOptions): Promise<PoolPlacement[]> { return await this.#open.list(options) }
  async drain (node: PeerId | string, options?: PoolDrainOptions): Promise<void> { await this.#open.drain(node, options) }
  async backup (options?: PoolBackupOptions): Promise<PoolBackupProgress> { return await this.#open.backup(options) }
  async status (options?: AbortOptions): Promise<PoolStatus> { return await this.#open.status(options) }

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
    this.#stopping ??= this.#workers.close().then(async () => {
      await Promise.all([this.#host?.stop(), this.seat?.stop(), this.#handles.close()])
      await this.#client.close()
    })
    await this.#stopping
  }

  async close (): Promise<void> {
    this.#closing ??= this.stop().then(async () => {
      await this.#host?.close()
      await this.seat?.close()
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

  #checkOpen (): void {
    if (this.isClosed) throw new ClosedError(`The pool ${this.name} is closed on this node: call node.pool() again`)
  }
}
