import type { Contents } from '../addons/pool/directory.js'
import type { PoolStatus } from '../api/api.js'

const MAX_LISTED = 100
/** Number of names in an alarm. */
const MAX_NAMED = 5

/** Returns the state of a pool's backups with its alarms. Undefined if no node makes backups. */
export function backupStatusOf (contents: Contents): { backups: NonNullable<PoolStatus['backups']>, alarms: string[] } | undefined {
  const { records, presence, placements } = contents
  const reports = [...presence.values()].flatMap(({ value }) => value.backups ?? [])
  if (reports.length === 0 && ![...records.values()].some(({ value }) => value.backups === true)) return undefined
  const isReady = (name: string): boolean => placements.get(name)?.value.state === 'ready'
  const failing = [...new Set(reports.flatMap(({ names }) => names))].filter(isReady).sort()
  // A node names only the first ones.
  const failingCount = Math.max(failing.length, ...reports.map(({ names, count }) => count > names.length ? count : 0))
  const unserved = [...placements].flatMap(([name, { value: { state, nodes } }]) => {
    return state === 'ready' && !nodes.some(peer => presence.get(peer)?.value.backups !== undefined) ? name : []
  })
  const failure = reports.find(report => report.failure !== undefined)?.failure
  const alarms = [
    ...failingCount === 0
      ? []
      : [`The backups of ${named(failing, failingCount)} are overdue or failing: ${failure ?? 'see the logs of their nodes'}`],
    ...unserved.length === 0
      ? []
      : [`No node that is up makes backups of ${named(unserved, unserved.length)}. Start all nodes with the same target for backups`]
  ]
  const behind = [...new Set([...failing, ...unserved])].sort()
  return { backups: { behind: behind.slice(0, MAX_LISTED), behindCount: behind.length + failingCount - failing.length }, alarms }
}

function named (names: readonly string[], count: number): string {
  const first = names.slice(0, MAX_NAMED)
  return `${first.join(', ')}${count > first.length ? ` and ${count - first.length} more` : ''}`
}
