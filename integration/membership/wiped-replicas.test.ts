import { afterEach, expect, it, vi } from 'vitest'
import { LocalNodes } from '../support/local-nodes.js'
import type { RaftNode } from '../../src/index.js'

afterEach(() => { vi.restoreAllMocks() })

const addressOf = (node: RaftNode): string => String(node.addresses()[0]).replace(/\/p2p\/.*/, '')

async function found (replicas: readonly RaftNode[]): Promise<Set<string | undefined>> {
  const clusters = await Promise.all(replicas.map(async node => await node.join('/raft/app', { bootstrap: { mode: 'expect', expect: 2 } })))
  await Promise.all(clusters.map(async cluster => { await cluster.ready() }))
  return new Set(clusters.map(({ clusterId }) => clusterId))
}

it('replicas with empty disks on the old ports found a group without waiting for the old peer ids', async () => {
  const warnings = vi.spyOn(process, 'emitWarning').mockImplementation(() => {})
  await using nodes = await LocalNodes.start(['hub'])
  const bootstrap = [addressOf(nodes.all[0])]
  const old = [await nodes.add('a', { bootstrap }), await nodes.add('b', { bootstrap })]
  const [before] = await found(old)
  const addresses = old.map(addressOf)
  await Promise.all(old.map(async node => { await node.stop() }))
  const fresh = await Promise.all(addresses.map(async (address, i) => await nodes.add(`fresh-${i}`, { bootstrap, listen: [address] })))
  const after = await found(fresh)
  expect([after.size, after.has(before)]).toEqual([1, false])
  // A founder that has waited for them in vain warns.
  expect(warnings.mock.calls.filter(([, options]) => (options as { code?: string }).code === 'RAFTMESH_DHT')).toEqual([])
})
