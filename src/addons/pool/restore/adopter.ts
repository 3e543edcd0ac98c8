import { ConflictError, NotAuthorizedError, NotFoundError, ProtocolVersionError, UnavailableError } from '../../../errors.js'
import { pause } from '../../../base/async/signals.js'
import { majority } from '../../../raft/quorum.js'
import { despiteOutage } from '../wait.js'
import { adoptionOf, compareReleases, deleted, POOL_VERSION, without } from '../directory.js'
import { DEFAULT_REPLICAS } from '../options.js'
import { takesCopies } from '../planned-load.js'
import { place } from '../planner.js'
import { plannedNodes, statusOf } from '../status.js'
import { STALLED, STEP_MS, stepOf } from '../adoption-alarms.js'
import { founderOf, hashOfTicket, leaseWaitOf } from '../adoption.js'
import type { OpenedSource } from './backup-source.js'
import type { AdoptionStep } from '../adoption-alarms.js'
import type { Adoption } from '../adoption.js'
import type { ChangeOptions, Directory, NodeRows, Placement, Versioned } from '../directory.js'
import type { PlannedNode } from '../planner.js'
import type { PoolPorts } from '../ports.js'
import type { Client } from '../../../api/api.js'

const POLL_MS = 100
/** A node founds and copies at least this many bytes of a backup in a ms. */
const SLOWEST_BYTES_PER_MS = 500

export interface AdopterInit extends Pick<PoolPorts, 'clock' | 'random' | 'reach'> {
  readonly directory: Directory
  readonly adoption: Pick<PoolPorts['adoption'], 'newId' | 'send'>
  /** The handle on the directory whose rights decide. Absent on a node that hosts the pool, because that may do everything. */
  readonly caller?: Pick<Client, 'setRole'> | undefined
}

export interface AdopterOptions {
  readonly missingStayOff: boolean
  readonly maxLeaseWaitMs: number | undefined
  readonly countTime?: boolean
  readonly signal: AbortSignal | undefined
  /** Whether the call waits until enough nodes for a group are up. */
  readonly needsNodes?: boolean
}

/** An adoption that the directory has recorded. */
export interface Begun { readonly name: string, readonly id: string, readonly founder: string, readonly ticket: string }

/** The operator's side of adoptions, for one call. It records them, and the nodes do the rest. */
export class Adopter {
  readonly #candidates: Array<PlannedNode & { copies: number }>
  readonly #replicas: number

  private constructor (
    private readonly init: AdopterInit, private readonly options: AdopterOptions, private readonly nodes: NodeRows
  ) {
    this.#replicas = nodes.settings?.replicas ?? DEFAULT_REPLICAS
    this.#candidates = plannedNodes(nodes).map(node => ({ ...node, copies: nodes.presence.get(node.peer)?.value.copies ?? 0 }))
  }

  /** @throws NotAuthorizedError */
  static async create (init: AdopterInit, options: AdopterOptions): Promise<Adopter> {
    const { directory, caller } = init
    const { signal } = options
    return await despiteOutage(init.clock, POLL_MS, signal, async () => {
      // This deletes a rule that does not exist. So it changes nothing, but needs the role admin.
      await caller?.setRole('*', 'default', { prefix: 'pool/adoption/none', signal }).catch((cause: unknown) => {
        if (!(cause instanceof NotAuthorizedError)) throw cause
        throw new NotAuthorizedError(`Only an administrator of ${directory.pool} may restore or recover its namespaces: ` +
          'do it on a node that is a member of its directory, or get the role admin there', { cause })
      })
      const nodes = await directory.nodes({ signal })
      if (nodes.settings === undefined) throw new UnavailableError(`The pool ${directory.pool} has no nodes yet: start them`)
      // A restore is often the first call of a new pool, whose nodes are still announcing themselves.
      const needed = majority(nodes.settings.replicas)
      if (options.needsNodes === true && nodes.presence.size < needed) throw tooFewNodes(directory.pool, needed, nodes.presence.size)
      return new Adopter(init, options, nodes)
    })
  }

