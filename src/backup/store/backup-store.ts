import { quote } from '../../base/arguments.js'
import { copyOf } from '../../base/bytes.js'
import { warnOnce } from '../../base/warn.js'
import { InvalidArgumentError, messageOf } from '../../errors.js'
import { MAX_CHUNKS, MAX_STORED_CHUNK } from '../../storage/group/chunks.js'
import { openBackup } from '../backup-file.js'
import { catalogOf, isUnusable, newestFirst, scheduledIn } from './catalog.js'
import { chooseGroup } from './choice.js'
import { folderOf, groupPrefixOf, newPathOf, parsePath, prefixOf } from './layout.js'
import { manualMarkerOf } from './markers.js'
import { describeKeep, isKept, resolveKeep } from './retention.js'
import { hasCode, S3Failure } from './s3-client.js'
import { decisionMarkers, deletionMarkers, groupIn, pruningMarkers, signsOfLife, claimMarkers } from './event-markers.js'
import { ruleIn, ruleMarkerOf } from './stored-rule.js'
import { missingFile } from './target.js'
import { matchingName, verifyBackup } from './verify.js'
import type { AbortOptions } from '../../base/async/signals.js'
import type { KeyRing } from '../../crypto/index.js'
import type { BackupHeader, BackupManifest } from '../backup-file.js'
import type { ListedBackup, NamespaceBackups } from './catalog.js'
import type { BackupName, StoredBackup } from './layout.js'
import type { Marker } from './markers.js'
import type { BackupKeep, Retention } from './retention.js'
import type { JudgedGroup } from './standing.js'
import type { StoredRule } from './stored-rule.js'
import type { Target, TargetFile, TargetOptions, WriteOptions } from './target.js'

/** Ends a pruning. Without the right to delete, each one would otherwise send requests for ever more backups. */
const MAX_FAILED_DELETIONS = 8
/** A target plans for a file of this many times its estimate, because an upload to S3 fails if its parts are too small. */
const ESTIMATE_MARGIN = 8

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

export interface AddOptions extends KeyOptions, Pick<WriteOptions, 'checkRoom'> {
  /** Whether a person or a program has asked for this backup, and not the schedule. */
  readonly isManual?: boolean
}

export interface PruneOptions extends KeyOptions {
  /** Whether backups that were made by hand are neither counted nor deleted. */
  readonly sparesManual?: boolean
}

