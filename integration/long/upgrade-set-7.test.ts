import { it } from 'vitest'
import { hasCommit, SET_7_RELEASE } from '../../test/compatibility/old-version.js'
import { FollowedWork } from './followed-work.js'
import { upgradeUnderWork } from './rolling-upgrade.js'

it(`a rolling upgrade from ${SET_7_RELEASE} costs no client of either version a lock, a job, a result or the order of a key`, async ({ skip }) => {
  const checkout = process.env.SET_7_CHECKOUT
  if (checkout === undefined && !await hasCommit(SET_7_RELEASE)) skip(`This test needs git, and a clone that has ${SET_7_RELEASE}`)
  await upgradeUnderWork({ commit: SET_7_RELEASE, commandSet: 7, checkout, tracksMembers: true }, new FollowedWork())
})
