import { concat } from '../../base/bytes.js'
import { BackupError } from '../../errors.js'
import { checkedChunks, MAX_HEADER, openBackup, parseHeader } from '../backup-file.js'
import type { KeyRing } from '../../crypto/index.js'
import type { BackupHeader } from '../backup-file.js'
import type { BackupName } from './layout.js'

/**
 * Reads a whole backup. It checks the checksums and seals, and that the chunks are those of the snapshot in the manifest.
 *
 * @throws BackupError; EncryptionKeyError if `keys` lacks its key
 */
export async function verifyBackup (source: AsyncIterable<Uint8Array>, keys: KeyRing | undefined): Promise<BackupHeader> {
  return await closing(source, async pieces => {
    const backup = await openBackup(pieces, keys)
    // Reading them checks them.
    for (const part of [checkedChunks(backup), backup.log]) {
      for (const items = part[Symbol.asyncIterator](); (await items.next()).done !== true;);
    }
    return backup.header
  })
}

/** Lets `use` read a stream, and closes the stream afterwards. An open file or connection would otherwise outlive an early error. */
export async function closing<T> (source: AsyncIterable<Uint8Array>, use: (pieces: AsyncIterable<Uint8Array>) => Promise<T>): Promise<T> {
  const pieces = source[Symbol.asyncIterator]()
  try {
    return await use({ [Symbol.asyncIterator]: () => pieces })
  } finally {
    await pieces.return?.()
  }
}

/** Passes a file on, unless it is another backup than `name`. A misplaced file could give one tenant the data of another. */
export async function * matchingName (file: AsyncIterable<Uint8Array>, name: BackupName): AsyncGenerator<Uint8Array> {
  let start: Uint8Array | undefined = new Uint8Array(0)
  for await (const piece of file) {
    if (start !== undefined) {
      start = concat(start, piece.subarray(0, MAX_HEADER + 1))
      const end: number = start.indexOf(0x0a)
      if (end !== -1) checkName(parseHeader(start.subarray(0, end)), name)
      if (end !== -1 || start.length > MAX_HEADER) start = undefined
    }
    yield piece
  }
}

function checkName ({ namespace, clusterId, createdAt }: BackupHeader, name: BackupName): void {
  if (namespace === name.namespace && clusterId === name.clusterId && createdAt === name.createdAt) return
  throw new BackupError(`The file is a backup of ${namespace} of ${createdAt}, cluster ${clusterId}, and its path says otherwise: ` +
    'move it back, or restore it as a single file')
}
