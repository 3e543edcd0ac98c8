import { generateKeyPair, privateKeyToProtobuf } from '@libp2p/crypto/keys'
import { afterAll, beforeAll, beforeEach, expect } from 'vitest'
import { Mesh } from '../../test/support/mesh.js'
import type { RemoteJoinOptions } from '../../test/support/node-api.js'

export const NS = '/raft/membership'
// One test expects that the term stays the same, and a busy machine can delay heartbeats for longer than the preset's election timeout.
export const founder: RemoteJoinOptions = { preset: 'local', timeouts: { election: 2_000 }, bootstrap: { mode: 'expect', expect: 3 } }
export const joiner: RemoteJoinOptions = { preset: 'local', timeouts: { election: 2_000 }, bootstrap: { mode: 'join' } }

export let mesh: Mesh
/** Private key of node c. It survives the loss of the disk, like a key in a vault. */
export let privateKey: Uint8Array

/** Starts a group of three, which all tests share. */
export function useThreeVoters (): void {
  beforeAll(async () => {
    mesh = await Mesh.create({ prefix: 'raftmesh-membership-' })
    privateKey = privateKeyToProtobuf(await generateKeyPair('Ed25519'))
    await mesh.startAll(['a', 'b'])
    await mesh.start('c', { privateKey })
    await mesh.joinAll(NS, founder)
  })
  afterAll(async () => { await mesh?.[Symbol.asyncDispose]() })

  /** Each test starts with three voters, one of them the leader. */
  beforeEach(async () => {
    expect(mesh.nodes).toHaveLength(3)
    await Promise.all(mesh.nodes.map(async node => await node.call('waitForMembers', { namespace: NS, voters: 3, learners: 0 })))
    await mesh.leader(NS)
  })
}
