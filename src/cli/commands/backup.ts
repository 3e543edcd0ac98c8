import { BackupError } from '../../errors.js'
import { rivalryOf } from '../../backup/store/rivalry.js'
import { backupProgress, backupStoreOf, fileOrPlace } from '../backup-place.js'
import { keyRing } from '../key-file.js'
import { isStandardOutput, writeNewFile } from '../new-file.js'
import { printPieces, toJson, warningLine } from '../output.js'
import { reach, rights } from '../shared-options.js'
import { UsageError } from '../usage-error.js'
import { withClient } from '../with-client.js'
import type { Command, Handler, Parsed, RunContext } from '../command.js'
import type { BackupStore } from '../../backup/store/index.js'
import type { BackupHeader } from '../../backup/backup-file.js'

/** Writes a backup to a new file, or to standard output. */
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
  const isOutput = isStandardOutput(path)
  if (!isOutput) await writeNewFile(path, 'backup', pieces())
  else if (!await printPieces(output, pieces(), '')) {
    throw new BackupError('Standard output is closed or full, so the backup there is incomplete: check its reader or disk, and try again')
  }
  const { revision, key } = header as BackupHeader
  const sealed = key === undefined ? '' : `, sealed with key ${key.id}`
  const report = isOutput ? output.err : output.out
  report(json
    ? toJson({ file: path, bytes, revision, key: key?.id })
    : `wrote ${client.namespace}${asOf(revision)} to ${isOutput ? 'standard output' : path} (${bytes} bytes${sealed})`)
  return 0
}

/** Adds a backup to a directory or bucket. */
const storeBackup = (store: BackupStore): Handler => async (client, parsed, { signal, output, json }) => {
  const onProgress = backupProgress(output, json, client.namespace)
  const backup = await store.add(client.backup({ signal }), { keys: await keyRing(parsed), signal, onProgress, isManual: true })
  const { namespace, revision, bytes } = backup
  output.out(json ? toJson(backup) : `wrote ${namespace}${asOf(revision)} to ${store.locate(backup)} (${bytes} bytes), and read it back`)
  const groups = await store.groupsIfAllowed(namespace, { signal })
  const rivalry = rivalryOf(groups, backup.clusterId, { namespace, from: parsed.text('to') ?? '', isInPool: false })
  if (rivalry !== undefined) output.err(warningLine(rivalry, json))
  return 0
}

const asOf = (revision: number | undefined): string => revision === undefined ? '' : ` as of revision ${revision}`

async function runBackup (parsed: Parsed, context: RunContext): Promise<number> {
  const file = fileOrPlace(parsed, parsed.positionals.at(1), 'to', [])
  if (file !== undefined && isStandardOutput(file) && process.stdout.isTTY) {
    throw new UsageError('A backup is no text: send standard output to a file or a program, or name a FILE', parsed.command)
  }
  return await withClient(file === undefined ? storeBackup(await backupStoreOf(parsed, 'to')) : takeBackup)(parsed, context)
}

export const backupCommands = {
  backup: {
    positionals: ['NS', '[FILE]'],
    summary: 'write a backup of a namespace to a new file, or with --to to a directory or bucket, while it is in use',
    options: { to: { type: 'string', value: 'PLACE', help: 'directory or s3://bucket/prefix to add the backup to' }, ...rights, ...reach },
    run: runBackup
  }
} as const satisfies Record<string, Command>
