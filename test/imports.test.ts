import { expect, it } from 'vitest'
// @ts-expect-error The scripts are JavaScript without declarations.
import { objectionTo } from '../scripts/lint-imports.js'

it.each([
  ['node/member/cluster.ts', '../../handle/handle.js', true],
  ['node/member/cluster.ts', '../../client/client.js', false],
  ['client/client.ts', '../node/member/cluster.js', false],
  ['handle/handle.ts', '../node/member/cluster.js', false],
  ['machine/kv/kv-machine.ts', '../../storage/index.js', true],
  ['storage/types.ts', '../machine/index.js', false],
  ['storage/codec.ts', './index.js', false],
  ['recipes/lock/lock.ts', '../../engine/index.js', false],
  ['raft/raft.ts', '../errors.js', false],
  ['raft/raft.ts', 'node:crypto', false],
  ['storage/node/level-store.ts', '../../base/memory/free.js', true],
  ['handle/handle.ts', '../base/memory/free.js', false],
  ['offline/migrate.ts', './format-1/index.js', true],
  ['offline/recover.ts', './format-1/index.js', false]
])('the lint rule for imports: %s may import %s: %s', (file, specifier, isAllowed) => {
  expect(objectionTo(file, specifier) === undefined).toBe(isAllowed)
})
