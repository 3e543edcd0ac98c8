import { createHash } from 'node:crypto'
import { toString as bytesToString } from 'uint8arrays/to-string'
import { fromString } from 'uint8arrays/from-string'
import { InvalidArgumentError } from '../errors.js'
import { checkMachineVersion, machineVersionField } from '../base/machine-version.js'
import { prefixEnd } from '../base/bytes.js'
import { isClusterId, isGroupOrigin } from '../recovery/lineage/origin.js'
import { mergeFactsOf } from '../recovery/lineage/facts.js'
import { decodeRecord, encodeRecord } from './group-records.js'
import type { GroupOrigin } from '../recovery/lineage/origin.js'
import type { GroupRecord } from '../formation/index.js'
import type { MergeFacts } from '../recovery/lineage/facts.js'
import type { KeySpan } from '../machine/types.js'

/** The rights of a peer outside the group for the keys under a prefix. Each role includes those before it. */
export const ROLES = ['none', 'read', 'write', 'admin'] as const
export type Role = typeof ROLES[number]

/** In place of a peer id: the rule applies to all peers without a rule of their own for the key. */
export const EVERYBODY = '*'

/**
 * Beginning of the name of an access token, which takes the place of a peer id in a rule. The name contains a hash of the token. A token
 * has only the rights of its own rules: the default and the rules for {@link EVERYBODY} are for peers.
 */
const TOKEN = 'token:'
const TOKEN_NAME = /^token:[a-z0-9-]{1,32}\.[0-9a-z]{1,12}\.[A-Za-z0-9_-]{43}$/

export const isToken = (principal: string): boolean => principal.startsWith(TOKEN)
/** Returns whether a name has the form `token:<label>.<end, in seconds, base 36>.<hash, base64url>`. */
export const isTokenName = (principal: unknown): principal is string => typeof principal === 'string' && TOKEN_NAME.test(principal)

export interface RoleRule {
  /** Peer id, name of a token, or {@link EVERYBODY}. */
  readonly peer: string
  /** Prefix of the keys that the rule applies to, as hex digits. Empty: all keys. */
  readonly prefix: string
  readonly role: Role
}

export type OwnMachineKind = 'plain' | 'exactly-once'

/**
 * Who may become a member, and what peers outside the group may do. It is part of the configuration, so it is replicated and rolled back
 * with the list of members.
 */
export interface Policy {
  /** The namespace is deleted. No command follows in the log, and members erase their data once this is committed. */
  readonly deleted?: true
  /**
   * The group was founded without knowing the number of nodes, so there may be a second one that should be the same. This group gives way
   * by itself.
   */
  readonly provisional?: true
  /**
   * Founding time in ms since 1970, which the first leader commits. 0 for a group that is older than command set 15. Absent before that
   * set, and in the tenants of a pool.
   */
  readonly founded?: number
  /** Decisions about merging with other groups of the same name. Absent if there are none. */
  readonly merge?: MergeFacts
  /** Only peers in `authorized` may become members. Absent: the leader's own option decides. */
  readonly admission?: 'allow-list'
  /** Peer ids, sorted. */
  readonly authorized: readonly string[]
  /** Sorted by peer and prefix. There is at most one rule for each pair. */
  readonly roles: readonly RoleRule[]
  /** The group's kind of state machine. Absent until it is recorded: for an own one from command set 8 on, otherwise from 15 on. */
  readonly machine?: OwnMachineKind | 'built-in'
  /** Version of the program's own state machine. Absent for version 0, and so before command set 14. */
  readonly machineVersion?: number
  /** Absent unless the group was restored or recovered, and before command set 9. */
  readonly origin?: GroupOrigin | undefined
  /** The group's notes on its members, such as removals. Absent if there are none. */
  readonly record?: GroupRecord
}

export const emptyPolicy: Policy = Object.freeze({ authorized: [], roles: [] })
/** Policy of a group that the mode `auto` founded. It is in the first log entry, so it must be the same on all founders. */
export const provisionalPolicy: Policy = Object.freeze({ provisional: true, authorized: [], roles: [] })

export const MAX_PEERS = 1_024
export const MAX_RULES = 1_024
const MAX_PEER_LENGTH = 128
const MAX_PREFIX_LENGTH = 512

export const atLeast = (role: Role, wanted: Role): boolean => ROLES.indexOf(role) >= ROLES.indexOf(wanted)

