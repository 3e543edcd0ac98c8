import { SET_10_RELEASE } from '../../test/compatibility/old-version.js'
import { testFollowedUpgrade } from './followed-upgrade.js'

testFollowedUpgrade({ commit: SET_10_RELEASE, commandSet: 10 })
