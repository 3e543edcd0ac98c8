import { BackupError, InvalidArgumentError } from '../../errors.js'
import { checkOptions, describe } from '../../base/arguments.js'
import { pause } from '../../base/async/signals.js'
import { BACKUP_REQUEST, BACKUP_RESULTS, backupTasksOf } from './backup-rows.js'
import { PLACEMENTS, PRESENCE } from './directory.js'
import { despiteOutage } from './wait.js'
import { listFirst } from '../../base/list-first.js'
import type { BackupResult } from './backup-rows.js'
import type { Directory, Placement, Presence } from './directory.js'
import type { Lease, PoolBackupOptions, PoolBackupProgress, TxnOperation } from '../../api/api.js'
import type { Clock } from '../../base/async/clock.js'

/** Time between two looks at the results, in ms. */
const POLL_MS = 500

/** One call of `pool.backup`: asks the nodes for backups through the directory, and collects their results. */
export class BackupRequest {
  /** The names without a backup yet. */
  #open: Set<string> | undefined
  #total = 0
  /** Number of this call's first request. A later one satisfies it too, also that of another caller. */
  #number: number | undefined
  #lease: Lease | undefined
  /** Keys of the requests. */
  #keys: readonly string[] = []

  constructor (private readonly directory: Directory, private readonly clock: Clock) {}

  /** @throws BackupError if no node makes backups, or if some namespaces got none */
  async run (options: PoolBackupOptions = {}): Promise<PoolBackupProgress> {
    checkOptions(options, ['onProgress', 'signal'], 'the options of backup')
    const { signal, onProgress } = options
    if (onProgress !== undefined && typeof onProgress !== 'function') {
      throw new InvalidArgumentError(`onProgress must be a function, got ${describe(onProgress)}`)
    }
    try {
      let shown = ''
      for (;; await pause(this.clock, POLL_MS, signal)) {
        const failures = await despiteOutage(this.clock, POLL_MS, signal, async () => await this.#readFailures(signal))
        const total = this.#total
        const progress = { total, done: total - (this.#open?.size ?? 0), failed: failures.length }
        if (JSON.stringify(progress) !== shown) onProgress?.(progress)
        shown = JSON.stringify(progress)
        if (progress.done === total) return progress
        if (progress.done + progress.failed === total) throw this.#incomplete(failures)
      }
    } finally {
      await this.#cleanUp()
    }
  }

  /** Returns the open names on which all nodes have given up. */
  async #readFailures (signal: AbortSignal | undefined): Promise<Array<[name: string, failure: string]>> {
    const { directory } = this
    const [presence, placements, results] = await Promise.all([
      directory.readAll<Presence>(PRESENCE, { signal }),
      directory.readAll<Placement>(PLACEMENTS, { signal }),
      directory.readAll<BackupResult>(BACKUP_RESULTS, { signal })
    ])
    const makers = [...presence].flatMap(([peer, { value }]) => value.backups === undefined ? [] : peer)
    if (this.#number === undefined && makers.length === 0) {
      throw new BackupError(`No node of ${directory.pool} that is up makes backups: give the nodes the option backups (--backup-to)`)
    }
    const number = await this.#ask(makers, signal)
    if (this.#open === undefined) {
      this.#open = new Set([...placements].flatMap(([name, { value }]) => ['ready', 'restoring'].includes(value.state) ? name : []))
      this.#total = this.#open.size
    }
    const failures: Array<[string, string]> = []
    for (const name of this.#open) {
      const { state = 'deleted', nodes = [] } = placements.get(name)?.value ?? {}
      const answers = nodes.filter(peer => makers.includes(peer)).map(peer => results.get(`${name}/${peer}`)?.value)
      const fresh = answers.flatMap(answer => answer !== undefined && answer.request >= number ? answer : [])
      const isGone = state === 'deleted' || state === 'deleting'
      if (isGone) this.#total--
      if (isGone || fresh.some(({ failure }) => failure === undefined)) this.#open.delete(name)
      else if (state === 'restoring') failures.push([name, 'it is being restored'])
      else if (fresh.length === answers.length) failures.push([name, fresh.at(0)?.failure ?? 'none of its nodes that are up makes backups'])
    }
    return failures
  }

  /** Makes sure that each node has a request. A node may have started meanwhile, and the request of another caller may have ended. */
  async #ask (makers: readonly string[], signal: AbortSignal | undefined): Promise<number> {
    const { directory } = this
    const keys = this.#keys = makers.map(peer => backupTasksOf(peer) + BACKUP_REQUEST)
    const rows = await Promise.all(keys.map(async key => await directory.read(key, { signal })))
    if (this.#number !== undefined && !rows.includes(undefined)) return this.#number
    if (this.#lease === undefined || this.#lease.signal.aborted) this.#lease = await directory.kv.lease({ signal })
    const lease = this.#lease.id
    const then = keys.map((key): TxnOperation => ({ type: 'set', key, value: '{}', lease }))
    const { revision } = await directory.kv.txn({ then }, { signal })
    return this.#number ??= revision
  }

  /**
   * The results go first, and the requests after them. Another caller then misses its request and asks again. A failure does no harm: the
   * lease ends by itself, and the next call removes the results.
   */
  async #cleanUp (): Promise<void> {
    if (this.#lease === undefined) return
    const { kv } = this.directory
    const requests = this.#keys.map((key): TxnOperation => ({ type: 'delete', key }))
    await Promise.allSettled([kv.deleteRange({ prefix: BACKUP_RESULTS })])
    await Promise.allSettled([kv.txn({ then: requests }), this.#lease.revoke()])
  }

  #incomplete (failures: ReadonlyArray<[string, string]>): Error {
    const causes = listFirst(failures.map(([name, failure]) => `${name}: ${failure}`), 3, '; ')
    return new BackupError(`${failures.length} of ${this.#total} namespaces of ${this.directory.pool} got no backup. ${causes}`)
  }
}
