import { adoptionOf } from './directory.js'
import { alarm } from './planner.js'
import { hasEnded, isUnderWay, leaseWaitOf } from './adoption.js'
import type { Contents, Placement } from './directory.js'

/** How long a step of an adoption may take before it is reported, in ms. */
export const STEP_MS = 60_000

export type AdoptionStep = 'sending' | 'closing' | 'leases' | 'copying'

/** Returns the step that the adoption of a name is at. Undefined if none is under way. */
export function stepOf (placement: Placement): AdoptionStep | undefined {
  const adoption = adoptionOf(placement)
  if (adoption === undefined) return placement.state === 'restoring' && placement.id !== undefined ? 'copying' : undefined
  return !isUnderWay(adoption) ? 'sending' : hasEnded(adoption, placement.id) ? 'leases' : 'closing'
}

const AGAIN = 'Start its nodes. If they stay off, run "raftmesh pool restore" or "raftmesh pool recover" again with --missing-stay-off'
const CANCEL = '"raftmesh pool restore --cancel" gives it up'

/** Cause and remedy for each step that does not end. */
export const STALLED: Readonly<Record<AdoptionStep, readonly [string, string]>> = {
  sending: ['A restore still waits for its backup', `If no restore runs any more, run "raftmesh pool restore" again. ${CANCEL}.`],
  closing: ['A restore or recovery waits for the end of the old group', `${AGAIN}. ${CANCEL}.`],
  leases: ['A restore or recovery waits for the node with the new data', `${AGAIN}. ${CANCEL}.`],
  copying: ['A restored or recovered group does not have its copies yet', `${AGAIN}.`]
}

/** Returns the alarms for adoptions that need an operator. `now`: wall-clock time, in ms. */
export function adoptionAlarms ({ placements }: Pick<Contents, 'placements'>, now: number): string[] {
  const late: Record<AdoptionStep, string[]> = { sending: [], closing: [], leases: [], copying: [] }
  const [failed, stray]: string[][] = [[], []]
  for (const [name, { value: placement }] of placements) {
    const { adoption, adopted, state, strays } = placement
    const step = stepOf(placement)
    const dueAt = adoption === undefined ? adopted?.at ?? 0 : adoption.at + leaseWaitOf(adoption)
    if (step !== undefined) {
      if (now > dueAt + STEP_MS) late[step].push(name)
    } else if (state === 'restoring') failed.push(name)
    else if (state === 'ready' && strays !== undefined) stray.push(name)
  }
  return [
    ...alarm(failed, 'The restore has failed', 'Restore another backup with "raftmesh pool restore --name", or delete the name.'),
    ...Object.entries(late).flatMap(([step, names]) => alarm(names, ...STALLED[step as AdoptionStep])),
    ...alarm(stray, 'A node has another group than the directory names',
      'It was recovered on that node, or the directory is older than it. "raftmesh pool recover" continues from that group.')
  ]
}
