import { SET_5_RELEASE } from '../../../test/compatibility/old-version.js'
import { testRelease } from './test-release.js'

testRelease(SET_5_RELEASE)
