import { inFile } from './mutant.js'

export const reads = [
  ...inFile('src/raft/read-index.ts', [
    {
      name: 'read-joins-earlier-round',
      bug: 'A round of heartbeats confirms a read that came after the round began',
      find: 'reads.wait(from, context, index, reads.round + 1)',
      replace: 'reads.wait(from, context, index, inFlight ? reads.round : reads.round + 1)',
      caughtBy: 'core',
      seeds: 1000
    },
    {
      name: 'read-before-no-op',
      bug: 'A leader serves reads before it has committed an entry of its term',
      find: 'else if (!s.termCommitted) reads.early.push(',
      replace: 'else if (s.log.commit < 0) reads.early.push(',
      caughtBy: 'core',
      seeds: 1000
    },
    {
      name: 'lease-too-long',
      bug: 'A leader uses its lease for twice as long as the voters grant it',
      find: 's.now < s.reads.leaseStart + s.options.leaseMs',
      replace: 's.now < s.reads.leaseStart + 2 * s.options.leaseMs',
      caughtBy: 'core',
      seeds: 1000
    },
    {
      name: 'lease-in-transfer',
      bug: 'A leader serves lease reads while it hands leadership over',
      find: 's.transfer === undefined && !s.leaseVoid &&',
      replace: '',
      caughtBy: 'reads',
      seeds: 200
    },
    {
      name: 'lease-after-failed-transfer',
      bug: 'A leader uses its lease again after a failed transfer, although the target may still start an election',
      find: '&& !s.leaseVoid',
      replace: '',
      caughtBy: 'reads',
      seeds: 600
    },
    {
      name: 'waiting-reads-forgotten',
      bug: 'Reads that wait at a leader get no response when it steps down',
      find: 'for (const { from, context } of s.reads.reset()) answer(s, from, context, undefined)',
      replace: 's.reads.reset()',
      caughtBy: 'core',
      seeds: 400
    },
    {
      name: 'follower-confirms-own-read',
      bug: 'Any follower that has caught up confirms its own read, even among five voters',
      find: 'if (s.tracker.isMajority(p => p.id === s.id || (isCaughtUp && p === reader))) {',
      replace: 'if (s.tracker.isMajority(p => p.id === s.id) || (isCaughtUp && !reader.learner)) {',
      caughtBy: 'core',
      seeds: 200
    },
    {
      name: 'learner-confirms-own-read',
      bug: 'A learner that has caught up confirms its own read, as a voter does',
      find: '(isCaughtUp && p === reader)',
      replace: '(isCaughtUp && p === (reader.learner ? s.tracker.voters.find(v => v.id !== s.id) : reader))',
      caughtBy: 'core',
      seeds: 200
    },
    {
      name: 'reply-commits-any-term',
      bug: 'A follower commits up to a read index although its entry there is of another term',
      find: 's.log.matches(m.index, m.term)',
      replace: 'm.index <= s.log.lastIndex',
      caughtBy: 'reads',
      seeds: 1000
    },
    {
      name: 'request-confirms-other-reads',
      bug: "A follower's read request also confirms the reads that wait at the leader",
      find: 'if (isCaughtUp) sendCommit(s, reader)',
      replace: 'if (isCaughtUp) { sendCommit(s, reader); reader.ackedRound = reads.round }',
      caughtBy: 'core',
      seeds: 200
    },
    {
      name: 'request-extends-lease',
      bug: "A follower's read request extends the lease of the leader",
      find: 'if (isCaughtUp) sendCommit(s, reader)',
      replace: 'if (isCaughtUp) { sendCommit(s, reader); reads.leaseStart = s.now }',
      caughtBy: 'core',
      seeds: 1000
    }
  ]),
  ...inFile('src/raft/tracker.ts', [
    {
      name: 'joint-read-by-new-half',
      bug: 'In a joint configuration, a majority of the new voters alone confirms a read',
      find: '&& (this.#outgoing.length === 0 || holdsIn(this.#outgoing))',
      replace: '',
      caughtBy: 'reads',
      seeds: 2000
    }
  ]),
  ...inFile('src/raft/read-state.ts', [
    {
      name: 'context-of-earlier-life',
      bug: 'Read requests are numbered from 0 after each start, so a response to an old request matches a new one',
      find: 'this.#nextRequest = Math.floor(random() * 2 ** 52)',
      replace: 'this.#nextRequest = Math.floor(random() * 0)',
      caughtBy: 'core',
      seeds: 1000
    }
  ]),
  ...inFile('src/raft/replication.ts', [
    {
      name: 'any-answer-confirms',
      bug: 'A response to an old heartbeat confirms the newest reads',
      find: 'p.answered(m.read)',
      replace: 'p.answered(s.reads.round)',
      caughtBy: 'core',
      seeds: 1000
    }
  ]),
  ...inFile('src/raft/raft.ts', [
    {
      name: 'hint-breaks-lease',
      bug: 'With lease reads enabled, a follower gives its leader up when the connection closes',
      find: 'if (s.options.leaseReads || !s.mayCampaign) return',
      replace: 'if (!s.mayCampaign) return',
      caughtBy: 'core',
      seeds: 1000
    },
    {
      name: 'farewell-ignored',
      bug: 'An active leader ignores that its followers have closed, and stays leader without them',
      find: 'this.unreachable(m.from)',
      replace: 'loseTarget(s, m.from)',
      caughtBy: 'test/engine/load.test.ts'
    },
    {
      name: 'lease-after-abdication',
      bug: 'A blocked leader that has told another member to campaign uses its lease again',
      find: 's.transfer !== undefined) sendTimeoutNow(s, s.transfer.target)',
      replace: "s.transfer !== undefined) s.send({ type: 'timeout-now', from: s.id, to: s.transfer.target, term: s.term })",
      caughtBy: 'reads',
      seeds: 600
    }
  ]),
  ...inFile('src/raft/state.ts', [
    {
      name: 'restart-breaks-lease',
      bug: 'A voter forgets in a restart that it granted a lease',
      find: 'this.leaderHeardAt = options.leaseReads && hardState.term > 1 ? 0 : -Infinity',
      replace: 'this.leaderHeardAt = -Infinity',
      caughtBy: 'test/raft/election.test.ts'
    }
  ]),
  ...inFile('src/raft/quiesce.ts', [
    {
      name: 'sleep-while-behind',
      bug: 'A follower becomes quiet while it lacks entries',
      find: 'if (complete && s.reads.forwardedCount === 0) s.quiesced = true',
      replace: 'if (s.reads.forwardedCount === 0) s.quiesced = true',
      caughtBy: 'test/raft/quiesce.test.ts'
    },
    {
      name: 'commit-after-quiesce',
      bug: 'A leader wakes a follower that it has just sent to sleep, so the follower loses its leader',
      find: 'p.sentCommit = s.log.commit',
      replace: '',
      caughtBy: 'test/raft/quiesce.test.ts'
    },
    {
      name: 'leader-not-called',
      bug: 'A quiet follower helps a returning member to depose a leader that lives',
      find: 'if (!s.isLeader && s.leader !== undefined',
      replace: 'if (s.term < 0 && s.leader !== undefined',
      caughtBy: 'test/raft/quiesce.test.ts'
    },
    {
      name: 'dead-member-greeted',
      bug: 'A late message makes the leader of a quiet group take a dead member for alive',
      find: 'p === undefined || !p.isGreeted ||',
      replace: 'p === undefined ||',
      caughtBy: 'test/raft/quiesce.test.ts'
    },
    {
      name: 'quiet-without-majority',
      bug: 'A quiet leader sleeps on after it has lost its majority',
      find: 'if (!s.tracker.isMajority(other => other !== p && !other.unreachable)) wake(s)',
      replace: '',
      caughtBy: 'test/raft/quiesce.test.ts'
    }
  ]),
  ...inFile('src/raft/rest.ts', [
    {
      name: 'rest-forgets-round',
      bug: 'A leader that has rested numbers its read rounds from 0 again, so late responses to earlier ones count',
      find: 'reads.round = reads.confirmed = leading.round',
      replace: '',
      caughtBy: 'core',
      seeds: 400
    },
    {
      name: 'rest-forgets-silence',
      bug: 'After a rest, a group whose member is silent beats for long after each write',
      find: 'p.heardAt = lost.heardAt',
      replace: 'p.unreachable = false',
      caughtBy: 'test/raft/rest.test.ts'
    }
  ]),
  ...inFile('src/engine/group/reads.ts', [
    {
      name: 'shared-read-joins-late',
      bug: 'A read shares the read index of a round that began before it arrived',
      find: 'this.#open = {}',
      replace: 'this.#open = { applied }',
      caughtBy: 'test/engine/group/reads.test.ts'
    }
  ]),
  ...inFile('src/requests/member/leader-route.ts', [
    {
      name: 'quiet-behind-silent-leader',
      bug: 'A quiet follower forwards requests to a leader that does not answer, and never starts an election',
      find: 'if (group?.status().quiesced !== true) return',
      replace: 'if (group?.status().quiesced !== false) return',
      caughtBy: 'test/simulation/nodes/paused-leader.test.ts'
    }
  ]),
  ...inFile('src/wire/link/link.ts', [
    {
      name: 'heard-in-the-future',
      bug: 'After a stop of its own process, a node overlooks the silence of a peer for as long as the stop lasted',
      find: 'Math.min(this.#heardAt + lateMs, now)',
      replace: 'this.#heardAt + lateMs',
      caughtBy: 'test/wire/link/link.test.ts'
    }
  ]),
  ...inFile('src/kv/local/fresh-state.ts', [
    {
      name: 'stale-read-of-empty-store',
      bug: 'A member that was removed and has joined again answers a stale read from its empty store',
      find: 'mayBeOld && !isCatchingUp(current())',
      replace: 'mayBeOld',
      caughtBy: 'nodes',
      seeds: 200
    }
  ])
]
