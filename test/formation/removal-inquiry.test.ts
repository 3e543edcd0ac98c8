import { expect, it } from 'vitest'
import { UnavailableError, UnknownNamespaceError } from '../../src/errors.js'
import { RemovalInquiry } from '../../src/formation/removal-inquiry.js'
import { ManualClock } from './clock.js'
import { statusOf } from './group.js'

it('names only the voters that say now that they run without the namespace', async () => {
  const status = statusOf({ voters: ['X.1', 'A.1', 'B.1'], leader: undefined, role: 'follower' })
  let without: string[] = []
  const inquiry = new RemovalInquiry({
    clock: new ManualClock(),
    clusterId: new Uint8Array(32),
    group: { self: 'X.1', status: () => status, trustedPeers: () => new Set(), readIndex: async () => 0 },
    peers: () => [],
    isTrusted: () => false,
    members: async peer => { throw without.includes(peer) ? new UnknownNamespaceError('not here') : new UnavailableError('cut off') }
  })
  for (without of [['A', 'B'], ['B'], []]) expect((await inquiry.ask(new AbortController().signal)).missingVoters).toEqual(without)
})
