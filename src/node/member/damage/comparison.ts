import { backoffMs } from '../../../base/async/backoff.js'
import { pause } from '../../../base/async/signals.js'
import { messageOf } from '../../../errors.js'
import { isVoter } from '../../../raft/configuration.js'
import { isQuorum } from '../../../raft/quorum.js'
import { corruptError } from '../../../storage/index.js'
import { memberId, peerOf } from '../../../wire/index.js'
import { allMembers } from '../../../protocol/group-view.js'
import type { Verification, VerifiedMember } from '../../../api/api.js'
import type { Log } from '../../../base/log.js'
import type { Clock } from '../../../base/async/clock.js'
import type { GroupHandle } from '../../../engine/index.js'
import type { Configuration, MemberId } from '../../../raft/types.js'

/** A member's digest at a mark. Empty text: it offers none. */
export interface MemberDigest { readonly incarnation: string, readonly digest: string }

/** Stands for the fingerprint of a member that has stopped because it is damaged. */
export const DAMAGED = 'damaged'

export interface ComparisonPorts {
  readonly group: Pick<GroupHandle, 'namespace' | 'self' | 'status' | 'stopDamaged'>
  readonly clock: Clock
  readonly log: Log
  /** Asks a peer for its digest at a mark. Resolves with undefined if that is not ready yet. */
  readonly ask: (peer: string, index: number, signal: AbortSignal) => Promise<MemberDigest | undefined>
}

/** Pauses between two requests to a member whose digest is not ready. */
const POLL = { minMs: 20, maxMs: 10_000 }

/** The result of a comparison, and the digests that it is based on. */
export interface Comparison { readonly verification: Verification, readonly digests: Digests }

/**
 * Compares this member's digest at a mark with those of all others. Each member does that for itself, and stops its own group if a majority
 * of the voters has another digest. So no member can stop another one.
 */
export async function compareDigests (ports: ComparisonPorts, index: number, own: string, signal: AbortSignal): Promise<Comparison> {
  const { group } = ports
  const { configuration } = group.status()
  // At once, because a slow member must not keep this one serving.
  const onDigest = (digests: Digests): void => {
    if (own === '' || own === (majorityDigest(configuration, digests) ?? own)) return
    group.stopDamaged(corruptError(group.namespace, `its state at log index ${index} differs from that of a majority of the voters`))
  }
  const digests = await gatherDigests({ ...ports, onDigest }, index, own, signal)
  signal.throwIfAborted()
  return { verification: verdictOf(index, configuration, digests), digests }
}

/** Resolves with the digests of the members that respond before `signal` aborts. `onDigest` gets those so far after each response. */
export async function gatherDigests (
  ports: ComparisonPorts & { readonly onDigest: (digests: Digests) => void }, index: number, own: string, signal: AbortSignal
): Promise<Digests> {
  const { group, onDigest } = ports
  const digests = new Map<MemberId, string>([[group.self, own]])
  const others = allMembers(group.status().configuration).filter(member => member !== group.self)
  await Promise.all(others.map(async member => {
    const digest = await digestOf(ports, member, index, signal)
    if (digest === undefined || signal.aborted) return
    digests.set(member, digest)
    onDigest(digests)
  }))
  return digests
}

/** Resolves with the digest of a member once that is ready, or with undefined if the member does not respond. */
async function digestOf (ports: ComparisonPorts, member: MemberId, index: number, signal: AbortSignal): Promise<string | undefined> {
  const { clock, log, ask } = ports
  const peer = peerOf(member)
  try {
    for (let tries = 0; ; tries++) {
      const found = await ask(peer, index, signal)
      if (found !== undefined) return memberId(peer, found.incarnation) === member ? found.digest : undefined
      await pause(clock, backoffMs(tries, POLL), signal)
    }
  } catch (error) {
    log('%s takes no part in the comparison at index %d: %s', peer, index, messageOf(error))
    return undefined
  }
}

/** Digests of the members that have responded. Empty text: the member offers none. */
export type Digests = ReadonlyMap<MemberId, string>

/** Returns the digest that a majority of the voters has, and at least two. A lone voter may itself be the damaged member. */
export function majorityDigest (configuration: Configuration, digests: Digests): string | undefined {
  return offered(digests).find(digest => {
    const voters = [...digests.keys()].filter(member => digests.get(member) === digest && isVoter(configuration, member))
    return voters.length > 1 && isQuorum(configuration, voter => voters.includes(voter))
  })
}

/** Returns the result of a comparison at the mark with this index. */
export function verdictOf (index: number, configuration: Configuration, digests: Digests): Verification {
  const majority = majorityDigest(configuration, digests)
  const isDisputed = majority === undefined && offered(digests).length > 1
  const resultOf = (digest: string | undefined): VerifiedMember['result'] => {
    if (digest === undefined) return 'no-response'
    if (digest === '') return 'no-digest'
    return isDisputed ? 'disputed' : digest === (majority ?? digest) ? 'equal' : 'differs'
  }
  const members = allMembers(configuration).map((member): VerifiedMember => {
    const digest = digests.get(member)
    return { peer: peerOf(member), result: resultOf(digest), ...(digest === undefined || digest === '' ? {} : { digest }) }
  })
  return { index, ok: members.every(({ result }) => result === 'equal' || result === 'no-digest'), members }
}

const offered = (digests: Digests): string[] => [...new Set(digests.values())].filter(digest => digest !== '' && digest !== DAMAGED)
