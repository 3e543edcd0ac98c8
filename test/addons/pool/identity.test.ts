import { generateKeyPair } from '@libp2p/crypto/keys'
import { peerIdFromPrivateKey } from '@libp2p/peer-id'
import { describe, expect, it } from 'vitest'
import { silentLog } from '../../../src/base/log.js'
import { NamespaceDeletedError } from '../../../src/errors.js'
import { ClientGroup } from '../../../src/requests/client/client-group.js'
import { DirectoryIdentity } from '../../../src/addons/pool/identity.js'
import { resolvePoolOptions } from '../../../src/addons/pool/options.js'
import { ManualClock } from '../../node/support/manual-clock.js'
import { keyOption } from '../../../src/api/protections.js'
import type { PoolPorts } from '../../../src/addons/pool/ports.js'
import type { PeerId } from '@libp2p/interface'

const makePeer = async (): Promise<PeerId> => peerIdFromPrivateKey(await generateKeyPair('Ed25519'))
const [server, keyHolder, stranger] = await Promise.all([makePeer(), makePeer(), makePeer()])
const KEY = new Uint8Array(32).fill(7)

/** Returns whether a node whose directory has served it takes that directory for destroyed when `peer` claims so. */
async function isEndedBy (peer: PeerId, encryptionKey?: Uint8Array): Promise<boolean> {
  const directories = { tell: () => {}, keep: async () => {}, provesKey: async (_: unknown, other: PeerId) => other.equals(keyHolder) }
  const ports = { clock: new ManualClock(), random: () => 0, log: silentLog, directories } as unknown as PoolPorts
  const identity = new DirectoryIdentity(ports, '/raft/pool', resolvePoolOptions({ ...keyOption(encryptionKey) }, false))
  identity.bind('ab'.repeat(32))
  identity.served(server)
  const port = { request: async () => ({ id: 1, deleted: {} }) }
  const group = new ClientGroup({ namespace: '/raft/pool', port, binding: identity } as never)
  await group.refused(peer, new NamespaceDeletedError('deleted'), true, { timeoutMs: 1_000 })
  await identity.stop()
  return identity.failure !== undefined
}

describe('the claim that a directory was destroyed', () => {
  it('counts, with a key, only from a peer that has shown the key', async () => {
    expect(await isEndedBy(stranger, KEY)).toBe(false)
    expect(await isEndedBy(server, KEY)).toBe(true)
    expect(await isEndedBy(keyHolder, KEY)).toBe(true)
  })

  it('counts from every peer without a key', async () => {
    expect(await isEndedBy(stranger)).toBe(true)
  })
})
