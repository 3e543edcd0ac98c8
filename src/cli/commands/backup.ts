import { writeNewFile } from '../new-file.js'
import { toJson } from '../output.js'
import { reach, rights } from '../shared-options.js'
import { withClient } from '../with-client.js'
import type { Command, Handler } from '../command.js'
import type { BackupHeader } from '../../backup/backup-file.js'

/** Writes a backup to a new file. */
const takeBackup: Handler = async (client, { positionals: [, path = ''] }, { signal, output, json }) => {
  let header: BackupHeader | undefined
  let bytes = 0
  const pieces = async function * (): AsyncGenerator<Uint8Array> {
    for await (const piece of client.backup({ signal })) {
      header ??= JSON.parse(new TextDecoder().decode(piece)) as BackupHeader
      bytes += piece.length
      yield piece
    }
  }
  await writeNewFile(path, 'backup', pieces())
  const { revision, key } = header as BackupHeader
  const sealed = key === undefined ? '' : `, sealed with key ${key.id}`
  output.out(json
    ? toJson({ file: path, bytes, revision, key: key?.id })
    : `wrote ${client.namespace}${revision === undefined ? '' : ` as of revision ${revision}`} to ${path} (${bytes} bytes${sealed})`)
  return 0
}

export const backupCommands = {
  backup: {
    positionals: ['NS', 'FILE'],
    summary: 'write a backup of a namespace to a new file, while it is in use',
    options: { ...rights, ...reach },
    run: withClient(takeBackup)
  }
} as const satisfies Record<string, Command>
