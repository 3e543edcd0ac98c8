import { ForeignClusterError, NamespaceDeletedError } from '../../errors.js'
import { pause } from '../../base/async/signals.js'
import { loop } from './loop.js'
import { shell } from '../../base/shell.js'
import type { ResolvedPoolOptions } from './options.js'
import type { PoolPorts } from './ports.js'
import type { GroupBinding } from '../../api/pool-hooks.js'
import type { Repeater } from '../../base/async/repeater.js'
import type { AbortOptions } from '../../base/async/signals.js'
import type { PeerId } from '@libp2p/interface'

/** Key of the directory's cluster id in a node's memory. */
const DIRECTORY = 'directory'
/** Key of the value of the option `directory.clusterId` that has had its effect. */
const CHOSEN = 'chosen'
/** Key of the node's role in the directory. It is stored, so it keeps its spelling. */
export const ROLE = 'seat'
/** A node without these keys is new to its pool. */
export const IDENTITY_KEYS = [DIRECTORY, CHOSEN, ROLE] as const

/** Time between two questions to the peers while no directory is known, in ms. It doubles up to the maximum. */
const ASK = { minMs: 100, maxMs: 5_000 }
/** Longest wait of a new node for the first contact with its bootstrap addresses, and the time between two looks, in ms. */
const DIAL = { maxMs: 1_000, lookMs: 10 }

/**
 * Knows which group is the directory of a pool, and keeps this node from founding or using another one.
 *
 * The id comes from the operator, this node's disk or a peer. It is passed on at once, but stored only after that directory has served a
 * request. So a peer with a wrong id cannot mislead this node beyond its next start.
 */
export class DirectoryIdentity implements GroupBinding {
  id: string | undefined
  exists = false
  /** Called if the directory was destroyed while this node was away. The node is a newcomer again. */
  onDeleted: () => void = () => {}
  /** Called when there is a {@link failure}. */
  onEnded: () => void = () => {}
  /** Set once a directory that has served this process is destroyed. */
  failure: NamespaceDeletedError | undefined
  /** The operator's choice, until it has had its effect. */
  #chosen: string | undefined
  #served: string | undefined
  #stored: string | undefined
  #mustForget = false
  #askMs = ASK.minMs
  readonly #deleted = new Set<string>()
  /** The peers that have served a request of this process. */
  readonly #servers = new Set<string>()
  readonly #steps: Repeater

  constructor (private readonly ports: PoolPorts, private readonly pool: string, private readonly options: ResolvedPoolOptions) {
    this.#steps = loop(ports, `the id of the directory ${pool}`, async signal => await this.#step(signal))
  }

