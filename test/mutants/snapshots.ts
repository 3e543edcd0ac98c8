import { inFile } from './mutant.js'

export const snapshots = [
  ...inFile('src/raft/raft.ts', [
    {
      name: 'snapshot-of-uncommitted-configuration',
      bug: 'A snapshot contains an uncommitted configuration',
      find: '= configurations.at(index)\n',
      replace: '= configurations.effective\n',
      caughtBy: 'core',
      seeds: 1000
    }
  ]),
  ...inFile('src/raft/follower.ts', [
    {
      name: 'install-keeps-old-members',
      bug: 'A member keeps its old configuration when it installs a snapshot',
      find: '      s.configurations.reset(meta.configurationIndex, meta.configuration)\n',
      replace: '',
      caughtBy: 'core',
      seeds: 400
    },
    {
      name: 'install-over-commit',
      bug: 'A member installs a snapshot that is older than its commit index',
      find: 'if (meta.index > log.commit) {\n',
      replace: 'if (meta.index > 0) {\n',
      caughtBy: 'core',
      seeds: 1000
    },
    {
      name: 'earlier-snapshot-acks-log',
      bug: 'After the snapshot of an earlier leader, a member acknowledges its whole log to the present one',
      find: 'acknowledge(s, s.leader, s.log.commit)',
      replace: 'acknowledge(s, s.leader, s.log.lastIndex)',
      caughtBy: 'test/raft/snapshot.test.ts'
    }
  ]),
  ...inFile('src/raft/log.ts', [
    {
      name: 'install-counts-as-durable',
      bug: 'A snapshot that replaces the log counts as on disk at once',
      find: '    this.stored = Math.min(this.stored, this.commit)\n',
      replace: '    this.stored = meta.index\n',
      caughtBy: 'core',
      seeds: 400
    },
    {
      name: 'compact-before-install-is-durable',
      bug: 'The log is deleted before the snapshot that replaces it is on disk',
      find: 'if (index <= this.prevIndex) return this.#storedPrev',
      replace: 'if (index <= this.prevIndex) return this.prevIndex',
      caughtBy: 'test/raft/log.test.ts'
    },
    {
      name: 'term-lost-by-compaction',
      bug: 'Compaction forgets the term of the last entry that it removes',
      find: '    this.prevTerm = term\n    this.#memo = undefined\n    return index',
      replace: '    this.#memo = undefined\n    return index',
      caughtBy: 'core',
      seeds: 400
    }
  ]),
  ...inFile('src/raft/configuration-history.ts', [
    {
      name: 'compaction-forgets-members',
      bug: 'Compaction forgets the configuration that is in force at its index',
      find: 'if (keep > 0) this.#list.splice(0, keep)',
      replace: 'if (keep >= 0) this.#list.splice(0, keep + 1)',
      caughtBy: 'core',
      seeds: 400
    }
  ]),
  ...inFile('src/engine/snapshots/incoming-stream.ts', [
    {
      name: 'stream-digest-ignored',
      bug: 'A streamed snapshot is installed although it does not match its digest',
      find: '!equalBytes(hash, this.#tally.digest())',
      replace: 'false',
      caughtBy: 'test/engine/snapshots/streams.test.ts'
    }
  ]),
  ...inFile('src/engine/snapshots/outgoing-stream.ts', [
    {
      name: 'stream-keeps-view',
      bug: 'The sender of a streamed snapshot never closes its view of the store',
      find: '.finally(this.#init.view.close)',
      replace: '',
      caughtBy: 'streams',
      seeds: 10
    }
  ]),
  ...inFile('src/engine/group/group-snapshots.ts', [
    {
      name: 'stream-ends-in-doubt',
      bug: 'A sender completes a streamed snapshot although its state has come into doubt',
      find: 'this.#checkNoDoubt()\nreturn this.#canKeepLogAfter(view',
      replace: 'return this.#canKeepLogAfter(view',
      caughtBy: 'test/engine/snapshots/streams.test.ts'
    },
    {
      name: 'stream-outlives-its-log',
      bug: 'A sender goes on with a streamed snapshot after it has installed a later one itself',
      find: 'this.installs.inProgress || counters.snapshotsInstalled !== snapshotsInstalled',
      replace: 'false',
      caughtBy: 'test/engine/snapshots/streams.test.ts'
    },
    {
      name: 'unread-stream-keeps-log',
      bug: 'A streamed snapshot that nobody reads keeps a log of any size',
      find: '!this.#canKeepLogAfter(index)',
      replace: 'false',
      caughtBy: 'test/engine/snapshots/streams.test.ts'
    }
  ]),
  ...inFile('src/storage/group/snapshots.ts', [
    {
      name: 'overtaken-checkpoint-stored',
      bug: 'An older checkpoint replaces that of a streamed snapshot, so a restart finds a gap',
      find: 'if (meta.index < this.#lastPut) return',
      replace: '',
      caughtBy: 'test/engine/snapshots/streams.test.ts'
    }
  ]),
  ...inFile('src/kv/store/kv-restore.ts', [
    {
      name: 'stream-tally-ignored',
      bug: 'A streamed snapshot is installed although its rows do not match the tally of its sender',
      find: 'tally.count === sent?.count && tally.sum === sent.sum',
      replace: 'true',
      caughtBy: 'test/engine/snapshots/streams.test.ts'
    }
  ]),
  ...inFile('src/kv/kv-machine.ts', [
    {
      name: 'stream-rows-outlive-restart',
      bug: 'A new member that restarts during a streamed snapshot keeps the rows of it',
      find: 'stream !== undefined && this.#applied === 0',
      replace: 'false',
      caughtBy: 'test/engine/snapshots/streams.test.ts'
    }
  ]),
  ...inFile('src/member/damage/comparison.ts', [
    {
      name: 'copy-decides-dispute',
      bug: 'A member that has copied a disputed state gives that state a majority',
      find: 'copy === undefined && isVoter(configuration, member)',
      replace: 'isVoter(configuration, member)',
      caughtBy: 'test/member/dispute.test.ts'
    }
  ])
]
