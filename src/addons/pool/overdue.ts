import { majority } from '../../raft/quorum.js'
import { deleted } from './directory.js'
import { alarm } from './planner.js'
import type { Contents, Directory, Placement } from './directory.js'
import type { PoolPorts } from './ports.js'
import type { Comparison, TxnOperation } from '../../api/api.js'

/** Key of the placements that the planner has seen unchanged for too long. */
export const OVERDUE = 'pool/overdue'
/** The revisions of these placements, by name. An entry counts only while its placement has that revision. */
export type Overdue = Readonly<Record<string, number>>

/** How long a placement may wait for its next step, in ms. It is longer than any call of `open` or `delete` waits. */
export const OVERDUE_MS = 60_000
/** Shortest time between two looks at all placements, in ms. */
const LOOK_MS = 1_000
/** Maximum number of names in the row. */
const MAX_LISTED = 1_000

type Rows = Pick<Contents, 'placements' | 'presence' | 'settings'>

/** Returns whether a placement waits for a step of its nodes, other than a move. A node that is down drops its data when it returns. */
function isWaiting ({ state, arriving, leaving, adoption }: Placement, { presence }: Rows): boolean {
  // An adoption has alarms of its own.
  if (state === 'restoring' || (state === 'ready' && adoption !== undefined)) return false
  return state === 'creating' || state === 'deleting' || (arriving.length === 0 && leaving.some(peer => presence.has(peer)))
}

/** Returns the alarms for deletions and erasures that do not end. */
export function overdueAlarms (overdue: Overdue | undefined, rows: Rows): string[] {
  const [deleting, kept]: string[][] = [[], []]
  for (const [name, revision] of Object.entries(overdue ?? {})) {
    const placement = rows.placements.get(name)
    if (placement?.revision !== revision || !isWaiting(placement.value, rows)) continue
    const names = placement.value.state === 'deleting' ? deleting : kept
    names.push(name)
  }
  return [
    ...alarm(deleting, 'The deletion does not end', 'Start the nodes of the namespace, or delete it with force (--force, or force=true).'),
    ...alarm(kept, 'A node does not drop its old copy', 'Check the logs and disks of the nodes.')
  ]
}

export interface OverdueWatchInit {
  readonly ports: Pick<PoolPorts, 'clock' | 'log'>
  readonly directory: Directory
  /** Holds while this node is the planner. */
  readonly fence: Comparison
}

/**
 * The planner's watch on placements that do not change. It gives up such a creation, because its group is still empty. It records the
 * others in the directory, where `status` finds them.
 */
export class OverdueWatch {
  /** The waiting placements, with the time at which this planner first saw each revision. */
  #waiting = new Map<string, { readonly revision: number, readonly since: number }>()
  #hasChanged = true
  #lookedAt = -Infinity
  #written = '{}'

  constructor (private readonly init: OverdueWatchInit) {}

  /** Call it when a row of the directory has changed. */
  changed (): void { this.#hasChanged = true }

  async look (rows: Rows, signal: AbortSignal): Promise<void> {
    const { ports: { clock, log }, directory, fence } = this.init
    const now = clock.now()
    if ((!this.#hasChanged && this.#waiting.size === 0) || now - this.#lookedAt < LOOK_MS) return
    this.#hasChanged = false
    this.#lookedAt = now
    const before = this.#waiting
    this.#waiting = new Map()
    const overdue: Array<[string, number]> = []
    for (const [name, placement] of [...rows.placements].filter(([, { value }]) => isWaiting(value, rows))) {
      const { value, revision } = placement
      const seen = before.get(name)
      const since = seen?.revision === revision ? seen.since : now
      this.#waiting.set(name, { revision, since })
      const isLate = now - since >= OVERDUE_MS
      if (value.state !== 'creating') {
        if (isLate) overdue.push([name, revision])
      // An earlier release could choose too few nodes for a majority, if it came before the pool's settings.
      } else if (isLate || value.nodes.length < majority(rows.settings?.replicas ?? 1)) {
        const written = await directory.change(name, placement, deleted(value), { signal, fence })
        if (written !== undefined) log.error('the creation of %s did not end, and is given up', directory.namespaceOf(name))
      }
    }
    await this.#record(Object.fromEntries(overdue.slice(0, MAX_LISTED)), rows, signal)
  }

  async #record (overdue: Overdue, rows: Rows, signal: AbortSignal): Promise<void> {
    const { ports: { log }, directory, fence } = this.init
    const value = JSON.stringify(overdue)
    if (value === this.#written) return
    for (const text of overdueAlarms(overdue, rows)) log.error('pool %s: %s', directory.pool, text)
    const write: TxnOperation = value === '{}' ? { type: 'delete', key: OVERDUE } : { type: 'set', key: OVERDUE, value }
    await directory.kv.txn({ compare: [fence], then: [write] }, { signal })
    this.#written = value
  }
}