export function isRole (role: unknown): role is Role { return ROLES.some(known => known === role) }

const RETIRED = '"retired":'
const WAITING = '"waitsFor":'
const NO_IMPORT = '"accepts":[]'
const DELETED = '{"deleted":true'

/** Returns whether this policy deletes the namespace. */
export function isDeleted (policy: string | undefined): boolean { return policy?.startsWith(DELETED) === true }

/**
 * Returns whether the log of a group with this policy accepts no commands: the group is deleted, has merged into another one, or waits for
 * another one and has none to import. Searches the text without decoding it, because this runs for every batch of writes.
 */
export function closesLog (policy = ''): boolean {
  return isDeleted(policy) || policy.includes(RETIRED) || (policy.includes(WAITING) && policy.includes(NO_IMPORT))
}

/**
 * Returns a digest of the rules about who may join, read and write. Groups with the same rules have the same digest. Empty if there are no
 * rules.
 */
export function digestOfRules ({ admission, roles }: Policy): string {
  return admission === undefined && roles.length === 0 ? '' : createHash('sha256').update(JSON.stringify([admission, roles])).digest('hex')
}

/** Encodes a policy. Equal policies result in the same text, so texts can be compared. */
export function encodePolicy (policy: Policy): string {
  const { deleted, machineVersion, provisional, founded, merge, admission, authorized, roles, machine, origin, record } = policy
  return JSON.stringify({
    // `isDeleted` and `machineVersionOf` rely on the places of these two.
    ...(deleted === undefined ? {} : { deleted }),
    ...machineVersionField(machineVersion),
    ...(provisional === undefined ? {} : { provisional }),
    ...(founded === undefined ? {} : { founded }),
    ...(merge === undefined ? {} : { merge }),
    ...(admission === undefined ? {} : { admission }),
    authorized,
    roles: roles.map(({ peer, prefix, role }) => [peer, prefix, role]),
    ...(machine === undefined ? {} : { machine }),
    ...(origin === undefined ? {} : { origin }),
    ...encodeRecord(record)
  })
}

/** Returns the text of a policy with another version of the state machine. */
export function withMachineVersion (policy: string | undefined, machineVersion: number): string {
  return encodePolicy({ ...policy === undefined ? emptyPolicy : decodePolicy(policy), machineVersion })
}

/** Returns the policy without the facts that no client needs, and that an old one cannot decode. */
export function policyForClients (
  { deleted: _deleted, founded: _founded, machine: _machine, machineVersion: _version, origin: _origin, ...policy }: Policy
): Policy {
  const { merge, record } = policy
  return {
    ...policy,
    ...(merge && { merge: mergeFactsOf({ ...merge, ancestors: [], awaited: [], waitsFor: undefined, conflicts: [], outlived: [] }) }),
    ...(record === undefined ? {} : { record: { removed: record.removed, learners: record.learners, absent: record.absent } })
  }
}

/** @throws InvalidArgumentError if the text is not the result of {@link encodePolicy} in this version */
export function decodePolicy (text: string): Policy {
  let parsed: unknown
  try {
    parsed = JSON.parse(text)
  } catch (cause) {
    throw new InvalidArgumentError('The policy is not JSON', { cause })
  }
  if (typeof parsed !== 'object' || parsed === null || Array.isArray(parsed)) {
    throw new InvalidArgumentError('The policy is not a JSON object')
  }
  const { deleted, provisional, founded, merge, admission, authorized, roles, machine, machineVersion = 0, origin, members, ...rest } =
    parsed as Record<string, unknown>
  const unknown = Object.keys(rest)
  if (unknown.length > 0) {
    const names = unknown.join(', ').slice(0, 100)
    throw new InvalidArgumentError(`The policy has fields that this version does not know (${names}): upgrade this node`)
  }
  if (provisional !== undefined && provisional !== true) {
    throw new InvalidArgumentError('The policy has a value of "provisional" that this version does not know: upgrade this node')
  }
  if (deleted !== undefined && deleted !== true) {
    throw new InvalidArgumentError('The policy has a value of "deleted" that this version does not know: upgrade this node')
  }
  if (admission !== undefined && admission !== 'allow-list') {
    throw new InvalidArgumentError('The policy has an admission that this version does not know: upgrade this node')
  }
  if (machine !== undefined && machine !== 'plain' && machine !== 'exactly-once' && machine !== 'built-in') {
    throw new InvalidArgumentError('The policy has a kind of state machine that this version does not know: upgrade this node')
  }
  if (founded !== undefined && typeof founded !== 'number') throw new InvalidArgumentError('The founding time of the policy is no number')
  if (origin !== undefined && !isGroupOrigin(origin)) {
    throw new InvalidArgumentError('The policy has an origin that this version does not know: upgrade this node')
  }
  if (!Array.isArray(authorized) || !Array.isArray(roles)) {
    throw new InvalidArgumentError('The policy must have the lists authorized and roles')
  }
  const policy: Policy = {
    ...(deleted === undefined ? {} : { deleted }),
    ...(provisional === undefined ? {} : { provisional }),
    ...(founded === undefined ? {} : { founded }),
    ...(merge === undefined ? {} : { merge: readMerge(merge) }),
    ...(admission === undefined ? {} : { admission }),
    authorized: authorized.map(checkedPeer),
    roles: roles.map(readRule),
    ...machineVersionField(checkMachineVersion(machineVersion, 'The machine version of the policy')),
    ...(machine === undefined ? {} : { machine }),
    ...(origin === undefined ? {} : { origin }),
    ...decodeRecord(members)
  }
  checkPolicy(policy)
  return policy
}

