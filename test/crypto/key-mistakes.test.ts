import { expect, it } from 'vitest'
import { resolveKeyRing } from '../../src/api/options.js'
import { generateEncryptionKey, KeyRing } from '../../src/crypto/index.js'
import { EncryptionKeyError, InvalidArgumentError } from '../../src/errors.js'

const key = generateEncryptionKey()
const promise = Promise.resolve(key)

it.each([
  [undefined, 'is set'], [null, 'is set'], [promise, 'await it'], [[key], 'pass one key']
])('a ring says what to do about a value that is no key: %#', (value, remedy) => {
  for (const call of [() => new KeyRing(key).add(value as never), () => new KeyRing({ keys: [key, value as never] })]) {
    expect(call).toThrow(EncryptionKeyError)
    expect(call).toThrow(remedy)
  }
})

it.each([
  [null, 'is set'], [[key], '{ keys: ['], [promise, 'await it'], [{ keys: [promise] }, 'await it'], [{ keys: key }, /got string: pass \{ keys: \[key\] \}$/]
])('encryptionKey says what to do about a value that is no key: %#', (value, remedy) => {
  expect(() => resolveKeyRing(value as never)).toThrow(InvalidArgumentError)
  expect(() => resolveKeyRing(value as never)).toThrow(remedy)
})

it('the characters of a key stay the weak key that they were, and no ring changes to it', () => {
  const ring = new KeyRing(key)
  const id = ring.add([...key] as never)
  expect(() => { ring.use(id) }).toThrow(`the key ${id} has zeros in place of random bytes`)
  const weak = new KeyRing(Uint8Array.from(key, char => Number(char)))
  expect(weak.current.id).toBe(id)
  weak.use(id)
  weak.use(weak.add(key))
  expect(weak.current.id).toBe(ring.current.id)
})

it.each(['A'.repeat(43), Buffer.concat([Buffer.from('password')], 32)])('a key of mostly zeros is weak in any form: %#', secret => {
  const ring = new KeyRing(key)
  expect(() => { ring.use(ring.add(secret)) }).toThrow(EncryptionKeyError)
})
