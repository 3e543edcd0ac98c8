import { SET_11_RELEASE } from '../../test/compatibility/old-version.js'
import { testFollowedUpgrade } from './followed-upgrade.js'

testFollowedUpgrade({ commit: SET_11_RELEASE, commandSet: 11 })
