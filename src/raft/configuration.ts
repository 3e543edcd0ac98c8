import type { Configuration, MemberChange, MemberId } from './types.js'

/** A configuration or a change of it is not valid. Nothing was changed. */
export class ConfigurationError extends Error {
  override readonly name = 'ConfigurationError'
  constructor (message: string, readonly reason: 'invalid-change' | 'unknown-member' = 'invalid-change') { super(message) }
}

const MAX_MEMBERS = 1_024
const MAX_ID_LENGTH = 512
/** Maximum characters of a policy. Bounded, because a configuration must fit into a frame, and each one in the log is kept in memory. */
export const MAX_POLICY_LENGTH = 64 * 1024
const LISTS = ['voters', 'outgoing', 'learners', 'learnersNext'] as const

/** The configuration of a joining node, which knows no member yet. */
export const emptyConfiguration: Configuration = Object.freeze({ voters: [], outgoing: [], learners: [], learnersNext: [] })

/** Returns a configuration with these voters and learners, which may be in any order. */
export function makeConfiguration (voters: readonly MemberId[], learners: readonly MemberId[] = []): Configuration {
  const configuration = { voters: sorted(voters), outgoing: [], learners: sorted(learners), learnersNext: [] }
  validateConfiguration(configuration)
  return configuration
}

export const isJoint = (c: Configuration): boolean => c.outgoing.length > 0
/** Returns whether the member votes. In a joint configuration, the voters of both halves do. */
export const isVoter = (c: Configuration, id: MemberId): boolean => c.voters.includes(id) || c.outgoing.includes(id)
export const isMember = (c: Configuration, id: MemberId): boolean => isVoter(c, id) || c.learners.includes(id)

/** Returns all members that get the log, sorted. */
export function membersOf (c: Configuration): MemberId[] {
  return sorted(new Set([...c.voters, ...c.outgoing, ...c.learners]))
}

/** Returns all members that vote, sorted. */
export function votersOf (c: Configuration): MemberId[] {
  return isJoint(c) ? sorted(new Set([...c.voters, ...c.outgoing])) : [...c.voters]
}

export function equalConfigurations (a: Configuration, b: Configuration): boolean {
  return a.policy === b.policy && a.commandSet === b.commandSet &&
    LISTS.every(list => a[list].length === b[list].length && a[list].every((id, i) => id === b[list][i]))
}

/** Throws {@link ConfigurationError} unless the lists are sorted, within their limits, and no member has two roles. */
export function validateConfiguration (c: Configuration): void {
  for (const list of LISTS) {
    const ids = c[list]
    if (ids.length > MAX_MEMBERS) throw new ConfigurationError(`${ids.length} ${list} are over the bound of ${MAX_MEMBERS}`)
    for (const { length } of ids) {
      if (length === 0 || length > MAX_ID_LENGTH) {
        throw new ConfigurationError(`${list} holds an id of ${length} characters: 1 to ${MAX_ID_LENGTH} are needed`)
      }
    }
    const unsorted = ids.findIndex((id, i) => i > 0 && id <= ids[i - 1])
    if (unsorted > 0) {
      throw new ConfigurationError(`${list} is not sorted without duplicates: '${ids[unsorted - 1]}' comes before '${ids[unsorted]}'`)
    }
  }
  if (c.policy !== undefined && c.policy.length > MAX_POLICY_LENGTH) {
    throw new ConfigurationError(`a policy of ${c.policy.length} characters is over the bound of ${MAX_POLICY_LENGTH}`)
  }
  if (c.commandSet !== undefined && !(Number.isSafeInteger(c.commandSet) && c.commandSet > 1)) {
    throw new ConfigurationError('the command set of a configuration is not a whole number above 1')
  }
  const others = c.outgoing.length + c.learners.length
  if (c.voters.length === 0 && others > 0) throw new ConfigurationError('no voter is left: a group needs at least one')
  for (const id of c.learners) {
    if (isVoter(c, id)) throw new ConfigurationError(`'${id}' is both a voter and a learner`)
  }
  for (const id of c.learnersNext) {
    const leaving = c.outgoing.includes(id) && !c.voters.includes(id)
    if (!leaving) throw new ConfigurationError(`'${id}' is to become a learner, but is no voter that is leaving`)
  }
}

/**
 * Returns the next configuration for `changes`. If they add, remove or demote at most one voter, it is the final one, because the old and
 * the new majorities overlap (Ongaro §4.1). Otherwise it is a joint configuration (Raft §6). A new policy is in force at once, even while
 * the configuration is joint.
 *
 * @throws ConfigurationError
 */
