import { describe, expect, it, onTestFinished } from 'vitest'
import { isOtherPeer } from '../../src/mesh/libp2p/other-peer.js'
import { wireNode } from './wire-nodes.js'

describe.each(['stock', 'tuned'] as const)('a failed dial with %s Noise', stack => {
  it('shows whether another peer has answered', async () => {
    const nodes = await Promise.all([wireNode(stack), wireNode(stack), wireNode(stack)])
    onTestFinished(async () => { await Promise.all(nodes.map(async node => { await node.stop() })) })
    const [caller, gone, successor] = nodes
    const address = successor.libp2p.getMultiaddrs()[0].decapsulate(`/p2p/${successor.peer}`).encapsulate(`/p2p/${gone.peer}`)
    const meetsOtherPeer = async (): Promise<unknown> => await caller.libp2p.dial(address).catch(isOtherPeer)
    expect(await meetsOtherPeer()).toBe(true)
    await successor.stop()
    expect(await meetsOtherPeer()).toBe(false)
  })
})