/** @throws InvalidArgumentError if one of the lists is too long or not sorted */
export function checkPolicy ({ authorized, roles }: Policy): void {
  if (authorized.length > MAX_PEERS) {
    throw new InvalidArgumentError(`The policy would authorize ${authorized.length} peers, at most ${MAX_PEERS} are allowed: ` +
      'deauthorize some')
  }
  if (roles.length > MAX_RULES) {
    throw new InvalidArgumentError(`The policy would have ${roles.length} roles, at most ${MAX_RULES} are allowed: ` +
      'set some back to "default"')
  }
  if (authorized.some((peer, i) => i > 0 && peer <= authorized[i - 1])) {
    throw new InvalidArgumentError('The authorized peers of the policy are not in order')
  }
  if (roles.some((rule, i) => i > 0 && order(roles[i - 1], rule) >= 0)) {
    throw new InvalidArgumentError('The roles of the policy are not in order')
  }
}

export function authorize (policy: Policy, ...peers: readonly string[]): Policy {
  return { ...policy, authorized: [...new Set([...policy.authorized, ...peers])].sort(byCodeUnit) }
}

/** Takes the peer off the list and deletes its roles. An admin that kept its role could authorize itself again. */
export function deauthorize (policy: Policy, peer: string): Policy {
  const authorized = policy.authorized.filter(other => other !== peer)
  return { ...policy, authorized, roles: policy.roles.filter(rule => rule.peer !== peer) }
}

/** Sets the role of a peer for a prefix. Undefined deletes the rule. */
export function setRole (policy: Policy, peer: string, prefix: Uint8Array, role: Role | undefined): Policy {
  const hex = bytesToString(prefix, 'base16')
  const roles = policy.roles.filter(rule => rule.peer !== peer || rule.prefix !== hex)
  if (role !== undefined) roles.push({ peer, prefix: hex, role })
  return { ...policy, roles: roles.sort(order) }
}

/**
 * Returns what a peer outside the group may do with a key. The peer's own rule with the longest prefix applies, or else that for everybody,
 * or else `fallback`.
 */
export function roleAt (policy: Policy, peer: string, key: Uint8Array, fallback: Role): Role {
  if (policy.roles.length === 0) return fallback
  const hex = bytesToString(key, 'base16')
  const rule = longest(policy, peer, hex) ?? (isToken(peer) ? undefined : longest(policy, EVERYBODY, hex))
  return rule?.role ?? fallback
}

/** Returns the lowest role that the peer has for any key of a span. */
export function leastRoleWithin (policy: Policy, peer: string, { from, to }: KeySpan, fallback: Role): Role {
  let least = roleAt(policy, peer, from, fallback)
  // The role can only change at the first key of a rule, and after its last one.
  for (const rule of rulesOf(policy, peer)) {
    for (const edge of edgesOf(rule)) {
      if (Buffer.compare(edge, from) < 0 || (to !== undefined && Buffer.compare(edge, to) >= 0)) continue
      const role = roleAt(policy, peer, edge, fallback)
      if (atLeast(least, role)) least = role
    }
  }
  return least
}

