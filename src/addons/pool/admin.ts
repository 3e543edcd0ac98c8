import { raceSignal } from 'race-signal'
import { CompactedError, DiskFullError, InvalidArgumentError, NotFoundError, UnavailableError } from '../../errors.js'
import { checkBoolean, checkNumber, checkOptions, checkSignal, describe } from '../../base/arguments.js'
import { LinkedSignal, pause } from '../../base/async/signals.js'
import { majority } from '../../raft/quorum.js'
import { isTransient } from '../../base/failures.js'
import { restNotice, UNKNOWN_LEASE_MS } from '../../base/name-rest.js'
import { shell } from '../../base/shell.js'
import { adoptionAlarms } from './adoption-alarms.js'
import { BackupRequest } from './backup-request.js'
import {
  adoptionOf, deleted, Directory, findNode, nameIn, NODES, notResting, PLACEMENTS, PLANNER, versioned, without
} from './directory.js'
import { checkHasSettings } from './first-settings.js'
import { checkSettings } from './options.js'
import { isShort } from './planned-load.js'
import { OVERDUE, overdueAlarms } from './overdue.js'
import { place } from './planner.js'
import { plannedNodes, statusOf } from './status.js'
import type { NodeRecord, Placement, Versioned } from './directory.js'
import type { Overdue } from './overdue.js'
import type { PlannedNode } from './planner.js'
import type { PoolPorts } from './ports.js'
import type {
  KeyValue, PoolDeleteOptions, PoolDrainOptions, PoolListOptions, PoolNamespaceSettings, PoolPlacement, PoolStatus
} from '../../api/api.js'
import type { PoolBackupOptions, PoolBackupProgress } from '../../api/backup.js'
import type { AbortOptions } from '../../base/async/signals.js'
import type { RestOptions } from '../../base/name-rest.js'
import type { Recipes } from '../../recipes/recipes.js'
import type { PeerId } from '@libp2p/interface'

/** Longest creation or deletion, in ms. */
const OPERATION_MS = 30_000
/** How long a founder has to record its group before another node is asked, in ms. */
const FOUNDER_MS = 5_000
/** Longest dial of a node that was chosen for a new name, in ms. */
const REACH_MS = 500
/** How long the list of nodes serves for new names, in ms. */
const NODES_MS = 1_000
const RETRY_MS = 100
const MAX_LISTED = 1_000

export interface PoolAdminInit extends Pick<PoolPorts, 'clock' | 'random'>, Partial<Pick<PoolPorts, 'reach' | 'self'>> {
  /** Any handle on the pool's directory. */
  readonly directory: KeyValue & Pick<Recipes, 'election'>
  /** Delays `find`, `list` and `delete` after the checks of their arguments, so that a wrong call still fails at once. */
  readonly whenServing?: (options: AbortOptions) => Promise<void>
}

type Candidate = PlannedNode & { copies: number, readonly addresses: readonly string[] }
interface Candidates { readonly replicas: number, readonly nodes: readonly Candidate[] }

/** Creates, deletes and lists the namespaces of a pool. It only changes the directory, and the nodes do the rest. */
export class PoolAdmin {
  readonly #directory: Directory
  #candidates: { readonly at: number, readonly reading: Promise<Candidates> } | undefined

