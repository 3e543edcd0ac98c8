import { randomBytes } from 'node:crypto'
import { hex } from '../base/bytes.js'
import { COMMAND_SET } from '../base/command-set.js'
import { factsOfSuccessor } from '../formation/index.js'
import { encodeKvCommand } from '../machine/index.js'
import { encodeConfiguration, makeConfiguration } from '../raft/configuration.js'
import { decodePolicy, emptyPolicy, encodePolicy } from '../node/access/policy.js'
import { memberId } from '../wire/index.js'
import type { Configuration, Entry } from '../raft/types.js'
import type { GroupIdentity } from '../storage/index.js'

/**
 * Distance between the last known revision of a group and the first one of its successor. The lost members may have used revisions that
 * nobody knows any more, and a fencing token must never be used twice.
 */
const REVISION_JUMP = 1_000_000_000

/**
 * The same for the log index after a restore, and for the term after a recovery. A state machine of the program's own has no revisions, but
 * it may use these as tokens.
 */
export const INDEX_JUMP = 1_000_000_000
export const TERM_JUMP = 1_000_000

/** Identity of a new group, and of this node in it. */
export function newIdentity (): GroupIdentity {
  return { clusterId: new Uint8Array(randomBytes(32)), incarnation: randomBytes(8).toString('hex') }
}

/**
 * Returns the first configuration of a successor: this node is its only member. The rules about who may join, read and write stay. With
 * `replaces`, the members of that group join the successor as soon as they meet it. It has this version's command set, which covers
 * everything that the state may contain.
 */
export function firstConfiguration (
  peer: string, { incarnation }: GroupIdentity, policy: string | undefined, replaces?: Uint8Array
): Configuration {
  const { admission, authorized, roles, merge, record } = policy === undefined ? emptyPolicy : decodePolicy(policy)
  const { removed = [] } = record ?? {}
  const next = encodePolicy({
    // The others drop the messages of a member that is not on the allow-list.
    authorized: admission === undefined || authorized.includes(peer) ? authorized : [...authorized, peer].sort(),
    roles,
    ...(removed.length === 0 ? {} : { record: { removed, learners: [], absent: {} } }),
    ...(admission === undefined ? {} : { admission }),
    ...(replaces === undefined ? {} : { merge: factsOfSuccessor(merge, hex(replaces)) })
  })
  return { ...makeConfiguration([memberId(peer, incarnation)]), policy: next, commandSet: COMMAND_SET }
}

type Position = Pick<Entry, 'index' | 'term' | 'time'>

export function configurationEntry (at: Position, configuration: Configuration): Entry {
  return { ...at, kind: 'config', data: encodeConfiguration(configuration) }
}

/** Returns the command that makes revisions jump, and marks the history before as compacted. */
export function raiseEntry (at: Position, revision: number): Entry {
  return { ...at, kind: 'command', data: encodeKvCommand({ type: 'raise', revision: revision + REVISION_JUMP }) }
}
