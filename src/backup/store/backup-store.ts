import { describe } from '../../base/arguments.js'
import { copyOf } from '../../base/bytes.js'
import { BackupError, ConflictError, EncryptionKeyError, InvalidArgumentError } from '../../errors.js'
import { openBackup } from '../backup-file.js'
import { backupOf, catalogOf, newestFirst } from './catalog.js'
import { folderOf, groupPrefixOf, markerPathOf, newPathOf, parsePath, prefixOf } from './layout.js'
import { isKept, resolveKeep } from './retention.js'
import { hasCode } from './s3-client.js'
import { matchingName, verifyBackup } from './verify.js'
import type { AbortOptions } from '../../base/async/signals.js'
import type { KeyRing } from '../../crypto/index.js'
import type { BackupHeader } from '../backup-file.js'
import type { ListedBackup, NamespaceBackups, StoredBackup } from './catalog.js'
import type { BackupName } from './layout.js'
import type { BackupKeep } from './retention.js'
import type { Target, TargetOptions } from './target.js'

/** Progress of the work on one backup. */
export interface BackupProgress {
  readonly step: 'write' | 'read'
  /** Bytes of this step so far. */
  readonly bytes: number
  /** Size of the file. It is an estimate while the file is written. */
  readonly total: number
}

export interface BackupProgressOptions extends AbortOptions { readonly onProgress?: ((progress: BackupProgress) => void) | undefined }
export interface KeyOptions extends BackupProgressOptions, TargetOptions { readonly keys?: KeyRing | undefined }

/** One namespace, or the namespaces of a pool without the pool's own. Neither: all. */
export interface BackupSelection extends AbortOptions { readonly namespace?: string | undefined, readonly pool?: string | undefined }

export interface BackupChoice extends AbortOptions {
  /** Cluster id of the group whose backups are wanted, or its beginning. Default: the current group. */
  readonly clusterId?: string | undefined
}

/** A backup that was read back this recently is not read again for a pruning. */
const TRUSTED_MS = 10 * 60 * 1_000

/** The backups in a directory or bucket. Any number of processes may use one store at the same time. */
export class BackupStore {
  readonly #target: Target
  /** The backups that were just added, with the monotonic time, oldest first. */
  readonly #added = new Map<string, number>()

