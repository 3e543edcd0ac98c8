import { inFile } from './mutant.js'

export const election = [
  ...inFile('src/raft/election.ts', [
    {
      name: 'vote-before-durable',
      bug: 'A vote is sent before it is on disk',
      find: "s.sendAfterDurable({ type: 'vote-reply'",
      replace: "s.send({ type: 'vote-reply'",
      caughtBy: 'core',
      seeds: 200
    },
    {
      name: 'second-vote',
      bug: 'A voter votes for every candidate of a term',
      find: 'const free = s.vote === m.from || (s.vote === undefined && s.termLeader === undefined)',
      replace: 'const free = true',
      caughtBy: 'core',
      seeds: 400
    },
    {
      name: 'self-vote-before-durable',
      bug: 'A candidate counts its own vote before that vote is on disk',
      find: "if (s.role === 'candidate' && !s.termDurable) return",
      replace: '',
      caughtBy: 'core',
      seeds: 200
    },
    {
      name: 'vote-breaks-lease',
      bug: 'A voter that knows the term from another message forgets the lease that it promised to the leader',
      find: 'const bound = s.hearsLeader && !m.transfer',
      replace: 'const bound = false',
      caughtBy: 'test/raft/election.test.ts'
    },
    {
      name: 'learner-in-doubt-is-silent',
      bug: 'A voter that believes it is a learner refuses to vote',
      find: 'if (free && !bound && s.log.upToDate',
      replace: 'if (isVoter(s.configuration, s.id) && free && !bound && s.log.upToDate',
      caughtBy: 'core',
      seeds: 1000
    },
    {
      name: 'learner-campaigns',
      bug: 'A learner starts an election and can become leader',
      find: "if (s.role === 'leader' || !s.mayCampaign) return",
      replace: "if (s.role === 'leader') return",
      caughtBy: 'core',
      seeds: 1000
    },
    {
      name: 'dead-leader-named',
      bug: 'A member that cannot start an election keeps naming a leader that is gone. If it missed its own removal, it waits for that leader for ever',
      find: 'if (!s.mayCampaign && s.electionElapsed >=',
      replace: 'if (s.term < 0 && s.electionElapsed >=',
      caughtBy: 'test/raft/election.test.ts'
    },
    {
      name: 'pre-vote-refreshes-leader',
      bug: 'A voter that grants a pre-vote behaves as if it had heard from a leader',
      find: 'if (granted) delayHint(s)',
      replace: 'if (granted) s.leaderHeardAt = s.ticks',
      caughtBy: 'core',
      seeds: 1000
    }
  ]),
  ...inFile('src/raft/raft.ts', [
    {
      name: 'vote-forgotten',
      bug: 'The vote is missing in what is written to disk',
      find: '{ term: s.term, vote: s.vote, commit: log.commit } : undefined',
      replace: '{ term: s.term, commit: log.commit } : undefined',
      caughtBy: 'core',
      seeds: 200
    },
    {
      name: 'vote-not-synced',
      bug: 'A write that contains only term and vote is not synced',
      find: 'const mustSync = snapshot !== undefined || entries.length > 0 || changed',
      replace: 'const mustSync = snapshot !== undefined || entries.length > 0',
      caughtBy: 'core',
      seeds: 200
    },
    {
      name: 'stale-vote-counted',
      bug: 'A vote from an earlier term counts in the next election',
      find: "      case 'vote-reply':\n      case 'append-reply':\n      case 'heartbeat-reply':",
      replace: "      case 'vote-reply': onVoteReply(s, m); return\n      case 'append-reply':\n      case 'heartbeat-reply':",
      caughtBy: 'core',
      seeds: 1000
    },
    {
      name: 'stale-append-accepted',
      bug: 'A follower accepts entries from a replaced leader',
      find: "      case 'append':\n      case 'commit':\n      case 'heartbeat':\n      case 'install-snapshot':\n      case 'quiesce':\n        answerStaleLeader",
      replace: "      case 'append': onAppend(s, m); return\n      case 'commit':\n      case 'heartbeat':\n      case 'install-snapshot':\n      case 'quiesce':\n        answerStaleLeader",
      caughtBy: 'core',
      seeds: 200
    },
    {
      name: 'pre-vote-raises-term',
      bug: 'A pre-vote raises the terms of the voters',
      find: "case 'pre-vote': return true",
      replace: "case 'pre-vote': break",
      caughtBy: 'core',
      seeds: 1000
    }
  ]),
  ...inFile('src/raft/roles.ts', [
    {
      name: 'second-vote-after-step-down',
      bug: 'A member that steps down within a term can vote a second time',
      find: "  s.role = 'follower'\n",
      replace: "  s.role = 'follower'\n  s.vote = undefined\n",
      caughtBy: 'core',
      seeds: 400
    },
    {
      name: 'ask-before-durable',
      bug: 'A candidate asks for votes in a term that is not on its disk yet',
      find: "s.sendAfterDurable({ type: 'vote', ",
      replace: "s.send({ type: 'vote', ",
      caughtBy: 'core',
      seeds: 200
    }
  ]),
  ...inFile('src/raft/log.ts', [
    {
      name: 'longer-log-wins',
      bug: 'Voters compare the length of the logs, not their last terms',
      find: 'return lastTerm > this.lastTerm || (lastTerm === this.lastTerm && lastIndex >= this.lastIndex)',
      replace: 'return lastIndex >= this.lastIndex',
      caughtBy: 'core',
      seeds: 1000
    }
  ]),
  ...inFile('src/raft/quorum.ts', [
    {
      name: 'half-is-a-majority',
      bug: 'With an even number of voters, half of them count as a majority',
      find: 'Math.floor(members / 2) + 1',
      replace: 'Math.ceil(members / 2)',
      caughtBy: 'core',
      seeds: 200
    }
  ])
]
