import { it } from 'vitest'
import * as raftmesh from '../../src/index.js'
import { joinAll, openFixture } from '../../test/compatibility/stored-data/set-10/node.js'
import { FIXTURES } from '../../test/compatibility/stored-data/set-11/node.js'
import { SET_12 } from '../../test/compatibility/stored-data/set-12/node.js'
import { expectRulesOfSet12, testFixtureSet } from './stored-sets.js'

testFixtureSet(SET_12)

it.each(FIXTURES)('the rules that command set 12 has stored in the fixture "%s" still hold', async fixture => {
  await using opened = await openFixture(raftmesh, SET_12.data, fixture)
  const { jobs } = (await joinAll(raftmesh, opened.node, 'join')).clusters
  await expectRulesOfSet12(jobs)
})
