import crypto from 'node:crypto'
import { syncBuiltinESMExports } from 'node:module'
import { generateKeyPair } from '@libp2p/crypto/keys'
import { peerIdFromPrivateKey } from '@libp2p/peer-id'
import { multiaddrConnectionPair } from '@libp2p/utils'
import { afterEach, describe, expect, it, vi } from 'vitest'
import { libp2pPatches } from '../../../src/mesh/libp2p/patches.js'
import type { NoiseComponents } from '@chainsafe/libp2p-noise'

/** More than one noise message. */
const LARGE = crypto.randomBytes(70_000)

afterEach(() => {
  vi.restoreAllMocks()
  syncBuiltinESMExports()
})

describe.each([{ isPatched: true }, { isPatched: false }])('noise with patchLibp2p: $isPatched', ({ isPatched }) => {
  /** Sends data over a new connection, and resolves with the data that arrives. */
  async function transfer (data: Uint8Array): Promise<Buffer> {
    const keys = await Promise.all([generateKeyPair('Ed25519'), generateKeyPair('Ed25519')])
    const [a, b] = multiaddrConnectionPair()
    const [noiseA, noiseB] = keys.map(privateKey => libp2pPatches(isPatched).noise()({
      privateKey, peerId: peerIdFromPrivateKey(privateKey), logger: { forComponent: () => a.log }, upgrader: { getStreamMuxers: () => new Map() }
    } as unknown as NoiseComponents))
    const options = { skipStreamMuxerNegotiation: true }
    const [sender, receiver] = await Promise.all([noiseA.secureOutbound(a, options), noiseB.secureInbound(b, options)])
    let received = Buffer.alloc(0)
    try {
      sender.connection.send(new Uint8Array(data))
      for await (const part of receiver.connection) {
        received = Buffer.concat([received, part.subarray()])
        if (received.length >= data.length) break
      }
      return received
    } finally {
      a.abort(new Error('the test has ended'))
    }
  }

  it('carries large messages where node:crypto lacks its cipher, as in Bun', async () => {
    for (const name of ['createCipheriv', 'createDecipheriv'] as const) {
      vi.spyOn(crypto, name).mockImplementation(() => { throw new Error('Unknown cipher') })
    }
    syncBuiltinESMExports()
    expect(LARGE.equals(await transfer(LARGE))).toBe(true)
  })

  it('uses the faster cipher of node:crypto where it exists', async () => {
    const decipher = vi.spyOn(crypto, 'createDecipheriv')
    expect(LARGE.equals(await transfer(LARGE))).toBe(true)
    expect(decipher.mock.calls.map(([cipher]) => cipher)).toContain('chacha20-poly1305')
  })
})
