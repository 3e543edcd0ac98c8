import { SET_7_RELEASE } from '../../../test/compatibility/old-version.js'
import { testRelease } from './test-release.js'

testRelease(SET_7_RELEASE)
