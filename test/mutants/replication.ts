import { inFile } from './mutant.js'

export const replication = [
  ...inFile('src/raft/replication.ts', [
    {
      name: 'figure-8',
      bug: 'A leader commits an entry of an earlier term by counting replicas',
      find: 'if (index <= log.commit || log.termAt(index) !== s.term) return false',
      replace: 'if (index <= log.commit) return false',
      caughtBy: 'core',
      seeds: 200
    },
    {
      name: 'leader-counts-unsynced',
      bug: 'A leader counts its own entries before they are on its disk',
      find: '  own.acked(s.log.stored)\n',
      replace: '  own.acked(s.log.lastIndex)\n',
      caughtBy: 'core',
      seeds: 1000
    },
    {
      name: 'commit-past-match',
      bug: 'A heartbeat sends the full commit index to a follower that has other entries there',
      find: 'const commit = Math.min(p.match, s.log.commit)\n    p.heartbeatSent(',
      replace: 'const commit = s.log.commit\n    p.heartbeatSent(',
      caughtBy: 'core',
      seeds: 200
    },
    {
      name: 'sent-is-acknowledged',
      bug: 'One acknowledgement counts for everything that was sent',
      find: 'const advanced = p.acked(m.index)',
      replace: 'const advanced = p.acked(p.next - 1)',
      caughtBy: 'core',
      seeds: 200
    },
    {
      name: 'window-leaks',
      bug: 'Acknowledged entries still count as in flight',
      find: "if (p.state === 'replicate') p.inflights.freeTo(m.index)\n  else if",
      replace: "if (p.state === 'replicate') void 0\n  else if",
      caughtBy: 'core',
      seeds: 200
    },
    {
      name: 'fetched-of-another-term',
      bug: 'Entries that were read from disk before a truncation are sent after it',
      find: 'if (entries[i].index !== from + i || s.log.termAt(from + i) !== entries[i].term) return',
      replace: 'if (entries[i].index !== from + i) return',
      caughtBy: 'test/raft/replication.test.ts'
    },
    {
      name: 'time-goes-back',
      bug: "An entry has the time of the leader's clock, even if the entry before it is later",
      find: 'Math.max(Math.floor(time), s.log.lastTime)',
      replace: 'Math.floor(time)',
      caughtBy: 'core',
      seeds: 200
    },
    {
      name: 'stuck-in-snapshot',
      bug: 'A follower whose snapshot was lost receives nothing any more',
      find: 'p.becomeProbe((s.log.prevIndex === 0 ? s.log.lastIndex : s.log.prevIndex) + 1)',
      replace: '',
      caughtBy: 'core',
      seeds: 400
    },
    {
      name: 'probe-never-repeated',
      bug: 'A lost probe is never repeated',
      find: 'if (!p.takeRetry()) return',
      replace: "if (!p.takeRetry() || p.state === 'probe') return",
      caughtBy: 'core',
      seeds: 400
    }
  ]),
  ...inFile('src/raft/follower.ts', [
    {
      name: 'ack-before-fsync',
      bug: 'A follower acknowledges entries before they are on disk',
      find: 'if (index <= s.log.stored && s.termDurable) {',
      replace: 'if (s.termDurable) {',
      caughtBy: 'core',
      seeds: 200
    },
    {
      name: 'stale-append-truncates',
      bug: 'An old append that ends before the log does removes the entries behind it',
      find: 'while (fresh < entries.length && log.matches(entries[fresh].index, entries[fresh].term)) fresh++',
      replace: 'fresh += 0',
      caughtBy: 'core',
      seeds: 400
    },
    {
      name: 'success-after-mismatch',
      bug: 'A follower that lacks the previous entry reports success',
      find: '...reply(s, m.from, prevIndex), rejected: true, hintIndex',
      replace: '...reply(s, m.from, prevIndex), rejected: false, hintIndex',
      caughtBy: 'core',
      seeds: 200
    },
    {
      name: 'commit-past-verified',
      bug: 'A follower commits entries that the append did not verify',
      find: 'log.commitTo(Math.min(m.commit, verified))',
      replace: 'log.commitTo(Math.min(m.commit, log.lastIndex))',
      caughtBy: 'test/raft/replication.test.ts'
    }
  ]),
  ...inFile('src/raft/log.ts', [
    {
      name: 'late-ack-after-truncation',
      bug: 'Entries that replace others count as on disk because the replaced ones were',
      find: '    this.stored = Math.min(this.stored, index - 1)\n',
      replace: '',
      caughtBy: 'core',
      seeds: 1000
    },
    {
      name: 'commit-goes-back',
      bug: 'An old message lowers the commit index',
      find: 'if (index <= this.commit) return\n    if (index > this.lastIndex) {',
      replace: 'if (index > this.lastIndex) {',
      caughtBy: 'core',
      seeds: 200
    },
    {
      name: 'compacted-term-is-zero',
      bug: 'The term of a missing entry reads as 0 and matches',
      find: 'this.#terms.termAt(index) : undefined',
      replace: 'this.#terms.termAt(index) : 0',
      caughtBy: 'core',
      seeds: 1000
    },
    {
      name: 'committed-page-forgotten',
      bug: 'Committed entries that do not fit into one page are never applied',
      find: 'this.handedOut += entries.length',
      replace: 'this.handedOut = end',
      caughtBy: 'core',
      seeds: 200
    },
    {
      name: 'apply-before-durable',
      bug: "Committed entries are applied before they are on this node's disk, so a group with one member loses acknowledged writes",
      find: 'const end = Math.min(this.commit, this.stored)\n',
      replace: 'const end = this.commit\n',
      caughtBy: 'core',
      seeds: 200
    }
  ]),
  ...inFile('src/raft/raft.ts', [
    {
      name: 'ack-of-earlier-generation',
      bug: 'A late acknowledgement of the disk confirms entries that have replaced the written ones',
      find: 'if (ack.generation !== s.log.generation) return',
      replace: '',
      caughtBy: 'core',
      seeds: 200
    },
    {
      name: 'ack-of-earlier-term',
      bug: 'A leader counts an acknowledgement from an earlier term',
      find: "      case 'append-reply':\n      case 'heartbeat-reply':\n      case 'read-index-reply':",
      replace: "      case 'append-reply': onAppendReply(s, m); return\n      case 'heartbeat-reply':\n      case 'read-index-reply':",
      caughtBy: 'core',
      seeds: 1000
    }
  ])
]
