import { it } from 'vitest'
import { builtCheckout, hasCheckout, importBuilt, SET_11_RELEASE } from '../../../test/compatibility/old-version.js'
import { needlessRecovery } from './claimed-clients.js'
import type { Version } from './claimed-clients.js'

it(`clients stay with their working group if its members, or the recovered node, run ${SET_11_RELEASE}`, async ({ skip }) => {
  if (!await hasCheckout(SET_11_RELEASE)) skip(`This test needs git, and a clone that has ${SET_11_RELEASE}`)
  const checkout = await builtCheckout(SET_11_RELEASE)
  const { createNode } = await importBuilt<Version>(checkout, 'index.js')
  const { recoverGroup } = await importBuilt<Version>(checkout, 'offline/recover.js')
  for (const names of [['a', 'b'], ['c']]) await needlessRecovery({ old: { names, createNode, recoverGroup } })
})
