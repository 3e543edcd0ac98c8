import { generateKeyPair } from '@libp2p/crypto/keys'
import { peerIdFromPrivateKey } from '@libp2p/peer-id'
import { multiaddr } from '@multiformats/multiaddr'
import { createLibp2p } from 'libp2p'
import { afterEach, describe, expect, it, vi } from 'vitest'
import { extendAges } from '../../../src/mesh/libp2p/peer-store-ages.js'
import { storedPeer } from '../../../src/mesh/libp2p/stored-addresses.js'

describe("extendAges, on libp2p's peer store", () => {
  afterEach(() => { vi.useRealTimers() })

  // This fails if libp2p renames the ages, or reads them only once.
  it('keeps addresses and rows for the extra time of the moment, until it is undone', async () => {
    vi.useFakeTimers({ toFake: ['Date'] })
    const { peerStore } = await createLibp2p({ start: false, peerStore: { maxAddressAge: 1_000, maxPeerAge: 5_000 } })
    const peer = peerIdFromPrivateKey(await generateKeyPair('Ed25519'))
    const addressCount = async (): Promise<number | undefined> => (await storedPeer(peerStore, peer))?.addresses.length
    let extraMs = 0
    const undo = extendAges(peerStore, () => extraMs)
    await peerStore.merge(peer, { multiaddrs: [multiaddr('/ip4/127.0.0.1/tcp/1')] })
    vi.setSystemTime(Date.now() + 10_000)

    extraMs = 10_000
    expect(await addressCount()).toBe(1)
    // The address is too old now, but the row is not.
    extraMs = 7_000
    expect(await addressCount()).toBe(0)
    undo()
    expect(await addressCount()).toBeUndefined()
  })
})
