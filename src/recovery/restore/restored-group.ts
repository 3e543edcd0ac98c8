import { randomBytes } from 'node:crypto'
import { hex } from '../../base/bytes.js'
import { COMMAND_SET } from '../../base/command-set.js'
import { InvalidArgumentError } from '../../errors.js'
import { ancestorsOf, factsOfRecovery, joinAncestors, noMerge } from '../lineage/facts.js'
import { encodeKvCommand } from '../../kv/index.js'
import { encodeConfiguration, makeConfiguration, MAX_POLICY_LENGTH } from '../../raft/configuration.js'
import { decodePolicy, emptyPolicy, encodePolicy } from '../../access/policy.js'
import { memberId } from '../../wire/index.js'
import type { Scheduler } from '../../scheduling/scheduler.js'
import type { GroupOrigin } from '../lineage/origin.js'
import type { Configuration, Entry } from '../../raft/types.js'
import type { GroupIdentity, OrderedStore } from '../../storage/index.js'

/** A number that only rises in a group, and that programs may use as a fencing token. */
interface Counter {
  /** More than any group counts in one ms. */
  readonly perMs: number
  /** More than lost members can have counted without anybody knowing. */
  readonly jump: number
}

/** Revisions, sequences and log indexes. They have at most 15 digits until 2056, and stay below {@link MAX_START} until 2151. */
export const POSITIONS: Counter = { perMs: 1_000, jump: 1_000_000_000 }
export const TERMS: Counter = { perMs: 1, jump: 1_000_000 }

/** The time at which the clock gives a counter the value 0. It must never change. */
const EPOCH = Date.UTC(2025, 0, 1)
/** Leaves room for 5 * 10^14 writes below 2^52, the largest number in the rows of a queue. */
const MAX_START = 4e15

/**
 * Returns the value from which a restored group counts on. `last` is the highest known one, and `time` is that of the last known entry.
 *
 * Restored groups of the same data know nothing of each other, and may be on different machines. They share only the time of day. So each
 * begins at the value of the clock, which no earlier group can have reached. A fixed distance on top of that would add up over
 * generations, and put them ahead of the next restored group of older data.
 *
 * @throws InvalidArgumentError if the value is above {@link MAX_START}
 */
export function startAbove (last: number, time: number, { perMs, jump }: Counter, now = Date.now()): number {
  const byClock = (now - EPOCH) * perMs
  // A counter is ahead of the clock only if this clock, or that of an earlier restored group, is wrong.
  const start = byClock > last ? byClock : last + jump + Math.max(0, now - time) * perMs
  if (start <= MAX_START) return start
  throw new InvalidArgumentError(`The new group would count on from ${start}, which is too high. ` +
    `Check the clock of this machine: it shows ${new Date(now).toISOString()}`)
}

/** The first member of a restored group, and what it knows of the old group. */
export interface Founding {
  readonly store: OrderedStore
  /** Peer id of this node. */
  readonly self: string
  readonly identity: GroupIdentity
  /** Wall-clock time, in ms. */
  readonly now: number
  /** Whether the time since the state was taken counts for ttls and delays. Default true. */
  readonly countTime?: boolean | undefined
  /** A revision that the old group has reached elsewhere. The restored group begins above it. Default 0. */
  readonly revision?: number
  /** Cluster ids of the groups of this name that a pool has ended, the most recent one last. */
  readonly ended?: readonly string[] | undefined
  /** Set if a backup has the founder's own data. */
  readonly kind?: 'recovery' | undefined
  /** The scheduler of the node, if it is running. */
  readonly scheduler?: Scheduler
}

/** Identity of a new group, and of this node in it. */
export function newIdentity (): GroupIdentity {
  return { clusterId: new Uint8Array(randomBytes(32)), incarnation: randomBytes(8).toString('hex') }
}

/**
 * Returns the first configuration of a restored group: this node is its only member. The rules about who may join, read and write stay.
 * With `replaces`, the members of that group join the restored group as soon as they meet it. It has this version's command set, which
 * covers everything that the state may contain.
 */
export function firstConfiguration (
  peer: string, { incarnation }: GroupIdentity, policy: string | undefined, replaces?: Uint8Array, origin?: GroupOrigin
): Configuration {
  const old = policy === undefined ? emptyPolicy : decodePolicy(policy)
  const { admission, authorized, roles, machine, machineVersion, merge, record } = old
  const { removed = [] } = record ?? {}
  const rules = {
    // The others drop the messages of a member that is not on the allow-list.
    authorized: admission === undefined || authorized.includes(peer) ? authorized : [...authorized, peer].sort(),
    roles,
    machineVersion,
    ...(machine === undefined ? {} : { machine }),
    ...(removed.length === 0 ? {} : { record: { removed, learners: [], absent: {} } }),
    ...(admission === undefined ? {} : { admission }),
    ...(replaces === undefined ? {} : { merge: factsOfRecovery(merge, hex(replaces)) })
  }
  // The data may contain a part of each group that the old one had accepted.
  const ancestors = origin && joinAncestors([...ancestorsOf(old), ...merge?.awaited ?? [], ...merge?.accepts ?? [], origin.from])
  // The data must come back also if the rules leave no room for the origin and the ancestors.
  const whole = encodePolicy({ ...rules, origin, ...ancestors && { merge: { ...rules.merge ?? noMerge, ancestors } } })
  const next = whole.length <= MAX_POLICY_LENGTH ? whole : encodePolicy(rules)
  return { ...makeConfiguration([memberId(peer, incarnation)]), policy: next, commandSet: COMMAND_SET }
}

type Position = Pick<Entry, 'index' | 'term' | 'time'>

export function configurationEntry (at: Position, configuration: Configuration): Entry {
  return { ...at, kind: 'config', data: encodeConfiguration(configuration) }
}

/** Returns the command that makes revisions jump, and marks the history before as compacted. With `sequences`, those of queues jump too. */
export function raiseEntry (at: Position, revision: number, also: { sequences?: true } = {}): Entry {
  return { ...at, kind: 'command', data: encodeKvCommand({ type: 'raise', revision, ...also }) }
}
