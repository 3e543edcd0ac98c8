import { setMaxListeners } from 'node:events'
import { asError, ConflictError, InvalidArgumentError, NotFoundError, RaftMeshError, UnknownNamespaceError } from '../../../errors.js'
import { chooseGroup, openBackupStore } from '../../../backup/store/index.js'
import { checkBoolean, checkDuration, checkOptions, checkSignal, describe } from '../../../base/arguments.js'
import { LinkedSignal } from '../../../base/async/signals.js'
import { TaskLimit } from '../../../scheduling/task-limit.js'
import { checkSettings } from '../options.js'
import { Adopter } from './adopter.js'
import { findSource, openSource, storedSource, withoutNewcomer, withSignsOf } from './backup-source.js'
import type { AdopterInit, Begun } from './adopter.js'
import type { BackupSource, OpenedSource } from './backup-source.js'
import type { Placement } from '../directory.js'
import type {
  PoolAdopted, PoolAdoptOptions, PoolBackupOrigin, PoolRecoverOptions, PoolRestoreAllOptions, PoolRestoreOptions, PoolRestoreResult
} from '../../../api/api.js'
import type { BackupStore, NamespaceBackups } from '../../../backup/store/index.js'
import type { AbortOptions } from '../../../base/async/signals.js'
import type { KeyRing } from '../../../crypto/index.js'

const ADOPT_OPTIONS = ['missingStayOff', 'maxLeaseWait', 'countTime', 'onProgress', 'signal']
/** Maximum number of names that are restored at a time. */
const AT_A_TIME = 24
/** A restored group makes its first backup within this time after the operator's call, in ms. */
const FIRST_BACKUP_MS = 30 * 60_000
const DAY_MS = 24 * 60 * 60_000

export interface RestorerInit extends AdopterInit {
  /** Returns the keys of a name, if the caller has them. The node that gets a backup opens it with its own. */
  readonly keysOf: (name: string) => KeyRing | undefined
  readonly onAdopted?: (name: string) => void
}

/** The caller's choices for a name that has a group already. */
interface Wish {
  readonly origin: PoolBackupOrigin
  /** Whether the target has no other backup of that group. */
  readonly isOnly?: boolean
  readonly replace: boolean
  readonly call: 'one' | 'named' | 'all'
}

/** Restores and recovers the namespaces of a running pool. See the same methods of `Pool`. */
export class PoolRestorer {
  constructor (private readonly init: RestorerInit) {}

  async restore (name: string, options: PoolRestoreOptions): Promise<PoolAdopted> {
    checkOptions(options, ['from', 'backup', 'clusterId', 'replace', ...ADOPT_OPTIONS], 'the options of restore')
    const namespace = this.init.directory.namespaceOf(name)
    const replace = checkBoolean(options?.replace, false, 'replace')
    const adopter = await this.#adopter(options ?? {})
    const source = await findSource(namespace, options ?? {}, (await adopter.placement(name))?.value)
    await using opened = await openSource(source, this.init.keysOf(name))
    const wish = { origin: originOf(opened.header), replace, call: 'one' } as const
    const begun = await this.#begin(adopter, name, wish, options)
    const adopted = begun === undefined
      ? await this.#awaitEarlier(adopter, name, options)
      : await this.#complete(adopter, begun, source, opened, options)
    return await this.#awaitBackup(adopter, adopted, source, options)
  }

  async restoreAll (options: PoolRestoreAllOptions): Promise<PoolRestoreResult[]> {
    checkOptions(options, ['from', 'names', 'replace', ...ADOPT_OPTIONS], 'the options of restoreAll')
    using stopping = new LinkedSignal([options?.signal])
    // Each name adds listeners.
    setMaxListeners(0, stopping.signal)
    return await this.#restoreAll({ ...options, signal: stopping.signal })
  }

