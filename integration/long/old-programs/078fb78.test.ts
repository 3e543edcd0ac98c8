import { BASELINE } from '../../../test/compatibility/old-version.js'
import { testRelease } from './test-release.js'

testRelease(BASELINE)
