import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { it, onTestFinished } from 'vitest'
import { buildCommit, hasCommit, importBuilt, SET_11_RELEASE } from '../../../test/compatibility/old-version.js'
import { needlessRecovery } from './claimed-clients.js'
import type { Version } from './claimed-clients.js'

it(`clients stay with their working group if its members, or the recovered node, run ${SET_11_RELEASE}`, async ({ skip }) => {
  const given = process.env.SET_11_CHECKOUT
  if (given === undefined && !await hasCommit(SET_11_RELEASE)) skip(`This test needs git, and a clone that has ${SET_11_RELEASE}`)
  const directory = await mkdtemp(join(tmpdir(), 'raftmesh-claimed-'))
  onTestFinished(async () => { await rm(directory, { recursive: true, force: true }) })
  const checkout = resolve(given ?? await buildCommit(SET_11_RELEASE, join(directory, 'previous')))
  const { createNode } = await importBuilt<Version>(checkout, 'index.js')
  const { recoverGroup } = await importBuilt<Version>(checkout, 'offline/recover.js')
  for (const names of [['a', 'b'], ['c']]) await needlessRecovery({ old: { names, createNode, recoverGroup } })
})
