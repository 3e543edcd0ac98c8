import { noise } from '@libp2p/noise'
import { describe, expect, it, onTestFinished } from 'vitest'
import { isOtherPeer } from '../../src/mesh/libp2p/other-peer.js'
import { wireNode } from './wire-nodes.js'

const RSA_PEER = 'QmYyQSo1c1Ym7orWxLYvCrM2EmxFTANf8wXmmE7DWjhx5N'

describe.each([
  ['@chainsafe/libp2p-noise', async () => await wireNode('stock')],
  ['the tuned Noise', async () => await wireNode('tuned')],
  ['@libp2p/noise', async () => await wireNode('stock', { connectionEncrypters: [noise()] })]
])('a failed dial with %s', (_, start) => {
  it.each(['Ed25519', 'RSA'])('shows whether another peer has answered in place of one with an %s key', async type => {
    const nodes = await Promise.all([start(), start(), start()])
    onTestFinished(async () => { await Promise.all(nodes.map(async node => { await node.stop() })) })
    const [caller, gone, successor] = nodes
    const expected = type === 'RSA' ? RSA_PEER : gone.peer
    const address = successor.libp2p.getMultiaddrs()[0].decapsulate(`/p2p/${successor.peer}`).encapsulate(`/p2p/${expected}`)
    const meetsOtherPeer = async (): Promise<unknown> => await caller.libp2p.dial(address).catch(isOtherPeer)
    expect(await meetsOtherPeer()).toBe(true)
    await successor.stop()
    expect(await meetsOtherPeer()).toBe(false)
  })
})
