import { inFile } from './mutant.js'

/** Bugs that only whole nodes show, with disk, engine, state machine, formation and clients. */
export const engine = [
  ...inFile('src/scheduling/scheduler.ts', [
    {
      name: 'upkeep-starves',
      bug: 'Upkeep runs only while no call waits, so a flood stops a repair',
      find: 'each.startsAt < (next?.startsAt ?? Infinity)',
      replace: 'next !== this.#serving',
      caughtBy: 'test/scheduling/scheduler.test.ts'
    }
  ]),
  ...inFile('src/engine/loop/write-queue.ts', [
    {
      name: 'engine-acks-before-fsync',
      bug: 'The engine treats a batch as durable when the store has only received it',
      find: 'await this.#store.batch(ops, { sync })',
      replace: 'void this.#store.batch(ops, { sync }).catch(() => {})',
      caughtBy: 'nodes',
      seeds: 20
    },
    {
      name: 'failed-write-is-done',
      bug: 'The engine treats a failed write as successful',
      find: '      this.#events.onStoreFailure(asError(thrown))\n      return\n',
      replace: '',
      caughtBy: 'test/engine/loop/writes.test.ts'
    }
  ]),
  ...inFile('src/engine/loop/pending-writes.ts', [
    {
      name: 'engine-never-syncs',
      bug: 'The engine syncs a batch only if it contains a compaction',
      find: '      sync ||= mustSync\n',
      replace: '',
      caughtBy: 'nodes',
      seeds: 20
    },
    {
      name: 'truncation-merged',
      bug: 'A write that replaces the end of the previous one is merged with it',
      find: 'if (write.entries[0].index !== last.index + 1) return false',
      replace: 'if (write.entries[0].index > last.index + 1) return false',
      caughtBy: 'test/engine/loop/writes.test.ts'
    }
  ]),
  ...inFile('src/engine/group/inbox.ts', [
    {
      name: 'slow-member-takes-all-entries',
      bug: 'A member that applies slowly keeps any number of entries in memory',
      find: " || (!takesEntries && message.type === 'append' && message.entries.length > 0)",
      replace: '',
      caughtBy: 'test/engine/engine.test.ts'
    }
  ]),
  ...inFile('src/engine/group/group-snapshots.ts', [
    {
      name: 'log-not-kept-for-installation',
      bug: 'The log after a snapshot is deleted while a member installs it',
      find: 'Math.min(...needed)',
      replace: 'Infinity',
      caughtBy: 'test/engine/snapshots.test.ts'
    },
    {
      name: 'checkpoint-before-rows',
      bug: 'A checkpoint is stored before the rows that it stands for',
      find: 'await this.#parts.init.machine.flush()',
      replace: '',
      caughtBy: 'test/engine/checkpoints.test.ts'
    },
    {
      name: 'trim-ignores-absent-member',
      bug: 'A leader trims entries that an absent member needs',
      find: 'Math.min(core.replicated, applies.applied)',
      replace: 'applies.applied',
      caughtBy: 'test/engine/log-budget.test.ts'
    },
    {
      name: 'checkpoint-without-state',
      bug: 'A state machine that lives in memory gets a checkpoint in place of a snapshot',
      find: "purpose === 'copy' || this.#parts.init.machine.isInStore !== true",
      replace: "purpose === 'copy'",
      caughtBy: 'test/engine/snapshots.test.ts'
    },
    {
      name: 'large-entries-are-kept',
      bug: 'A log of few but large entries is never compacted',
      find: 'if (!isWorthwhile && storage.logBytes <= limits.maxLogBytes / 2) return',
      replace: 'if (!isWorthwhile) return',
      caughtBy: 'test/engine/snapshots.test.ts'
    }
  ]),
  ...inFile('src/engine/group/proposals.ts', [
    {
      name: 'superseded-write-is-done',
      bug: "A write is reported as done although another leader's entry took its place",
      find: 'if (entry.term !== proposal.term) {',
      replace: 'if (entry.term < proposal.term) {',
      caughtBy: 'test/engine/group/proposals.test.ts'
    }
  ]),
  ...inFile('src/engine/engine.ts', [
    {
      name: 'foreign-cluster-accepted',
      bug: 'A frame for an unknown group is delivered to another group',
      find: 'this.#groups.get(byteString(clusterId))\n',
      replace: 'this.#groups.get(byteString(clusterId)) ?? [...this.#groups.values()][0]\n',
      caughtBy: 'nodes',
      seeds: 40
    }
  ]),
  ...inFile('src/engine/group/reads.ts', [
    {
      name: 'read-before-apply',
      bug: 'A read returns when it is confirmed, before the entries up to its index are applied',
      find: 'if (result.index <= applied ||',
      replace: 'if (result.index <= Infinity ||',
      caughtBy: 'nodes',
      seeds: 80
    }
  ])
]

