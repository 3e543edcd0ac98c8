import { resolveClientOptions } from '../api/options.js'
import { whenAborted } from '../base/async/signals.js'
import { forCaller, traceCalls } from '../base/caller-stack.js'
import { printAs } from '../base/print-as.js'
import { ClosedError } from '../errors.js'
import { poolClosedError, Workers } from '../addons/pool/workers/workers.js'
import { WHOLE_NODE } from './lanes.js'
import { without } from './values.js'
import type { CallOptions, Calls, Loans } from './calls.js'
import type { Lane } from './lanes.js'
import type { MemberSide } from './member-side.js'
import type { PipedClient } from './piped-client.js'
import type { HandleState, PipedHandleInit } from './piped-handle.js'
import type { ClientReport, PoolReport } from './protocol.js'
import type {
  Client, Pool, PoolAdopted, PoolClientOptions, PoolOpenOptions, PoolOptions, PoolRestoreAllOptions, PoolRestoreOptions, PoolRestoreResult,
  PoolWorker, PoolWorkFunction, PoolWorkOptions
} from '../api/api.js'

type WorkersInit = ConstructorParameters<typeof Workers>[0]

/** A client that the child has yet to create. */
export interface NewClient {
  readonly id: number
  readonly known: HandleState<ClientReport>
  readonly make: (namespace: string, timeouts: Pick<PipedHandleInit, 'requestMs' | 'attemptMs'>) => PipedClient
}

/** Everything that a pool needs from its node in the application. */
export interface PoolLinks {
  readonly calls: Calls<MemberSide>
  readonly ports: WorkersInit['ports']
  readonly isSilent: () => boolean
  /** Gives the child the application's working directory and variables. */
  readonly follow: () => Promise<void>
  readonly newClient: (lane: Lane, clusterId?: string) => NewClient
  /** Forgets a handle or a pool in the application. */
  readonly close: (id: number, reason: unknown) => void
}

const TIMEOUTS = resolveClientOptions()
/** A call fails if the child is silent for as long as a request to the directory may take. */
const LIMIT = { limitMs: TIMEOUTS.requestMs }
/** The methods whose first argument is a name, and those that only read the directory. All others are calls for the whole node. */
const [OF_NAME, OF_DIRECTORY] = [new Set(['cancelRestore', 'delete', 'find', 'recover', 'restore']), new Set(['list', 'ready', 'status'])]
/** Reason for closing a handle that the program does not hold. No caller receives it, so one instance is enough. */
const RELEASED = new ClosedError('The handle is no longer used')

/** A pool that the child hosts. Its workers run here, with their leases, so an application that hangs loses its names to other nodes. */
export class PipedPool implements Pool {
  static { printAs(this, 'Pool', ['name']) }
  static { traceCalls(this.prototype) }

