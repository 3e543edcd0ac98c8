import { NotAuthorizedError, StoreCorruptError, UnavailableError } from '../../errors.js'
import { TaskLimit } from '../../scheduling/task-limit.js'
import { logFailure, logInfo } from '../../base/log.js'
import { adoptionOf, without } from './directory.js'
import { founderOf, hasEnded, hashOfTicket, isUnderWay, leaseWaitOf } from './adoption.js'
import type { BackupPiece, NewGroup } from './adoption-ports.js'
import type { Adoption, End } from './adoption.js'
import type { Directory, Placement, Versioned } from './directory.js'
import type { PoolMemory, PoolPorts } from './ports.js'
import type { Cluster, JoinOptions } from '../../api/api.js'
import type { Timer } from '../../base/async/clock.js'

/** Prefix of the groups that a node is to found, by `<name>/<cluster id>`. */
export const FOUNDING = 'founding/'
/** Number of earlier groups that a placement names. */
const MAX_REPLACED = 8
/** Time between two looks at the first backup of a restored group, in ms. */
const BACKUP_MS = 500

/** The copy of a namespace on this node, as an adoption uses it. */
export interface AdoptingCopy {
  readonly ports: PoolPorts
  readonly memory: PoolMemory
  readonly directory: Directory
  readonly name: string
  readonly options: () => JoinOptions
  readonly makesBackups: boolean
  /** Returns the newest placement. */
  readonly assigned: () => Versioned<Placement> | undefined
  /** Returns the cluster id that this node has joined last. */
  readonly hostedId: () => string | undefined
  /** Closes the group, and keeps it closed after a restart until the directory has responded. */
  readonly suspend: () => Promise<void>
  readonly change: (before: Versioned<Placement>, after: Placement, signal: AbortSignal) => Promise<unknown>
  readonly kick: () => void
}

/** This node's part in the adoptions of one name. See docs/internals/pools.md. Each step can be repeated after a crash. */
export class CopyAdoption {
  readonly #namespace: string
  /** The groups for which this node has a backup or has asked for the name, by cluster id. */
  readonly #founding = new Map<string, NewGroup>()
  /** Pieces arrive outside the steps of the copy. */
  readonly #turns = new TaskLimit(1)
  #leases: { readonly id: string, readonly endAt: number, readonly timer: Timer } | undefined

