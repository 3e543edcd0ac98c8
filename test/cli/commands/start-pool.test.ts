import { expect, it } from 'vitest'
import { parseCommand } from '../../../src/cli/args.js'
import { poolOptionsOf } from '../../../src/cli/commands/start-pool.js'
import { joinOptions } from '../../../src/cli/commands/start.js'
import type { Parsed } from '../../../src/cli/command.js'
import type { PoolOptions } from '../../../src/index.js'

async function optionsOf (line: string, env: NodeJS.ProcessEnv = {}): Promise<PoolOptions> {
  const parsed = parseCommand(['start', ...line.split(' ')], env) as Parsed
  return await poolOptionsOf(parsed, joinOptions(parsed))
}

it('start takes the options of a pool from flags and variables', async () => {
  const env = { RAFTMESH_POOL: '/raft/t', RAFTMESH_ZONE: 'a', RAFTMESH_REPLICAS: '5', RAFTMESH_REPAIR_AFTER: '2m' }
  expect(await optionsOf('--expect 3 --preset local', env)).toMatchObject({
    zone: 'a', replicas: 5, repairAfter: 120_000, directory: { bootstrap: { mode: 'expect', expect: 3 } }, namespaces: { preset: 'local' }
  })
})

it.each([
  ['--zone a', '--zone needs --pool'],
  ['--pool tenants', 'is not valid'],
  ['--pool /raft/t --replicas 2', 'replicas must be 1, 3, 5, 7 or 9'],
  ['--pool /raft/t --namespace /raft/t/anna', 'belongs to the pool'],
  ['--pool /raft/t --cluster 12', 'choose its directory with --pool-cluster'],
  ['--pool /raft/t --pool-cluster 12', 'must be 64 hex digits'],
  ['--pool /raft/t --learner', '--learner has no effect on a pool']
])('start refuses %s', async (line, message) => { await expect(optionsOf(line)).rejects.toThrow(message) })