  readonly #links: PoolLinks
  readonly #id: number
  readonly #known: HandleState<PoolReport>
  readonly #directory: NewClient
  readonly #workers: Workers
  /** The handles of `open`. They are weak, as in the child, because a program may go through any number of names. */
  readonly #opened = new Map<string, { readonly id: number, readonly handle: WeakRef<Client> }>()
  readonly #collected = new FinalizationRegistry<{ id: number, name: string }>(({ id, name }) => {
    if (this.#opened.get(name)?.id === id) this.#opened.delete(name)
    this.#release(id, name)
  })

  /** The key rings of the options. They stay lent while the pool or one of its handles is open. */
  readonly #loans: Loans = []
  #borrowers = 0
  #hasKey = { pool: false, names: false }
  #closing: Promise<void> | undefined

  constructor (links: PoolLinks, readonly name: string, id: number, known: HandleState<PoolReport>) {
    this.#links = links
    this.#id = id
    this.#known = known
    this.#directory = links.newClient(name)
    const directory = { pool: name, kv: this.#directory.make(name, TIMEOUTS) }
    this.#workers = new Workers({ ports: links.ports, directory, handles: { clientAt: (...where) => this.#clientAt(...where) } })
    this.#keepLoans(known)
    whenAborted(known.closing.signal, () => { void this.endWorkers() })
  }

  readonly backup = this.#forward('backup')
  readonly cancelRestore = this.#forward('cancelRestore')
  readonly delete = this.#forward('delete')
  readonly drain = this.#forward('drain')
  readonly drained = this.#forward('drained')
  readonly find = this.#forward('find')
  readonly leave = this.#forward('leave')
  readonly list = this.#forward('list')
  readonly ready = this.#forward('ready')
  readonly recover = this.#forward('recover')
  readonly status = this.#forward('status')

  get isClosed (): boolean { return this.#known.closing.signal.aborted }
  get lacksDirectory (): boolean { return this.#known.report.lacksDirectory }

  /** Opens the pool in the child. */
  async start (options: PoolOptions | undefined): Promise<void> {
    const { calls, follow, close } = this.#links
    try {
      const args = [this.#id, this.#directory.id, this.name, options] as const
      this.#hasKey = (await Promise.all([follow(), calls.call('pool', [...args], { loans: this.#loans })]))[1]
    } catch (error) {
      for (const id of [this.#id, this.#directory.id]) close(id, error)
      throw error
    }
  }

  isEncrypted (name?: string): boolean { return name === undefined ? this.#hasKey.pool : this.#hasKey.names }

  async open (name: string, options?: PoolOpenOptions): Promise<Client> {
    const held = this.#held(name)
    const [client, isNew] = await this.#request(name, async (id, route) => {
      return await this.#links.calls.call('poolOpen', [this.#id, id, name, options, held?.id], route)
    })
    // Another call for this name may have got its answer first.
    const known = isNew ? this.#held(name) : held
    if (known !== undefined && (!isNew || known.handle.clusterId === client.known.report.clusterId)) {
      if (isNew) this.#release(client.id, name)
      else this.#links.close(client.id, RELEASED)
      return known.handle
    }
    const handle = this.#handOut(client, name, TIMEOUTS)
    this.#opened.set(name, { id: client.id, handle: new WeakRef(handle) })
    return handle
  }

  async client (name: string, options?: PoolClientOptions): Promise<Client> {
    const [client] = await this.#request(name, async (id, route) => {
      await this.#links.calls.call('poolClient', [this.#id, id, name, options], route)
    })
    return this.#handOut(client, name, resolveClientOptions({ preset: options?.preset, timeouts: options?.timeouts }))
  }

  async work (work: string, run: PoolWorkFunction, options?: PoolWorkOptions): Promise<PoolWorker> {
    this.#checkOpen()
    return this.#workers.add(work, run, options)
  }

  async restore (name: string, options: PoolRestoreOptions): Promise<PoolAdopted> {
    const from = options?.from
    if (typeof from === 'string' || typeof from?.[Symbol.asyncIterator] !== 'function') {
      return await this.#withPaths(async () => await this.#forward('restore')(name, options))
    }
    this.#checkOpen()
    return await lendStream(from, async read => {
      const route = { ...LIMIT, lane: this.#laneOf(name) }
      return await this.#links.calls.call('restoreStream', [this.#id, name, without(options, 'from'), read], route)
    })
  }

  async restoreAll (options: PoolRestoreAllOptions): Promise<PoolRestoreResult[]> {
    return await this.#withPaths(async () => await this.#forward('restoreAll')(options))
  }

  async endWorkers (): Promise<void> { await this.#workers.close() }

  async close (): Promise<void> { await (this.#closing ??= this.#close()) }

  async [Symbol.asyncDispose] (): Promise<void> { await this.close() }

  async #close (): Promise<void> {
    const [{ calls, isSilent }, known] = [this.#links, this.#known]
    known.closing.abort(poolClosedError(this.name))
    // A child that hangs gets the call when it runs again.
    const closed = known.isClosed ? undefined : calls.call('closePool', [this.#id], LIMIT).catch((error: unknown) => {
      if (!known.isClosed && !isSilent()) throw error
    })
    await Promise.all([closed, this.endWorkers()])
  }

  #checkOpen (): void { this.#known.closing.signal.throwIfAborted() }

  /** Returns the namespace of a name. The child checks the name, so it may be any value here. */
  #laneOf (name: unknown): Lane { return typeof name === 'string' ? `${this.name}/${name}` : this.name }

  #forward<K extends Exclude<keyof Pool & string, 'name'>> (method: K): Pool[K] {
    return (async (...args: unknown[]) => {
      try {
        this.#checkOpen()
        const lane = OF_NAME.has(method) ? this.#laneOf(args[0]) : OF_DIRECTORY.has(method) ? this.name : WHOLE_NODE
        return await this.#links.calls.call('forward', [this.#id, method, args], { ...LIMIT, lane })
      } catch (error) {
        throw forCaller(error, ...args)
      }
    }) as Pool[K]
  }

  /** Makes a call whose paths and credentials are those of the application. */
  async #withPaths<T> (call: () => Promise<T>): Promise<T> {
    this.#checkOpen()
    return (await Promise.all([this.#links.follow(), call()]))[1]
  }

  /** Returns the handle that `open` has given out for a name, unless it is closed or collected. */
  #held (name: string): { id: number, handle: Client } | undefined {
    const opened = this.#opened.get(name)
    const handle = opened?.handle.deref()
    return opened === undefined || handle?.closed !== false ? undefined : { id: opened.id, handle }
  }

  /** Asks the child for a client. `call` gets its number. */
  async #request<T> (name: string, call: (id: number, route: CallOptions) => Promise<T>): Promise<[NewClient, T]> {
    this.#checkOpen()
    const client = this.#links.newClient(this.#laneOf(name))
    try {
      return [client, await call(client.id, { ...LIMIT, lane: client.known.lane })]
    } catch (error) {
      this.#links.close(client.id, error)
      throw error
    }
  }

  #handOut ({ id, known, make }: NewClient, name: string, timeouts: Parameters<NewClient['make']>[1]): Client {
    const handle = make(`${this.name}/${name}`, timeouts)
    this.#collected.register(handle, { id, name })
    this.#keepLoans(known)
    return handle
  }

  #clientAt (...[name, location]: Parameters<WorkersInit['handles']['clientAt']>): Client {
    const { calls, newClient, close } = this.#links
    const { id, known: { lane }, make } = newClient(this.#laneOf(name), location.id)
    calls.call('poolClientAt', [this.#id, id, name, location], { lane }).catch((error: unknown) => { close(id, error) })
    return make(`${this.name}/${name}`, TIMEOUTS)
  }

  #release (id: number, name: string): void {
    this.#links.close(id, RELEASED)
    this.#links.calls.tell(this.#laneOf(name), 'release', id)
  }

  #keepLoans (borrower: HandleState<object>): void {
    if (borrower.isClosed) return
    this.#borrowers++
    borrower.loans.push(() => { if (--this.#borrowers === 0) for (const end of this.#loans.splice(0)) end() })
  }
}

/** Lets a call read a stream piece by piece, and closes the stream afterwards. An error of the stream becomes that of the call. */
async function lendStream<T> (
  stream: AsyncIterable<Uint8Array>, call: (read: () => Promise<Uint8Array | undefined>) => Promise<T>
): Promise<T> {
  let input: AsyncIterator<Uint8Array> | undefined
  let failure: { error: unknown } | undefined
  let [isReading, isOver] = [false, false]
  const read = async (): Promise<Uint8Array | undefined> => {
    isReading = true
    try {
      const next = await (input ??= stream[Symbol.asyncIterator]()).next()
      if (isOver) await input.return?.()
      return next.done === true ? undefined : next.value
    } catch (error) {
      failure = { error }
      throw error
    } finally {
      isReading = false
    }
  }
  try {
    return await call(read)
  } catch (error) {
    throw failure === undefined ? error : failure.error
  } finally {
    isOver = true
    // A stream cannot be closed during a read, which may never end. That read closes it.
    if (!isReading) await input?.return?.()
  }
}
