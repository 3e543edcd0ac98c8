import { rivalryOf } from '../../backup/store/rivalry.js'
import { asOf, backupProgress, backupStoreOf, fileOrTarget, writeBackupFile } from '../backup-target.js'
import { keyRing } from '../key-file.js'
import { isStandardOutput } from '../new-file.js'
import { toJson, warningLine } from '../output.js'
import { reach, rights } from '../shared-options.js'
import { UsageError } from '../usage-error.js'
import { withClient } from '../with-client.js'
import { backUpSetAside, setAsideOptions } from './backup-set-aside.js'
import type { Command, Handler, Parsed, RunContext } from '../command.js'
import type { BackupStore } from '../../backup/store/index.js'

/** Writes a backup to a new file, or to standard output. */
const takeBackup: Handler = async (client, { positionals: [, path = ''] }, { signal, output, json }) => {
  await writeBackupFile(path, client.backup({ signal }), output, { json })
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

async function runBackup (parsed: Parsed, context: RunContext): Promise<number> {
  const file = fileOrTarget(parsed, parsed.positionals.at(1), 'to', [])
  if (file !== undefined && isStandardOutput(file) && process.stdout.isTTY) {
    throw new UsageError('A backup is no text: send standard output to a file or a program, or name a FILE', parsed.command)
  }
  if (parsed.flag('set-aside')) return await backUpSetAside(file, parsed, context)
  if (parsed.flag('committed') || parsed.text('incarnation') !== undefined) {
    throw new UsageError('--incarnation and --committed need --set-aside', parsed.command)
  }
  return await withClient(file === undefined ? storeBackup(await backupStoreOf(parsed, 'to')) : takeBackup)(parsed, context)
}

export const backupCommands = {
  backup: {
    positionals: ['NS', '[FILE]'],
    summary: 'write a backup of a namespace to a new file, or with --to to a directory or bucket, while it is in use',
    options: {
      to: { type: 'string', value: 'PLACE', help: 'directory or s3://bucket/prefix to add the backup to' },
      ...setAsideOptions,
      ...rights,
      ...reach
    },
    run: runBackup
  }
} as const satisfies Record<string, Command>
