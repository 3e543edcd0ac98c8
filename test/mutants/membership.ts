import { inFile } from './mutant.js'

export const membership = [
  ...inFile('src/raft/membership.ts', [
    {
      name: 'change-before-no-op',
      bug: 'A leader changes the members before it has committed an entry of its term',
      find: "if (!s.termCommitted) return { ok: false, reason: 'not-ready'",
      replace: "if (s.log.commit < 0) return { ok: false, reason: 'not-ready'",
      caughtBy: 'core',
      seeds: 1000
    },
    {
      name: 'two-changes-at-once',
      bug: 'A leader accepts a membership change while the previous one is not committed',
      find: 'if (s.configurationPending || isJoint(s.configuration)) {',
      replace: 'if (isJoint(s.configuration)) {',
      caughtBy: 'core',
      seeds: 400
    },
    {
      name: 'joint-left-early',
      bug: 'A leader leaves the joint configuration before that is committed',
      find: '  if (s.configurationPending) return\n',
      replace: '',
      caughtBy: 'core',
      seeds: 400
    },
    {
      name: 'joint-never-left',
      bug: 'Only the leader that entered a joint configuration leaves it',
      find: 'if (isJoint(s.configuration)) {',
      replace: 'if (isJoint(s.configuration) && s.configurations.effective.index < s.termStart) return\n  if (isJoint(s.configuration)) {',
      caughtBy: 'core',
      seeds: 1000
    },
    {
      name: 'removed-leader-stays',
      bug: 'A leader continues after its own removal is committed',
      find: 'if (!s.configuration.voters.includes(s.id)) retire(s)',
      replace: '',
      caughtBy: 'core',
      seeds: 400
    }
  ]),
  ...inFile('src/raft/follower.ts', [
    {
      name: 'configuration-not-rolled-back',
      bug: 'A configuration stays in force after its entry was truncated',
      find: '    s.configurations.truncate(first)\n',
      replace: '',
      caughtBy: 'core',
      seeds: 1000
    }
  ]),
  ...inFile('src/raft/quorum.ts', [
    {
      name: 'joint-commits-by-new-half',
      bug: 'In a joint configuration, a majority of the new voters alone commits entries',
      find: 'return outgoing.length === 0 ? value : Math.min(value, majorityValue(outgoing))',
      replace: 'return outgoing.length < 0 ? majorityValue(outgoing) : value',
      caughtBy: 'core',
      seeds: 1000
    },
    {
      name: 'joint-elects-by-one-half',
      bug: 'In a joint configuration, a majority of the old or of the new voters alone elects a leader',
      find: "return incoming === 'won' && old === 'won' ? 'won' : 'pending'",
      replace: "return incoming === 'won' || old === 'won' ? 'won' : 'pending'",
      caughtBy: 'core',
      seeds: 1000
    }
  ]),
  ...inFile('src/raft/tracker.ts', [
    {
      name: 'learner-counts',
      bug: 'Learners count towards the quorum',
      find: 'this.#voters = list(configuration.voters)',
      replace: 'this.#voters = list([...configuration.voters, ...configuration.learners])',
      caughtBy: 'core',
      seeds: 400
    },
    {
      name: 'removed-peer-counts',
      bug: 'A removed member counts towards the quorum as long as it still receives messages',
      find: 'this.#voters = list(configuration.voters)',
      replace: 'this.#voters = configuration.outgoing.length > 0 ? list(configuration.voters) : this.all.filter(p => !p.learner)',
      caughtBy: 'core',
      seeds: 1000
    }
  ]),
  ...inFile('src/raft/state.ts', [
    {
      name: 'removal-forgets-candidacy',
      bug: 'A member does not start an election while its removal is uncommitted, although nobody else may be able to win',
      find: '(this.configurationPending && this.configurations.from(this.log.commit).some(c => isVoter(c.configuration, this.id)))',
      replace: 'false',
      caughtBy: 'core',
      seeds: 1000
    }
  ]),
  ...inFile('src/requests/client/client-group.ts', [
    {
      name: 'client-follows-any-claim',
      bug: 'A client leaves its working group for a needless recovery, without asking its members',
      find: 'if (claims === undefined) this.moveTo(other)',
      replace: 'if (claims === undefined || other.length > 0) this.moveTo(other)',
      caughtBy: 'operator',
      seeds: 50
    }
  ]),
  ...inFile('src/recovery/lineage/recovery.ts', [
    {
      name: 'returned-leader-stays',
      bug: 'A group that was down during the recovery of its learner stays if it has a leader again',
      find: "return at === undefined ? undefined : 'was-down'",
      replace: 'return undefined',
      caughtBy: 'operator',
      seeds: 50
    },
    {
      name: 'working-group-gives-way',
      bug: 'A group that was working gives way to the needless recovery of one of its members',
      find: 'from <= at && at <= to',
      replace: 'from <= at && at <= to && from > to',
      caughtBy: 'test/simulation/nodes/operator/operator.test.ts'
    }
  ])
]
