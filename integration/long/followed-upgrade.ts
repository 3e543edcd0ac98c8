import { it } from 'vitest'
import { hasCheckout } from '../../test/compatibility/old-version.js'
import { FollowedWork } from './followed-work.js'
import { upgradeUnderWork } from './rolling-upgrade.js'
import type { Release } from './rolling-upgrade.js'

/** Defines the test of a rolling upgrade under {@link FollowedWork}, which needs a release with command set 7 or later. */
export function testFollowedUpgrade (release: Omit<Release, 'tracksMembers'>): void {
  const { commit } = release
  it(`a rolling upgrade from ${commit} costs no client of either version a lock, a job, a result or the order of a key`, async ({ skip }) => {
    if (!await hasCheckout(commit)) skip(`This test needs git, and a clone that has ${commit}`)
    await upgradeUnderWork({ ...release, tracksMembers: true }, new FollowedWork())
  })
}
