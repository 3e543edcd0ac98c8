import { SET_11_RELEASE } from '../../../test/compatibility/old-version.js'
import { testRelease } from './test-release.js'

testRelease(SET_11_RELEASE)
