import { logInfo } from '../base/log.js'
import { ClosedError } from '../errors.js'
import type { KvMachineOptions } from '../kv/index.js'
import type { GroupHost } from './open-group.js'

/** Time before the first line of progress, and between two, in ms. */
const PROGRESS_MS = 2_000

/** Returns what logs the progress of a migration of rows, and gives it up when the member stops. The next start begins it again. */
export function migrationProgress (
  { member, node: { clock }, log }: Pick<GroupHost, 'log' | 'member' | 'node'>, what: string, signal?: AbortSignal
): KvMachineOptions['onMigration'] {
  let dueAt: number | undefined
  return (rows, total) => {
    signal?.throwIfAborted()
    if (member.isStopping) throw new ClosedError(`${member.namespace} was closed during the migration of ${what}: join it again`)
    if (clock.now() < (dueAt ??= clock.now() + PROGRESS_MS)) return
    dueAt = clock.now() + PROGRESS_MS
    logInfo(log, 'migrates %s: %s', what, total === undefined ? `${rows} are done` : `${rows} of ${total}`)
  }
}
