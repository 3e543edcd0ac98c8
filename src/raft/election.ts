import { isVoter, votersOf } from './configuration.js'
import { jointOutcome } from './quorum.js'
import { becomeCandidate, becomeFollower, becomeLeader, becomePreCandidate, delayHint, hurryHint, tickHint } from './roles.js'
import type { RaftState } from './state.js'
import type { MemberId, PreVote, PreVoteReply, Vote, VoteReply } from './types.js'

/** Elections (Raft §5.2, §5.4.1) with pre-vote (Ongaro §9.6) and leader stickiness (§4.2.3). */

export function campaign (s: RaftState, pre: boolean): void {
  if (s.role === 'leader' || !s.mayCampaign) return
  // The leader's lease relies on this member's vote too. It must not vote for itself before the lease has ended.
  if (s.options.leaseReads && s.hearsLeader) return
  if (pre) becomePreCandidate(s)
  else becomeCandidate(s, false)
  tally(s)
}

/** The leader hands over: it vouches for itself being alive and willing, so neither a pre-vote nor the voters' leases stand in the way. */
export function campaignForTransfer (s: RaftState): void {
  if (!s.mayCampaign) return
  becomeCandidate(s, true)
  tally(s)
}

export function tickElection (s: RaftState): void {
  s.electionElapsed++
  if (tickHint(s) || s.electionElapsed >= s.electionTimeout) campaign(s, true)
  if (!s.mayCampaign && s.electionElapsed >= 2 * s.options.electionTicks) {
    // A member that cannot campaign would otherwise report a dead leader forever.
    becomeFollower(s, s.term, undefined)
    if (s.configuration.learners.includes(s.id)) seekLeader(s)
    s.electionElapsed = 0
  }
}

/**
 * Calls the leader, whose group may be quiet, with a heartbeat response. It goes to all voters, because the leader may have changed.
 *
 * A member does this when it starts, and a learner also when it has missed the leader's `quiesce` message. A voter campaigns in that case,
 * which wakes the group, but a learner would have no leader until the next write.
 */
export function seekLeader (s: RaftState, among: Iterable<MemberId> = votersOf(s.configuration)): void {
  for (const to of among) {
    if (to !== s.id) s.send({ type: 'heartbeat-reply', from: s.id, to, term: s.term, read: 0 })
  }
}

/**
 * Answers a pre-vote even if this node does not consider itself a voter, because its configuration may be older than the
 * candidate's. (etcd had an outage because a voter took itself for a learner.) The answer changes no state, except the time of
 * this node's own next pre-vote.
 */
export function onPreVote (s: RaftState, m: PreVote): void {
  const granted = m.term > s.term && !s.hearsLeader && s.log.upToDate(m.lastIndex, m.lastTerm) && !outranks(s, m)
  if (granted) delayHint(s)
  // The sender has lost its leader too, and would vote for this member.
  else if (!s.log.upToDate(m.lastIndex, m.lastTerm)) hurryHint(s)
  s.respond({ type: 'pre-vote-reply', from: s.id, to: m.from, term: granted ? m.term : s.term, granted })
}

/**
 * If two members start a pre-vote at the same moment, for example because both saw the leader's connection close, both would win it,
 * campaign, and split the vote. So if their logs are equal, the member with the lower id goes first. This holds only for two ticks,
 * because its pre-vote may fail.
 */
function outranks (s: RaftState, m: PreVote): boolean {
  return s.role === 'pre-candidate' && s.electionElapsed < 2 && s.id < m.from &&
    m.lastIndex === s.log.lastIndex && m.lastTerm === s.log.lastTerm
}

export function onPreVoteReply (s: RaftState, m: PreVoteReply): void {
  // A late answer must not start a campaign in another role, or one for another term than was asked about.
  if (s.role !== 'pre-candidate' || (m.granted && m.term !== s.term + 1)) return
  count(s, m)
  tally(s)
}

/** Called with a request of the current term: a later one has been entered by now. */
export function onVote (s: RaftState, m: Vote): void {
  const free = s.vote === m.from || (s.vote === undefined && s.termLeader === undefined)
  // This term may have been learnt from another message: that doesn't end the lease of the leader of the last one.
  const bound = s.hearsLeader && !m.transfer
  if (free && !bound && s.log.upToDate(m.lastIndex, m.lastTerm)) {
    s.vote = m.from
    // Only a granted vote puts off the own campaign: a candidate that can't win must not keep others from trying.
    s.resetElectionTimer()
    delayHint(s)
    s.sendAfterDurable({ type: 'vote-reply', from: s.id, to: m.from, term: s.term, granted: true })
  } else {
    refuseVote(s, m)
  }
}

export function refuseVote (s: RaftState, m: Vote): void {
  s.respond({ type: 'vote-reply', from: s.id, to: m.from, term: s.term, granted: false })
}

export function onVoteReply (s: RaftState, m: VoteReply): void {
  if (s.role !== 'candidate') return
  count(s, m)
  tally(s)
}

/** Counts the first answer of each voter. */
function count (s: RaftState, m: PreVoteReply | VoteReply): void {
  if (!s.votes.has(m.from) && isVoter(s.configuration, m.from)) s.votes.set(m.from, m.granted)
}

/** Checks the result of the election. Also called when this candidate's own vote becomes durable, because it cannot win before that. */
export function tally (s: RaftState): void {
  const { voters, outgoing } = s.configuration
  if (s.role === 'candidate' && !s.termDurable) return
  const outcome = jointOutcome(voters, outgoing, s.votes)
  if (outcome === 'lost') becomeFollower(s, s.term, undefined)
  else if (outcome === 'won' && s.role === 'candidate') becomeLeader(s)
  else if (outcome === 'won' && s.role === 'pre-candidate') {
    becomeCandidate(s, false)
    tally(s)
  }
}
