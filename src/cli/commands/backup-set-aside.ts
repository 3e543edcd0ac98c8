import { checkNamespace } from '../../api/validate.js'
import { systemClock } from '../../base/async/clock.js'
import { shell } from '../../base/shell.js'
import { PROGRESS_MS, writeBackupFile } from '../backup-target.js'
import { dataDirOf } from '../data-dir.js'
import { keyRing } from '../key-file.js'
import { printProgress, warningLine } from '../output.js'
import { UsageError } from '../usage-error.js'
import type { OptionSpec, Parsed, RunContext } from '../command.js'
import type { SetAsideGroup } from '../../recovery/restore/set-aside-group.js'

export const setAsideOptions = {
  'set-aside': { type: 'boolean', help: 'write the data that the stopped node of --data has set aside, with its whole log' },
  incarnation: { type: 'string', value: 'ID', help: 'with --set-aside: which data, as inspect shows it (default: the newest)' },
  committed: { type: 'boolean', help: 'with --set-aside: only the writes that are known to be committed' }
} as const satisfies Record<string, OptionSpec>

/** Writes a backup of data that a stopped node has set aside. */
export async function backUpSetAside (file: string | undefined, parsed: Parsed, context: RunContext): Promise<number> {
  const { signal, output } = context
  const { command, positionals: [namespace] } = parsed
  // Among the backups of its group, this one would look like a sign of life, and like the newest state.
  if (file === undefined) throw new UsageError('--set-aside needs a FILE in place of --to', command)
  if (parsed.list('peer').length > 0) throw new UsageError('--set-aside reads a disk: pass --data in place of --peer', command)
  const incarnation = parsed.text('incarnation')?.toLowerCase()
  if (incarnation === '') throw new UsageError('--incarnation is empty: give it a value, or leave it out', command)
  checkNamespace(namespace)
  const [json, keys, dataDir] = [parsed.flag('json'), await keyRing(parsed), await dataDirOf(parsed)]
  let shownAt = systemClock.now()
  const show = (text: string, facts: object): void => {
    if (systemClock.now() - shownAt < PROGRESS_MS) return
    shownAt = systemClock.now()
    printProgress(output, json, { subject: namespace, ...facts }, `${namespace}: ${text}`)
  }
  const onProgress = (index: number, last: number): void => {
    show(`applying its log, index ${index} of ${last}`, { step: 'apply', index, last })
  }
  const onBytes = (step: 'read' | 'write', bytes: number): void => {
    show(`${step === 'read' ? 'reading' : 'writing'}, ${bytes.toLocaleString('en-US')} bytes`, { step, bytes })
  }
  const { setAsideBackup } = await import('../../backup/member/set-aside-backup.js')
  const { withSetAside } = await import('../../recovery/offline/with-set-aside.js')
  const options = { keys, incarnation, committedOnly: parsed.flag('committed'), signal, onProgress }
  await withSetAside(dataDir, namespace, options, async group => {
    const { membership: { clusterId, at, reason }, committed, committedRevision, lastIndex, end: { index }, others } = group
    const facts = { clusterId, incarnation: group.membership.incarnation, at, reason, index, committed, committedRevision, lastIndex }
    const backup = setAsideBackup(namespace, group, { keys, signal, onBytes })
    await writeBackupFile(file, backup, output, { json, facts, lines: describe(group) })
    for (const other of others) {
      output.err(warningLine(`This node has also set aside data of cluster ${other.clusterId} (${other.reason}). ` +
        shell`To read that, add --incarnation ${other.incarnation}`, json))
    }
  })
  return 0
}

/** Says whose data the backup has, and which part of it is certain. */
function describe ({ membership, committed, committedRevision, lastIndex, end }: SetAsideGroup): string[] {
  const { clusterId, at, reason } = membership
  const origin = `It is the data of cluster ${clusterId}, set aside at ${new Date(at).toISOString()}: ${reason}`
  if (committed === lastIndex) return [origin, `All of it is certain: its log is committed up to its end, index ${lastIndex}`]
  const certain = `It is certain up to index ${committed}${committedRevision === undefined ? '' : `, revision ${committedRevision}`}`
  const rest = `the entries ${committed + 1} to ${lastIndex}, which may or may not have been acknowledged`
  return [origin, end.index === lastIndex
    ? `${certain}. It also has ${rest}. --committed leaves them out`
    : `${certain}. It lacks ${rest}`]
}
