import type { Progress } from './progress.js'
import type { RaftState } from './state.js'
import type { RestingLeader, RestingMember } from './types.js'

/**
 * A member of a quiet group needs no more than a tenth of its state to go on later. The rest follows from that, or means nothing while the
 * group is quiet.
 */

const NOBODY: RestingLeader['gone'] = []

/** See {@link Core.rest}. No reads and no transfer wait in a quiet group. `savedCommit`: the commit index that storage has. */
export function restingMember (s: RaftState, savedCommit: number): RestingMember | undefined {
  const { log, leader, term, vote } = s
  if (!s.quiesced || leader === undefined || !s.termDurable || s.configurationPending) return undefined
  if (log.applied !== log.lastIndex || log.stored !== log.lastIndex || s.installing !== undefined) return undefined
  const leading = s.isLeader ? restingLeader(s) : undefined
  if (s.isLeader && leading === undefined) return undefined
  return {
    hardState: { term, vote, commit: savedCommit },
    prevIndex: log.prevIndex,
    prevTerm: log.prevTerm,
    lastIndex: log.lastIndex,
    applied: log.applied,
    entries: [],
    terms: log.termRuns,
    configurations: s.configurations.all,
    rest: { leader, time: log.lastTime, ticks: s.ticks, leaderHeardAt: s.leaderHeardAt, leading }
  }
}

function restingLeader (s: RaftState): RestingLeader | undefined {
  const { log, reads, tracker, termStart, leaseVoid } = s
  const isKnown = (p: Progress): boolean => p.unreachable ? p.state !== 'snapshot' : p.state === 'replicate' && p.match === log.lastIndex
  if (!tracker.all.every(isKnown)) return undefined
  const gone = tracker.all.filter(p => p.unreachable)
  return {
    termStart,
    round: reads.round,
    leaseVoid,
    gone: gone.length === 0 ? NOBODY : gone.map(({ id, match, isGreeted, heardAt, probeSent }) => {
      return { id, match, isGreeted, heardAt, probeSent }
    })
  }
}

/** Gives a member that was just made from a {@link RestingMember} the rest of its state. */
export function goOn (s: RaftState, { rest: { leader, ticks, leaderHeardAt, leading } }: RestingMember): void {
  s.quiesced = true
  s.leader = s.termLeader = leader
  s.ticks = ticks
  s.leaderHeardAt = leaderHeardAt
  if (leading === undefined) return
  const { log, reads, tracker } = s
  s.role = 'leader'
  s.termStart = leading.termStart
  s.leaseVoid = leading.leaseVoid
  reads.round = reads.confirmed = leading.round
  tracker.configure(s.configuration, log.lastIndex + 1, ticks)
  for (const p of tracker.all) {
    const lost = leading.gone.find(({ id }) => id === p.id)
    p.isPresumed = false
    p.match = p.sentCommit = lost?.match ?? log.lastIndex
    if (lost === undefined) {
      p.ackedRound = leading.round
      p.becomeReplicate()
      continue
    }
    p.unreachable = true
    p.becomeProbe(log.prevIndex + 1)
    p.isGreeted = lost.isGreeted
    p.heardAt = lost.heardAt
    p.probeSent = lost.probeSent
  }
}
