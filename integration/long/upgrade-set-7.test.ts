import { SET_7_RELEASE } from '../../test/compatibility/old-version.js'
import { testFollowedUpgrade } from './followed-upgrade.js'

testFollowedUpgrade({ commit: SET_7_RELEASE, commandSet: 7 })