/** Returns a rule of the peer's own that denies a role for some keys of a span, and that wins over any rule for `scope`. */
export function denyingRule (
  { roles }: Policy, peer: string, { from, to }: KeySpan, wanted: Role, scope: Uint8Array
): RoleRule | undefined {
  const [first, end] = [bytesToString(from, 'base16'), to === undefined ? undefined : bytesToString(to, 'base16')]
  return roles.find(rule => rule.peer === peer && !atLeast(rule.role, wanted) && rule.prefix.length > 2 * scope.byteLength &&
    (first.startsWith(rule.prefix) || (rule.prefix > first && (end === undefined || rule.prefix < end))))
}

/** Returns the highest role that the peer has for any key. */
export function bestRole (policy: Policy, peer: string, fallback: Role): Role {
  let best = roleAt(policy, peer, new Uint8Array(0), fallback)
  for (const { prefix } of rulesOf(policy, peer)) {
    // Looked up with `roleAt`, because a rule for everybody does not apply if the peer has one of its own there.
    const role = roleAt(policy, peer, fromString(prefix, 'base16'), fallback)
    if (atLeast(role, best)) best = role
  }
  return best
}

function rulesOf ({ roles }: Policy, peer: string): RoleRule[] {
  return roles.filter(rule => rule.peer === peer || rule.peer === EVERYBODY)
}

function edgesOf ({ prefix }: RoleRule): Uint8Array[] {
  const first = fromString(prefix, 'base16')
  return first.some(byte => byte !== 0xff) ? [first, prefixEnd(first)] : [first]
}

function longest (policy: Policy, peer: string, hex: string): RoleRule | undefined {
  let found: RoleRule | undefined
  for (const rule of policy.roles) {
    if (rule.peer === peer && hex.startsWith(rule.prefix) && rule.prefix.length >= (found?.prefix.length ?? 0)) found = rule
  }
  return found
}

function readRule (value: unknown): RoleRule {
  if (!Array.isArray(value) || value.length !== 3) throw new InvalidArgumentError('A role of the policy must be [peer, prefix, role]')
  const [peer, prefix, role] = value as unknown[]
  if (typeof prefix !== 'string' || prefix.length > 2 * MAX_PREFIX_LENGTH || !/^(?:[0-9a-f]{2})*$/.test(prefix)) {
    throw new InvalidArgumentError('A role of the policy has a prefix that is too long or not hex digits')
  }
  if (!isRole(role)) throw new InvalidArgumentError('The policy has a role that this version does not know: upgrade this node')
  return { peer: checkedPeer(peer), prefix, role }
}

function readMerge (value: unknown): MergeFacts {
  const { accepts, declines, absorbed, replaced = [], retired, ancestors, awaited, waitsFor, conflicts = [], outlived = [], ...rest } =
    Object(value) as Record<string, unknown>
  const isId = (id: unknown): id is string => typeof id === 'string' && /^[0-9a-f]{64}$/.test(id)
  const isList = (ids: unknown): ids is string[] => Array.isArray(ids) && ids.every(isId)
  const isKnown = Object.keys(rest).length === 0 && (retired === undefined || isId(retired)) &&
    [replaced, conflicts, outlived].every(isList) && (waitsFor === undefined || isWait(waitsFor)) &&
    [ancestors ?? [], awaited ?? []].every(ids => Array.isArray(ids) && ids.every(isClusterId))
  if (!isKnown || !isList(accepts) || !isList(declines) || !isList(absorbed)) {
    throw new InvalidArgumentError('The policy has facts about merging that this version does not know: upgrade this node')
  }
  return value as MergeFacts
}

function isWait (value: unknown): boolean {
  const { clusterId, voters, toMerge = true, silentSince = 0 } = Object(value) as Record<string, unknown>
  return isClusterId(clusterId) && Array.isArray(voters) && voters.every(voter => typeof voter === 'string') &&
    toMerge === true && typeof silentSince === 'number'
}

function checkedPeer (peer: unknown): string {
  if (typeof peer !== 'string' || peer.length === 0 || peer.length > MAX_PEER_LENGTH) {
    throw new InvalidArgumentError('A peer of the policy is not a peer id')
  }
  return peer
}

function order (a: RoleRule, b: RoleRule): number {
  return byCodeUnit(a.peer, b.peer) || byCodeUnit(a.prefix, b.prefix)
}

/** Compares without the locale, because the text must be the same on every node. */
function byCodeUnit (a: string, b: string): number {
  return a < b ? -1 : a > b ? 1 : 0
}
