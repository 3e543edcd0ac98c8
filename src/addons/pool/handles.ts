import { raceSignal } from 'race-signal'
import { NamespaceDeletedError, UnavailableError, UnknownNamespaceError } from '../../errors.js'
import { REST_AFTER } from '../../api/options.js'
import { LinkedSignal } from '../../base/async/signals.js'
import { isTransient } from '../../base/failures.js'
import { logInfo } from '../../base/log.js'
import { FOR_POOL } from '../../api/pool-hooks.js'
import { NODES } from './directory.js'
import { checkHasSettings, isSameQuota } from './first-settings.js'
import { keyOption } from '../../api/protections.js'
import type { PoolAdmin } from './admin.js'
import type { Directory, NodeRecord, Placement } from './directory.js'
import type { ResolvedPoolOptions } from './options.js'
import type { PoolPorts } from './ports.js'
import type { Client, PoolClientOptions, PoolNamespaceSettings } from '../../api/api.js'
import type { AbortOptions } from '../../base/async/signals.js'

/** Prefix of the placements that a node remembers for the names that it has opened. */
const OPENED = 'opened/'
/** How long `open` trusts what it knows of a name, in ms. Another node may delete the name and create it again. */
const TRUST_MS = 1_000
/** How long `open` waits for the directory if it knows the name, and how long it leaves a silent directory alone, in ms. */
const ASK_MS = 1_000
const SILENT_MS = 10_000
/** A handle rests after one to two times this long without a request, in ms. */
const REST_MS = 5 * 60_000

/** The group of a name, and the nodes that it was last known to be on. */
export interface Location { readonly id: string, readonly nodes: readonly string[] }
interface Opened {
  location: Location
  checkedAt: number
  /** The first settings. Absent while the directory has been silent. */
  settings?: PoolNamespaceSettings
  /** A later quota that the namespace had when `open` named it. */
  laterQuota?: PoolNamespaceSettings['quota']
  /** The handle of `open`. The node keeps it alive until it rests, and from then on only the program does. */
  shared?: WeakRef<Client>
}

export interface HandlesInit {
  readonly ports: PoolPorts
  readonly directory: Directory
  readonly admin: PoolAdmin
  readonly options: ResolvedPoolOptions
}

/** The handles that a pool has given out on this node. They work without the directory for as long as one of their nodes is up. */
export class Handles {
  readonly #opened = new Map<string, Opened>()
  #silentUntil = -Infinity

  constructor (private readonly init: HandlesInit) {}

