import { expect, it, vi } from 'vitest'
import { ServedNamespaces } from '../../../src/addons/gateway/served-namespaces.js'
import { INTERNALS } from '../../../src/member/context/internals.js'
import { ManualClock } from '../../node/support/manual-clock.js'
import type { Cluster, Pool, Raft } from '../../../src/api/api.js'

const noPools = { all: () => [], contains: () => false, missing: () => [], locate: () => undefined }

function fakeCluster (namespace: string): Cluster {
  const cluster = { namespace, isEncrypted: false, leader: () => undefined, members: () => [], stats: () => ({ term: 1 }), policy: () => ({ roles: [] }) }
  return Object.assign(new EventTarget(), cluster) as unknown as Cluster
}

function fakeRaft (clusters: ReadonlyMap<string, Cluster>): Raft {
  return { isDeleted: () => false, joined: (name: string) => clusters.get(name), namespaces: () => [...clusters.keys()] } as unknown as Raft
}

it('looks at all namespaces only after the node has changed them, or its pools', () => {
  const [raft, pools] = [fakeRaft(new Map([['/raft/a', fakeCluster('/raft/a')]])), [] as Pool[]]
  let version = 0
  Object.assign(raft, { [INTERNALS]: { namespacesVersion: () => version } })
  const looks = vi.spyOn(raft, 'namespaces')
  const served = new ServedNamespaces(raft, undefined, new ManualClock(), { ...noPools, all: () => pools })
  const looksAfter = (change: () => unknown): number => {
    change()
    served.all()
    served.find('/raft/a')
    return looks.mock.calls.length
  }
  expect([() => {}, () => {}, () => version++, () => pools.push({ name: '/raft/a' } as Pool)].map(looksAfter)).toEqual([1, 1, 2, 3])
})

it('a closed namespace is no longer served, even right after the last look for new ones', () => {
  const clusters = new Map(['/raft/a', '/raft/b'].map(name => [name, fakeCluster(name)]))
  const served = new ServedNamespaces(fakeRaft(clusters), undefined, new ManualClock(), noPools)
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
