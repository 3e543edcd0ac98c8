import { checkNamespace } from '../../api/validate.js'
import { backupChoice, backupFilter, backupProgress, backupStoreOf, fileOrTarget, noBackup, readBackupFile } from '../backup-target.js'
import { countedLine, noCountTime } from '../counted-time.js'
import { dataDirOf } from '../data-dir.js'
import { keyRing } from '../key-file.js'
import { printLines, toJson, warningLine } from '../output.js'
import { ignoreLeases, restOptions } from '../rest-options.js'
import { stopped } from '../shared-options.js'
import { UsageError } from '../usage-error.js'
import { keyOption } from '../../api/protections.js'
import { shell } from '../../base/shell.js'
import type { Restored } from '../../recovery/offline/restore.js'
import type { Command, Parsed, RunContext } from '../command.js'

type Restore = (source: AsyncIterable<Uint8Array>) => Promise<Restored>

async function runRestore (parsed: Parsed, context: RunContext): Promise<number> {
  const { signal, output } = context
  const file = fileOrTarget(parsed, parsed.positionals.at(0), 'from', ['source', 'cluster', 'backup'])
  const dataDir = await dataDirOf(parsed)
  const namespace = parsed.text('namespace')
  if (namespace === undefined) throw new UsageError('restore needs --namespace with the name of the new namespace', 'restore')
  checkNamespace(namespace)
  const { restoreAfterRest } = await import('../../recovery/offline/restore.js')
  const { closing } = await import('../../backup/store/verify.js')
  const options = { dataDir, namespace, ...keyOption(await keyRing(parsed)), countTime: !parsed.flag('no-count-time'), signal }
  const rest = restOptions(parsed, context)
  const restore: Restore = async source => await closing(source, async pieces => await restoreAfterRest(pieces, options, rest))
  const { clusterId, header, countedMs } = file === undefined
    ? await restoreStored(parsed.text('source') ?? namespace, restore, parsed, context)
    : await restore(await readBackupFile(file, parsed, context))
  printLines(output, parsed.flag('json') ? [toJson({ namespace, clusterId, from: header, countedMs })] : [
    `restored ${header.namespace} of ${header.createdAt} as ${namespace}, cluster ${clusterId}.`,
    countedLine(countedMs),
    shell`Start this node: raftmesh start --namespace ${namespace} --data ${dataDir}, with its usual flags, such as --key-file and ` +
    '--listen. Other nodes can then join',
    'Access tokens, roles and the allow-list are those of the backup. Revoke again what you have revoked since',
    ...header.poolSettings === undefined ? [] : ['A pool does not use this group. To restore into a pool, run "raftmesh pool restore"']
  ])
  return 0
}

/** A damaged backup is not replaced by an older one, because only the operator can accept the loss of the writes between them. */
async function restoreStored (source: string, restore: Restore, parsed: Parsed, { signal, output }: RunContext): Promise<Restored> {
  const { chooseBackup, withEarlierBackup } = await import('../../backup/store/index.js')
  const json = parsed.flag('json')
  const store = await backupStoreOf(parsed, 'from')
  const all = await store.list({ namespace: source, signal })
  const backup = chooseBackup(all, backupFilter(parsed))
  if (backup === undefined) throw noBackup(parsed, store, source)
  const own = all.filter(({ clusterId }) => clusterId === backup.clusterId)
  if (own[0].standing === 'deleted' || own[0].standing === 'replaced') {
    output.err(warningLine(`This backup of ${source} is of a group that was ${own[0].standing}`, json))
  }
  try {
    return await restore(store.read(backup, { signal, onProgress: backupProgress(output, json, source) }))
  } catch (error) {
    throw withEarlierBackup(error, store.locate(backup), backup, all)
  }
}

export const restoreCommands = {
  restore: {
    positionals: ['[FILE]'],
    summary: 'make a new group from a backup file, or from a directory or bucket, on a node that is not running',
    options: {
      namespace: { type: 'string', short: 'n', value: 'NS', help: 'name of the new namespace (required)' },
      ...ignoreLeases,
      ...noCountTime,
      ...backupChoice,
      source: { type: 'string', value: 'NS', help: 'with --from: namespace whose backup is restored (default: --namespace)' },
      ...stopped
    },
    run: runRestore
  }
} as const satisfies Record<string, Command>
