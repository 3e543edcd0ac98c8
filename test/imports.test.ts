import { expect, it } from 'vitest'
// @ts-expect-error The scripts are JavaScript without declarations.
import { objectionTo } from '../scripts/lint-imports.js'

it.each([
  ['member/cluster.ts', '../requests/handle/handle.js', true],
  ['member/cluster.ts', '../requests/client/client.js', false],
  ['member/cluster.ts', '../addons/pool/pool.js', false],
  ['requests/client/client.ts', '../../member/cluster.js', false],
  ['kv/kv-machine.ts', '../storage/index.js', true],
  ['kv/kv-machine.ts', './leader/lease-keeper.js', false],
  ['kv/leader/lease-keeper.ts', '../kv-machine.js', true],
  ['storage/types.ts', '../machine/types.js', false],
  ['storage/codec.ts', './index.js', false],
  ['recipes/lock/lock.ts', '../../engine/index.js', false],
  ['raft/raft.ts', '../errors.js', false],
  ['raft/raft.ts', 'node:crypto', false],
  ['storage/node/level-store.ts', '../../base/memory/free.js', true],
  ['requests/handle/handle.ts', '../../base/memory/free.js', false],
  ['recovery/offline/migrate.ts', './format-1/index.js', true],
  ['recovery/offline/recover.ts', './format-1/index.js', false]
])('the lint rule for imports: %s may import %s: %s', (file, specifier, isAllowed) => {
  expect(objectionTo(file, specifier) === undefined).toBe(isAllowed)
})
