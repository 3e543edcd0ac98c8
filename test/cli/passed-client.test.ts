import { describe, expect, it } from 'vitest'
import { copyPort } from '../../src/cli/passed-client.js'
import { EncryptionKeyError, ForeignClusterError, NamespaceDeletedError, UnknownNamespaceError, UnknownOutcomeError } from '../../src/errors.js'
import type { PeerId } from '@libp2p/interface'

/** Returns the error of a request that fails with `direct` at the node's copy, and with `passed` if it is passed on. */
async function failureOf (direct: Error, passed: Error): Promise<unknown> {
  const port = copyPort({ request: async (_peer, { passTo }) => { throw passTo === 'anna' ? passed : direct } }, '/raft/tenants', 'anna')
  const body = { namespace: '/raft/tenants/anna', forwarded: false, timeoutMs: 1_000 }
  return await port.request({} as PeerId, body, { timeoutMs: 1_000 }).catch((error: unknown) => error)
}

describe('a request for the copy of a tenant', () => {
  const deleted = new NamespaceDeletedError('deleted')

  it.for([UnknownNamespaceError, ForeignClusterError])('is passed on after %o', async Refusal => {
    expect(await failureOf(new Refusal('refused'), deleted)).toBe(deleted)
  })

  it('is not sent again if it may have been done', async () => {
    const unknown = new UnknownOutcomeError('lost')
    expect(await failureOf(unknown, deleted)).toBe(unknown)
  })

  // A client follows a merge only after this refusal.
  it.for([UnknownNamespaceError, EncryptionKeyError])('keeps its refusal if the node cannot pass it on: %o', async Failure => {
    const refusal = new ForeignClusterError('another group')
    expect(await failureOf(refusal, new Failure('not passed'))).toBe(refusal)
  })
})
