import { expect, it } from 'vitest'
import { ServedNamespaces } from '../../src/gateway/served-namespaces.js'
import { ManualClock } from '../node/support/manual-clock.js'
import type { Cluster } from '../../src/api/api.js'

const noPools = { all: () => [], contains: () => false, missing: () => [], locate: () => undefined }

function fakeCluster (namespace: string): Cluster {
  const cluster = { namespace, isEncrypted: false, leader: () => undefined, members: () => [], stats: () => ({ term: 1 }), policy: () => ({ roles: [] }) }
  return Object.assign(new EventTarget(), cluster) as unknown as Cluster
}

it('a closed namespace is no longer served, even right after the last look for new ones', () => {
  const clusters = new Map(['/raft/a', '/raft/b'].map(name => [name, fakeCluster(name)]))
  const served = new ServedNamespaces({ isDeleted: () => false, joined: name => clusters.get(name), namespaces: () => [...clusters.keys()] }, undefined, new ManualClock(), noPools)
  const names = (): string[] => served.all().map(({ namespace }) => namespace)
  expect(names()).toEqual(['/raft/a', '/raft/b'])
  const closed = clusters.get('/raft/b')
  clusters.delete('/raft/b')
  closed?.dispatchEvent(new CustomEvent('state', { detail: { state: 'closed', previous: 'leader' } }))
  expect(names()).toEqual(['/raft/a'])
  // During a stop, the status 404 would tell a client that its key or lease is gone.
  expect(served.isStarting('/raft/b')).toBe(false)
  served.noteStop()
  expect(served.isStarting('/raft/b')).toBe(true)
})
