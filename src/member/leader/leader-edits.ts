import { pause } from '../../base/async/signals.js'
import type { Clock } from '../../base/async/clock.js'
import type { GroupHandle } from '../../engine/index.js'
import type { Configuration, RaftStatus } from '../../raft/types.js'
import type { Log } from '../../base/log.js'

const RETRY_MS = 500

export interface LeaderEditsInit {
  readonly namespace: string
  readonly clock: Clock
  readonly log: Log
  /** Whether this member leads the group, and can still do something for it. */
  readonly leads: (group: GroupHandle) => boolean
  /** Resolves once no change of the membership is under way. */
  readonly configurationSettled: () => Promise<RaftStatus>
}

/** Returns the new policy as text, or undefined if there is nothing to change. */
export type Edit = (configuration: Configuration) => string | undefined
export type EditPolicy = (group: GroupHandle, edit: Edit) => Promise<void>

/**
 * Changes the policy of a group because its leader decided to. Retries until there is nothing left to change, or until this member no
 * longer leads or is closed. Never rejects.
 */
export async function editAsLeader (init: LeaderEditsInit, group: GroupHandle, edit: Edit): Promise<void> {
  const { namespace, clock, log, leads, configurationSettled } = init
  while (leads(group)) {
    let expectedIndex: number | undefined
    try {
      const { configuration, configurationIndex } = await configurationSettled()
      expectedIndex = configurationIndex
      const policy = edit(configuration)
      if (policy === undefined) return
      await group.changeMembers([], { expectedIndex, policy })
    } catch (error) {
      log('the policy of %s is not changed yet: %s', namespace, (error as Error).message)
      // If another change was first, this one follows as soon as that is committed.
      const hasLostRace = expectedIndex !== undefined && leads(group) && group.status().configurationIndex !== expectedIndex
      if (!hasLostRace) await pause(clock, RETRY_MS)
    }
  }
}
