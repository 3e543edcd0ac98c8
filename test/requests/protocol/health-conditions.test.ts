import { expect, it } from 'vitest'
import { problemsOf } from '../../../src/cli/commands/whole-node.js'
import { emptyStats } from '../../../src/requests/protocol/group-view.js'
import { CONDITIONS, failing, withConditions } from '../../../src/requests/protocol/health-conditions.js'
import { namesIn, page, rowsOf } from '../../docs/tables.js'
import type { ClusterStats, HealthCondition } from '../../../src/api/api.js'

const members = (voters: string[], learners: string[] = []) => ({ voters, learners, outgoing: [], learnersNext: [] })
const WELL = { ...emptyStats('/raft/a', 'follower'), leader: 'a', faultTolerance: 1, configuration: members(['a', 'b', 'c']) }
const statsWith = (fields: Partial<ClusterStats>): ClusterStats => withConditions({ ...WELL, ...fields })
const quota = (keys: number): ClusterStats['quota'] => ({ limits: { keys: 10 }, usage: { keys, bytes: 0 }, counting: false })

it.each<[Partial<ClusterStats>, string[], boolean]>([
  [{}, [], true],
  [{ faultTolerance: 0, configuration: members(['a']) }, [], true],
  [{ faultTolerance: 0, configuration: members(['a'], ['b', 'c']) }, ['no-spare-voter'], true],
  [{ faultTolerance: 0, faults: ['node b does not answer'] }, ['voter-fault'], false],
  [{ faultTolerance: 1, faults: ['node e does not answer'] }, ['voter-fault'], false],
  [{ faultTolerance: -1, faults: ['node b does not answer'], leader: undefined }, ['no-majority', 'no-leader'], false],
  [{ dispute: 'they differ' }, ['disputed'], false],
  [{ state: 'forming', leader: undefined }, ['not-serving'], false],
  [{ quota: quota(7) }, [], true],
  [{ quota: quota(8) }, ['quota-near'], true],
  [{ quota: quota(10) }, ['quota-full'], false]
])('finds the conditions of %j', (fields, codes, passesStatus) => {
  const stats = statsWith(fields)
  expect([(stats.conditions ?? []).map(({ code }) => code), problemsOf(stats).length === 0]).toEqual([codes, passesStatus])
})

it('judges a condition of a newer version by its level', () => {
  const conditions = ['notice', 'warning'].map(level => ({ code: 'newer', level, message: level }) as unknown as HealthCondition)
  expect(failing({ conditions }, 'status').map(({ level }) => level)).toEqual(['warning'])
})

it('has the table of the manual', () => {
  const rows = rowsOf(page('internals/readiness.md'), 'code', 'level', 'fails')
  expect(rows.map(([code, level, fails]) => [namesIn(code)[0], level, namesIn(fails)]))
    .toEqual(Object.entries(CONDITIONS).map(([code, [level, checks]]) => [code, level, checks]))
})