  /** @throws ProtocolVersionError if a node does not know adoptions, or could not join a group that another one founds */
  checkVersions (): void {
    const nodes = [...this.nodes.records].filter(([, { value }]) => value.lost !== true)
    const [newest] = [{ version: POOL_VERSION }, ...nodes.map(([, { value }]) => value)].sort(compareReleases).reverse()
    const old = nodes.filter(([, { value }]) => compareReleases(value, newest) < 0)
    if (old.length === 0) return
    throw new ProtocolVersionError(`Some nodes of ${this.init.directory.pool} are too old to restore or recover a namespace: ` +
      `upgrade ${old.map(([peer, { value }]) => value.name ?? peer).join(', ')}`)
  }

  async placement (name: string): Promise<Versioned<Placement> | undefined> {
    return await this.#retried(async () => await this.init.directory.placement(name, this.options))
  }

  /** Returns whether enough copies of a group are up to decide anything. */
  hasMajority (placement: Placement): boolean {
    const value = { ...placement, state: 'ready' as const }
    return statusOf({ ...this.nodes, placements: new Map([['', { value, revision: 0 }]]) }).lacking.at(0)?.hasMajority ?? true
  }

  /**
   * Records an adoption, in the place of any that is under way. `accepts` gets the placement first. It may throw, and if it returns false,
   * nothing is recorded. `groups`: see {@link reserve}.
   */
  async begin (
    name: string, kind: 'restore' | 'recovery', accepts: (before?: Placement) => boolean, groups: readonly string[] = []
  ): Promise<Begun | undefined> {
    const { adoption: { newId }, clock } = this.init
    const [id, ticket] = [newId() + newId() + newId() + newId(), newId() + newId()]
    const leaseMs = await this.#retried(async () => await this.init.directory.restOf(name, this.options))
    const after = await this.#update(name, before => {
      if (before?.adoption?.id === id || !accepts(before)) return undefined
      if (before?.state === 'creating' || before?.state === 'deleting') {
        throw new ConflictError(`${this.#namespace(name)} is being ${before.state === 'creating' ? 'created' : 'deleted'}: wait for that`)
      }
      const survivors = before?.id === undefined ? undefined : this.#survivors(name, before, kind)
      const adoption: Adoption = {
        id, survivors,
        nodes: this.#chooseNodes(before),
        at: clock.wall(),
        ticket: kind === 'restore' ? hashOfTicket(ticket) : undefined,
        ends: leaseMs === 0 || before?.id !== undefined ? undefined : { deleted: { revision: 0, leaseMs } },
        maxLeaseWaitMs: this.options.maxLeaseWaitMs,
        countTime: this.options.countTime
      }
      return { ...before?.id === undefined ? reserved(before, groups) : before, adoption }
    })
    return after?.adoption?.id === id ? { name, id, ticket, founder: after.adoption.nodes[0] } : undefined
  }

  /** Keeps `open` from creating a name whose backup cannot be restored. `groups`: cluster ids of the name's backups. */
  async reserve (name: string, groups: readonly string[]): Promise<void> {
    await this.#update(name, before => before === undefined || before.state === 'deleted' ? reserved(before, groups) : undefined)
  }

  /** Sends a backup to the founder, which checks it. Then it lets the nodes go on. */
  async send (
    { name, id, founder, ticket }: Begun, pieces: OpenedSource['pieces'], backup: NonNullable<Adoption['backup']>
  ): Promise<void> {
    const { adoption: ports, reach } = this.init
    const { signal } = this.options
    const { name: node = founder, addresses = [] } = this.nodes.records.get(founder)?.value ?? {}
    let position = 0
    for await (const piece of pieces) {
      await this.#retried(async () => {
        if (!await reach(founder, addresses, { signal })) {
          throw new UnavailableError(`The node ${node} is to get the backup of ${this.#namespace(name)}, and cannot be reached: try again`)
        }
        await ports.send(founder, { name, ticket, position, ...piece }, { signal })
      })
      position++
    }
    await this.#update(name, before => {
      const adoption = adoptionOf(before)
      if (before === undefined || adoption?.id !== id || adoption.backup !== undefined) return undefined
      return { ...before, adoption: { ...adoption, backup } }
    })
  }

  /** Gives up an adoption that has failed. A name without a group stays reserved. */
  async abandon ({ name, id }: Pick<Begun, 'name' | 'id'>): Promise<void> {
    await this.#update(name, before => before?.adoption?.id === id ? { ...before, adoption: undefined } : undefined)
  }

  /** Gives up any adoption that has not replaced the cluster id yet. Resolves with false if there is none. */
  async cancel (name: string): Promise<boolean> {
    let wasPending = false
    await this.#update(name, before => {
      const isReserved = before?.state === 'restoring' && before.id === undefined
      if (before === undefined || (!isReserved && adoptionOf(before) === undefined)) return undefined
      wasPending = true
      return isReserved ? deleted(before) : { ...before, adoption: undefined }
    }, { keepsBackups: true })
    return wasPending
  }

  /** Resolves once the group `id` serves the name, with the time that it has counted. `bytes`: size of its backup. */
  async finish (
    { name, id }: Pick<Begun, 'name' | 'id'>, bytes: number, onStep: (step: AdoptionStep, waitMs: number | undefined) => void
  ): Promise<number | undefined> {
    const { clock } = this.init
    let last: { step: AdoptionStep, endsAt: number, nodes: readonly string[] } | undefined
    for (;; await pause(clock, POLL_MS, this.options.signal)) {
      const placement = (await this.placement(name))?.value
      if (placement?.id === id && placement.state === 'ready') return placement.adopted?.countedMs
      const adoption = adoptionOf(placement)
      const step = placement === undefined ? undefined : stepOf(placement)
      if (placement === undefined || step === undefined || (adoption ?? placement).id !== id) {
        throw new ConflictError(`Somebody has cancelled the adoption of ${this.#namespace(name)}, begun another, or deleted the name`)
      }
      if (step === 'leases' && adoption !== undefined && founderOf(adoption, placement.id) === undefined) {
        await this.abandon({ name, id })
        throw noCopyError(this.#namespace(name))
      }
      if (step !== last?.step) {
        const waitMs = step === 'leases' && adoption !== undefined ? leaseWaitOf(adoption) : undefined
        last = { step, endsAt: clock.now() + STEP_MS + (waitMs ?? bytes / SLOWEST_BYTES_PER_MS), nodes: placement.nodes }
        if (waitMs !== 0) onStep(step, waitMs)
      }
      if (clock.now() < last.endsAt) continue
      if (step !== 'copying' || !await this.#areCopiesGrowing(placement, last.nodes)) {
        throw new UnavailableError(`${STALLED[step][0]}: ${this.#namespace(name)}. ${STALLED[step][1]}`)
      }
      last.endsAt = clock.now() + STEP_MS
    }
  }

  /**
   * Waits for the first scheduled backup of the restored group `id`. Resolves with false if it is late, and with undefined if the name has
   * no such group or no node makes backups.
   */
  async firstBackup ({ name, id }: Pick<Begun, 'name' | 'id'>, bytes: number, onWait: () => void): Promise<boolean | undefined> {
    const { clock } = this.init
    const endsAt = clock.now() + STEP_MS + bytes / SLOWEST_BYTES_PER_MS
    for (let isFirst = true; ; isFirst = false) {
      const placement = (await this.placement(name))?.value
      if (placement?.id !== id) return undefined
      if (placement.adopted?.awaitsBackup !== true) return placement.adopted?.awaitsBackup === false ? true : undefined
      if (clock.now() >= endsAt) return false
      if (isFirst) onWait()
      await pause(clock, POLL_MS, this.options.signal)
    }
  }

  /**
   * A recovery does not know the size of its group. `first`: its nodes when the copying began. The planner replaces one that is lost or
   * stuck, also if the group can admit no other. A node lists only its first stuck copies, so any of them counts.
   */
  async #areCopiesGrowing ({ nodes, arriving }: Placement, first: readonly string[]): Promise<boolean> {
    if (arriving.length === 0 || without(nodes, first).length > 0) return false
    const { presence } = await this.#retried(async () => await this.init.directory.nodes(this.options))
    return nodes.every(peer => presence.has(peer) && presence.get(peer)?.value.stuck === undefined)
  }

  /** Returns the nodes that must stop their copies, or undefined if the group can close its log. */
  #survivors (name: string, before: Placement, kind: 'restore' | 'recovery'): string[] | undefined {
    const { missingStayOff } = this.options
    const { presence, records } = this.nodes
    if (kind === 'restore' && !missingStayOff && before.strays === undefined && this.hasMajority(before)) return undefined
    const isMoving = before.arriving.length > 0
    const members = [...before.nodes, ...isMoving ? without(before.leaving, before.abandoned ?? []) : []]
    const missing = members.filter(peer => !presence.has(peer))
    if (kind === 'recovery' && missing.length === members.length) throw noCopyError(this.#namespace(name))
    if (missing.length > 0 && !missingStayOff) {
      const names = missing.map(peer => records.get(peer)?.value.name ?? peer).join(', ')
      throw new ConflictError(`${this.#namespace(name)} has copies on nodes that are down (${names}), and they could go on as a second ` +
        'group. Start them, or make sure that they stay off and confirm that with missingStayOff ' +
        '(--missing-stay-off, or "missingStayOff": true)')
    }
    return without(members, missing)
  }

  /** The nodes of the old group stay, as far as they take copies. */
  #chooseNodes (before: Placement | undefined): string[] {
    const { random, directory } = this.init
    const [replicas, all] = [this.#replicas, this.#candidates]
    const staying = all.filter(node => before?.nodes.includes(node.peer) === true && takesCopies(node)).slice(0, replicas)
    const added = place({ nodes: all.filter(node => !staying.includes(node)), replicas: replicas - staying.length, random })
    const nodes = [...staying.map(({ peer }) => peer), ...added]
    if (nodes.length < majority(replicas)) throw tooFewNodes(directory.pool, majority(replicas), nodes.length)
    for (const node of all) if (added.includes(node.peer)) node.copies++
    return nodes
  }

  /** Changes a placement, unless `change` returns undefined. It is called again after a conflict or an unknown outcome. */
  async #update (
    name: string, change: (before: Placement | undefined) => Placement | undefined, how: Pick<ChangeOptions, 'keepsBackups'> = {}
  ): Promise<Placement | undefined> {
    const options = { ...how, signal: this.options.signal }
    for (;;) {
      const before = await this.placement(name)
      const after = change(before?.value)
      if (after === undefined) return before?.value
      // A repeat after an unknown outcome loses its comparison.
      if (await this.#retried(async () => await this.init.directory.change(name, before, after, options)) !== undefined) return after
    }
  }

  async #retried<T> (task: () => Promise<T>): Promise<T> { return await despiteOutage(this.init.clock, POLL_MS, this.options.signal, task) }

  #namespace (name: string): string { return this.init.directory.namespaceOf(name) }
}

/** Returns the placement of a name that has no group, and that `open` must not create. */
function reserved (before: Placement | undefined, groups: readonly string[]): Placement {
  const reservedFor = [...new Set([...before?.reservedFor ?? [], ...groups])]
  return { state: 'restoring', nodes: [], arriving: [], leaving: before?.leaving ?? [], reservedFor }
}

function tooFewNodes (pool: string, needed: number, count: number): UnavailableError {
  return new UnavailableError(`A namespace of ${pool} needs ${needed} nodes that take copies, and the pool has ${count}: start more nodes`)
}

function noCopyError (namespace: string): NotFoundError {
  return new NotFoundError(`No node that is up has a copy of ${namespace}: start one, or restore a backup with "raftmesh pool restore"`)
}
