import { inFile } from './mutant.js'

export const offers = [
  ...inFile('src/raft/offers.ts', [
    {
      name: 'offer-before-sync',
      bug: 'A leader offers an entry that it has not synced',
      find: 'p.awaited[0] <= s.log.stored',
      replace: 'p.awaited[0] <= s.log.lastIndex',
      caughtBy: 'offers',
      seeds: 1000
    },
    {
      name: 'offer-commits-earlier-term',
      bug: 'A voter commits an offer although its entry there is of an earlier term',
      find: '&& s.log.matches(index, s.term)',
      replace: '',
      caughtBy: 'offers',
      seeds: 1000
    },
    {
      name: 'offer-before-no-op',
      bug: 'A leader makes offers before it has committed an entry of its term',
      find: '|| !s.termCommitted',
      replace: '',
      caughtBy: 'test/raft/offers.test.ts'
    },
    {
      name: 'offer-commits-unsynced',
      bug: 'A voter commits an offered entry that it has not synced',
      find: 'Math.min(s.offered, s.log.stored)',
      replace: 'Math.min(s.offered, s.log.lastIndex)',
      caughtBy: 'test/raft/offers.test.ts'
    },
    {
      name: 'offer-to-learner',
      bug: 'A learner gets an offer, and commits it',
      find: 'voter => voter === p ||',
      replace: 'voter => voter === (p.learner ? s.tracker.voters.find(v => v.id !== s.id) : p) ||',
      caughtBy: 'offers',
      seeds: 1000
    },
    {
      name: 'offer-without-majority',
      bug: 'Any voter gets an offer, even among four',
      find: '!s.tracker.isMajority(voter => voter === p || voter.id === s.id)',
      replace: 'p.learner',
      caughtBy: 'offers',
      seeds: 1000
    },
    {
      name: 'offer-during-change',
      bug: 'A leader makes offers while its configuration is not committed',
      find: '|| s.configurationPending',
      replace: '',
      caughtBy: 'test/raft/offers.test.ts'
    },
    {
      name: 'offer-beside-lease',
      bug: 'A leader that serves lease reads makes offers',
      find: 's.options.leaseReads ||',
      replace: '',
      caughtBy: 'offers',
      seeds: 1000
    },
    {
      name: 'old-reply-limits-offer',
      bug: 'The synced index in a reply from before a read limits the offers that the read waits for',
      find: 'p.ackedRound >= round',
      replace: 'round < Infinity',
      caughtBy: 'offers',
      seeds: 1000
    },
    {
      name: 'offer-ends-with-member',
      bug: 'A leader forgets an open offer when it dismisses the removed voter',
      find: 'Math.min(offered, p.stored) : offered',
      replace: 'Math.min(offered, p.stored) : p === undefined ? 0 : offered',
      caughtBy: 'test/raft/offers.test.ts'
    },
    {
      name: 'read-waits-for-full-disk',
      bug: 'A read waits for an offer that its voter cannot store',
      find: 'Math.min(offered, p.stored)',
      replace: 'offered',
      caughtBy: 'test/raft/offers.test.ts'
    }
  ]),
  ...inFile('src/raft/read-index.ts', [
    {
      name: 'read-without-offers',
      bug: 'A read index leaves out what the leader has offered',
      find: 'const index = highestCommit(s)',
      replace: 'const index = log.commit',
      caughtBy: 'offers',
      seeds: 1000
    },
    {
      name: 'read-index-uncommitted',
      bug: 'A read gets an offered index that is not committed, and a learner commits it',
      find: 'if (index > s.log.commit) return false',
      replace: '',
      caughtBy: 'offers',
      seeds: 1000
    },
    {
      name: 'reader-commits-offer',
      bug: 'A follower takes an offered read index for a committed one',
      find: 'if (m.isOffer === true) {',
      replace: 'if (m.isOffer === true && m.index < 0) {',
      caughtBy: 'offers',
      seeds: 1000
    }
  ]),
  ...inFile('src/raft/follower.ts', [
    {
      name: 'reply-names-commit',
      bug: "A voter's commit index limits its offer, although a restart can lower that index",
      find: 'stored: s.log.stored',
      replace: 'stored: s.log.commit',
      caughtBy: 'test/raft/offers.test.ts'
    }
  ]),
  ...inFile('src/raft/roles.ts', [
    {
      name: 'offer-outlives-term',
      bug: 'A voter keeps an offer in the next term',
      find: 's.offered = 0',
      replace: '',
      caughtBy: 'offers',
      seeds: 1000
    }
  ])
]
