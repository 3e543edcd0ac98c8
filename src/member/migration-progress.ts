import { ClosedError } from '../errors.js'
import type { KvMachineOptions } from '../kv/index.js'
import type { GroupHost } from './open-group.js'

/** Time before the first line of progress, and between two, in ms. */
const PROGRESS_MS = { first: 2_000, next: 10_000 }

/** Returns what reports the progress of a migration of rows, and gives it up when the member stops. The next start begins it again. */
export function migrationProgress (
  { member, node }: Pick<GroupHost, 'member' | 'node'>, what: string, signal?: AbortSignal
): KvMachineOptions['onMigration'] {
  const { clock } = node
  let dueAt: number | undefined
  return (rows, total) => {
    signal?.throwIfAborted()
    if (member.isStopping) throw new ClosedError(`${member.namespace} was closed during the migration of ${what}: join it again`)
    if (clock.now() < (dueAt ??= clock.now() + PROGRESS_MS.first)) return
    dueAt = clock.now() + PROGRESS_MS.next
    // A warning, because a start that takes minutes must say why, also without a logger.
    const done = total === undefined ? `${rows} are done` : `${rows} of ${total}`
    node.warn(`${member.namespace} migrates ${what} to the data format of this version: ${done}. Let it finish`, 'migration')
  }
}