export const storage = [
  ...inFile('src/kv/kv-machine.ts', [
    {
      name: 'bundle-starts-again',
      bug: 'The first command of a bundle runs again when a later one has waited for the disk',
      find: 'if (thrown instanceof RangeNotLoaded) return thrown.request',
      replace: 'if (thrown instanceof RangeNotLoaded) {\nif (results.length > 0) this.#startCommand(run, commands[0], time)\nreturn thrown.request\n}',
      caughtBy: 'test/machine/members.test.ts'
    },
    {
      name: 'pause-before-report',
      bug: 'Reads show the changes of an apply that pauses before they are reported, so the clock counts some time twice',
      find: 'this.#reportChanges(run)\nif (wait === YIELD)',
      replace: 'if (wait === YIELD)',
      caughtBy: 'test/kv/leader/clock-keeper.test.ts'
    },
    {
      name: 'result-depends-on-a-pause',
      bug: 'A large command keeps only the rows that it has written before a pause, so members that pause elsewhere differ',
      find: 'if (advanceSteps(this.#staged.rest, share).done !== true) return false',
      replace: 'advanceSteps(this.#staged.rest, share)',
      caughtBy: 'test/kv/random-pauses.test.ts'
    },
    {
      name: 'read-sees-half-a-command',
      bug: 'A read during a pause misses the rows of a large command that have not reached the buffer yet',
      find: 'this.#staged?.cells.get(name) ?? this.#buffer.cell(name, key)',
      replace: 'this.#buffer.cell(name, key)',
      caughtBy: 'test/kv/random-pauses.test.ts'
    }
  ]),
  ...inFile('src/storage/group/record-log.ts', [
    {
      name: 'truncated-records-stay',
      bug: 'Log records behind a truncation stay on disk',
      find: "    for (const record of gone) ops.push({ type: 'del', key: this.#keys.logRecord(record.first) })\n",
      replace: '',
      caughtBy: 'test/storage/group/group-storage.test.ts'
    },
    {
      name: 'gap-in-the-log',
      bug: 'The check at the start does not notice a gap in the log',
      find: 'if (at > expected) {',
      replace: 'if (at > Infinity) {',
      caughtBy: 'test/storage/corruption.test.ts'
    }
  ]),
  ...inFile('src/storage/group/snapshots.ts', [
    {
      name: 'wrong-snapshot-is-real',
      bug: 'A snapshot is installed although it does not match its manifest',
      find: 'if (!tally.matches(manifest)) {\n          await',
      replace: 'if (tally.chunks < 0) {\n          await',
      caughtBy: 'test/storage/group/snapshots.test.ts'
    }
  ]),
  ...inFile('src/storage/node/journal/journal.ts', [
    {
      name: 'journal-damage-taken-for-crash',
      bug: 'A damaged sector in the newest file of the journal silently ends the log',
      find: 'hasLaterRecord(bytes, file.end, next) || isFlippedRecord(bytes, file.end, next)',
      replace: 'false',
      caughtBy: 'test/storage/node/journaled-store.test.ts'
    },
    {
      name: 'journal-file-reused-early',
      bug: 'The journal writes over a file that a restart still needs',
      find: 'this.#reusesFiles && this.#isFreeForGood',
      replace: 'this.#reusesFiles',
      caughtBy: 'test/storage/journal-crash.test.ts'
    }
  ]),
  ...inFile('src/storage/node/journaled-store.ts', [
    {
      name: 'split-batch-unfinished',
      bug: 'A crash between LevelDB and the journal leaves one half of a batch',
      find: 'record.number > journal.lastRecord)',
      replace: 'record.number > journal.lastRecord + 1)',
      caughtBy: 'test/storage/node/journaled-store.test.ts'
    }
  ]),
  ...inFile('src/storage/node/level-store.ts', [
    {
      name: 'fsync-tried-again',
      bug: 'The store forgets a failed write and continues with the next one',
      find: 'this.#poison(error as Error)\n        return',
      replace: 'gathered.reject(error as Error)\n        this.#queue.shift()\n        continue',
      caughtBy: 'test/storage/node/ordered-store.test.ts'
    },
    {
      name: 'sync-of-another-batch-lost',
      bug: 'Batches that are merged into one write are synced only if the first one asked for it',
      find: 'gathered.sync ||= sync',
      replace: 'gathered.sync &&= sync',
      caughtBy: 'test/storage/node/ordered-store.test.ts'
    }
  ]),
  ...inFile('src/kv/store/write-buffer.ts', [
    {
      name: 'write-during-a-restore',
      bug: 'Old rows are written while a restore is ready, and can overwrite the switch to the new state',
      find: 'this.#writing !== undefined || this.#isHeld || ',
      replace: 'this.#writing !== undefined || ',
      caughtBy: 'test/kv/kv-machine.test.ts'
    },
    {
      name: 'durable-index-covers-later-entries',
      bug: 'Entries that were applied during a write count as durable when it ends',
      find: 'this.#durable = write.meta.applied',
      replace: 'this.#durable = this.#ports.applied()',
      caughtBy: 'test/kv/kv-machine.test.ts'
    },
    {
      name: 'bundle-written-in-part',
      bug: 'Rows are written while only some commands of a bundle are applied, so a restart runs these twice',
      find: 'this.#isHeld || this.#ports.isWithinEntry() || ',
      replace: 'this.#isHeld || ',
      caughtBy: 'test/kv/commands/bundle.test.ts'
    },
    {
      name: 'deletion-dropped-during-write',
      bug: 'A deletion is dropped while an older value of its key is being written, so the key returns',
      find: ' && this.#landing?.has(name) !== true',
      replace: '',
      caughtBy: 'test/kv/kv-machine.test.ts'
    }
  ]),
  ...inFile('src/kv/kv-machine.ts', [
    {
      name: 'deletion-dropped-although-stored',
      bug: 'A deletion is dropped although the store has an older value of its key, so the key returns',
      find: ' && this.#tables.cell(cell.table, cell.key) === undefined',
      replace: '',
      caughtBy: 'test/kv/kv-machine.test.ts'
    },
    {
      name: 'history-of-an-interrupted-write-stays',
      bug: 'History that was written ahead of its rows stays after a crash, so watches get its changes twice',
      find: 'last > compacted && last <= revision',
      replace: 'last > compacted',
      caughtBy: 'test/kv/store/write-overlay.test.ts'
    },
    {
      name: 'applied-index-runs-ahead',
      bug: 'The state machine reports rows as durable before they are on disk',
      find: 'get durableIndex (): number { return this.#buffer.durable }',
      replace: 'get durableIndex (): number { return this.#applied }',
      caughtBy: 'test/kv/kv-machine.test.ts'
    }
  ])
]