  constructor (private readonly init: PoolAdminInit) { this.#directory = new Directory(init.directory) }

  /** Creates a namespace unless it exists. Resolves once it can be used. */
  async create (name: string, settings: PoolNamespaceSettings = {}, options: RestOptions = {}): Promise<PoolPlacement> {
    const given = checkSettings(settings)
    const placement = await this.ensure(name, given, options)
    checkHasSettings(this.#directory.namespaceOf(name), given, placement.settings ?? {})
    return this.#view(name, placement)
  }

  /** Like {@link create}, and returns the placement as it is stored. */
  async ensure (name: string, settings: PoolNamespaceSettings, options: RestOptions): Promise<Placement> {
    const { pool } = this.#directory
    for (let isFirst = true; ; isFirst = false) {
      const result = await this.#placeUnlessResting(name, settings, options)
      if (typeof result !== 'number') return result
      const notice = restNotice(`${pool}/${name}`, result, shell`run "raftmesh pool create ${pool} ${name} --ignore-leases"`)
      if (isFirst) options.onWait?.(notice)
      // Check again now and then, because an operator may end the rest early.
      await pause(this.init.clock, Math.min(result + RETRY_MS, FOUNDER_MS), options.signal)
    }
  }

  /** Returns the placement once it is ready, or how long a deleted name still rests, in ms. */
  async #placeUnlessResting (name: string, settings: PoolNamespaceSettings, options: RestOptions): Promise<Placement | number> {
    let isFounderLate = false
    /** Whether this call has waited for the nodes of a deleted group. */
    let hasWaited = false
    return await this.#persist(`${this.#directory.namespaceOf(name)} could not be opened`, options, async (signal, waitsFor) => {
      let found = await this.#directory.placement(name, { signal })
      if (found?.value.state === 'ready') return found.value
      if (found?.value.state === 'deleted' && !hasWaited) {
        found = await this.#whenLeft(name, found, signal)
        hasWaited = true
      }
      if (found === undefined || found.value.state === 'deleted' || (isFounderLate && isUnfounded(found.value))) {
        if (options.ignoresLeases === true) await this.#directory.endRest(name, { signal })
        const placement = await this.#newPlacement(found?.value, settings, signal)
        found = await this.#directory.change(name, found, placement, { signal, fence: notResting(name) })
        const restMs = found === undefined ? await this.#directory.restOf(name, { signal }) : 0
        if (restMs > 0) return restMs
      }
      isFounderLate = false
      if (found === undefined || found.value.state === 'ready') return found?.value
      const { state: now, nodes } = found.value
      if (now === 'restoring') waitsFor('it is being restored. The status of the pool shows whether that has failed')
      else waitsFor(now === 'deleting' ? 'it is still being deleted' : `too few of its nodes respond: ${nodes.join(', ')}`)
      const last = await this.#until(name, found, ({ state }) => state === 'ready' || state === 'deleted', signal)
      isFounderLate = last === found && isUnfounded(found.value)
      return last?.value.state === 'ready' ? last.value : undefined
    })
  }

  async find (name: string, options: AbortOptions = {}): Promise<PoolPlacement | undefined> {
    checkSignal(options, 'find')
    this.#directory.namespaceOf(name)
    await this.init.whenServing?.(options)
    const found = (await this.#directory.placement(name, options))?.value
    return found === undefined || found.state === 'deleted' ? undefined : this.#view(name, found)
  }

  async list (options: PoolListOptions = {}): Promise<PoolPlacement[]> {
    checkOptions(options, ['after', 'limit', 'signal'], 'the options of list')
    const limit = checkNumber(options.limit, MAX_LISTED, 'limit', { min: 1, max: MAX_LISTED, integer: true })
    if (typeof (options.after ?? '') !== 'string') throw new InvalidArgumentError(`after must be a name, got ${describe(options.after)}`)
    const after = options.after === undefined ? undefined : PLACEMENTS + options.after
    await this.init.whenServing?.(options)
    const listed: PoolPlacement[] = []
    for await (const row of this.#directory.kv.rows({ prefix: PLACEMENTS, after, signal: options.signal })) {
      const { value } = versioned<Placement>(row)
      if (value.state !== 'deleted' && listed.push(this.#view(nameIn(row.key, PLACEMENTS), value)) === limit) break
    }
    return listed
  }

  async delete (name: string, options: PoolDeleteOptions = {}): Promise<boolean> {
    checkOptions(options, ['force', 'signal'], 'the options of delete')
    const force = checkBoolean(options.force, false, 'force')
    const namespace = this.#directory.namespaceOf(name)
    await this.init.whenServing?.(options)
    /** The group that this call deletes. Another caller may create the name again meanwhile. */
    let target: Placement | undefined
    /** Whether this call has waited for the group. `force` applies only then, because only the group knows all its leases. */
    let isGroupLate = false
    return await this.#persist(`${namespace} is not deleted yet`, options, async (signal, waitsFor) => {
      let found = await this.#directory.placement(name, { signal })
      if (found === undefined || found.value.state === 'deleted') return target !== undefined
      // An adoption that has come first has given the name another group, and has deleted nothing.
      const { id, adopted } = found.value
      if (target?.id !== undefined && id !== target.id && adopted?.replaced.includes(target.id) !== true) return true
      target = found.value
      // A group that is still being created is empty, because `open` returns no handle before it is ready.
      const isEmpty = target.state === 'creating' || target.id === undefined
      const isForced = force && isGroupLate && !isEmpty
      if (isForced) await this.#directory.extendRest(name, UNKNOWN_LEASE_MS, { signal })
      const after: Placement = isEmpty || isForced
        ? { ...deleted(target), forced: isForced || undefined }
        : { ...target, state: 'deleting' }
      if (after.state !== target.state) found = await this.#directory.change(name, found, after, { signal })
      if (found === undefined) return undefined
      if (isForced) await this.#whenLeft(name, found, signal)
      if (after.state === 'deleted') return true
      waitsFor('its group does not respond. The deletion goes on when it does. If its majority is lost for good, ' +
        'delete it with force (--force, or force=true)')
      await this.#until(name, found, ({ state }) => state !== 'deleting', signal)
      isGroupLate = true
      return undefined
    })
  }

  async drain (node: PeerId | string, options: PoolDrainOptions = {}): Promise<void> {
    checkOptions(options, ['cancel', 'signal'], 'the options of drain')
    const draining = !checkBoolean(options.cancel, false, 'cancel')
    const [given, { pool }] = [String(node), this.#directory]
    const missing = (): Error => new NotFoundError(`The pool ${pool} has no node "${given}": its status lists the nodes`)
    const records = await this.#directory.readAll<NodeRecord>(NODES, options)
    const found = findNode(pool, [...records].map(([peer, { value }]) => ({ peer, name: value.name })), given)
    if (found === undefined) throw missing()
    await this.#directory.changeNode(found.peer, before => {
      if (before === undefined) throw missing()
      return { ...before, draining }
    }, options)
  }

  async backup (options?: PoolBackupOptions): Promise<PoolBackupProgress> {
    return await new BackupRequest(this.#directory, this.init.clock).run(options)
  }

  async status (options: AbortOptions = {}): Promise<PoolStatus> {
    checkSignal(options, 'status')
    const directory = this.#directory
    const [nodes, placements, overdue, planner] = await Promise.all([
      directory.nodes(options),
      directory.readAll<Placement>(PLACEMENTS, options),
      directory.read<Overdue>(OVERDUE, options),
      this.init.directory.election(PLANNER).leader(options)
    ])
    const contents = { ...nodes, placements }
    const status = statusOf(contents)
    const alarms = [...status.alarms, ...adoptionAlarms({ placements }, this.init.clock.wall()), ...overdueAlarms(overdue?.value, contents)]
    return { name: directory.pool, planner: planner === undefined ? undefined : new TextDecoder().decode(planner.value), ...status, alarms }
  }

  /** Repeats a step until it has a result. Each step begins with a read, so a change whose outcome is unknown does no harm. */
  async #persist<T> (
    failure: string, options: AbortOptions, step: (signal: AbortSignal, waitsFor: (why: string) => void) => Promise<T | undefined>
  ): Promise<T> {
    const { clock } = this.init
    let why = `the directory ${this.#directory.pool} does not respond`
    using limit = new LinkedSignal([options.signal])
    limit.limit(clock, OPERATION_MS, () => new UnavailableError(`${failure} after ${OPERATION_MS} ms: ${why}`))
    const { signal } = limit
    for (;;) {
      try {
        const result = await step(signal, reason => { why = reason })
        if (result !== undefined) return result
      } catch (error) {
        signal.throwIfAborted()
        if (!isTransient(error) && !(error instanceof CompactedError)) throw error
        why = error.message
        await pause(clock, RETRY_MS, signal)
      }
    }
  }

  /** Returns the placement once `isDone` accepts it, or as it is after {@link FOUNDER_MS}. */
  async #until (
    name: string, from: Versioned<Placement>, isDone: (placement: Placement) => boolean, caller: AbortSignal
  ): Promise<Versioned<Placement> | undefined> {
    using limit = new LinkedSignal([caller])
    limit.limit(this.init.clock, FOUNDER_MS, () => new UnavailableError('the placement has not changed'))
    let last = from
    try {
      await using watch = await this.#directory.kv.watch({ key: PLACEMENTS + name, revision: from.revision + 1, signal: limit.signal })
      for await (const { row } of watch) {
        if (row === undefined) return undefined
        last = versioned(row)
        if (isDone(last.value)) break
      }
    } catch (error) {
      if (caller.aborted || !limit.signal.aborted) throw error
    }
    return last
  }

  /**
   * Waits until all reachable nodes have left a deleted group, for at most {@link FOUNDER_MS}. They have then reported its leases, and
   * can take a new copy. Returns the newest placement.
   */
  async #whenLeft (name: string, from: Versioned<Placement>, signal: AbortSignal): Promise<Versioned<Placement> | undefined> {
    const { nodes: all } = await this.#readCandidates(signal)
    const nodes = all.filter(({ peer, state }) => state === 'up' && from.value.leaving.includes(peer))
    const reached = await this.#reach(nodes, signal)
    const live = nodes.filter((_, i) => reached[i])
    if (live.length === 0) return from
    const hasLeft = ({ state, leaving }: Placement): boolean => state !== 'deleted' || !live.some(({ peer }) => leaving.includes(peer))
    return await this.#until(name, from, hasLeft, signal)
  }

  /** Returns whether each node responds. A node that has just died still has its lease. */
  async #reach (nodes: readonly Candidate[], signal: AbortSignal): Promise<boolean[]> {
    const { clock, reach } = this.init
    return await Promise.all(nodes.map(async ({ peer, addresses }) => {
      using limit = new LinkedSignal([signal])
      limit.limit(clock, REACH_MS, () => new UnavailableError(`peer ${peer} does not respond`))
      return await reach?.(peer, addresses, { signal: limit.signal }) ?? true
    }))
  }

  /** Chooses the nodes for a name that has no group. `before` is that of a deleted group, or of a founder that was late. */
  async #newPlacement (before: Placement | undefined, settings: PoolNamespaceSettings, signal: AbortSignal): Promise<Placement> {
    const { random, self } = this.init
    const leaving = [...before?.leaving ?? [], ...before?.nodes.slice(0, 1) ?? []]
    const { replicas, nodes: all } = await this.#readCandidates(signal)
    let candidates = all.filter(({ peer }) => !leaving.includes(peer))
    for (;;) {
      const peers = place({ nodes: candidates, replicas, random })
      const chosen = candidates.filter(({ peer }) => peers.includes(peer))
      const reached = await this.#reach(chosen, signal)
      if (reached.includes(false)) {
        candidates = candidates.filter(node => reached[chosen.indexOf(node)] !== false)
        continue
      }
      if (peers.length < majority(replicas)) {
        this.#candidates = undefined
        // No other node can take over from the founder, so it keeps its task.
        if (before?.state === 'creating') return before
        const short = all.filter(isShort).length
        if (short > 0) {
          throw new DiskFullError(`No name can be created in ${this.#directory.pool}: it needs ${majority(replicas)} nodes with room, ` +
            `and ${short} of its nodes are short of disk space. Enlarge their disks, delete data, or add nodes`)
        }
        throw new UnavailableError(`a namespace with ${replicas} replicas needs ${majority(replicas)} nodes that are up, ` +
          `and the pool has ${peers.length}. Start more nodes, or make a pool with replicas: 1 (--replicas 1)`)
      }
      for (const node of chosen) node.copies++
      const nodes = self !== undefined && peers.includes(self) ? [self, ...without(peers, [self])] : peers
      return { state: 'creating', nodes, arriving: nodes, leaving, settings: before?.settings ?? settings }
    }
  }

  async #readCandidates (signal: AbortSignal): Promise<Candidates> {
    const read = async (): Promise<Candidates> => {
      // These reads do not take the caller's signal, because other callers share the result.
      const { settings, records, presence } = await this.#directory.nodes({})
      const nodes = plannedNodes({ records, presence }).map(node => {
        return { ...node, copies: presence.get(node.peer)?.value.copies ?? 0, addresses: records.get(node.peer)?.value.addresses ?? [] }
      })
      // While the first nodes start, each new name should get all that are there.
      if (nodes.length < (settings?.replicas ?? Infinity)) this.#candidates = undefined
      if (settings === undefined) {
        throw new UnavailableError(`no node of ${this.#directory.pool} hosts namespaces yet. Start one that has a data directory`)
      }
      return { replicas: settings.replicas, nodes }
    }
    const now = this.init.clock.now()
    if (this.#candidates === undefined || now - this.#candidates.at > NODES_MS) this.#candidates = { at: now, reading: read() }
    return await raceSignal(this.#candidates.reading, signal)
  }

  #view (name: string, placement: Placement): PoolPlacement {
    const { id, nodes, arriving, leaving } = placement
    const state = placement.state === 'deleted' ? 'deleting' : placement.state === 'restoring' ? 'creating' : placement.state
    const restoring = placement.state === 'restoring' || adoptionOf(placement) !== undefined ? { restoring: true } : {}
    const namespace = this.#directory.namespaceOf(name)
    return { name, namespace, state, clusterId: id, nodes, leaving, moving: arriving.length > 0, ...restoring }
  }
}

const isUnfounded = ({ state, id }: Placement): boolean => state === 'creating' && id === undefined
