import { SET_12_RELEASE } from '../../test/compatibility/old-version.js'
import { testFollowedUpgrade } from './followed-upgrade.js'

testFollowedUpgrade({ commit: SET_12_RELEASE, commandSet: 12 })
