import { generateKeyPair } from '@libp2p/crypto/keys'
import { UNLIMITED_SHARE } from '../../../src/scheduling/scheduler.js'
import { FormingSlots } from '../../../src/formation/index.js'
import { peerIdFromPrivateKey } from '@libp2p/peer-id'
import { expect, it } from 'vitest'
import { decodeView, encodeView } from '../../../src/formation/codec.js'
import { resolveJoinOptions } from '../../../src/api/options.js'
import { NamespaceFormation } from '../../../src/member/membership/namespace-formation.js'
import { NamespacePeers } from '../../../src/member/membership/namespace-peers.js'
import { ManualClock } from '../../node/support/manual-clock.js'
import type { GroupStorage } from '../../../src/storage/index.js'

const self = peerIdFromPrivateKey(await generateKeyPair('Ed25519'))
const clusterId = new Uint8Array(32).fill(7)
const question = encodeView({ record: { incarnation: 'new', floor: 0 }, policy: 'auto', contacts: [] })

it('a node that was just removed still tells new nodes that there is a group', async () => {
  const node = {
    self,
    clock: new ManualClock(),
    random: () => 0.5,
    newId: () => '0123456789abcdef',
    store: { batch: async () => {} },
    forming: new FormingSlots(new ManualClock(), { hasBacklog: false }, { upkeepDelayMs: 0, control: setImmediate }),
    scheduler: { upkeep: () => UNLIMITED_SHARE },
    exchange: { enter: () => {}, leave: () => {}, tell: () => {}, isApart: () => false },
    names: { enter: () => {}, leave: () => {} },
    rendezvous: { enter: () => ({ setSettled: () => {}, close: () => {} }) }
  }
  const parts = { member: { namespace: '/raft/x', groupId: clusterId, leader: self }, node, options: resolveJoinOptions(), log: () => {} }
  const formation = new NamespaceFormation({ ...parts, access: {}, peers: new NamespacePeers(parts as never) } as never)
  const storage: Partial<GroupStorage> = {
    identity: { clusterId, incarnation: '0123456789abcdef' }, getStable: async () => undefined, putStable: () => {}
  }
  formation.start(storage as GroupStorage)
  const ask = async (): Promise<Uint8Array | undefined> => decodeView(await formation.handle('a new node', question)).clusterId
  expect(await ask()).toEqual(clusterId)
  // As after `setAside`.
  Object.assign(storage, { identity: undefined })
  expect(await ask()).toEqual(clusterId)
  await formation.close()
  await expect(ask()).rejects.toThrow('closed')
})