/** The facts about a group from which a pruning chooses its rule. `backups`: those that it applies to, the newest first. */
export interface PrunedGroup { readonly rule: StoredRule | undefined, readonly backups: readonly StoredBackup[] }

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
  async add (stream: AsyncIterable<Uint8Array>, options: AddOptions = {}): Promise<StoredBackup> {
    const { keys, signal, onProgress, onActivity, checkRoom, isManual = false } = options
    const source = stream[Symbol.asyncIterator]()
    try {
      signal?.throwIfAborted()
      const calledAt = new Date().toISOString()
      const { name, manifest, pieces } = await peek(source, keys)
      const { origin, estimatedBytes = 0, storedBytes = estimatedBytes } = manifest
      const { namespace, clusterId, createdAt } = name
      const path = newPathOf(name)
      // The stream of a handle takes its snapshot now, and dates it by this clock. Any other stream is a file of unknown age.
      const isRunning = !isManual || (calledAt <= createdAt && createdAt <= new Date().toISOString())
      if (isManual || origin !== undefined) {
        const groups = await this.groupsIfAllowed(namespace, { signal, onActivity })
        const claims = origin === undefined ? [] : claimMarkers(groups, clusterId, origin, isRunning)
        await this.#mark(namespace, [...claims, ...isManual && isRunning ? signsOfLife(groups, clusterId) : []], { signal, onActivity })
      }
      let bytes = 0
      const written = counted(pieces, sum => {
        bytes = sum
        onProgress?.({ step: 'write', bytes, total: Math.max(bytes, storedBytes) })
      })
      const check = async (file: AsyncIterable<Uint8Array>): Promise<void> => {
        await verifyBackup(counted(file, sum => onProgress?.({ step: 'read', bytes: sum, total: bytes })), keys)
        if (isManual) await this.#writeMarker(manualMarkerOf(path), {}, { signal, onActivity })
      }
      const expectedBytes = manifest.storedBytes ?? Math.min(ESTIMATE_MARGIN * estimatedBytes, MAX_CHUNKS * MAX_STORED_CHUNK)
      await this.#target.write(path, written, { signal, onActivity, check, checkRoom, expectedBytes })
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
    const all = catalogOf(await this.#target.list(prefix, { signal })).filter(({ backups }) => backups.length > 0)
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
    return (await this.#files(namespace, options)).some(file => file.bytes === bytes && this.locate(file) === path)
  }

  /** Like {@link has}, but reads and checks the whole backup. */
  async hasIntact (namespace: string, { path }: Pick<StoredBackup, 'path'>, { keys, signal, onActivity }: KeyOptions): Promise<boolean> {
    const groups = await this.groups(namespace, { signal, onActivity })
    const backup = groups.flatMap(({ backups }) => backups).find(each => this.locate(each) === path)
    if (backup === undefined) return false
    return await this.verify(backup, keys, { signal, onProgress: onActivity }).then(() => true, (error: unknown) => {
      if (!isUnusable(error)) throw error
      return false
    })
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
  async prune (namespace: string, clusterId: string, keep: BackupKeep, options: PruneOptions = {}): Promise<StoredBackup[]> {
    const retention = resolveKeep(keep)
    return await this.pruneBy(namespace, clusterId, () => retention, options)
  }

  /** Like {@link prune}, but `choose` returns the rule. It sees the same listing from which backups are deleted. */
  async pruneBy (
    namespace: string, clusterId: string, choose: (group: PrunedGroup) => Retention, options: PruneOptions = {}
  ): Promise<StoredBackup[]> {
    const { keys, signal, onActivity, sparesManual = false } = options
    const folder = groupPrefixOf(namespace, clusterId)
    const all = await this.#target.list(prefixOf(namespace), { signal, onActivity })
    const [groups, files] = [groupsOf(all), all.filter(({ path }) => path.startsWith(folder))]
    const modified = new Map(files.map(file => [file.path, file.modifiedAt]))
    const group = groupIn(groups, clusterId)
    const backups = sparesManual ? scheduledIn(group) : group.backups
    const retention = choose({ rule: ruleIn(group.markers), backups })
    this.#forgetAdded()
    // A backup is old only if the nodes' clocks and the target's agree on that. A file that was just added shows the target's time.
    const targetNow = files.findLast(file => this.#added.has(file.path))?.modifiedAt ?? Infinity
    const ageOf = ({ createdAt, path }: StoredBackup): number => {
      return Math.min(Date.now() - Date.parse(createdAt), Math.min(targetNow, Date.now()) - (modified.get(path) ?? 0))
    }
    const justAdded = [...this.#added.keys()].findLast(path => modified.has(path))
    // A backup has the state of its group until the next one. So it expires when the next one is older than `age`.
    let expired = backups.filter((_, position) => !isKept(retention, position, position === 0 ? 0 : ageOf(backups[position - 1])))
    if (expired.length > 0) {
      const good = await this.#firstGood(backups, { keys, signal, onProgress: onActivity })
      // Only the clock orders backups of one index. If it was set back, the one that was just added, maybe with a new key, seems older.
      expired = expired.filter(backup => newestFirst(good, backup) < 0 && (backup.index < good.index || backup.path !== justAdded))
      await this.#mark(namespace, pruningMarkers(groups, clusterId), { signal, onActivity })
    }
    const failures: unknown[] = []
    const left = expired.map(({ path }) => path)
    for (let path = left.pop(); path !== undefined && failures.length < MAX_FAILED_DELETIONS; path = left.pop()) {
      try {
        await this.#target.remove(path, { signal })
        if (modified.has(manualMarkerOf(path))) await this.#target.remove(manualMarkerOf(path), { signal })
      } catch (error) {
        if (signal?.aborted === true || (error instanceof S3Failure && error.isTransient)) throw error
        failures.push(error)
        // Locked backups gather at the old end, and must not use up the attempts of the others.
        left.reverse()
      }
      onActivity?.()
    }
    await this.#target.removeLeftovers(prefixOf(namespace), { signal, onActivity }).catch((error: unknown) => { failures.push(error) })
    if (failures.length > 0) throw failures[0]
    return expired
  }

  /** Stores a group's rule of retention, and returns the name of its marker. `serial` must be above that of the stored rule. */
  async markRule (namespace: string, clusterId: string, serial: number, keep: Retention, options: TargetOptions = {}): Promise<string> {
    const name = ruleMarkerOf(serial, keep)
    await this.#mark(namespace, [{ clusterId, name, details: { keep: describeKeep(keep) } }], options)
    return name
  }

  /** Records that a group was deleted on purpose, or has closed its log for the group `retiredInto`. Its backups stay. */
  async markDeleted (
    namespace: string, clusterId: string, { signal, retiredInto }: AbortOptions & { readonly retiredInto?: string | undefined } = {}
  ): Promise<void> {
    await this.#mark(namespace, deletionMarkers(await this.groupsIfAllowed(namespace, { signal }), clusterId, retiredInto), { signal })
  }

  /** Returns the groups that have files of a namespace. */
  async groups (namespace: string, options: TargetOptions = {}): Promise<readonly JudgedGroup[]> {
    return groupsOf(await this.#files(namespace, options))
  }

  /** The same, but only warns if the credentials may not list. They must still be able to store a backup or a deletion. */
  async groupsIfAllowed (namespace: string, options: TargetOptions): Promise<readonly JudgedGroup[]> {
    try {
      return await this.groups(namespace, options)
    } catch (error) {
      if (!hasCode(error, 'AccessDenied')) throw error
      warnOnce('RAFTMESH_BACKUP_RIVAL', `Backups of other groups in ${this.location} cannot be noticed: ${messageOf(error)}`)
      return []
    }
  }

  /** Answers the claims against a group. A majority of it must have confirmed that it works, after `groups` were read. */
  async markAlive (namespace: string, groups: readonly JudgedGroup[], clusterId: string, options: TargetOptions = {}): Promise<void> {
    await this.#mark(namespace, signsOfLife(groups, clusterId), options)
  }

  /** Stores an operator's decision for one of the listed groups, and against all others. Returns its newest backup. */
  async markChosen ({ namespace, groups }: NamespaceBackups, clusterId: string, { signal }: AbortOptions = {}): Promise<ListedBackup> {
    await this.#mark(namespace, decisionMarkers(groups, groupIn(groups, clusterId)), { signal })
    const newest = await this.newest(namespace, { clusterId, signal })
    if (newest === undefined) throw missingFile(this.#target.locate(groupPrefixOf(namespace, clusterId)))
    return newest
  }

  /** Some servers create a bucket at its first write. */
  async #files (namespace: string, options: TargetOptions): Promise<TargetFile[]> {
    try {
      return await this.#target.list(prefixOf(namespace), options)
    } catch (error) {
      if (hasCode(error, 'NoSuchBucket')) return []
      throw error
    }
  }

  async #mark (namespace: string, markers: readonly Marker[], options: TargetOptions): Promise<void> {
    for (const { clusterId, name, details } of markers) {
      await this.#writeMarker(groupPrefixOf(namespace, clusterId) + name, { namespace, clusterId, ...details }, options)
    }
  }

  async #writeMarker (path: string, details: object, options: TargetOptions): Promise<void> {
    const text = `${JSON.stringify({ raftmesh: 'marker', ...details, writtenAt: new Date().toISOString() })}\n`
    await this.#target.write(path, [new TextEncoder().encode(text)], options)
    options.onActivity?.()
  }

  async #firstGood (backups: readonly StoredBackup[], { keys, ...options }: KeyOptions): Promise<StoredBackup> {
    const failures: Error[] = []
    for (const backup of backups) {
      try {
        if (!this.#added.delete(backup.path)) await this.verify(backup, keys, options)
        return backup
      } catch (error) {
        if (!isUnusable(error)) throw error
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

const groupsOf = (files: readonly TargetFile[]): readonly JudgedGroup[] => catalogOf(files).at(0)?.groups ?? []

/** Checking the path also keeps a caller from reading outside the store. */
function nameOf (backup: StoredBackup): BackupName {
  const name = typeof backup?.path === 'string' ? parsePath(backup.path)?.backup : undefined
  if (name !== undefined) return name
  throw new InvalidArgumentError(`${quote(backup?.path ?? backup)} is not a stored backup: pass one that the store has listed`)
}

/** Reads the beginning of a backup. `pieces` is the whole backup again. */
async function peek (
  source: AsyncIterator<Uint8Array>, keys: KeyRing | undefined
): Promise<{ name: BackupName, manifest: BackupManifest, pieces: AsyncIterable<Uint8Array> }> {
  const rest = { [Symbol.asyncIterator]: () => ({ next: async () => await source.next() }) }
  const seen: Uint8Array[] = []
  const recorded = async function * (): AsyncGenerator<Uint8Array> {
    for await (const piece of rest) {
      seen.push(copyOf(piece))
      yield piece
    }
  }
  const { header: { namespace, clusterId, createdAt, revision }, manifest } = await openBackup(recorded(), keys)
  const { index } = manifest
  const pieces = async function * (): AsyncGenerator<Uint8Array> {
    yield * seen.splice(0)
    yield * rest
  }
  return { name: { namespace, clusterId, createdAt, index, ...revision === undefined ? {} : { revision } }, manifest, pieces: pieces() }
}

async function * counted (pieces: AsyncIterable<Uint8Array>, onBytes: (sum: number) => void): AsyncGenerator<Uint8Array> {
  let sum = 0
  for await (const piece of pieces) {
    sum += piece.length
    onBytes(sum)
    yield piece
  }
}
