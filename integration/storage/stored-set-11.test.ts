import { SET_11 } from '../../test/compatibility/stored-data/set-11/node.js'
import { testFixtureSet } from './stored-sets.js'

testFixtureSet(SET_11)