export function changeConfiguration (
  from: Configuration, changes: readonly MemberChange[], policy = from.policy, commandSet = from.commandSet
): Configuration {
  if (isJoint(from)) throw new ConfigurationError('the configuration is joint: it must be left before the next change')
  if (changes.length === 0 && policy === from.policy && commandSet === from.commandSet) throw new ConfigurationError('no change was given')
  if ((commandSet ?? 1) < (from.commandSet ?? 1)) throw new ConfigurationError('the command set of a group never falls')
  const voters = new Set(from.voters)
  const learners = new Set(from.learners)
  const named = new Set<MemberId>()
  for (const { op, member } of changes) {
    if (named.has(member)) throw new ConfigurationError(`'${member}' is named by two changes: give one for each member`)
    named.add(member)
    const known = [voters.delete(member), learners.delete(member)].includes(true)
    if (op === 'add-voter') voters.add(member)
    else if (op === 'add-learner') learners.add(member)
    else if (!known) throw new ConfigurationError(`'${member}' is no member, so it can't be removed`, 'unknown-member')
  }
  if (voters.size === 0) throw new ConfigurationError('the change would leave no voter: a group needs at least one')
  const target: Configuration = {
    voters: sorted(voters), outgoing: [], learners: sorted(learners), learnersNext: [], ...settingsOf({ policy, commandSet })
  }
  validateConfiguration(target)
  if (equalConfigurations(from, target)) throw new ConfigurationError('the configuration already is as the change would make it')
  const joined = target.voters.filter(id => !from.voters.includes(id)).length
  const left = from.voters.filter(id => !voters.has(id)).length
  return joined + left <= 1 ? target : enterJoint(from, target)
}

/** Returns the joint configuration. A voter of the old half cannot be a learner as well, so it becomes one when the joint one is left. */
function enterJoint (from: Configuration, target: Configuration): Configuration {
  const joint: Configuration = {
    voters: target.voters,
    outgoing: from.voters,
    learners: target.learners.filter(id => !from.voters.includes(id)),
    learnersNext: target.learners.filter(id => from.voters.includes(id)),
    ...settingsOf(target)
  }
  validateConfiguration(joint)
  return joint
}

export function leaveJoint (joint: Configuration): Configuration {
  if (!isJoint(joint)) throw new ConfigurationError('the configuration is not joint: there is nothing to leave')
  return {
    voters: joint.voters, outgoing: [], learners: sorted([...joint.learners, ...joint.learnersNext]), learnersNext: [],
    ...settingsOf(joint)
  }
}

/** Returns the data of a log entry of kind `config`. */
export function encodeConfiguration (configuration: Configuration): Uint8Array {
  validateConfiguration(configuration)
  const { voters, outgoing, learners, learnersNext } = configuration
  return new TextEncoder().encode(JSON.stringify({ voters, outgoing, learners, learnersNext, ...settingsOf(configuration) }))
}

/**
 * Decodes a configuration from {@link encodeConfiguration}.
 *
 * @throws ConfigurationError if the bytes are anything else
 */
export function decodeConfiguration (bytes: Uint8Array): Configuration {
  let parsed: unknown
  try {
    parsed = JSON.parse(new TextDecoder('utf-8', { fatal: true }).decode(bytes))
  } catch {
    throw new ConfigurationError(`${bytes.length} bytes are no configuration: not JSON in UTF-8`)
  }
  if (typeof parsed !== 'object' || parsed === null || Array.isArray(parsed)) {
    throw new ConfigurationError('a configuration is a JSON object')
  }
  const fields = new Map(Object.entries(parsed))
  const [voters, outgoing, learners, learnersNext] = LISTS.map(list => idList(fields.get(list), list))
  // Configurations of older versions have no policy.
  const policy: unknown = fields.get('policy')
  if (fields.has('policy') && typeof policy !== 'string') throw new ConfigurationError('the policy of a configuration is not text')
  // Versions that know only the first command set refuse the field `commandSet` here, and so stop before any entry that they could misread.
  const settings = settingsOf({ policy, commandSet: fields.get('commandSet') } as Settings)
  if (fields.size !== LISTS.length + Object.keys(settings).length) {
    throw new ConfigurationError(`a configuration has the fields ${LISTS.join(', ')}, maybe policy and commandSet, and no others`)
  }
  const configuration: Configuration = { voters, outgoing, learners, learnersNext, ...settings }
  validateConfiguration(configuration)
  return configuration
}

type Settings = Pick<Configuration, 'policy' | 'commandSet'>

/** Returns only the settings that are set. A field that is undefined would make two equal configurations differ. */
function settingsOf ({ policy, commandSet }: Settings): Settings {
  return { ...(policy === undefined ? {} : { policy }), ...(commandSet === undefined ? {} : { commandSet }) }
}

function idList (value: unknown, list: string): MemberId[] {
  if (!Array.isArray(value) || !value.every(id => typeof id === 'string')) {
    throw new ConfigurationError(`${list} is not a list of member ids`)
  }
  return value
}

/** Sorts by code unit, not by locale, because the order must be the same on every node. */
function sorted (ids: Iterable<MemberId>): MemberId[] {
  return [...ids].sort((a, b) => a < b ? -1 : a > b ? 1 : 0)
}