  constructor (private readonly copy: AdoptingCopy) { this.#namespace = copy.directory.namespaceOf(copy.name) }

  /** Takes a text that this node has stored under {@link FOUNDING} before a restart. */
  restore (remembered: string): void {
    const group = JSON.parse(remembered) as NewGroup
    this.#founding.set(group.id, group)
  }

  stop (): void { this.#leases?.timer.cancel() }

  async receive (piece: BackupPiece): Promise<void> {
    const { ports, assigned, options } = this.copy
    await this.#turns.run(async () => {
      const adoption = adoptionOf(assigned()?.value)
      if (adoption?.nodes[0] !== ports.self || adoption.ticket !== hashOfTicket(piece.ticket)) throw unexpectedPiece()
      if (isUnderWay(adoption)) throw new NotAuthorizedError(`The backup for ${this.#namespace} is complete, and cannot be changed`)
      if (!this.#founding.has(adoption.id)) await this.#remember({ id: adoption.id, revision: 0, from: 'backup' })
      await ports.adoption.keep(adoption.id, piece, options())
    })
  }

  /** Does what an adoption needs before the copy's own step. Resolves with true if that step must not run. */
  async step (assigned: Versioned<Placement> | undefined, signal: AbortSignal): Promise<boolean> {
    // A remembered placement says nothing about adoptions.
    if (assigned?.revision === 0) return assigned.value.state === 'restoring'
    if (this.#founding.size > 0) await this.#turns.run(async () => { await this.#settleFoundings(signal) })
    // The next step is due already. With the older placement, this one could set aside the group that was just founded.
    if (assigned !== this.copy.assigned()) return true
    if (assigned === undefined) return false
    const { value: placement } = assigned
    const { self } = this.copy.ports
    const adoption = adoptionOf(placement)
    if (adoption !== undefined && isUnderWay(adoption)) {
      if (adoption.survivors !== undefined) await this.#stopCopy(assigned, adoption, signal)
      const isFounder = hasEnded(adoption, placement.id) && founderOf(adoption, placement.id) === self
      if (isFounder && await this.#cancelForOldNodes(assigned, adoption, signal)) return true
      if (isFounder && this.#haveLeasesEnded(adoption)) return await this.#takeName(assigned, adoption, signal)
      if (adoption.survivors !== undefined) return true
    }
    if (placement.nodes.includes(self)) return false
    if (placement.leaving.includes(self)) return await this.#leave(assigned, signal)
    await this.copy.suspend()
    return true
  }

  /** This node has another group than the placement names. The data stays as it is, until an operator decides. */
  async reportStray (assigned: Versioned<Placement>, error: Error, signal: AbortSignal): Promise<void> {
    const { self, log } = this.copy.ports
    const { strays = [] } = assigned.value
    if (assigned.revision === 0 || strays.includes(self)) return
    log.error('%s. It stays closed. To continue from it, run "raftmesh pool recover"', error.message)
    await this.copy.change(assigned, { ...assigned.value, strays: [...strays, self] }, signal)
  }

  /** Records that a restored group has its first backup. Resolves with the time until the next look. */
  async reportBackup (cluster: Cluster, signal: AbortSignal): Promise<number> {
    const assigned = this.copy.assigned()
    const adopted = assigned?.value.adopted
    if (assigned === undefined || adopted?.awaitsBackup !== true || !this.copy.makesBackups) return Infinity
    if (assigned.value.id !== cluster.clusterId) return Infinity
    if (cluster.stats().backups?.last === undefined) return BACKUP_MS
    await this.copy.change(assigned, { ...assigned.value, adopted: { ...adopted, awaitsBackup: false } }, signal)
    return Infinity
  }

  /** Closes the log for an adoption, or opens it again. This node must lead. Resolves with true if there was anything to do. */
  async lead ({ value }: Versioned<Placement>, cluster: Cluster, signal: AbortSignal): Promise<boolean> {
    const { ports: { adoption: ports, self }, directory, name } = this.copy
    const wished = adoptionOf(value)
    if (wished !== undefined && wished.ends !== undefined) return true
    if (!(wished !== undefined && isUnderWay(wished)) && !ports.isClosed(this.#namespace)) return false
    // The index comes before the read. So a leader with an older wish cannot undo what another one has done since.
    const expectedIndex = cluster.stats().configurationIndex
    const current = await directory.placement(name, { signal })
    if (current === undefined || current.value.id !== cluster.clusterId) return true
    const adoption = adoptionOf(current.value)
    if (adoption?.survivors !== undefined) return true
    const closing = adoption !== undefined && isUnderWay(adoption) ? adoption : undefined
    const end = await ports.setClosing(this.#namespace, closing?.id, { expectedIndex, signal })
    if (closing === undefined) this.copy.kick()
    else await this.copy.change(current, { ...current.value, adoption: { ...closing, ends: { [self]: end } } }, signal)
    return true
  }

  /** Sets the data of another group aside. Resolves with false if this node has none, and so may drop its copy as usual. */
  async #leave (assigned: Versioned<Placement>, signal: AbortSignal): Promise<boolean> {
    const { ports: { self, adoption }, hostedId, options } = this.copy
    const { id, state, arriving, leaving, adopted, strays = [], keepers = [] } = assigned.value
    const isStray = strays.includes(self) && arriving.length === 0
    if (id === undefined || state === 'deleting' || !(isStray || adopted?.replaced.includes(hostedId() ?? '') === true)) return false
    await this.copy.suspend()
    await adoption.setAside(this.#namespace, id, options())
    const others = without(strays, [self])
    await this.copy.change(assigned, {
      ...assigned.value,
      leaving: without(leaving, [self]),
      strays: others.length === 0 ? undefined : others,
      keepers: [...without(keepers, [self]), self]
    }, signal)
    return true
  }

  /** Founds the group that has got the name, and discards the backups that are not needed any more. */
  async #settleFoundings (signal: AbortSignal): Promise<void> {
    const { ports, memory, name, assigned, options } = this.copy
    for (const group of this.#founding.values()) {
      const placement = assigned()?.value
      if (adoptionOf(placement)?.id === group.id) continue
      if (placement?.id === group.id) {
        await this.copy.suspend()
        await ports.adoption.found(this.#namespace, { ...group, ended: placement.adopted?.replaced }, options(), signal)
        logInfo(ports.log, '%s goes on as cluster %s', this.#namespace, group.id)
      }
      await ports.adoption.discard(group.id)
      await memory.set(`${FOUNDING}${name}/${group.id}`, undefined)
      this.#founding.delete(group.id)
    }
  }

  async #stopCopy (assigned: Versioned<Placement>, adoption: Adoption, signal: AbortSignal): Promise<void> {
    const { self } = this.copy.ports
    await this.copy.suspend()
    if (adoption.survivors?.includes(self) !== true || adoption.ends?.[self] !== undefined) return
    const ends = { ...adoption.ends, [self]: await this.#endOfCopy(assigned.value) }
    await this.copy.change(assigned, { ...assigned.value, adoption: { ...adoption, ends } }, signal)
  }

  async #endOfCopy ({ id, strays = [] }: Placement): Promise<End> {
    const { ports: { adoption, self, log }, options } = this.copy
    try {
      const stored = await adoption.inspect(this.#namespace, options())
      if (stored !== undefined && (stored.clusterId === id || strays.includes(self))) {
        const { revision, leaseMs, ...copy } = stored
        return { revision, leaseMs, copy }
      }
    } catch (error) {
      if (!(error instanceof StoreCorruptError)) throw error
      log.error('the copy of %s on this node cannot be used: %s', this.#namespace, error.message)
    }
    return { revision: 0, leaseMs: 0 }
  }

  /** A node may have been rolled back since the call. */
  async #cancelForOldNodes (assigned: Versioned<Placement>, { nodes }: Adoption, signal: AbortSignal): Promise<boolean> {
    const { ports: { self, log }, directory } = this.copy
    const old = await directory.oldNodes(without(nodes, [self]), { signal })
    if (old.length === 0) return false
    const error = `some of its nodes are too old: upgrade ${old.join(', ')}`
    logFailure(log, { kind: 'group', source: this.#namespace, message: `the adoption of ${this.#namespace} is cancelled`, error })
    await this.copy.change(assigned, { ...assigned.value, adoption: undefined }, signal)
    return true
  }

  /** Counts from the moment when this process has learned of the end of the old group, so a restart only makes the wait longer. */
  #haveLeasesEnded (adoption: Adoption): boolean {
    const { ports: { clock }, kick } = this.copy
    const isFirst = this.#leases?.id !== adoption.id
    const leftMs = isFirst ? leaseWaitOf(adoption) : (this.#leases?.endAt ?? 0) - clock.now()
    if (leftMs <= 0) return true
    this.stop()
    this.#leases = { id: adoption.id, endAt: clock.now() + leftMs, timer: clock.setTimer(Math.ceil(leftMs), kick) }
    return false
  }

  /** Replaces the cluster id. The new group is founded only afterwards, so it cannot serve anybody before. */
  async #takeName (assigned: Versioned<Placement>, adoption: Adoption, signal: AbortSignal): Promise<true> {
    const { value: before } = assigned
    const { self, adoption: ports } = this.copy.ports
    const { id, at, backup, countTime, ends = {} } = adoption
    const revision = Math.max(0, ...Object.values(ends).map(end => end.revision))
    const group: NewGroup = { id, revision, from: backup === undefined ? 'copy' : 'backup', countTime }
    const countedMs = await ports.timeToCount(this.#namespace, group, this.copy.options())
    await this.#remember(group)
    const nodes = [self, ...without(adoption.nodes, [self])].slice(0, adoption.nodes.length)
    const leaving = without([...before.nodes, ...before.leaving], nodes)
    const old = [...before.adopted?.replaced ?? [], before.id, ...Object.values(ends).map(({ copy }) => copy?.clusterId)]
    const replaced = [...new Set(old.filter(each => each !== undefined))].slice(-MAX_REPLACED)
    await this.copy.change(assigned, {
      state: 'restoring', id, nodes, leaving,
      arriving: nodes.slice(1),
      abandoned: leaving,
      settings: backup?.settings ?? before.settings,
      keepers: before.keepers,
      adopted: {
        at, origin: backup?.origin, countedMs, replaced, awaitsBackup: (backup !== undefined && this.copy.makesBackups) || undefined
      }
    }, signal)
    return true
  }

  async #remember (group: NewGroup): Promise<void> {
    await this.copy.memory.set(`${FOUNDING}${this.copy.name}/${group.id}`, JSON.stringify(group))
    this.#founding.set(group.id, group)
  }
}

/** The sender tries again, because this node may not have seen the record yet. It is the same for a wrong ticket. */
export function unexpectedPiece (): UnavailableError {
  return new UnavailableError('This node expects no such backup: try again, or begin the restore again')
}