  /** `settings`: those for a new namespace, or undefined if none may be created. */
  async open (name: string, settings: PoolNamespaceSettings | undefined, options: AbortOptions): Promise<Client> {
    const opened = await this.#locate(name, settings, options)
    const shared = opened.shared?.deref()
    if (shared?.closed === false) return shared
    const client = this.clientAt(name, opened.location)
    opened.shared = new WeakRef(client)
    // The name was deleted or the pool was closed meanwhile, so nothing else would close this handle.
    if (this.#opened.get(name) !== opened) await client.close()
    return client
  }

  /** Refuses settings that an open name does not have. Its first quota counts, and so does its present one. */
  async checkSettings (name: string, client: Client, given: PoolNamespaceSettings, { signal }: AbortOptions): Promise<void> {
    const opened = this.#opened.get(name)
    if (opened?.settings === undefined) return
    const common = this.init.options.optionsOf(name)
    const preset = opened.settings.preset ?? common.join.preset ?? 'regional'
    let quota = opened.settings.quota ?? common.quota
    if (given.quota !== undefined && !isSameQuota(given.quota, quota)) {
      if (opened.laterQuota === undefined || !isSameQuota(given.quota, opened.laterQuota)) {
        opened.laterQuota = (await client.quota({ signal })).limits
      }
      quota = opened.laterQuota
    }
    checkHasSettings(this.init.directory.namespaceOf(name), given, { quota, preset })
  }

  /** Returns a handle that the pool does not keep. */
  async client (name: string, { signal, ...own }: PoolClientOptions): Promise<Client> {
    return this.clientAt(name, (await this.#locate(name, undefined, { signal })).location, own)
  }

  /** Finds out which group has a name now. */
  async #locate (name: string, settings: PoolNamespaceSettings | undefined, options: AbortOptions): Promise<Opened> {
    const { ports: { clock, log, memory }, admin, directory } = this.init
    const opened = this.#opened.get(name)
    const shared = opened?.shared?.deref()
    const isDeleted = shared?.deleted === true
    if (opened !== undefined && shared?.closed !== true && !isDeleted && clock.now() - opened.checkedAt < TRUST_MS) return opened
    const remembered = opened === undefined ? await memory?.get(OPENED + name) : undefined
    const known = opened?.location ?? (remembered === undefined ? undefined : JSON.parse(remembered) as Location)
    let placement: Placement | undefined
    if (known !== undefined && !isDeleted) {
      const answer = await this.#askBriefly(name, options)
      if (answer === 'silent') return await this.#note(name, known)
      placement = answer
    } else if (settings === undefined || isDeleted) placement = (await directory.placement(name, options))?.value
    if (placement?.state !== 'ready') {
      if (known !== undefined && known.id !== placement?.id) await this.forget(name, known.id)
      if (settings === undefined && placement?.state !== 'creating' && placement?.state !== 'restoring') {
        throw new UnknownNamespaceError(`The pool ${directory.pool} has no namespace "${name}": create it first`)
      }
      const onWait = (notice: string): void => { logInfo(log, '%s', notice) }
      placement = await admin.ensure(name, settings ?? {}, { signal: options.signal, onWait })
    }
    const location = { id: placement.id as string, nodes: placement.nodes }
    if (JSON.stringify(location) !== JSON.stringify(known)) await memory?.set(OPENED + name, JSON.stringify(location))
    return Object.assign(await this.#note(name, location), { settings: placement.settings ?? {} })
  }

  /** Makes the next `open` ask the directory, because the name may have another group. */
  distrust (name: string): void {
    const opened = this.#opened.get(name)
    if (opened !== undefined) opened.checkedAt = -Infinity
  }

  /** Forgets a group that was deleted, and closes its handle. Without `id`: whichever group the name had. */
  async forget (name: string, id?: string): Promise<void> {
    const opened = this.#opened.get(name)
    if (id !== undefined && opened !== undefined && opened.location.id !== id) return
    this.#opened.delete(name)
    await this.init.ports.memory?.set(OPENED + name, undefined)
    await closeShared(opened)
  }

  async close (): Promise<void> {
    await Promise.all([...this.#opened.values()].map(closeShared))
    this.#opened.clear()
  }

  async #askBriefly (name: string, { signal }: AbortOptions): Promise<Placement | undefined | 'silent'> {
    const { ports: { clock, log }, directory } = this.init
    if (clock.now() < this.#silentUntil) return 'silent'
    using limit = new LinkedSignal([signal])
    limit.limit(clock, ASK_MS, () => new UnavailableError(`it has not responded within ${ASK_MS} ms`))
    try {
      return (await raceSignal(directory.placement(name, { signal: limit.signal }), limit.signal))?.value
    } catch (error) {
      signal?.throwIfAborted()
      if (!isTransient(error)) throw error
      log('%s is opened without its directory: %s', directory.namespaceOf(name), error.message)
      this.#silentUntil = clock.now() + SILENT_MS
      return 'silent'
    }
  }

  /** Notes where a name is. If it has another group now, the handle on the old one is closed. */
  async #note (name: string, location: Location): Promise<Opened> {
    const before = this.#opened.get(name)
    const checked = { location, checkedAt: this.init.ports.clock.now() }
    if (before?.location.id === location.id) return Object.assign(before, checked)
    this.#opened.set(name, checked)
    await closeShared(before)
    return checked
  }

  /** Returns a new handle on a group, without a request. */
  clientAt (name: string, location: Location, own?: Omit<PoolClientOptions, 'signal'>): Client {
    const { ports: { raft }, directory, options } = this.init
    return raft.client(directory.namespaceOf(name), {
      ...{ [FOR_POOL]: true },
      ...own,
      ...{ [REST_AFTER]: REST_MS },
      peers: [...location.nodes],
      clusterId: location.id,
      ...keyOption(options.optionsOf(name).join.encryptionKey),
      findPeers: async limit => await this.#findPeers(name, location.id, limit)
    })
  }

  /** Returns the nodes that a group is on now, with their addresses. */
  async #findPeers (name: string, id: string, options: AbortOptions): Promise<string[]> {
    const { directory } = this.init
    const placement = (await directory.placement(name, options))?.value
    if (placement?.id !== id) throw new NamespaceDeletedError(`${directory.namespaceOf(name)} was deleted: open the name again`)
    const peers = placement.arriving.length > 0 ? [...placement.nodes, ...placement.leaving] : placement.nodes
    const records = await Promise.all(peers.map(async peer => await directory.read<NodeRecord>(NODES + peer, options)))
    return [...peers, ...records.flatMap(record => record?.value.addresses ?? [])]
  }
}

async function closeShared (opened: Opened | undefined): Promise<void> { await opened?.shared?.deref()?.close() }