  /** Reads what this node knows. A newcomer asks its peers. */
  async load ({ signal }: AbortOptions): Promise<void> {
    const { memory, directories, clock } = this.ports
    const [stored, chosen, role] = await Promise.all(IDENTITY_KEYS.map(async key => await memory?.get(key)))
    this.#stored = stored
    // The option may stay in a configuration for years, and must not undo a later `recover`.
    this.#chosen = this.options.clusterId === chosen ? undefined : this.options.clusterId
    // Earlier versions stored no id, only the role.
    const isKnown = stored !== undefined || role === 'member' || role === 'client'
    if (role !== undefined || isKnown) {
      if (await directories.isDeleted(stored)) await this.#forget()
      else if (isKnown) await this.#remember(stored)
    }
    if (this.#chosen !== undefined) this.bind(this.#chosen)
    if (this.exists) return
    for (const endsAt = clock.now() + DIAL.maxMs; directories.isDialing() && clock.now() < endsAt;) await pause(clock, DIAL.lookMs, signal)
    await this.#ask(signal)
  }

  start (): void { this.#steps.kick() }

  async stop (): Promise<void> { await this.#steps.stop() }

  /** Whether the options name a directory. */
  get hasOption (): boolean { return this.options.clusterId !== undefined }

  isDeleted (id: string): boolean { return this.#deleted.has(id) }

  bind (id: string): void { if (!this.#deleted.has(id)) this.#set(id) }

  /**
   * This node is a member of this group. Only formation, a merge or an operator can have put it there, so it is the directory. Returns
   * false if the operator has chosen another one.
   */
  joined (id: string): boolean {
    if (this.#chosen !== undefined && id !== this.id) return false
    this.bind(id)
    return true
  }

  served (peer: PeerId): void {
    this.#servers.add(peer.toString())
    if (this.#served === this.id || this.id === undefined) return
    this.#served = this.id
    this.#steps.kick()
  }

  /** With a key, a stranger must not make this node forget its directory. The nodes that have erased it may no longer have that key. */
  async believes (peer: PeerId): Promise<boolean> {
    return this.#keys === undefined || this.#servers.has(peer.toString()) || await this.ports.directories.provesKey(this.#keys, peer)
  }

  deleted (id: string): boolean {
    this.#deleted.add(id)
    if (id !== this.id || this.failure !== undefined) return this.failure !== undefined
    if (this.#served === undefined) this.id = undefined
    else {
      this.failure = new NamespaceDeletedError(`The pool ${this.pool} was destroyed. To begin a new one, ` +
        'restart its nodes, or call node.pool() again')
    }
    this.exists = false
    this.#chosen = this.#served = undefined
    this.#mustForget = true
    this.ports.directories.tell(this.#keys, undefined)
    this.#steps.kick()
    return this.failure !== undefined
  }

  foreign (otherId: string): ForeignClusterError {
    return new ForeignClusterError(`The directory of the pool ${this.pool} is cluster ${this.id}, and none of its members responds. ` +
      `Another directory of this name does. Start the missing nodes. If the pool was restored on purpose, open it again with ` +
      `directory.clusterId '${otherId}' ` + shell`(--pool-cluster ${otherId})`)
  }

  get #keys (): ResolvedPoolOptions['keys'] { return this.options.keys }

  /** `id`: undefined if only the existence of a directory is known. */
  #set (id: string | undefined): void {
    this.id = id
    this.exists = true
    this.ports.directories.tell(this.#keys, id ?? '')
  }

  async #step (signal: AbortSignal): Promise<number> {
    if (this.#mustForget) {
      await this.#forget()
      this.#mustForget = false
      if (this.failure === undefined) this.onDeleted()
    }
    if (this.failure !== undefined) {
      this.onEnded()
      return Infinity
    }
    if (this.#served !== undefined && this.#served === this.id) await this.#store(this.#served)
    if (this.id === undefined) await this.#ask(signal)
    if (this.id !== undefined) return Infinity
    return this.#askMs = Math.min(2 * this.#askMs, ASK.maxMs)
  }

  async #ask (signal: AbortSignal | undefined): Promise<void> {
    await this.ports.directories.ask(this.#keys, id => {
      if (this.id === undefined && !this.#deleted.has(id)) this.#set(id === '' ? undefined : id)
      return this.id !== undefined
    }, { signal })
  }

  async #remember (id: string | undefined): Promise<void> {
    this.#set(id)
    await this.ports.directories.keep()
  }

  async #store (id: string): Promise<void> {
    const { memory, directories } = this.ports
    await directories.keep()
    if (id !== this.#stored) await memory?.set(DIRECTORY, id)
    this.#stored = id
    if (this.#chosen !== undefined) await memory?.set(CHOSEN, this.#chosen)
    this.#chosen = undefined
  }

  async #forget (): Promise<void> {
    const { memory, directories } = this.ports
    if (!this.exists) directories.tell(this.#keys, undefined)
    await directories.keep()
    // The id goes last, because the next start finds the marker by it.
    for (const key of [ROLE, DIRECTORY]) await memory?.set(key, undefined)
    this.#stored = undefined
  }
}
