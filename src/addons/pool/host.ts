import { ConflictError, DiskFullError, UnavailableError } from '../../errors.js'
import { pause, LinkedSignal } from '../../base/async/signals.js'
import { TaskLimit } from '../../scheduling/task-limit.js'
import { logFailure } from '../../base/log.js'
import { revokeSoon } from '../../recipes/lock/ticket.js'
import { isTransient } from '../../base/failures.js'
import { FOUNDING, unexpectedPiece } from './copy-adoption.js'
import { Copy, HOSTED } from './copy.js'
import { assignmentsOf, OWN_RELEASE, PRESENCE, SETTINGS, unchanged } from './directory.js'
import { follow } from './follow.js'
import { Guard } from './guard.js'
import { HostBackups } from './host-backups.js'
import { loop } from './loop.js'
import { NodeReport } from './node-report.js'
import { DEFAULT_REPLICAS } from './options.js'
import { supervise } from './supervisor.js'
import type { CopyInit } from './copy.js'
import type { Directory, NodeRecord, Placement, DirectoryRole, Settings, Versioned } from './directory.js'
import type { ResolvedPoolOptions } from './options.js'
import type { PoolMemory, PoolPorts } from './ports.js'
import type { DirectoryMember } from './directory-member.js'
import type { Client, TxnOperation } from '../../api/api.js'
import type { Repeater } from '../../base/async/repeater.js'

const REPLICAS = 'replicas'
/** Time between two looks at this node's copies and its disk, in ms. */
const REPORT_MS = 500
/** Maximum number of namespaces that are closed at a time. Each may hand over its leadership. */
const CLOSING = 128

export interface HostInit {
  readonly ports: PoolPorts
  readonly memory: PoolMemory
  readonly client: Client
  readonly directory: Directory
  readonly member: DirectoryMember
  readonly options: ResolvedPoolOptions
}

/** The part of a pool that hosts namespaces on this node: says that the node is up, follows its assignments, and stands for planner. */
export class Host {
  readonly #copies = new Map<string, Copy>()
  readonly #copyInit: CopyInit
  readonly #guard: Guard
  readonly #presence: Repeater
  readonly #backups: HostBackups | undefined
  /** These begin once the directory has named the number of replicas. */
  readonly #later: readonly Repeater[]
  readonly #report: NodeReport
  /** Ends this node's candidacy, or its work as the planner. */
  #candidacy: AbortController | undefined
  /** The failure that the directory has in place of this node's presence. */
  #recordedFailure: string | undefined
  #replicas = DEFAULT_REPLICAS
  #hasSettings = false
  #stopListening: (() => void) | undefined

