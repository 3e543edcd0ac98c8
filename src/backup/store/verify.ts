import { BackupError, messageOf } from '../../errors.js'
import { decompress } from '../../storage/group/chunks.js'
import { invalidBackup, openBackup } from '../backup-file.js'
import type { KeyRing } from '../../crypto/index.js'
import type { BackupHeader } from '../backup-file.js'
import type { BackupName } from './layout.js'

/**
 * Reads a whole backup, and checks its checksums, its seals, its content's size, and that it is the one that its path names.
 *
 * @throws BackupError; EncryptionKeyError if `keys` lacks its key
 */
export async function verifyBackup (source: AsyncIterable<Uint8Array>, name: BackupName, keys: KeyRing | undefined): Promise<BackupHeader> {
  const pieces = source[Symbol.asyncIterator]()
  try {
    const { header, manifest, chunks } = await openBackup({ [Symbol.asyncIterator]: () => pieces }, keys)
    if (header.namespace !== name.namespace || header.clusterId !== name.clusterId || manifest.index !== name.index) {
      throw new BackupError(`The file is a backup of ${header.namespace}, cluster ${header.clusterId}, at index ${manifest.index}, ` +
        'and its path says otherwise: move it back, or restore it as a single file')
    }
    let bytes = 0
    for await (const chunk of chunks) {
      bytes += (await decompress(chunk).catch((cause: unknown) => { throw invalidBackup(messageOf(cause), cause) })).length
    }
    if (bytes !== manifest.bytes) throw invalidBackup(`its chunks have ${bytes} bytes, and its manifest says ${manifest.bytes}`)
    return header
  } finally {
    await pieces.return?.()
  }
}
