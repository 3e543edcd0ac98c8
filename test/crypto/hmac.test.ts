import { createHmac, randomBytes } from 'node:crypto'
import { describe, expect, it } from 'vitest'
import { hex } from '../../src/base/bytes.js'
import { writeHmac } from '../../src/crypto/hmac.js'

describe('writeHmac', () => {
  it('equals the HMAC of Node for every length of key and message, also after a longer one', () => {
    const messageLengths = [5_000, 4_097, 4_096, 4_095, ...Array.from({ length: 200 }, (_, i) => 199 - i)]
    for (const keyLength of [100, 65, 64, 63, 32, 1]) {
      for (const length of messageLengths) {
        const [key, message, out] = [randomBytes(keyLength), randomBytes(length), new Uint8Array(32)]
        writeHmac(out, key, [message.subarray(0, 12), message.subarray(12, 50), message.subarray(50)])
        expect(hex(out), `key ${keyLength}, message ${length}`).toBe(createHmac('sha256', key).update(message).digest('hex'))
      }
    }
  })

  it('fills a shorter array with the first bytes, and refuses a longer one', () => {
    const [key, message, out] = [randomBytes(32), randomBytes(300), new Uint8Array(16)]
    writeHmac(out, key, [message])
    expect(hex(out)).toBe(createHmac('sha256', key).update(message).digest('hex').slice(0, 32))
    expect(() => { writeHmac(new Uint8Array(33), key, [message]) }).toThrow(RangeError)
  })
})