  constructor (target: Target) { this.#target = target }

  /** The directory or URL, without credentials. */
  get location (): string { return this.#target.locate('') }

  /** Returns the full path or URL of a backup. */
  locate ({ path }: Pick<StoredBackup, 'path'>): string { return this.#target.locate(path) }

  /** Writes a backup and reads it back. Only then is it listed. The stream is closed in any case. */
  async add (stream: AsyncIterable<Uint8Array>, { keys, signal, onProgress, onActivity }: KeyOptions = {}): Promise<StoredBackup> {
    const source = stream[Symbol.asyncIterator]()
    try {
      signal?.throwIfAborted()
      const { name, storedBytes, pieces } = await peek(source, keys)
      const path = newPathOf(name)
      let bytes = 0
      const written = counted(pieces, sum => {
        bytes = sum
        onProgress?.({ step: 'write', bytes, total: Math.max(bytes, storedBytes) })
      })
      const check = async (file: AsyncIterable<Uint8Array>): Promise<void> => {
        await verifyBackup(counted(file, sum => onProgress?.({ step: 'read', bytes: sum, total: bytes })), keys)
      }
      await this.#target.write(path, written, { signal, onActivity, check, expectedBytes: storedBytes })
      this.#forgetAdded()
      this.#added.set(path, performance.now())
      return { ...name, bytes, path }
    } finally {
      await source.return?.()
    }
  }

  /** Returns the backups for each namespace, from a single listing. */
  async namespaces ({ namespace, pool, signal }: BackupSelection = {}): Promise<NamespaceBackups[]> {
    if (namespace !== undefined && pool !== undefined) throw new InvalidArgumentError('Name a namespace or a pool, not both')
    const prefix = namespace === undefined ? `${pool === undefined ? 'raft' : folderOf(pool)}/` : prefixOf(namespace)
    const all = catalogOf(await this.#target.list(prefix, { signal }))
    return pool === undefined ? all : all.filter(found => found.namespace.startsWith(`${pool}/`))
  }

  /** Returns backups in the order of their namespaces. Those of one group are together, the newest first. */
  async list (selection: BackupSelection = {}): Promise<ListedBackup[]> {
    return (await this.namespaces(selection)).flatMap(({ backups }) => backups)
  }

  /** Returns the first of {@link chooseGroup}, without reading it. Undefined if there is none. */
  async newest (namespace: string, { clusterId, signal }: BackupChoice = {}): Promise<ListedBackup | undefined> {
    return chooseGroup(await this.list({ namespace, signal }), clusterId).at(0)
  }

  /** Returns whether a namespace has backups, but only of groups that were deleted or replaced. */
  async isDeleted (namespace: string, { signal }: AbortOptions = {}): Promise<boolean> {
    return (await this.namespaces({ namespace, signal })).some(({ deleted }) => deleted)
  }

  /** Returns whether a backup of a namespace is still listed at this full path or URL, with this size. */
  async has (namespace: string, { path, bytes }: Pick<StoredBackup, 'path' | 'bytes'>, options: TargetOptions = {}): Promise<boolean> {
    try {
      return (await this.#target.list(prefixOf(namespace), options)).some(file => file.bytes === bytes && this.locate(file) === path)
    } catch (error) {
      if (hasCode(error, 'NoSuchBucket')) return false
      throw error
    }
  }

  /** Returns the file as it is stored. Reading it throws BackupError if it is missing, or is another backup than its path says. */
  read (backup: StoredBackup, { signal, onProgress }: BackupProgressOptions = {}): AsyncIterable<Uint8Array> {
    const name = nameOf(backup)
    const file = matchingName(this.#target.read(backup.path, { signal }), name)
    return counted(file, bytes => onProgress?.({ step: 'read', bytes, total: backup.bytes }))
  }

  /**
   * Reads and checks a whole backup.
   *
   * @throws BackupError if it is damaged or missing; EncryptionKeyError if its key is missing; BackupStoreError
   */
  async verify (backup: StoredBackup, keys?: KeyRing, options: BackupProgressOptions = {}): Promise<BackupHeader> {
    return await verifyBackup(this.read(backup, options), keys)
  }

  /**
   * Deletes the backups of one group that `keep` does not keep, and returns them. It deletes only backups that are older than a good one.
   * `keys` are needed to find that one, unless this store has just added it. It also removes the leftovers of interrupted writes.
   *
   * @throws BackupError or EncryptionKeyError if no backup of the group is good. Nothing was deleted
   */
  async prune (namespace: string, clusterId: string, keep: BackupKeep, { keys, ...options }: KeyOptions = {}): Promise<StoredBackup[]> {
    const { signal, onActivity } = options
    const retention = resolveKeep(keep)
    const files = await this.#target.list(groupPrefixOf(namespace, clusterId), { signal, onActivity })
    const modified = new Map(files.map(file => [file.path, file.modifiedAt]))
    const backups = files.flatMap(file => backupOf(file) ?? []).sort(newestFirst)
    this.#forgetAdded()
    // A backup is old only if the nodes' clocks and the target's agree on that. A file that was just added shows the target's time.
    const targetNow = files.findLast(file => this.#added.has(file.path))?.modifiedAt ?? Infinity
    const ageOf = ({ createdAt, path }: StoredBackup): number => {
      return Math.min(Date.now() - Date.parse(createdAt), Math.min(targetNow, Date.now()) - (modified.get(path) ?? 0))
    }
    const justAdded = [...this.#added.keys()].findLast(path => modified.has(path))
    // A backup has the state of its group until the next one. So its age counts from then, however long the group has rested.
    let expired = backups.filter((_, position) => !isKept(retention, position, position === 0 ? 0 : ageOf(backups[position - 1])))
    if (expired.length > 0) {
      const good = await this.#firstGood(backups, { keys, signal, onProgress: onActivity })
      // Only the clock orders backups of one index. If it was set back, the one that was just added, maybe with a new key, seems older.
      expired = expired.filter(backup => newestFirst(good, backup) < 0 && (backup.index < good.index || backup.path !== justAdded))
    }
    for (const { path } of expired.toReversed()) {
      await this.#target.remove(path, { signal })
      onActivity?.()
    }
    await this.#target.removeLeftovers(prefixOf(namespace), { signal, onActivity })
    return expired
  }

  /** Records that a group was deleted on purpose. Its backups stay. */
  async markDeleted (namespace: string, clusterId: string, { signal }: AbortOptions = {}): Promise<void> {
    const text = `${JSON.stringify({ raftmesh: 'deleted', namespace, clusterId, deletedAt: new Date().toISOString() })}\n`
    await this.#target.write(markerPathOf(namespace, clusterId), [new TextEncoder().encode(text)], { signal })
  }

  async #firstGood (backups: readonly StoredBackup[], { keys, ...options }: KeyOptions): Promise<StoredBackup> {
    const failures: Error[] = []
    for (const backup of backups) {
      try {
        if (!this.#added.delete(backup.path)) await this.verify(backup, keys, options)
        return backup
      } catch (error) {
        if (!(error instanceof BackupError || error instanceof EncryptionKeyError)) throw error
        failures.push(error)
      }
    }
    throw failures[0]
  }

  #forgetAdded (): void {
    for (const [path, at] of this.#added) {
      if (performance.now() - at < TRUSTED_MS) return
      this.#added.delete(path)
    }
  }
}

/**
 * Returns the backups that a restore may use, the newest first, out of those of one namespace. They are of the group with that cluster id,
 * or else of the current group. If the namespace was deleted, they are of the deleted group.
 *
 * @throws ConflictError if several groups are possible
 */
export function chooseGroup (backups: readonly ListedBackup[], clusterId?: string): ListedBackup[] {
  if (clusterId !== undefined && (typeof clusterId !== 'string' || !/^[0-9a-f]+$/.test(clusterId))) {
    throw new InvalidArgumentError(`A cluster id must be in lowercase hex, got ${describe(clusterId)}`)
  }
  const living = backups.filter(({ standing }) => standing === 'current' || standing === 'rival')
  const usual = living.length > 0 ? living : backups.filter(({ standing }) => standing === 'deleted')
  const chosen = clusterId === undefined ? usual : backups.filter(backup => backup.clusterId.startsWith(clusterId))
  const newest = chosen.filter((backup, at) => backup.clusterId !== chosen[at - 1]?.clusterId)
  if (newest.length <= 1) return chosen
  const groups = newest.map(backup => `cluster ${backup.clusterId} (${backup.createdAt}, ${backup.bytes} bytes)`)
  throw new ConflictError(`${newest.length} groups have backups of ${chosen[0].namespace}: ${groups.join(', ')}. ` +
    'Choose one by its cluster id')
}

/** An operator's choice among the backups of a namespace. The beginning of a cluster id or of a file name is enough. */
export interface BackupFilter { readonly clusterId?: string | undefined, readonly name?: string | undefined }

export function matchingBackups (backups: readonly ListedBackup[], { clusterId = '', name = '' }: BackupFilter): ListedBackup[] {
  return backups.filter(({ clusterId: id, path }) => {
    return id.startsWith(clusterId) && (path === name || path.startsWith(name, path.lastIndexOf('/') + 1))
  })
}

/** Returns the newest backup that matches. A choice is not narrowed by the standing of the groups. See {@link chooseGroup}. */
export function chooseBackup (backups: readonly ListedBackup[], filter: BackupFilter): ListedBackup | undefined {
  if (filter.clusterId === undefined && filter.name === undefined) return chooseGroup(backups).at(0)
  return chooseGroup(matchingBackups(backups, filter).map(match => ({ ...match, standing: 'rival' }))).at(0)
}

/** Checking the path also keeps a caller from reading outside the store. */
function nameOf (backup: StoredBackup): BackupName {
  const name = typeof backup?.path === 'string' ? parsePath(backup.path)?.backup : undefined
  if (name !== undefined) return name
  throw new InvalidArgumentError(`${describe(backup?.path ?? backup)} is not a stored backup: pass one that the store has listed`)
}

/** Reads the beginning of a backup. `pieces` is the whole backup again. */
async function peek (
  source: AsyncIterator<Uint8Array>, keys: KeyRing | undefined
): Promise<{ name: BackupName, storedBytes: number, pieces: AsyncIterable<Uint8Array> }> {
  const rest = { [Symbol.asyncIterator]: () => ({ next: async () => await source.next() }) }
  const seen: Uint8Array[] = []
  const recorded = async function * (): AsyncGenerator<Uint8Array> {
    for await (const piece of rest) {
      seen.push(copyOf(piece))
      yield piece
    }
  }
  const { header: { namespace, clusterId, createdAt, revision }, manifest: { index, storedBytes } } = await openBackup(recorded(), keys)
  const pieces = async function * (): AsyncGenerator<Uint8Array> {
    yield * seen.splice(0)
    yield * rest
  }
  return { name: { namespace, clusterId, createdAt, index, ...revision === undefined ? {} : { revision } }, storedBytes, pieces: pieces() }
}

async function * counted (pieces: AsyncIterable<Uint8Array>, onBytes: (sum: number) => void): AsyncGenerator<Uint8Array> {
  let sum = 0
  for await (const piece of pieces) {
    sum += piece.length
    onBytes(sum)
    yield piece
  }
}
