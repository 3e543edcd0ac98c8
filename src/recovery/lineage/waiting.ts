// Which of two groups of one name waits. See docs/internals/lineage.md.
import { relationOf } from './relation.js'
import type { GroupFacts, Proven } from './facts.js'

/** More voters than this give a group no advantage, so three new nodes do not stop a group of two. */
const COUNTED_VOTERS = { sinceSet16: 2, before: 3 }

export type Rival = Pick<Proven, 'facts' | 'voters'>

/** Returns whether `copy` was restored or recovered from the data of `source`. */
export function isCopyOf (copy: GroupFacts, source: GroupFacts): boolean {
  return copy.restoredAt !== undefined && copy.ancestors?.includes(source.clusterId) === true
}

/** Both groups must reach the same answer, so a rule of command set 16 applies only if both have it. */
const haveSet16 = (...groups: Rival[]): boolean => groups.every(({ facts }) => facts.isWritten !== undefined)

/** Each rule scores a group against the other one. The first rule with two different scores decides, and the higher score waits. */
const RULES: ReadonlyArray<(own: Rival, other: Rival) => number | boolean> = [
  // A wait lasts, or a change of members could move the service to the group with the other data.
  ({ facts: { waitsFor } }, other) => waitsFor?.clusterId === other.facts.clusterId && waitsFor.toMerge !== true,
  ({ facts }, other) => relationOf(facts, other.facts) === 'winner',
  ({ facts }, other) => other.facts.outlived?.includes(facts.clusterId) === true,
  ({ facts }, other) => isCopyOf(other.facts, facts),
  (own, other) => haveSet16(own, other) && own.facts.isWritten === false,
  ({ facts }) => facts.provisional,
  (own, other) => -Math.min(own.voters.length, haveSet16(own, other) ? COUNTED_VOTERS.sinceSet16 : COUNTED_VOTERS.before),
  ({ facts }) => facts.founded ?? 0,
  ({ facts }, other) => facts.clusterId > other.facts.clusterId
]

/** Returns whether `own` is the one that waits. For the same facts, exactly one of two groups does. */
export function mustWait (own: Rival, other: Rival): boolean {
  return RULES.map(score => Number(score(own, other)) - Number(score(other, own))).filter(difference => difference !== 0)[0] > 0
}