export const clients = [
  ...inFile('src/requests/handle/gathered-writes.ts', [
    {
      name: 'bundle-sent-again',
      bug: 'A bundle of writes is sent again after its response was lost, so it is applied twice',
      find: 'await this.init.sendWrite(name, bundle, true, options)',
      replace: 'await this.init.sendWrite(name, bundle, true, options)' +
        '.catch(() => this.init.sendWrite(name, bundle, true, options))',
      caughtBy: 'repeats',
      seeds: 20
    }
  ]),
  ...inFile('src/requests/handle/backlog.ts', [
    {
      name: 'results-of-neighbours',
      bug: 'Calls that were sent together get the results of each other',
      find: 'for (const output of outputs) calls',
      replace: 'for (const output of outputs.toReversed()) calls',
      caughtBy: 'nodes',
      seeds: 20
    }
  ]),
  ...inFile('src/requests/protocol/refused-items.ts', [
    {
      name: 'refusal-spoils-neighbours',
      bug: 'One refused command of a bundle refuses all others',
      find: '      refused.push({ position, failure: failureOf(error) })',
      replace: '      throw error',
      caughtBy: 'test/requests/member/command-handlers.test.ts'
    },
    {
      name: 'refusal-of-a-neighbour',
      bug: 'The error of a refused command is given to the wrong caller',
      find: 'all.splice(item.position, 0, ',
      replace: 'all.splice(item.position + 1, 0, ',
      caughtBy: 'test/requests/handle/gathered-writes.test.ts'
    }
  ]),
  ...inFile('src/requests/protocol/retry.ts', [
    {
      name: 'unknown-write-retried',
      bug: 'A client repeats a write with an unknown outcome',
      find: "if (write && error.outcome === 'unknown') throw error",
      replace: '',
      caughtBy: 'repeats',
      seeds: 50
    }
  ])
]

