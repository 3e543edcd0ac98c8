import { createCipheriv, createHmac } from 'node:crypto'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { EncryptionKeyError } from '../../src/errors.js'
import { deriveKey, EncryptionKey, encodeFields, generateEncryptionKey, KeyRing, openAt, openSealed, sealAt, SealError, Sealer } from '../../src/crypto/index.js'

const SECRET = Uint8Array.from({ length: 32 }, (_, i) => i)
const OTHER = new Uint8Array(32).fill(7)
const hex = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex')
const text = (value: string): Uint8Array => new TextEncoder().encode(value)
const NOTHING = new Uint8Array(0)

describe('derivation', () => {
  it('is HKDF-SHA-256 over fields with their lengths', () => {
    const salt = text('salt')
    const info = Buffer.from('0000000b' + hex(text('raftmesh v1')) + '00000003' + hex(text('use')) + '00000001' + '61' + '00000002' + '0102', 'hex')
    const extracted = createHmac('sha256', salt).update(SECRET).digest()
    const expanded = createHmac('sha256', extracted).update(info).update(Uint8Array.of(1)).digest()
    expect(hex(deriveKey(SECRET, 'use', salt, ['a', Uint8Array.of(1, 2)]))).toBe(hex(expanded))
  })

  it('returns a different key for each secret, use, salt and context', () => {
    const keys = [
      deriveKey(SECRET, 'a', NOTHING), deriveKey(OTHER, 'a', NOTHING), deriveKey(SECRET, 'b', NOTHING), deriveKey(SECRET, 'a', text('x')),
      deriveKey(SECRET, 'a', NOTHING, ['']), deriveKey(SECRET, 'a', NOTHING, ['x']), deriveKey(SECRET, 'a', NOTHING, ['x', '']), deriveKey(SECRET, 'ax', NOTHING)
    ].map(hex)
    expect(new Set(keys).size).toBe(keys.length)
  })

  it('encodes different lists of fields differently', async () => {
    await fc.assert(fc.property(fc.array(fc.string()), fc.array(fc.string()), (a, b) => (hex(encodeFields(a)) === hex(encodeFields(b))) === (JSON.stringify(a) === JSON.stringify(b))))
  })
})

describe('sealing', () => {
  it('is AES-256-GCM with a counter as the nonce', () => {
    const cipher = createCipheriv('aes-256-gcm', SECRET, Buffer.from('000000000000000000000001', 'hex')).setAAD(text('place'))
    const expected = Buffer.concat([cipher.update('second'), cipher.final(), cipher.getAuthTag()])
    expect(hex(sealAt(SECRET, 1, text('second'), text('place')))).toBe(hex(expected))
  })

  it('uses a different nonce for each text, place and call', () => {
    const nonces = [['text', 'place'], ['other', 'place'], ['text', 'elsewhere'], ['etext', 'plac']].flatMap(([plain, place]) => {
      const sealer = new Sealer(SECRET, OTHER)
      return [1, 2].map(() => hex(sealer.seal(text(plain), text(place), new Uint8Array(0)).subarray(0, 16)))
    })
    expect(new Set(nonces).size).toBe(8)
  })

  it('opens what was sealed, and nothing else', async () => {
    await fc.assert(fc.property(fc.uint8Array({ maxLength: 64 }), fc.uint8Array({ maxLength: 16 }), fc.nat(), fc.nat(255), (plain, place, at, flip) => {
      const record = new Sealer(SECRET, OTHER).seal(plain, place, Uint8Array.of(7))
      const [nonce, sealed] = [record.subarray(1, 17), record.subarray(17)]
      expect(record[0]).toBe(7)
      expect(hex(openSealed(SECRET, nonce, sealed, place))).toBe(hex(plain))
      expect(hex(openAt(SECRET, 1, sealAt(SECRET, 1, plain, place), place))).toBe(hex(plain))
      const damaged = Uint8Array.from(sealed)
      damaged[at % sealed.length] ^= flip
      if (flip !== 0) expect(() => openSealed(SECRET, nonce, damaged, place)).toThrow(SealError)
      expect(() => openSealed(OTHER, nonce, sealed, place)).toThrow(SealError)
      expect(() => openAt(SECRET, 1, sealed, place)).toThrow(SealError)
      expect(() => openSealed(SECRET, nonce, sealed, Uint8Array.of(...place, 0))).toThrow(SealError)
      expect(() => openSealed(SECRET, nonce, sealed.subarray(1), place)).toThrow(SealError)
    }))
  })

  it.each([-1, 0.5, Number.NaN, 2 ** 53])('refuses the counter %d', counter => {
    for (const use of [openAt, sealAt]) expect(() => use(SECRET, counter, new Uint8Array(16), NOTHING)).toThrow(SealError)
  })
})

describe('a key ring', () => {
  it('derives the id of a key from its bytes', () => {
    const { id } = new EncryptionKey(SECRET)
    expect(id).toMatch(/^[0-9a-f]{16}$/)
    expect(new EncryptionKey(Buffer.from(SECRET).toString('base64')).id).toBe(id)
    expect(new EncryptionKey(` ${Buffer.from(SECRET).toString('base64url')}\n`).id).toBe(id)
    expect(new EncryptionKey(OTHER).id).not.toBe(id)
  })

  it('rotates keys with add, use and drop', () => {
    const ring = new KeyRing(SECRET)
    const old = ring.current.id
    let changes = 0
    const end = ring.onChange(() => { changes++ })
    const id = ring.add(OTHER)
    expect(ring.current.id).toBe(old)
    expect(ring.add(OTHER)).toBe(id)
    expect(() => { ring.drop(old) }).toThrow(EncryptionKeyError)
    ring.use(id)
    expect(ring.current.id).toBe(id)
    ring.drop(old)
    expect(ring.get(old)).toBeUndefined()
    expect(ring.keys.map(key => key.id)).toEqual([id])
    expect(changes).toBe(4)
    end()
    ring.add(SECRET)
    expect(changes).toBe(4)
  })

  it('starts with the given current key', () => {
    const { id } = new EncryptionKey(OTHER)
    expect(new KeyRing({ keys: [SECRET, OTHER] }).current.id).not.toBe(id)
    expect(new KeyRing({ keys: [SECRET, OTHER], current: id }).current.id).toBe(id)
  })

  it.each<[string, () => unknown]>([
    ['a short key', () => new KeyRing(new Uint8Array(31))],
    ['a short text', () => new KeyRing('c2hvcnQ')],
    ['a text that is no base64', () => new KeyRing('not a key, and long enough to be one! not a key')],
    ['a text with a digit that makes no byte', () => new KeyRing('A'.repeat(45))],
    ['a text that is cut off within a byte', () => new KeyRing('B'.repeat(43))],
    ['a text of one digit', () => new KeyRing('A')],
    ['an empty text', () => new KeyRing('')],
    ['no keys', () => new KeyRing({ keys: [] })],
    ['an unknown current key', () => new KeyRing({ keys: [SECRET], current: '0123456789abcdef' })],
    ['more keys than a ring holds', () => new KeyRing({ keys: Array.from({ length: 17 }, generateEncryptionKey) })],
    ['to drop an unknown key', () => { new KeyRing(SECRET).drop('0123456789abcdef') }]
  ])('refuses %s', (_what, make) => {
    expect(make).toThrow(EncryptionKeyError)
  })

  it('accepts generated keys, which are all different', () => {
    const [a, b] = [generateEncryptionKey(), generateEncryptionKey()]
    expect(a).not.toBe(b)
    expect(new KeyRing(a).current.id).not.toBe(new KeyRing(b).current.id)
  })
})
