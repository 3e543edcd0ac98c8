import { inFile } from './mutant.js'
import type { Mutant } from './mutant.js'

/** The rules between groups as 0.3.0 had them. */
export const groups: readonly Mutant[] = [
  ...inFile('src/recovery/lineage/claims.ts', [
    {
      name: 'gone-on-gives-way',
      bug: 'A group that was down during a recovery gives way to it, however long it has worked since',
      find: 'if (goesOn)',
      replace: 'if (goesOn && false)',
      caughtBy: 'operator',
      seeds: 50
    }
  ]),
  ...inFile('src/member/membership/recovery-check.ts', [
    {
      name: 'recovered-node-asks-nobody',
      bug: 'A recovered node serves although it reaches the old group at work, which then gives way',
      find: 'await findGroupAtWork(storage.namespace, mark, ports)',
      replace: 'undefined',
      caughtBy: 'test/simulation/nodes/operator/operator.test.ts'
    }
  ]),
  ...inFile('src/recovery/lineage/relation.ts', [
    {
      name: 'relatives-merge',
      bug: 'A restored backup merges with the group that it was made of',
      find: 'return familyOf(b, a).some(id => own.has(id))',
      replace: 'return false',
      caughtBy: 'operator',
      seeds: 50
    }
  ])
]
