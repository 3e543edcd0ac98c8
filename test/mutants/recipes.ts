import { inFile } from './mutant.js'

/** Bugs in the features on top of the log: versions, watches, leases, locks, sessions, queues and jobs. */
export const recipes = [
  ...inFile('src/kv/rows/buffered-view.ts', [
    {
      name: 'refused-half-way-lasts',
      bug: 'Changes of a refused command stay',
      find: '    if (!result.ok) {\n',
      replace: '    if (result === undefined) {\n',
      caughtBy: 'test/machine/members.test.ts'
    }
  ]),
  ...inFile('src/kv/rules/txn.ts', [
    {
      name: 'older-version-will-do',
      bug: 'A compare-and-set also accepts older versions',
      find: "case '=': return number === compare.operand",
      replace: "case '=': return number <= compare.operand",
      caughtBy: 'nodes',
      seeds: 60
    }
  ]),
  ...inFile('src/kv/rows/packed-row.ts', [
    {
      name: 'row-is-view-of-arena',
      bug: 'A value that was read changes when its key is written again',
      find: 'arena.copy(at + VALUE, ',
      replace: 'arena.bytes.subarray(at + VALUE, at + VALUE + ',
      caughtBy: 'test/kv/rows/overlay.test.ts'
    }
  ]),
  ...inFile('src/kv/kv-machine.ts', [
    {
      name: 'watch-skips-a-revision',
      bug: 'A watch that has read all of the history skips the next revision',
      find: 'Math.max(from, this.#revision + 1))\n',
      replace: 'Math.max(from, this.#revision + 2))\n',
      caughtBy: 'test/kv/history/history.test.ts'
    }
  ]),
  ...inFile('src/kv/store/read-history.ts', [
    {
      name: 'landing-history-unseen',
      bug: 'The history lacks changes that are being written to the store',
      find: '{ history } of layers)',
      replace: '{ history } of layers.slice(-1))',
      caughtBy: 'test/machine/logged-history.test.ts'
    }
  ]),
  ...inFile('src/kv/kv-machine.ts', [
    {
      name: 'history-lost-with-the-log',
      bug: 'The log is compacted before the history has copied the values that it needs from there',
      find: 'of this.#history.loggedUpTo(index)) {',
      replace: 'of this.#history.loggedUpTo(0)) {',
      caughtBy: 'nodes',
      seeds: 100
    },
    {
      name: 'log-deleted-during-a-snapshot',
      bug: 'The log is compacted while a snapshot still reads values from there',
      find: '...[...this.#logHolds].map(({ from }) => from - 1)',
      replace: '',
      caughtBy: 'test/machine/logged-history.test.ts'
    }
  ]),
  ...inFile('src/requests/handle/watch.ts', [
    {
      name: 'last-revision-told-again',
      bug: 'A watch asks for the last revision again',
      find: '    this.#position = next\n',
      replace: '    this.#position = { ...next, revision: changes.at(-1)?.revision ?? next.revision }\n',
      caughtBy: 'test/requests/handle/watch.test.ts'
    }
  ]),
  ...inFile('src/kv/store/kv-tables.ts', [
    {
      name: 'history-not-in-snapshots',
      bug: 'A snapshot contains only the part of the history that is not in the store yet',
      find: 'yield * piecesOf(this.#chunkOf(at),',
      replace: 'piecesOf(this.#chunkOf(at),',
      caughtBy: 'nodes',
      seeds: 100
    },
    {
      name: 'answers-not-in-snapshots',
      bug: 'A snapshot lacks the results of sessions, so a repeated write runs twice',
      find: "out.add({ type: 'record'",
      replace: "if (table !== 'answer') out.add({ type: 'record'",
      caughtBy: 'test/simulation/nodes/restore.test.ts'
    }
  ]),
  ...inFile('src/kv/local/fresh-state.ts', [
    {
      name: 'bounded-read-of-any-age',
      bug: 'A bounded read returns local data of any age',
      find: 'clock.now() - member.upToDateAt <= maxAge',
      replace: 'clock.now() - member.upToDateAt <= Infinity',
      caughtBy: 'nodes',
      seeds: 120
    }
  ]),
  ...inFile('src/kv/leader/clock-keeper.ts', [
    {
      name: 'stamp-after-step-down',
      bug: 'A deposed leader stamps a write that it had held back, and takes the term of the new leader for its own',
      find: "if (role !== 'leader' || term !== this.#leading?.term)",
      replace: 'if (role === undefined)',
      caughtBy: 'test/kv/leader/clock-keeper.test.ts'
    }
  ]),
  ...inFile('src/kv/leader/date-keeper.ts', [
    {
      name: 'date-by-leader-alone',
      bug: "A job with a date becomes ready when the leader's clock alone has passed that date",
      find: 'jointValue(voters.map(wallOf), outgoing.map(wallOf))',
      replace: 'clock.wall()',
      caughtBy: 'test/kv/leader/clock-keeper.test.ts'
    }
  ]),
  ...inFile('src/kv/leader/lease-keeper.ts', [
    {
      name: 'keep-alive-by-deposed-leader',
      bug: 'A leader renews leases without checking that it still leads',
      find: 'await this.#confirm(leadership, group.confirmLeader())',
      replace: '',
      caughtBy: 'leases',
      seeds: 60
    },
    {
      name: 'renewal-confirms-ended-lease',
      bug: 'A renewal confirms a lease whose end is committed, but not applied yet',
      find: 'leadership.pendingEnds.update()',
      replace: '',
      caughtBy: 'leases',
      seeds: 60
    },
    {
      name: 'new-leader-ends-leases',
      bug: 'A new leader ends all leases at once',
      find: 'this.init.state.leases()) this.#keep(leadership, id, ttl)',
      replace: 'this.init.state.leases()) this.#keep(leadership, id, Math.min(ttl, 0))',
      caughtBy: 'test/kv/leader/lease-keeper.test.ts'
    },
    {
      name: 'lease-ends-beside-keep-alive',
      bug: 'A lease is renewed while its end is being committed',
      find: 'if (lease?.ending === undefined) {',
      replace: 'if (lease?.ttl !== -1) {',
      caughtBy: 'test/kv/leader/lease-keeper.test.ts'
    }
  ]),
  ...inFile('src/recipes/shared/renewals.ts', [
    {
      name: 'holder-counts-from-response',
      bug: 'A holder counts the ttl from the response to a renewal, and not from its request',
      find: 'kept.lease.onRenewed(sentAt,',
      replace: 'kept.lease.onRenewed(this.init.clock.now(),',
      caughtBy: 'leases',
      seeds: 60
    },
    {
      name: 'renewal-of-a-neighbour',
      bug: 'Leases that share a renewal all get the result of the first one',
      find: 'this.#answered(kept, sentAt, ends[i])',
      replace: 'this.#answered(kept, sentAt, ends[0])',
      caughtBy: 'leases',
      seeds: 60
    }
  ]),
  ...inFile('src/recipes/shared/late-grant.ts', [
    {
      name: 'grant-counts-from-response',
      bug: 'A holder counts the ttl from the response to its grant',
      find: 'grant.ttl / 2) return grant.sentAt',
      replace: 'grant.ttl / 2) return now',
      caughtBy: 'leases',
      seeds: 60
    }
  ]),
  ...inFile('src/recipes/lock/entry.ts', [
    {
      name: 'join-counts-from-last-attempt',
      bug: 'A holder counts the ttl from its last attempt to join the line, although an earlier one was applied',
      find: 'sentAt: this.#firstSentAt ??= sentAt,',
      replace: 'sentAt,',
      caughtBy: 'leases',
      seeds: 60
    }
  ]),
  ...inFile('src/kv/definitions/ended-leases.ts', [
    {
      name: 'renewal-overlooks-revocation',
      bug: 'A renewal does not wait for a revocation of its lease that the leader has not applied yet',
      find: "case 'revoke': return command.leases",
      replace: "case 'revoke': return NONE",
      caughtBy: 'leases',
      seeds: 60
    }
  ]),
  ...inFile('src/recipes/lock/wait-queue.ts', [
    {
      name: 'one-ahead-is-none',
      bug: 'A lock is given to the next in line while it is still held',
      find: 'view.tickets.length >= permits;',
      replace: 'view.tickets.length > permits;',
      caughtBy: 'nodes',
      seeds: 60
    }
  ]),
  ...inFile('src/kv/rules/sessions.ts', [
    {
      name: 'session-runs-again',
      bug: 'A session ignores its stored results and runs a repeated write again',
      find: 'const running = known ?? run(command)',
      replace: 'const running = run(command)',
      caughtBy: 'nodes',
      seeds: 200
    }
  ]),
  ...inFile('src/requests/handle/session-writes.ts', [
    {
      name: 'expired-session-forgets-doubt',
      bug: 'A write is reported as refused when its session has ended, although an earlier attempt may have been applied',
      find: 'this.#over(doubt !== undefined)',
      replace: 'this.#over(false)',
      caughtBy: 'test/requests/handle/session-writes.test.ts'
    }
  ]),
  ...inFile('src/kv/rules/revoke.ts', [
    {
      name: 'taken-items-go-with-their-lease',
      bug: 'A queue item is deleted when the lease of its consumer ends',
      find: 'if (row !== undefined && !queueLeaseEnded(view, row, context, unblocked, take)) view.deleteRow(row.key)',
      replace: 'if (row !== undefined) view.deleteRow(row.key)',
      caughtBy: 'nodes',
      seeds: 60
    }
  ]),
  ...inFile('src/kv/rules/queue.ts', [
    {
      name: 'anybody-acks',
      bug: 'A consumer can acknowledge an item that it no longer holds',
      find: 'sequence))?.lease === lease)',
      replace: 'sequence)) !== undefined)',
      caughtBy: 'nodes',
      seeds: 200
    }
  ]),
  ...inFile('src/kv/rules/sequence-floor.ts', [
    {
      name: 'sequences-start-again',
      bug: 'A queue that was deleted gives the sequences of its old items to new ones',
      find: '{ ...counters, next: sequence, head: sequence, firstId: sequence }',
      replace: 'counters',
      caughtBy: 'nodes',
      seeds: 100
    }
  ]),
  ...inFile('src/kv/rules/queue-take.ts', [
    {
      name: 'repeated-take-forgets-results',
      bug: 'A consumer whose take was repeated does not send the result of its handler',
      find: 'return queue.finished.areKept ? { ...result, keepsResults: true } : result',
      replace: 'return result',
      caughtBy: 'test/recipes/queue/queue-results.test.ts'
    }
  ]),
  ...inFile('src/kv/rules/queue.ts', [
    {
      name: 'transaction-loses-result',
      bug: 'An acknowledgement in a transaction finishes its item without the result',
      find: "queue.settle(lease, [sequence], 'done', { result }).ok",
      replace: "queue.settle(lease, [sequence], 'done').ok",
      caughtBy: 'results',
      seeds: 20
    }
  ]),
  ...inFile('src/kv/rules/queue-state.ts', [
    {
      name: 'given-back-to-the-end',
      bug: 'An item that is returned to the queue is skipped by the next consumer',
      find: '    this.counters.head = Math.min(this.counters.head, sequence)\n',
      replace: '',
      caughtBy: 'nodes',
      seeds: 100
    }
  ]),
  ...inFile('src/recovery/merge/importer.ts', [
    {
      name: 'merge-forgets-lease-ids',
      bug: "A merge does not keep the other group's last revision, so a bare id of that group renews or releases another holder's lease",
      find: ', absorbed: true })',
      replace: ' })',
      caughtBy: 'operator',
      seeds: 50
    }
  ]),
  ...inFile('src/recipes/cron/plan.ts', [
    {
      name: 'next-tick-does-not-wait',
      bug: 'A cron run starts although the previous one has not ended',
      find: 'if (serial && all.some(',
      replace: 'if (serial && all.every(',
      caughtBy: 'test/recipes/cron/cron.test.ts'
    }
  ]),
  ...inFile('src/recipes/cron/attempt.ts', [
    {
      name: 'called-before-it-is-written',
      bug: 'A cron handler is called before its start is committed',
      find: 'const begun = await this.#begin(lease.signal)\n    if (begun === undefined) return\n' +
        '    await turnToStart(this.init.context.clock, { isUrgent: true })\n    const error = await this.#call(begun)\n',
      replace: "const beginning = this.#begin(lease.signal)\n    const error = await this.#call({ run: this.init.claim, definition: { data: '' } as Definition })\n" +
        '    const begun = await beginning\n    if (begun === undefined) return\n',
      caughtBy: 'nodes',
      seeds: 60
    }
  ])
]
