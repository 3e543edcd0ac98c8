import { describe, expect, it } from 'vitest'
import { MembershipError } from '../../../src/errors.js'
import { decodePolicy, emptyPolicy, encodePolicy, policyForClients } from '../../../src/access/policy.js'
import { memberChanges } from '../../../src/requests/protocol/member-changes.js'

const PEER = '12D3KooWJWoaqZhDaoEFshF7Rh1bpY9ohihFhzcW6d69Lr2NASuq'

/** Returns the methods for a leader that refuses one kind of change. */
const refusing = (refused: string, onRefusal = (): void => {}): ReturnType<typeof memberChanges> => memberChanges(async ([{ op }]) => {
  if (op !== refused) return
  onRefusal()
  throw new MembershipError('it has not caught up')
})

describe('the result of addVoter', () => {
  it('says whether a node that has joined got its vote', async () => {
    expect(await refusing('remove').addVoter(PEER)).toEqual({ voter: true })
    expect(await refusing('promote').addVoter(PEER)).toEqual({ voter: false, reason: 'it has not caught up' })
  })

  it('is an error if the node was not added, or the caller aborts', async () => {
    await expect(refusing('add-voter').addVoter(PEER)).rejects.toThrow(MembershipError)
    const abort = new AbortController()
    const changes = refusing('promote', () => { abort.abort(new Error('enough')) })
    await expect(changes.addVoter(PEER, undefined, { signal: abort.signal })).rejects.toThrow('enough')
  })
})

describe('appointed voters', () => {
  const policy = { ...emptyPolicy, record: { removed: ['B.1'], learners: [], appointed: ['A'], absent: {} } }

  it('are stored in the policy', () => { expect(decodePolicy(encodePolicy(policy))).toEqual(policy) })

  it('are not sent to clients, because old ones refuse unknown fields', () => {
    expect(encodePolicy(policyForClients(policy))).toBe('{"authorized":[],"roles":[],"members":{"removed":["B.1"]}}')
  })
})

it('the ancestors of a group are stored in the policy, and not sent to clients', () => {
  const merge = { accepts: ['a'.repeat(64)], declines: [], absorbed: [] }
  const policy = { ...emptyPolicy, merge: { ...merge, ancestors: ['b'.repeat(64)], awaited: ['c'.repeat(64)] } }
  expect(decodePolicy(encodePolicy(policy))).toEqual(policy)
  expect(encodePolicy(policyForClients(policy))).toBe(encodePolicy({ ...emptyPolicy, merge }))
})