  async #restoreAll (options: PoolRestoreAllOptions): Promise<PoolRestoreResult[]> {
    const { directory } = this.init
    const store = openBackupStore(options.from)
    const { names, signal, onProgress } = options
    if (names !== undefined && !Array.isArray(names)) throw new InvalidArgumentError(`names must be a list, got ${describe(names)}`)
    names?.forEach((name: string) => directory.namespaceOf(name))
    checkBoolean(options.replace, false, 'replace')
    const adopter = await this.#adopter(options)
    const stored = new Map((await store.namespaces({ pool: directory.pool, signal }))
      .map(found => [found.namespace.slice(directory.pool.length + 1), found] as const).filter(([name]) => !name.includes('/')))
    if (stored.size === 0) {
      throw new NotFoundError(`${store.location} has no backups of ${directory.pool}: check the path, and the name of the pool`)
    }
    const limit = new TaskLimit(AT_A_TIME)
    const failed = (name: string, error: unknown): PoolRestoreResult => {
      signal?.throwIfAborted()
      return { name, outcome: 'failed', error: asError(error) }
    }
    // All names are recorded before any backup is read, so that `open` creates none of them.
    const rests = await Promise.all([...new Set(names ?? stored.keys())].map(async name => await limit.run(async () => {
      const rest = await this.#record(adopter, store, name, stored.get(name), options).catch((error: unknown) => failed(name, error))
      return { name, rest }
    }, signal)))
    let done = 0
    return await Promise.all(rests.map(async ({ name, rest }) => {
      const result = typeof rest === 'function' ? await limit.run(rest, signal).catch((error: unknown) => failed(name, error)) : rest
      onProgress?.({ name, step: 'done', result, done: ++done, count: rests.length })
      return result
    }))
  }

  async recover (name: string, options: PoolRecoverOptions = {}): Promise<PoolAdopted> {
    checkOptions(options, ['force', ...ADOPT_OPTIONS], 'the options of recover')
    const namespace = this.init.directory.namespaceOf(name)
    const force = checkBoolean(options.force, false, 'force')
    const adopter = await this.#adopter(options)
    const begun = await adopter.begin(name, 'recovery', before => {
      if (before?.id === undefined) {
        throw new UnknownNamespaceError(`${namespace} has no group that could be recovered: check the name, or restore a backup`)
      }
      if (force || before.strays !== undefined || before.adoption !== undefined || !adopter.hasMajority(before)) return true
      // A new group may have lost a voter that the directory does not count yet. It has taken no write, so it can be replaced.
      if (before.state === 'restoring') return options.missingStayOff === true
      throw new ConflictError(`${namespace} is not lost: a majority of its copies is up. A node counts as up for some seconds after ` +
        'its end. If the namespace stays without a leader, recover it with force (--force, or "force": true)')
    })
    if (begun === undefined) return await this.#awaitEarlier(adopter, name, options)
    return await this.#finish(adopter, begun, 0, options)
  }

  async cancelRestore (name: string, options: AbortOptions = {}): Promise<boolean> {
    checkSignal(options, 'cancelRestore')
    this.init.directory.namespaceOf(name)
    // The versions are not checked, because an old node that has joined since may be what holds the adoption up.
    const adopter = await Adopter.create(this.init, { missingStayOff: false, maxLeaseWaitMs: undefined, signal: options.signal })
    return await adopter.cancel(name)
  }

  async #adopter ({ missingStayOff, maxLeaseWait, countTime, onProgress, signal }: PoolAdoptOptions): Promise<Adopter> {
    if (onProgress !== undefined && typeof onProgress !== 'function') throw new InvalidArgumentError('onProgress must be a function')
    const adopter = await Adopter.create(this.init, {
      missingStayOff: checkBoolean(missingStayOff, false, 'missingStayOff'),
      maxLeaseWaitMs: maxLeaseWait === undefined ? undefined : checkDuration(maxLeaseWait, 0, 'maxLeaseWait', { min: 0, max: DAY_MS }),
      countTime: checkBoolean(countTime, true, 'countTime'),
      needsNodes: true,
      signal
    })
    adopter.checkVersions()
    return adopter
  }

  /** Records the restore of one name of a pool. Returns its result, or the work that is left. */
  async #record (
    adopter: Adopter, store: BackupStore, name: string, listed: NamespaceBackups | undefined, options: PoolRestoreAllOptions
  ): Promise<PoolRestoreResult | (() => Promise<PoolRestoreResult>)> {
    const isNamed = options.names !== undefined
    if (listed === undefined) throw new NotFoundError(`${store.location} has no backup of ${this.init.directory.namespaceOf(name)}`)
    const present = (await adopter.placement(name))?.value
    const stored = withSignsOf(present, listed)
    if (stored.deleted && !isNamed) return { name, outcome: 'deleted' }
    const skip = async (): Promise<PoolRestoreResult> => ({ ...await this.#awaitEarlier(adopter, name, options), outcome: 'skipped' })
    const backups = withoutNewcomer(stored, present)
    let source: BackupSource
    try {
      source = storedSource(store, chooseGroup(backups)[0], backups, options.signal)
    } catch (error) {
      if (!isNamed && options.replace !== true && present?.adopted?.origin !== undefined) return skip
      await adopter.reserve(name, [...new Set(backups.map(({ clusterId }) => clusterId))])
      throw error
    }
    const origin = originOf(source.listed as PoolBackupOrigin)
    const isOnly = backups.filter(({ clusterId }) => clusterId === origin.clusterId).length === 1
    const wish = { origin, isOnly, replace: options.replace === true, call: isNamed ? 'named' : 'all' } as const
    const begun = await this.#begin(adopter, name, wish, options)
    if (begun === undefined) return skip
    return async () => {
      await using opened = await this.#orAbandon(adopter, begun, options, async () => await openSource(source, this.init.keysOf(name)))
      const adopted = await this.#complete(adopter, begun, source, opened, options)
      // Without these options, another restore would choose the same backup.
      const isSetBack = isNamed || options.replace === true
      return { ...isSetBack ? await this.#awaitBackup(adopter, adopted, source, options) : adopted, outcome: 'restored' }
    }
  }

  /** Resolves with undefined if the name is restored already. */
  async #begin (adopter: Adopter, name: string, wish: Wish, { missingStayOff }: PoolAdoptOptions): Promise<Begun | undefined> {
    const namespace = this.init.directory.namespaceOf(name)
    return await adopter.begin(name, 'restore', before => {
      if (before?.id === undefined || before.state === 'deleting') return true
      const isRestored = before.adopted?.origin !== undefined
      // The restored group has lost nodes before its first use, so replacing it loses no write.
      if (isRestored && before.state === 'restoring' && (missingStayOff === true || !adopter.hasMajority(before))) return true
      if (isDone(before, wish)) return false
      if (wish.replace) return true
      throw new ConflictError(`${namespace} exists already, and was not changed. ` +
        'To set its data aside and go back to the backup, restore it with replace (--replace)')
    }, wish.origin.namespace === namespace ? [wish.origin.clusterId] : [])
  }

  async #complete (
    adopter: Adopter, begun: Begun, source: BackupSource, { header, pieces }: OpenedSource, options: PoolAdoptOptions
  ): Promise<PoolAdopted> {
    const { name } = begun
    const origin = originOf(header)
    let bytes = 0
    const counted = async function * (): OpenedSource['pieces'] {
      for await (const piece of pieces) {
        yield piece
        bytes += piece.data.length
        options.onProgress?.({ name, step: 'sending', bytes, total: source.bytes })
      }
    }
    await this.#orAbandon(adopter, begun, options, async () => {
      const settings = header.poolSettings === undefined ? undefined : checkSettings(header.poolSettings)
      await adopter.send(begun, counted(), { origin, settings }).catch((error: unknown) => { throw source.explain?.(error) ?? error })
    })
    return { ...await this.#finish(adopter, begun, bytes, options), backup: origin }
  }

  async #orAbandon<T> (adopter: Adopter, begun: Begun, { signal }: AbortOptions, work: () => Promise<T>): Promise<T> {
    try {
      return await work()
    } catch (error) {
      signal?.throwIfAborted()
      // If the directory does not take this either, the status reports the adoption. The first error says more.
      await adopter.abandon(begun).catch((next: unknown) => { if (!(next instanceof RaftMeshError)) throw next })
      throw error
    }
  }

  /** Waits for the group that an earlier call has adopted. */
  async #awaitEarlier (adopter: Adopter, name: string, options: PoolAdoptOptions): Promise<PoolAdopted> {
    const { id = '', adopted } = (await adopter.placement(name))?.value ?? {}
    return { ...await this.#finish(adopter, { name, id }, 0, options), backup: adopted?.origin }
  }

  /** Until the new group has a backup, a restore of the pool would bring back the state from before this restore. */
  async #awaitBackup (
    adopter: Adopter, adopted: PoolAdopted, { bytes = 0 }: BackupSource, { onProgress }: PoolAdoptOptions
  ): Promise<PoolAdopted> {
    const { name, clusterId: id } = adopted
    const backedUp = await adopter.firstBackup({ name, id }, bytes, () => { onProgress?.({ name, step: 'backup' }) })
    return backedUp === undefined ? adopted : { ...adopted, backedUp }
  }

  async #finish (
    adopter: Adopter, { name, id }: Pick<Begun, 'name' | 'id'>, bytes: number, { onProgress }: PoolAdoptOptions
  ): Promise<PoolAdopted> {
    const countedMs = await adopter.finish({ name, id }, bytes, (step, waitMs) => { onProgress?.({ name, step, waitMs }) })
    this.init.onAdopted?.(name)
    return { name, clusterId: id, countedMs }
  }
}

/** Returns whether a restore has nothing to do for a name that has a group. */
function isDone ({ id, state, adopted, adoption }: Placement, { origin, isOnly, replace, call }: Wish): boolean {
  const isSame = adopted?.origin?.clusterId === origin.clusterId && adopted.origin.createdAt === origin.createdAt
  // The first backup of a restored group only repeats the restore.
  const isFirst = adopted?.origin !== undefined && id === origin.clusterId && isOnly === true &&
    Date.parse(origin.createdAt) < adopted.at + FIRST_BACKUP_MS
  if (replace) return call === 'all' && adoption === undefined && (isSame || isFirst)
  // `restore` cannot say that it has skipped a name, and the namespace may have changed since.
  if (call === 'one') return isSame && state === 'restoring'
  return call === 'named' ? isSame : adopted?.origin !== undefined || id === origin.clusterId
}

const originOf = ({ namespace, clusterId, createdAt, revision }: PoolBackupOrigin): PoolBackupOrigin => {
  return { namespace, clusterId, createdAt, revision }
}
