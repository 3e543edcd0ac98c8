import { createCipheriv } from 'node:crypto'
import { noise, pureJsCrypto } from '@chainsafe/libp2p-noise'
import type { NoiseInit } from '@chainsafe/libp2p-noise'

/**
 * Like `noise()`, but it also works where `node:crypto` lacks ChaCha20-Poly1305, as in Bun. By default, noise uses that cipher for messages
 * of 1,200 bytes or more. So a connection would open, and break at the first large message.
 */
export function portableNoise (init: NoiseInit = {}): ReturnType<typeof noise> {
  return noise({ ...init, crypto: init.crypto ?? (hasNativeCipher() ? undefined : pureJsCrypto) })
}

/** Tries the cipher, because `getCiphers` also lists ciphers that the configuration of OpenSSL forbids. */
function hasNativeCipher (): boolean {
  try {
    createCipheriv('chacha20-poly1305', new Uint8Array(32), new Uint8Array(12), { authTagLength: 16 })
    return true
  } catch {
    return false
  }
}
