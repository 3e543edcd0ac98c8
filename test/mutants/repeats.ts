import { inFile } from './mutant.js'

export const repeats = [
  ...inFile('src/kv/leader/recent-grants.ts', [
    {
      name: 'refusal-by-leader-behind',
      bug: 'A leader that is behind refuses a lease whose grant a follower has answered',
      find: 'if (lease <= state.revision || applied === lastIndex) return',
      replace: 'if (applied <= lastIndex) return',
      caughtBy: 'test/simulation/nodes/leader-behind.test.ts'
    }
  ]),
  ...inFile('src/requests/member/recent-writes.ts', [
    {
      name: 'unapplied-ids-ignored',
      bug: 'A leader ignores the ids in its unapplied entries',
      find: 'while (underWay.has(id))',
      replace: 'while (false)',
      caughtBy: 'repeats',
      seeds: 20
    },
    {
      name: 'appends-beyond-memory',
      bug: 'A leader appends a write that is older than the ids that it remembers',
      find: 'if (once.after < this.#knownAfter)',
      replace: 'if (false)',
      caughtBy: 'repeats',
      seeds: 20
    },
    {
      name: 'gap-counts-as-known',
      bug: 'A leader believes that it knows the ids from before its snapshot or its restart',
      find: 'if (entries[0].index !== this.#applied + 1)',
      replace: 'if (false)',
      caughtBy: 'repeats',
      seeds: 50
    }
  ]),
  ...inFile('src/requests/protocol/repeated-write.ts', [
    {
      name: 'refused-after-lost-copy',
      bug: 'A sender reports a refusal although an earlier copy was lost',
      find: 'throw this.#doubts.length === 0 || holdsForAll ? error : this.#unknown(error)',
      replace: 'throw error',
      caughtBy: 'repeats',
      seeds: 20
    },
    {
      name: 'write-passes-waiting-one',
      bug: 'A write passes an earlier one that still waits for a peer or a leader',
      find: 'holdLater (): void { this.sender.order.delayed(this) }',
      replace: 'holdLater (): void {}',
      caughtBy: 'test/simulation/nodes/repeats/order.test.ts'
    }
  ]),
  ...inFile('src/requests/protocol/outgoing-write.ts', [
    {
      name: 'withdrawn-after-it-left',
      bug: 'An aborted write is refused although a copy is under way',
      find: 'if (this.#underWay > 0)',
      replace: 'if (false)',
      caughtBy: 'test/simulation/nodes/alone.test.ts'
    },
    {
      name: 'withdrawn-command-sent',
      bug: 'A bundle leaves with a command whose caller was told that it is refused',
      find: 'positions.has(position) ? NOTHING : undefined',
      replace: 'undefined',
      caughtBy: 'test/simulation/nodes/alone.test.ts'
    },
    {
      name: 'withdrawn-write-appended',
      bug: 'A leader appends a write that was refused while it waited in the queue',
      find: 'if (this.#isWithdrawn)',
      replace: 'if (false)',
      caughtBy: 'test/simulation/nodes/alone.test.ts'
    }
  ]),
  ...inFile('src/requests/member/command-handlers.ts', [
    {
      name: 'write-passes-returned-one',
      bug: 'A member serves a write that left before its sender knew of an earlier one that was given back',
      find: 'node.returnedWrites.check(from.peer, propose)',
      replace: 'void propose',
      caughtBy: 'test/requests/protocol/returned-writes.test.ts'
    }
  ]),
  ...inFile('src/requests/protocol/pending-write.ts', [
    {
      name: 'record-mixed-with-repeat',
      bug: 'A member adds its refusals of a later copy to the recorded outcome of a bundle',
      find: '|| done.isRecorded === true',
      replace: '',
      caughtBy: 'test/requests/member/write-notes.test.ts'
    }
  ])
]
