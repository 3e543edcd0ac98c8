import { ProtocolVersionError } from '../errors.js'
import type { Configuration } from '../raft/types.js'

/**
 * Number of the newest command set, which is everything that this version understands in a log, a snapshot or a policy. A change of these,
 * or of the result of a command, needs a number that no release has. See docs/internals/versions.md.
 *
 * 1. The first one. It is in force in a configuration that names none.
 * 2. The command set in the configuration, and marks at which members compare their states.
 * 3. Appointed voters in the policy's record of members.
 * 4. Further commands and operations of the key-value machine: see `neededSet`.
 * 5. Quotas, and the deletion of the namespace in the policy.
 * 6. Items that wait for a date. Ranges that spare the rows of the clock. Rates that keep the clock stored. Takes with a claim. The rewind
 *    of cron jobs.
 *    Ids of finished items in an import.
 * 7. Finished items with their results, and the progress of items. Items with a key, and ids that are free again after a take.
 * 8. The kind of a program's own state machine in the policy.
 * 9. The floor of the sequences of queues.
 * 10. The times of items, the stack of their last error, and the errors of finished items.
 * 11. The times of an item count for no key of a quota.
 *     The founder of a recovered group in its origin, and the retirement of the old group into it.
 * 12. The ancestors of a group in its policy. The last revision of a group that was absorbed. Grants with a claim.
 *     Joins of a wait queue whose tickets must have one value. Ticks that name their entries.
 *     Expiries that are no attempts, a limit for dead letters, the promotion of items, and runs of a paused cron job.
 * 13. Releases of items with a delay. The fingerprint of the key-value machine in snapshots, and the mark that begins it anew.
 *     Joins of a wait queue that list only a few tickets. Leaders check the absorbed revision that a write names.
 * 14. Notes of log entries, with the ids of their writes. The version of a program's own state machine in the policy.
 *     Streamed snapshots.
 * 15. The built-in machine as a kind in the policy. The founding time of a group, and its wait for another group of its name.
 *     The floors of versions and of appended keys, and appended keys that are text. Writes that keep the lease or the expiry of their key.
 *     Ids that count as long as their item is in the queue. Appends with a ttl. Bounds of increments, and comparisons of counters.
 *     Offers, by which a voter commits before its leader.
 * 16. Keys that are absent once the stored time has reached their expiry. The record of jumps. Tickets that end only with their lease.
 *     Ids that are free once their item is deleted. Dead letters that hold their keys. Pushes that make a pending item more urgent.
 *     Rates that count every item that a handler has seen. Streamed backups. Whole segments in streamed snapshots.
 *     Touches of keys. The time left in the result of an increment. Conditional changes of what a queue keeps.
 */
export const COMMAND_SET = 16

/** The first command set that has each of these features. */
export const NEEDED_SETS = {
  kvCommands: 4, dates: 6, sparedClock: 6, timedRates: 6, claimedTakes: 6, refundedRates: 6, followedJobs: 7, keyedJobs: 7,
  machineKind: 8, sequenceFloor: 9, itemTimes: 10, uncountedTimes: 11, recoveryVerdicts: 11, deadRules: 12, fingerprints: 13,
  streamedSnapshots: 14, wholeSegments: 16,
  builtInKind: 15, waitingGroups: 15, keyFloors: 15, keptExpiries: 15, lastingIds: 15, expiringAppends: 15,
  boundedCounters: 15,
  exactExpiry: 16, notedJumps: 16, heldTickets: 16, freedIds: 16, heldKeys: 16, urgentPushes: 16, unseenRefunds: 16,
  writtenGroups: 16, streamedBackups: 16, touches: 16, timeLeft: 16, swappedKeeps: 16
} as const

/** Returns the command set that a configuration requires, or that a message of a node names. Nodes that know only set 1 name none. */
export function commandSetOf ({ commandSet }: Pick<Configuration, 'commandSet'>): number { return commandSet ?? 1 }

/** Returns whether a command runs in a group that has the command set `needed`. A context that names none has the newest. */
export function hasSet (context: { readonly commandSet?: number }, needed: number): boolean {
  return (context.commandSet ?? COMMAND_SET) >= needed
}

/** Returns the field that names a command set. It is absent for set 1, because nodes that know only that one would misread it. */
export function commandSetField (commandSet: number): Pick<Configuration, 'commandSet'> { return commandSet > 1 ? { commandSet } : {} }

/** @throws ProtocolVersionError if this version of raftmesh is too old for the command set */
export function checkCommandSet (commandSet: number): void {
  if (commandSet <= COMMAND_SET) return
  throw new ProtocolVersionError(`its log has commands of a newer version of raftmesh (command set ${commandSet}, and this version knows ` +
    `${COMMAND_SET}). Nothing is lost: start this node with the newer version, as the other members`)
}
