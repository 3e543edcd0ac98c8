import { SET_14_RELEASE } from '../../test/compatibility/old-version.js'
import { testFollowedUpgrade } from './followed-upgrade.js'

testFollowedUpgrade({ commit: SET_14_RELEASE, commandSet: 14 })
