import { expect, it } from 'vitest'
import { BusyError, ClosedError, UnavailableError } from '../../src/errors.js'
import { PipedCluster } from '../../src/spawn/piped-cluster.js'
import { HandleState } from '../../src/spawn/piped-handle.js'
import type { PipedClusterInit } from '../../src/spawn/piped-cluster.js'
import type { ClusterReport } from '../../src/spawn/protocol.js'

it.each([
  { when: 'its member has a leader', leader: 'a', isSilent: false, refusal: BusyError },
  { when: 'its member has no leader', leader: undefined, isSilent: false, refusal: UnavailableError },
  { when: 'the child is silent', leader: 'a', isSilent: true, refusal: UnavailableError }
])('a piped handle refuses calls behind unanswered ones with $refusal.name if $when', async ({ leader, isSilent, refusal }) => {
  const unanswered = Promise.withResolvers<never>()
  const known = new HandleState('/raft/t', { leader, whyUnserved: '' } as unknown as ClusterReport)
  const cluster = new PipedCluster({
    namespace: '/raft/t', requestMs: 100, limits: {}, isSilent: () => isSilent, calls: { call: async () => await unanswered.promise }
  } as unknown as PipedClusterInit, known)
  const calls = Array.from({ length: 100 }, async () => await cluster.scan().catch((error: unknown) => error))
  expect(await calls.at(-1)).toBeInstanceOf(refusal)
  unanswered.reject(new ClosedError('The test is over'))
  await Promise.all(calls)
})
