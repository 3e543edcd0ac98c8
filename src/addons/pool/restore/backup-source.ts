import { createReadStream } from 'node:fs'
import { stat } from 'node:fs/promises'
import { InvalidArgumentError, NotFoundError } from '../../../errors.js'
import { encodeBackup, MAX_HEADER, openBackup, readHeader } from '../../../backup/backup-file.js'
import { listingOf } from '../../../backup/store/catalog.js'
import { chooseBackup, openBackupStore, withEarlierBackup } from '../../../backup/store/index.js'
import { signsOfLife } from '../../../backup/store/event-markers.js'
import { describe } from '../../../base/arguments.js'
import { copyOf } from '../../../base/bytes.js'
import { filePath } from '../../../base/typed-path.js'
import type { Placement } from '../directory.js'
import type { PoolRestoreOptions } from '../../../api/api.js'
import type { BackupHeader } from '../../../backup/backup-file.js'
import type { BackupStore, ListedBackup, NamespaceBackups } from '../../../backup/store/index.js'
import type { KeyRing } from '../../../crypto/index.js'

/** Least size of the pieces in which a backup is sent, and half of the largest. */
const PIECE_BYTES = 512 * 1024

/** A backup that is not read yet. */
export interface BackupSource {
  /** Known for a stored backup. */
  readonly listed?: ListedBackup
  readonly bytes?: number
  readonly read: () => AsyncIterable<Uint8Array>
  /** Adds to the error of a damaged backup which one it is, and which one came before it. */
  readonly explain?: (error: unknown) => unknown
}

export function storedSource (store: BackupStore, listed: ListedBackup, all: readonly ListedBackup[], signal?: AbortSignal): BackupSource {
  const explain = (error: unknown): unknown => withEarlierBackup(error, store.locate(listed), listed, all)
  return { listed, bytes: listed.bytes, read: () => store.read(listed, { signal }), explain }
}

/**
 * Leaves out the backups of the name's present group, if that was created after a rival's last backup. A program has then opened the name
 * before the restore, and the rival has the data.
 */
export function withoutNewcomer ({ namespace, backups, groups }: NamespaceBackups, present?: Placement): readonly ListedBackup[] {
  const own = groups.find(({ clusterId, standing }) => clusterId === present?.id && standing === 'rival')
  const others = backups.filter(({ clusterId, standing }) => clusterId !== present?.id && standing === 'rival')
  // A group with markers was there before its rival, although retention may have left only later backups.
  if (own === undefined || present?.adopted !== undefined || own.claims.some(claim => claim.state !== 'outlived' || 'index' in claim)) {
    return backups
  }
  const isNewcomer = own.backups.every(({ createdAt }) => others.every(other => other.createdAt < createdAt))
  return isNewcomer ? listingOf(namespace, groups.filter(group => group !== own)).backups : backups
}

/** Returns the standings as they will be once the name's present group has answered the claims of a drill. */
export function withSignsOf (present: Placement | undefined, stored: NamespaceBackups): NamespaceBackups {
  if (present?.id === undefined || present.state !== 'ready') return stored
  const signs = signsOfLife(stored.groups, present.id).map(({ name }) => name)
  return listingOf(stored.namespace, stored.groups.map(group => {
    return group.clusterId === present.id ? { ...group, markers: new Set([...group.markers, ...signs]) } : group
  }))
}

/** Finds the backup that the options of `restore` name. */
export async function findSource (namespace: string, options: PoolRestoreOptions, present?: Placement): Promise<BackupSource> {
  const { from, backup, clusterId, signal } = options
  for (const [option, value] of Object.entries({ backup, clusterId })) {
    if (value === undefined || (typeof value === 'string' && value !== '')) continue
    throw new InvalidArgumentError(`${option} must be a text that is not empty, got ${describe(value)}`)
  }
  const file = typeof from === 'string' ? await stat(filePath(from)).catch(() => undefined) : undefined
  if (typeof from === 'string' && (file === undefined || file.isDirectory())) {
    const store = openBackupStore(from)
    const all = (await store.namespaces({ namespace, signal })).flatMap(stored => withSignsOf(present, stored).backups)
    const listed = chooseBackup(all, { clusterId, name: backup })
    if (listed !== undefined) return storedSource(store, listed, all, signal)
    const which = backup ?? clusterId
    throw new NotFoundError(`${store.location} has no backup ${which === undefined ? '' : `"${which}" `}of ${namespace}: ` +
      'check the path. "raftmesh backup ls" lists the backups')
  }
  if (backup !== undefined || clusterId !== undefined) {
    throw new InvalidArgumentError('A backup or a cluster id can only be chosen in a directory or bucket of backups: leave it out')
  }
  // A pipe has no size.
  const bytes = file?.isFile() === true ? file.size : undefined
  if (typeof from === 'string') return { bytes, read: () => createReadStream(filePath(from)) }
  if (typeof from?.[Symbol.asyncIterator] === 'function') return { read: () => from }
  throw new InvalidArgumentError(`from must be a file, a directory, s3://bucket/prefix or a stream, got ${describe(from)}`)
}

/** A backup whose first line is read. Dispose of it to close the source. */
export interface OpenedSource extends AsyncDisposable {
  readonly header: BackupHeader
  readonly pieces: AsyncIterable<{ data: Uint8Array, last: boolean }>
}

/** `keys`: those of the namespace. A plain backup is sealed with them, because a node keeps it on its disk for a while. */
export async function openSource (source: BackupSource, keys: KeyRing | undefined): Promise<OpenedSource> {
  const input = source.read()[Symbol.asyncIterator]()
  const close = async (): Promise<void> => { await input.return?.() }
  const seen: Uint8Array[] = []
  const whole = async function * (): AsyncGenerator<Uint8Array> {
    yield * seen
    for (let next = await input.next(); next.done !== true; next = await input.next()) yield next.value
  }
  const sealed = async function * (): AsyncGenerator<Uint8Array> {
    const { header, manifest, chunks, ...end } = await openBackup(whole(), undefined)
    yield * encodeBackup(header, manifest, chunks, keys, end)
  }
  try {
    for (let bytes = 0; bytes <= MAX_HEADER;) {
      const next = await input.next()
      if (next.done === true) break
      seen.push(copyOf(next.value))
      bytes += next.value.length
    }
    const header = await readHeader(Buffer.concat(seen))
    return { header, pieces: inPieces(header.key === undefined && keys !== undefined ? sealed() : whole()), [Symbol.asyncDispose]: close }
  } catch (error) {
    await close()
    throw source.explain?.(error) ?? error
  }
}

async function * inPieces (file: AsyncIterable<Uint8Array>): OpenedSource['pieces'] {
  let [parts, bytes]: [Uint8Array[], number] = [[], 0]
  for await (const part of file) {
    for (let from = 0; from < part.length; from += PIECE_BYTES) {
      if (bytes >= PIECE_BYTES) {
        yield { data: Buffer.concat(parts), last: false }
        ;[parts, bytes] = [[], 0]
      }
      const slice = copyOf(part.subarray(from, from + PIECE_BYTES))
      parts.push(slice)
      bytes += slice.length
    }
  }
  yield { data: Buffer.concat(parts), last: true }
}
