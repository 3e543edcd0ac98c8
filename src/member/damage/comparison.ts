import { backoffMs } from '../../base/async/backoff.js'
import { pause } from '../../base/async/signals.js'
import { messageOf } from '../../errors.js'
import { isVoter } from '../../raft/configuration.js'
import { isQuorum } from '../../raft/quorum.js'
import { corruptError } from '../../storage/index.js'
import { incarnationOf, memberId, peerOf } from '../../wire/index.js'
import { allMembers } from '../../requests/protocol/group-view.js'
import type { Verification, VerifiedMember } from '../../api/api.js'
import type { Log } from '../../base/log.js'
import type { Clock } from '../../base/async/clock.js'
import type { GroupHandle } from '../../engine/index.js'
import type { Configuration, MemberId } from '../../raft/types.js'

/** A state that came from the snapshot of another member, and that no comparison has confirmed since. Its digest has no vote. */
export interface CopiedState {
  /** Whether it has replaced a party of a dispute. That party's state is gone, so equal digests no longer prove anything. */
  readonly replacesParty: boolean
}

/** A member's digest at a mark, or its fingerprint. Empty text: it offers none. */
export interface Answer { readonly digest: string, readonly copy?: CopiedState | undefined }

/** An {@link Answer} in a response. The digest of a copy has a field of its own, so that older members give it no vote. */
export interface MemberDigest {
  readonly incarnation: string
  readonly digest: string
  readonly copy?: (CopiedState & { readonly digest: string }) | undefined
}

export function responseOf (member: MemberId, { digest, copy }: Answer): MemberDigest {
  const incarnation = incarnationOf(member)
  return copy === undefined ? { incarnation, digest } : { incarnation, digest: '', copy: { digest, replacesParty: copy.replacesParty } }
}

/** Stands for the fingerprint of a member that has stopped because it is damaged. */
export const DAMAGED = 'damaged'

export interface ComparisonPorts {
  readonly group: Pick<GroupHandle, 'namespace' | 'self' | 'status' | 'stopDamaged'>
  readonly clock: Clock
  readonly log: Log
  /** Asks a peer for its digest at a mark. Resolves with undefined if that is not ready yet. */
  readonly ask: (peer: string, index: number, signal: AbortSignal) => Promise<MemberDigest | undefined>
  /** Called after each response, with the answers so far. */
  readonly onAnswer: (answers: Answers) => void
}

/** Pauses between two requests to a member whose digest is not ready. */
const POLL = { minMs: 20, maxMs: 10_000 }

/**
 * Compares this member's digest at a mark with those of all others. Each member does that for itself, and stops its own group if a majority
 * of the voters has another digest. So no member can stop another one.
 */
export async function compareDigests (ports: ComparisonPorts, index: number, own: Answer, signal: AbortSignal): Promise<Answers> {
  const { group } = ports
  const { configuration } = group.status()
  // At once, because a slow member must not keep this one serving.
  const onAnswer = (answers: Answers): void => {
    ports.onAnswer(answers)
    if (own.digest === '' || own.digest === (majorityDigest(configuration, answers) ?? own.digest)) return
    group.stopDamaged(corruptError(group.namespace, `its state at log index ${index} differs from that of a majority of the voters`))
  }
  const answers = await gatherDigests({ ...ports, onAnswer }, index, own, signal)
  signal.throwIfAborted()
  return answers
}

/** Resolves with the answers of the members that respond before `signal` aborts. */
export async function gatherDigests (ports: ComparisonPorts, index: number, own: Answer, signal: AbortSignal): Promise<Answers> {
  const { group, onAnswer } = ports
  const answers = new Map<MemberId, Answer>([[group.self, own]])
  const others = allMembers(group.status().configuration).filter(member => member !== group.self)
  await Promise.all(others.map(async member => {
    const answer = await answerOf(ports, member, index, signal)
    if (answer === undefined || signal.aborted) return
    answers.set(member, answer)
    onAnswer(answers)
  }))
  return answers
}

/** Resolves with the answer of a member once that is ready, or with undefined if the member does not respond. */
async function answerOf (ports: ComparisonPorts, member: MemberId, index: number, signal: AbortSignal): Promise<Answer | undefined> {
  const { clock, log, ask } = ports
  const peer = peerOf(member)
  try {
    for (let tries = 0; ; tries++) {
      const found = await ask(peer, index, signal)
      if (found !== undefined) {
        const { incarnation, digest, copy } = found
        return memberId(peer, incarnation) === member ? { digest: copy?.digest ?? digest, copy } : undefined
      }
      await pause(clock, backoffMs(tries, POLL), signal)
    }
  } catch (error) {
    log('%s takes no part in the comparison at index %d: %s', peer, index, messageOf(error))
    return undefined
  }
}

/** Answers of the members that have responded. */
export type Answers = ReadonlyMap<MemberId, Answer>

/**
 * Returns the digest that a majority of the voters has, and at least two. A lone voter may itself be the damaged member. Copies do not
 * count, because they repeat the faults of their source.
 */
export function majorityDigest (configuration: Configuration, answers: Answers): string | undefined {
  const counted = [...answers].filter(([member, { copy }]) => copy === undefined && isVoter(configuration, member))
  return offered(answers).find(digest => {
    const voters = counted.filter(([, answer]) => answer.digest === digest).map(([member]) => member)
    return voters.length > 1 && isQuorum(configuration, voter => voters.includes(voter))
  })
}

/** Returns whether a comparison shows that a member's copy is right: a majority has its digest, or all members have. */
export function confirms (configuration: Configuration, answers: Answers, member: MemberId): boolean {
  const own = answers.get(member)?.digest
  const majority = majorityDigest(configuration, answers)
  if (majority !== undefined) return majority === own
  const hasReplacedParty = [...answers.values()].some(({ copy }) => copy?.replacesParty === true)
  return own !== '' && !hasReplacedParty && allMembers(configuration).every(other => answers.get(other)?.digest === own)
}

/** Returns the result of a comparison at the mark with this index. `isDisputed`: a dispute is left after it. */
export function verdictOf (index: number, configuration: Configuration, answers: Answers, isDisputed: boolean): Verification {
  const majority = majorityDigest(configuration, answers)
  const resultOf = (digest: string | undefined): VerifiedMember['result'] => {
    if (digest === undefined) return 'no-response'
    if (digest === '') return 'no-digest'
    return isDisputed ? 'disputed' : digest === (majority ?? digest) ? 'equal' : 'differs'
  }
  const members = allMembers(configuration).map((member): VerifiedMember => {
    const { digest, copy } = answers.get(member) ?? {}
    return {
      peer: peerOf(member), result: resultOf(digest), ...(digest === undefined || digest === '' ? {} : { digest }),
      ...(isDisputed && copy !== undefined ? { copy: copy.replacesParty ? 'replaces-party' : 'unconfirmed' } : {})
    }
  })
  return { index, ok: !isDisputed && members.every(({ result }) => result === 'equal' || result === 'no-digest'), members }
}

function offered (answers: Answers): string[] {
  return [...new Set([...answers.values()].map(({ digest }) => digest))].filter(digest => digest !== '' && digest !== DAMAGED)
}