  constructor (private readonly init: HostInit) {
    const { ports, memory, client, directory, options } = init
    const onEnd = (copy: Copy): void => { if (this.#copies.get(copy.name) === copy) this.#copies.delete(copy.name) }
    const onBan = (): void => { for (const copy of this.#copies.values()) copy.recheck() }
    const rights = this.#guard = new Guard({ ports, memory, client, wantsAllowList: options.directory.admission === 'allow-list', onBan })
    init.member.onJoin(cluster => { rights.joined(cluster) })
    this.#copyInit = { ports, memory, directory, options, rights, replicas: () => this.#replicas, onEnd }
    this.#report = new NodeReport(ports, options.repairMs)
    this.#presence = loop(ports, `the presence in ${directory.pool}`, async signal => await this.#stayPresent(signal))
    const copies = (): Copy[] => [...this.#copies.values()].filter(copy => copy.isWished)
    this.#backups = options.backups === undefined ? undefined : new HostBackups({ ports, directory, copies, options: options.backups })
    this.#later = [
      loop(ports, `the watch of ${directory.pool}`, async signal => await this.#followAssignments(signal)),
      loop(ports, `the election in ${directory.pool}`, async signal => await this.#standForPlanner(signal))
    ]
  }

  /** Joins the groups that this node remembers. It does not wait for them, or for the directory. */
  async start (): Promise<void> {
    const { memory } = this.init
    this.#replicas = Number(await memory.get(REPLICAS) ?? DEFAULT_REPLICAS)
    await this.#guard.start()
    for (const [key, remembered] of await memory.list(FOUNDING)) this.#copyOf(key.split('/')[0]).adoption.restore(remembered)
    for (const [name, remembered] of await memory.list(HOSTED)) this.#copyOf(name).restore(remembered)
    this.#stopListening = this.init.ports.adoption.listen(async piece => {
      const copy = this.#copies.get(piece.name)
      if (copy === undefined) throw unexpectedPiece()
      await copy.adoption.receive(piece)
    })
    this.#presence.kick()
  }

  async stop (): Promise<void> {
    this.#stopListening?.()
    await Promise.all([this.#guard, this.#presence, ...this.#later].map(async each => { await each.stop() }))
    await this.#backups?.stop()
    await Promise.all([...this.#copies.values()].map(async copy => { await copy.stop() }))
  }

  async close (): Promise<void> {
    const limit = new TaskLimit(CLOSING)
    await Promise.all([...this.#copies.values()].map(async copy => { await limit.run(async () => { await copy.close() }) }))
  }

  /** Keeps a row with a lease in the directory, until the lease is lost or the store fails. */
  async #stayPresent (stopping: AbortSignal): Promise<number> {
    const { ports: { self, clock }, client, directory } = this.init
    const failed = this.#report.failure()
    if (failed !== undefined) return await this.#recordFailure(failed, stopping)
    this.#recordedFailure = undefined
    if (!this.#hasSettings) await this.#readSettings(stopping)
    const lease = await client.lease({ signal: stopping })
    using ended = new LinkedSignal([stopping, lease.signal])
    const { signal } = ended
    const look = (): string => JSON.stringify({
      ...this.#report.presence([...this.#copies.values()].map(copy => {
        const { failure, isStuck } = copy.look()
        return { name: copy.name, isWished: copy.isWished, failure, isStuck }
      })),
      backups: this.#backups?.presence()
    })
    const present = (value: string): TxnOperation => ({ type: 'set', key: PRESENCE + self, value, lease: lease.id })
    try {
      let reported: string | undefined = look()
      await directory.changeNode(self, before => this.#record(before), { signal, also: [present(reported)] })
      for (;;) {
        await pause(clock, REPORT_MS, signal)
        if (!this.#report.mayPlan()) this.#resign()
        if (this.#report.failure() !== undefined) return 0
        const value = look()
        if (value !== reported) reported = await this.#update(present(value), signal) ? value : undefined
      }
    } catch (error) {
      if (!lease.signal.aborted) throw error
      return 0
    } finally {
      await revokeSoon(this.init.ports, lease)
    }
  }

  /** Resolves with false if the presence may have another value. It stays then, because a node without one counts as down. */
  async #update (presence: TxnOperation, signal: AbortSignal): Promise<boolean> {
    const { ports: { self, log }, client, directory } = this.init
    const key = PRESENCE + self
    try {
      // An earlier update whose response was lost must not overwrite this one.
      const compare = [unchanged(key, await directory.read(key, { signal }))]
      return (await client.txn({ compare, then: [presence] }, { signal })).succeeded
    } catch (error) {
      if (signal.aborted || !(isTransient(error) || error instanceof DiskFullError)) throw error
      log('the presence in %s is updated later: %s', directory.pool, error.message)
      return false
    }
  }

  #record (before: NodeRecord | undefined): NodeRecord {
    const { ports: { nodeName: name, addresses }, options: { zone } } = this.init
    const backups = this.#backups !== undefined || undefined
    return { name, zone, backups, addresses: addresses(), draining: before?.draining, ...OWN_RELEASE }
  }

  /** Without a presence, the node counts as down and then as lost. */
  async #recordFailure (failed: Pick<NodeRecord, 'failure' | 'lost'>, signal: AbortSignal): Promise<number> {
    const { ports: { self }, directory } = this.init
    this.#resign()
    if (failed.failure !== this.#recordedFailure) {
      const also = [{ type: 'delete' as const, key: PRESENCE + self }]
      await directory.changeNode(self, before => ({ ...this.#record(before), lost: before?.lost, ...failed }), { signal, also })
      this.#recordedFailure = failed.failure
    }
    // A stall may end.
    return REPORT_MS
  }

  async #standForPlanner (stopping: AbortSignal): Promise<number> {
    const { ports, client, directory, options: { repairMs } } = this.init
    if (!this.#report.mayPlan()) return REPORT_MS
    this.#candidacy = new AbortController()
    using candidacy = new LinkedSignal([stopping, this.#candidacy.signal])
    await supervise({ ports, client, directory, repairMs }, candidacy.signal)
    return 0
  }

  #resign (): void { this.#candidacy?.abort(new UnavailableError('the disk of this node does not work')) }

  async #readSettings (signal: AbortSignal): Promise<void> {
    const { client, directory, memory, options, ports: { log } } = this.init
    const value = JSON.stringify({ replicas: options.replicas ?? DEFAULT_REPLICAS })
    await client.txn({ compare: [{ key: SETTINGS, exists: false }], then: [{ type: 'set', key: SETTINGS, value }] }, { signal })
    const { replicas } = (await directory.read<Settings>(SETTINGS, { signal }) as Versioned<Settings>).value
    if (options.replicas !== undefined && options.replicas !== replicas) {
      const error = new ConflictError(`The pool has ${replicas} replicas, which cannot change: ` +
        `set the option replicas (--replicas) to ${replicas}`)
      logFailure(log, { kind: 'group', source: directory.pool, message: `the option replicas: ${options.replicas} is ignored`, error })
    }
    await memory.set(REPLICAS, String(replicas))
    this.#replicas = replicas
    this.#hasSettings = true
    for (const each of this.#later) each.kick()
    this.#backups?.kick()
  }

  async #followAssignments (signal: AbortSignal): Promise<never> {
    const { ports: { self }, client, member } = this.init
    const changed = (name: string, row: Versioned<unknown> | undefined): void => {
      if (name === '') member.wish(row?.value as DirectoryRole | undefined ?? 'member')
      else if (row === undefined) this.#copies.get(name)?.assign(undefined)
      else this.#copyOf(name).assign(row as Versioned<Placement>)
    }
    const loaded = (rows: Map<string, Versioned<unknown>>): void => {
      for (const name of this.#copies.keys()) if (!rows.has(name)) changed(name, undefined)
      for (const [name, row] of rows) changed(name, row)
    }
    return await follow(client, assignmentsOf(self), { loaded, changed }, signal)
  }

  #copyOf (name: string): Copy {
    const copy = this.#copies.get(name) ?? new Copy(this.#copyInit, name)
    this.#copies.set(name, copy)
    return copy
  }
}
