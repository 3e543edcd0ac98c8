import { inFile } from './mutant.js'
import type { Mutant } from './mutant.js'

export const damage: readonly Mutant[] = [
  ...inFile('src/kv/kv-machine.ts', [
    {
      name: 'serves-before-scrub',
      bug: 'A member serves and applies after a start without having checked its rows',
      find: 'if (!mayWait && this.#tally.count * ROW_OVERHEAD_BYTES <= (allowance?.bytes ?? Infinity))',
      replace: 'if (this.#tally.count < 0)',
      caughtBy: 'test/simulation/nodes/damage.test.ts'
    },
    {
      name: 'scrub-trusts-checksums',
      bug: 'A scrub checks each row that it finds, and overlooks a missing or outdated one',
      find: 'compacted, lastChange, tally })',
      replace: 'compacted, lastChange, tally: undefined })',
      caughtBy: 'test/simulation/nodes/damage.test.ts'
    }
  ]),
  ...inFile('src/engine/group/active-group.ts', [
    {
      name: 'older-copy-not-repaired',
      bug: 'A member that starts from an older copy of its disk fails, and is not repaired',
      find: 'error instanceof LostEntriesError',
      replace: 'false',
      caughtBy: 'test/simulation/nodes/damage.test.ts'
    }
  ])
]