export const formation = [
  ...inFile('src/member/namespace-host.ts', [
    {
      name: 'stop-keeps-vote',
      bug: 'A node stops without telling its leader, so its vote does not move',
      find: 'await announceStop(this)',
      replace: '',
      caughtBy: 'platform',
      seeds: 10
    }
  ]),
  ...inFile('src/formation/rendezvous.ts', [
    {
      name: 'search-ends-while-waiting',
      bug: 'A search of the DHT ends early, because the time in which its queries waited for the scheduler counts against its limit',
      find: 'const excusedMs = waitedMs - waiting.waitedMs',
      replace: 'const excusedMs = 0',
      caughtBy: 'test/formation/rendezvous.test.ts'
    }
  ]),
  ...inFile('src/formation/formation.ts', [
    {
      name: 'roll-call-ends-while-waiting',
      bug: 'A founder gives up on a peer whose response waits in its own queue',
      find: 'return this.ports.share.now()',
      replace: 'return this.ports.clock.now()',
      caughtBy: 'test/formation/formation.test.ts'
    }
  ]),
  ...inFile('src/formation/joiner.ts', [
    {
      name: 'returning-member-waits-for-greeting',
      bug: 'A member that returns after all others were replaced waits for a quiet leader whose only greeting it has missed',
      find: 'get #seeksLeader (): boolean { return this.ports.group.status().leader === undefined }',
      replace: 'get #seeksLeader (): boolean { return false }',
      caughtBy: 'operator',
      seeds: 100
    },
    {
      name: 'leaving-member-never-asks',
      bug: 'A member whose uncommitted log removes it does not ask whether the removal was committed',
      find: 'if ((member || leaving) && leader !== self',
      replace: 'if (member && leader !== self',
      caughtBy: 'test/formation/joiner.test.ts'
    }
  ]),
  ...inFile('src/formation/formation.ts', [
    {
      name: 'old-question-counts',
      bug: 'A question for several namespaces counts for a roll call that began after it was sent',
      find: 'this.#noteAbsence(peer, sent.question, absence)',
      replace: 'this.#noteAbsence(peer, this.#core!.question, absence)',
      caughtBy: 'test/formation/formation.test.ts'
    }
  ]),
  ...inFile('src/formation/pure/core.ts', [
    {
      name: 'founds-without-entry-peers',
      bug: 'A node founds a group although it reached none of its bootstrap addresses',
      find: '(quorum.reached ? obstacleTo',
      replace: '(quorum.total >= 0 ? obstacleTo',
      caughtBy: 'test/formation/core-rules.test.ts'
    },
    {
      name: 'founds-before-answers',
      bug: 'A node founds a group before every peer that it knows has answered',
      find: '    if (peers.length > 0) {\n',
      replace: '    if (peers.length > Infinity) {\n',
      caughtBy: 'test/formation/core-rules.test.ts'
    }
  ]),
  ...inFile('src/formation/pure/witnesses.ts', [
    {
      name: 'unreachable-is-absent',
      bug: 'A node gives up on a peer that it cannot dial, although its bootstrap node is connected to that peer',
      find: 'answered: question, peers })',
      replace: 'answered: question, peers: [] })',
      caughtBy: 'homes',
      seeds: 10
    },
    {
      name: 'witnessed-peer-is-absent',
      bug: 'A node founds a group without a peer that its bootstrap node has just named',
      find: '&& witness.peers.every(named => this.contacts.hasAnswered(named.peer, question))',
      replace: '',
      caughtBy: 'homes',
      seeds: 60
    }
  ]),
  ...inFile('src/formation/pure/ballot.ts', [
    {
      name: 'two-promises',
      bug: 'A node promises two sets of founders at once',
      find: 'return this.promise === undefined && proposal.attempt',
      replace: 'if (proposal.attempt > this.#record.floor) this.#record = withoutPromise(this.#record)\n    return proposal.attempt',
      caughtBy: 'test/formation/core-rules.test.ts'
    }
  ]),
  ...inFile('src/formation/pure/proposal.ts', [
    {
      name: 'founded-by-some-promises',
      bug: 'A founder votes to found when only a majority has promised',
      find: 'complete: count.promised === founders',
      replace: 'complete: count.promised >= majority',
      caughtBy: 'test/formation/core-rules.test.ts'
    },
    {
      name: 'one-vote-abandons',
      bug: 'A founder gives up its promise when one of three has voted to abandon the set',
      find: 'count.abandon > founders - majority',
      replace: 'count.abandon > 0',
      caughtBy: 'test/formation/core-rules.test.ts'
    },
    {
      name: 'refusal-forgotten',
      bug: 'A node sends a refusal without writing it to disk',
      find: 'return { ...record, floor: proposal.attempt }',
      replace: 'return record',
      caughtBy: 'test/formation/core-rules.test.ts'
    }
  ])
]
