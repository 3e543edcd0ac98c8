import { expect, it } from 'vitest'
import { runScenario } from '../../support/mesh/scenario.js'
import type { OwnLibp2pResult } from './own-libp2p-process.js'

it('nodes with a libp2p of their own form one group on private addresses, if their DHT is a server', async ({ signal }) => {
  const { warnings, ...joined } = await runScenario<OwnLibp2pResult>('own-libp2p', { clientMode: false }, signal)
  expect(joined).toEqual({ groups: 1, lockHolders: 1 })
  expect(warnings).not.toContain('RAFTMESH_DHT')
})

it('a node warns if its DHT stays a client, as it does on private addresses by default', async ({ signal }) => {
  const { warnings } = await runScenario<OwnLibp2pResult>('own-libp2p', {}, signal)
  expect(warnings).toContain('RAFTMESH_DHT')
})
