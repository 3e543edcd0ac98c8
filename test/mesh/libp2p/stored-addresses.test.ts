import { generateKeyPair } from '@libp2p/crypto/keys'
import { peerIdFromPrivateKey } from '@libp2p/peer-id'
import { multiaddr } from '@multiformats/multiaddr'
import { createLibp2p } from 'libp2p'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { rewriteAddresses, storedPeer } from '../../../src/mesh/libp2p/stored-addresses.js'
import type { Address, Libp2p, Peer, PeerId } from '@libp2p/interface'

const MINUTE = 60_000
const address = (port: number): Address => ({ multiaddr: multiaddr(`/ip4/127.0.0.1/tcp/${port}`), isCertified: false })

describe("rewriteAddresses, on libp2p's peer store", () => {
  let node: Libp2p
  let peer: PeerId
  const rewrite = async (choose: (stored: Peer | undefined) => Address[]): Promise<void> => {
    await rewriteAddresses({ peerStore: node.peerStore, events: node as never }, peer, stored => ({ addresses: choose(stored) }))
  }

  beforeEach(async () => {
    vi.useFakeTimers({ toFake: ['Date'] })
    node = await createLibp2p({ start: false })
    peer = peerIdFromPrivateKey(await generateKeyPair('Ed25519'))
    await node.peerStore.merge(peer, { addresses: [address(1)] })
  })
  afterEach(() => { vi.useRealTimers() })

  // This fails if libp2p reads a getter before it holds the lock, or sends the event of a write after it has released the lock.
  it('keeps a write that gets the lock of the row just before it', async () => {
    const { peerStore } = node
    const save = peerStore.save.bind(peerStore)
    const [metadata, peerRecordEnvelope] = [new Map([['agent', Uint8Array.of(1)]]), Uint8Array.of(2)]
    vi.spyOn(peerStore, 'save').mockImplementationOnce(async (id, data) => {
      const other = { addresses: [address(2)], protocols: ['/other'], tags: { kept: { value: 7 } }, metadata, peerRecordEnvelope }
      const [, saved] = await Promise.all([peerStore.merge(id, other), save(id, data)])
      return saved
    })
    await rewrite(stored => [...stored?.addresses ?? [], address(3)])
    const row = await peerStore.get(peer)
    expect(row.addresses.map(({ multiaddr }) => String(multiaddr))).toEqual([1, 2, 3].map(port => String(address(port).multiaddr)))
    expect(row.protocols).toEqual(['/other'])
    expect(row.tags.get('kept')?.value).toBe(7)
    expect([...row.metadata.get('agent') ?? []]).toEqual([1])
    expect([...row.peerRecordEnvelope ?? []]).toEqual([2])
  })

  it('resets the age of an address', async () => {
    const countAfter = async (ms: number): Promise<number | undefined> => {
      vi.setSystemTime(Date.now() + ms)
      return (await storedPeer(node.peerStore, peer))?.addresses.length
    }
    expect(await countAfter(50 * MINUTE)).toBe(1)
    await rewrite(() => [address(1)])
    expect(await countAfter(50 * MINUTE)).toBe(1)
    expect(await countAfter(20 * MINUTE)).toBe(0)
  })
})
