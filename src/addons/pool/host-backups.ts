import { IN_POOL, SCHEDULED_BACKUPS } from '../../api/backup-options.js'
import { BACKUP_DELETED, BACKUP_REQUEST, BACKUP_RESULTS, backupTasksOf } from './backup-rows.js'
import { follow } from './follow.js'
import { loop } from './loop.js'
import type { BackupPresence, BackupResult } from './backup-rows.js'
import type { Directory, Placement, Versioned } from './directory.js'
import type { PoolPorts } from './ports.js'
import type { BackupOptions, Cluster, TxnOperation } from '../../api/api.js'
import type { BackupOutcome, InPool, ResolvedBackupOptions, ScheduledBackups } from '../../api/backup-options.js'
import type { Repeater } from '../../base/async/repeater.js'

/** Time between two looks at the progress of a request, in ms. */
const REQUEST_MS = 250
/** Shortest and longest time between two looks at the backups of all copies, in ms. */
const LOOK = { minMs: 1_000, maxMs: 10_000 }
/** Maximum number of copies that work on a request at a time. Each wakes its group. */
const AT_ONCE = 32
/** Maximum number of names in a presence. */
const MAX_NAMES = 100

export interface HostBackupsInit {
  readonly ports: PoolPorts
  readonly directory: Directory
  readonly options: ResolvedBackupOptions
  /** Returns the copies that the directory wishes on this node. */
  readonly copies: () => ReadonlyArray<{ readonly name: string, readonly cluster: Cluster | undefined }>
}

/** Returns the option `backups` of `join` for a copy. `placement` returns the newest one that the copy knows. */
export function backupsOfCopy (
  options: ResolvedBackupOptions | undefined, placement: () => Placement | undefined
): BackupOptions | undefined {
  if (options === undefined) return undefined
  const pool: InPool = { isNamed: clusterId => placement()?.id === clusterId }
  const { count, age } = options.keep ?? {}
  // An age has its unit, or a short one would be refused.
  const keep = options.keep && { count, age: age === undefined ? undefined : `${Math.ceil(age)}ms` }
  return { to: options.to, every: options.everyMs, keep, ...{ [IN_POOL]: pool } }
}

const scheduleOf = (cluster: Cluster | undefined): ScheduledBackups | undefined => {
  return (cluster as { [SCHEDULED_BACKUPS]?: ScheduledBackups } | undefined)?.[SCHEDULED_BACKUPS]
}

/** A node's part in the backups of its pool: reports trouble, and carries out its tasks. Each group schedules its backups by itself. */
export class HostBackups {
  readonly #watch: Repeater
  readonly #answers: Repeater
  readonly #marks: Repeater
  /** Names of deleted groups, by cluster id. */
  readonly #deleted = new Map<string, string>()
  /** `answered`: the result that the directory has for each name. */
  #request: { readonly number: number, readonly answered: Map<string, BackupOutcome> } | undefined
  #lastProbe: { readonly at: number, readonly presence: BackupPresence } | undefined

  constructor (private readonly init: HostBackupsInit) {
    const { ports, directory: { pool } } = init
    this.#watch = loop(ports, `the watch of the backups of ${pool}`, async signal => await this.#follow(signal))
    this.#answers = loop(ports, `the request for backups of ${pool}`, async signal => await this.#answer(signal))
    this.#marks = loop(ports, `the deletions among the backups of ${pool}`, async signal => await this.#mark(signal))
  }

  kick (): void { this.#watch.kick() }

  async stop (): Promise<void> { await Promise.all([this.#watch, this.#answers, this.#marks].map(async each => { await each.stop() })) }

  presence (): BackupPresence {
    const { ports: { clock }, options: { everyMs }, copies } = this.init
    const pauseMs = Math.max(LOOK.minMs, Math.min(LOOK.maxMs, everyMs / 2))
    if (this.#lastProbe !== undefined && clock.now() - this.#lastProbe.at < pauseMs) return this.#lastProbe.presence
    const troubled = copies().flatMap(({ name, cluster }) => {
      const stats = scheduleOf(cluster)?.stats()
      const isBehind = stats?.state === 'overdue' || stats?.state === 'failing'
      return isBehind ? [{ name, failure: stats.rivalry ?? stats.lastFailure?.message }] : []
    })
    const names = troubled.slice(0, MAX_NAMES).map(({ name }) => name)
    const presence = { names, count: troubled.length, failure: troubled.find(({ failure }) => failure !== undefined)?.failure }
    this.#lastProbe = { at: clock.now(), presence }
    return presence
  }

  async #follow (signal: AbortSignal): Promise<never> {
    const { ports: { self }, directory } = this.init
    const changed = (task: string, row: Versioned<unknown> | undefined): void => {
      if (task === BACKUP_REQUEST && row?.revision !== this.#request?.number) {
        this.#request = row === undefined ? undefined : { number: row.revision, answered: new Map() }
        this.#answers.kick()
      } else if (task.startsWith(BACKUP_DELETED) && row !== undefined) {
        this.#deleted.set(task.slice(BACKUP_DELETED.length), row.value as string)
        this.#marks.kick()
      }
    }
    const loaded = (rows: Map<string, Versioned<unknown>>): void => {
      if (!rows.has(BACKUP_REQUEST)) changed(BACKUP_REQUEST, undefined)
      for (const [task, row] of rows) changed(task, row)
    }
    return await follow(directory.kv, backupTasksOf(self), { loaded, changed }, signal)
  }

  async #mark (signal: AbortSignal): Promise<number> {
    const { ports, directory, options } = this.init
    for (const [clusterId, name] of this.#deleted) {
      await ports.markDeleted?.(options, directory.namespaceOf(name), clusterId)
      await directory.kv.delete(backupTasksOf(ports.self) + BACKUP_DELETED + clusterId, { signal })
      this.#deleted.delete(clusterId)
    }
    return Infinity
  }

  async #answer (signal: AbortSignal): Promise<number> {
    const { ports: { self }, directory, copies } = this.init
    if (this.#request === undefined) return Infinity
    const { number: request, answered } = this.#request
    const news = new Map<string, BackupOutcome>()
    let open = 0
    // All nodes go in the same order, because a group's backup needs only one of them.
    for (const { name, cluster } of copies().toSorted((a, b) => a.name < b.name ? -1 : 1)) {
      if (open === AT_ONCE || news.size === MAX_NAMES) break
      const before = answered.get(name)
      if (before?.isDone === true) continue
      const outcome = scheduleOf(cluster)?.request(request) ?? { isDone: false, failure: 'its copy on this node is not open' }
      if (outcome.isDone || (outcome.failure !== undefined && outcome.failure !== before?.failure)) news.set(name, outcome)
      else if (outcome.failure === undefined) open++
    }
    if (news.size === 0) return REQUEST_MS
    const then = [...news].map(([name, { failure }]): TxnOperation => {
      return { type: 'set', key: `${BACKUP_RESULTS}${name}/${self}`, value: JSON.stringify({ request, failure } satisfies BackupResult) }
    })
    await directory.kv.txn({ compare: [{ key: backupTasksOf(self) + BACKUP_REQUEST, modRevision: request }], then }, { signal })
    for (const [name, outcome] of news) answered.set(name, outcome)
    return news.size === MAX_NAMES ? 0 : REQUEST_MS
  }
}
