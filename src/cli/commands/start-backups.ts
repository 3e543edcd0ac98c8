import { UsageError } from '../usage-error.js'
import type { BackupOptions } from '../../api/api.js'
import type { OptionSpec, Parsed } from '../command.js'

/** Options of `start` for scheduled backups. */
export const startBackupOptions = {
  'backup-to': { type: 'string', value: 'PLACE', help: 'back up all namespaces regularly to this directory or s3://bucket/prefix' },
  'backup-every': { type: 'string', value: 'MS', help: 'with --backup-to: time between two backups, such as 15m (default 1h)' },
  'backup-keep': { type: 'string', value: 'KEEP', help: 'with --backup-to: number of backups to keep, or an age such as 30d (default all)' }
} as const satisfies Record<string, OptionSpec>

export function backupOptionsOf (parsed: Parsed): BackupOptions | undefined {
  const to = parsed.text('backup-to')
  if (to !== undefined) return { to, every: parsed.number('backup-every'), keep: parsed.text('backup-keep') }
  const stray = ['backup-every', 'backup-keep'].find(name => parsed.text(name) !== undefined)
  if (stray !== undefined) throw new UsageError(`--${stray} needs --backup-to, such as --backup-to /var/backups/raftmesh`, 'start')
  return undefined
}
