import { expect, it, vi } from 'vitest'
import { resolveKeyRing } from '../../src/api/options.js'
import { generateEncryptionKey, KeyRing } from '../../src/crypto/index.js'
import { EncryptionKeyError, InvalidArgumentError } from '../../src/errors.js'

const key = generateEncryptionKey()
const promise = Promise.resolve(key)

it.each([
  [undefined, TypeError, 'is set'], [null, TypeError, 'is set'], [promise, EncryptionKeyError, 'await it'], [[key], EncryptionKeyError, 'pass one key']
])('a ring says what to do about a value that is no key: %#', (value, type, remedy) => {
  for (const call of [() => new KeyRing(key).add(value as never), () => new KeyRing({ keys: [key, value as never] })]) {
    expect(call).toThrow(type)
    expect(call).toThrow(remedy)
  }
})

it.each([
  [null, 'is set'], [[key], '{ keys: ['], [promise, 'await it'], [{ keys: [promise] }, 'await it'], [{ keys: key }, /got string: pass \{ keys: \[key\] \}$/]
])('encryptionKey says what to do about a value that is no key: %#', (value, remedy) => {
  expect(() => resolveKeyRing(value as never)).toThrow(InvalidArgumentError)
  expect(() => resolveKeyRing(value as never)).toThrow(remedy)
})

it('the characters of a key stay the weak key that they were, with one warning', () => {
  using warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => {})
  const id = new KeyRing(key).add([...key] as never)
  expect(warn).toHaveBeenCalledWith(expect.stringContaining(id), expect.objectContaining({ code: 'RAFTMESH_WEAK_KEY' }))
  expect(new KeyRing(Uint8Array.from(key, char => Number(char))).current.id).toBe(id)
  expect(warn).toHaveBeenCalledOnce()
})
