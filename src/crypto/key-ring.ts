import { randomBytes, timingSafeEqual } from 'node:crypto'
import { emitWarning } from '../base/warn.js'
import { isBytes, isPromise } from '../base/realms.js'
import { EncryptionKeyError } from '../errors.js'
import { copyOf, hex } from '../base/bytes.js'
import { deriveKey, KEY_BYTES } from './derive.js'

/**
 * An encryption secret: at least 32 random bytes, as bytes or as base64 (either alphabet).
 * `raftmesh keygen` and {@link generateEncryptionKey} make one.
 */
export type Secret = Uint8Array | string

/** Keys to put into a {@link KeyRing}. `current` is the id of the key to seal with. Default: the first key. */
export interface KeyRingInit { readonly keys: readonly Secret[], readonly current?: string | undefined }

/** Key of an internal getter of an {@link EncryptionKey}, by which a child process gets the secret. */
export const SECRET = Symbol('secret')

const KEY_ID_BYTES = 8
const MAX_KEYS = 16
const NO_SALT = new Uint8Array(0)
/** A key as text. 43 characters of base64 are 32 bytes. */
const KEY_TEXT = /^[A-Za-z0-9+/_-]{43,}={0,2}$/

/** A secret and its id. The id is derived from the secret without revealing it, so nodes with the same secret agree on the id. */
export class EncryptionKey {
  /** 16 hex digits. */
  readonly id: string
  readonly #idBytes: Uint8Array
  readonly #secret: Uint8Array
  /** A program may join a thousand namespaces with one secret in one turn of the event loop. Its id is then derived only once. */
  static #last: WeakRef<EncryptionKey> | undefined

  constructor (secret: Secret) {
    this.#secret = secretBytes(secret)
    const last = EncryptionKey.#last?.deref()
    const isSame = last !== undefined && last.#secret.length === this.#secret.length && timingSafeEqual(last.#secret, this.#secret)
    this.#idBytes = isSame ? last.#idBytes : deriveKey(this.#secret, 'key id', NO_SALT, [], KEY_ID_BYTES)
    if (!isSame) EncryptionKey.#last = new WeakRef(this)
    this.id = hex(this.#idBytes)
  }

  /** @internal The id as bytes. Each call returns a copy. */
  get idBytes (): Uint8Array { return copyOf(this.#idBytes) }

  get [SECRET] (): Uint8Array { return copyOf(this.#secret) }

  /** @internal Derives a key for one use in one context; see `deriveKey`. */
  derive (use: string, salt: Uint8Array, context: ReadonlyArray<string | Uint8Array> = []): Uint8Array {
    return deriveKey(this.#secret, use, salt, context)
  }
}

/**
 * The encryption keys that a namespace's members and clients share. The current key seals. Every key in the ring opens.
 *
 * To rotate keys without an interruption: `add` the new key on every node, then `use` it on every node, then `drop` the old one on every
 * node.
 */
export class KeyRing {
  readonly #keys = new Map<string, EncryptionKey>()
  readonly #listeners = new Set<() => void>()
  #current: EncryptionKey

  constructor (init: Secret | KeyRingInit) {
    const isOneKey = typeof init === 'string' || isBytes(init) || init === undefined || init === null || isPromise(init)
    const { keys, current } = isOneKey ? { keys: [init as Secret], current: undefined } : init as KeyRingInit
    // An object without a list of keys gets the error below, and not a TypeError.
    for (const secret of keys?.[Symbol.iterator] === undefined ? [] : keys) this.#add(secret)
    const [first] = this.#keys.values()
    if (first === undefined) throw new EncryptionKeyError('A key ring needs at least one key: make one with `raftmesh keygen`')
    this.#current = current === undefined ? first : this.#require(current)
  }

  get current (): EncryptionKey { return this.#current }
  /** All keys, in the order in which they were added. */
  get keys (): EncryptionKey[] { return [...this.#keys.values()] }
  /** Ids of all keys, separated by commas, for messages. */
  get ids (): string { return [...this.#keys.keys()].join(', ') }

  get (id: string): EncryptionKey | undefined { return this.#keys.get(id) }

  /** Adds a key that opens from now on. The current key stays the same. Returns the id of the new key. */
  add (secret: Secret): string {
    const { id } = this.#add(secret)
    this.#changed()
    return id
  }

  /** Makes a key of the ring the current one: it seals from now on. Every other node must have it first. Refuses a weak key. */
  use (id: string): void {
    const key = this.#require(id)
    if (key !== this.#current && isWeak(key)) throw weakKeyError(key, 'change the key')
    this.#current = key
    this.#changed()
  }

  /** Removes a key from the ring. No other node may still seal with it. */
  drop (id: string): void {
    if (this.#require(id) === this.#current) {
      throw new EncryptionKeyError(`Cannot drop key ${id}, because it is the current key: make another key current first`)
    }
    this.#keys.delete(id)
    this.#changed()
  }

  /** @internal Calls `listener` after each change of the ring. Returns a function that removes the listener. */
  onChange (listener: () => void): () => void {
    this.#listeners.add(listener)
    return () => { this.#listeners.delete(listener) }
  }

  #add (secret: Secret): EncryptionKey {
    const key = new EncryptionKey(secret)
    const held = this.#keys.get(key.id)
    if (held !== undefined) return held
    if (this.#keys.size === MAX_KEYS) {
      throw new EncryptionKeyError(`A key ring holds at most ${MAX_KEYS} keys: drop one that no node seals with any more`)
    }
    if (typeof secret !== 'string') warnIfText(key[SECRET], key.id)
    this.#keys.set(key.id, key)
    return key
  }

  #require (id: string): EncryptionKey {
    const key = this.#keys.get(id)
    if (key !== undefined) return key
    if (mayShowAsId(id)) throw new EncryptionKeyError(`This key ring has no key ${id}, only ${this.ids}: add the key first`)
    throw new EncryptionKeyError(`This key ring needs the id of a key, and has ${this.ids}. The value is not shown, because it may be ` +
      'the key itself: pass the id that ring.add(key) returns, or new KeyRing(key).current.id')
  }

  #changed (): void { for (const listener of this.#listeners) listener() }
}

/** Returns whether a value is an id, perhaps with a mistake, or is too small to be a secret. */
function mayShowAsId (id: unknown): boolean {
  if (typeof id !== 'string') return id === undefined || id === null || typeof id === 'number'
  return id.trim().length <= 2 * KEY_ID_BYTES + 2
}

/** Returns a new random secret as base64url text, for a file or a setting. */
export function generateEncryptionKey (): string { return randomBytes(KEY_BYTES).toString('base64url') }

/** Returns whether a key has zeros in place of random bytes. Such a key still opens what it has sealed. */
export function isWeak (key: EncryptionKey): boolean {
  const bytes = key[SECRET]
  const zeros = bytes.reduce((sum, byte) => sum + Number(byte === 0), 0)
  // In `Uint8Array.from(text)`, a digit is at most 9, and every other character is 0.
  return zeros > bytes.length / 2 || (zeros > 0 && bytes.every(byte => byte <= 9))
}

/** Returns the refusal of a weak key. `action` follows "Cannot". */
export function weakKeyError ({ id }: EncryptionKey, action: string, advice = ''): EncryptionKeyError {
  return new EncryptionKeyError(`Cannot ${action}: the key ${id} has zeros in place of random bytes, as from [...text] or ` +
    `Uint8Array.from(text), so it is easy to guess. Make a key with \`raftmesh keygen\`, and pass its text${advice}`)
}

/** Ids of the keys that had their warning. A program may pass the same key to thousands of namespaces. */
const warned = new Set<string>()

/** Warns of text that was turned into bytes by mistake. The bytes stay the key, because data may be sealed with them already. */
function warnIfText (bytes: Uint8Array, id: string): void {
  if (warned.has(id)) return
  if (!KEY_TEXT.test(Buffer.from(bytes).toString().trim().split(/\s/, 1)[0])) return
  warned.add(id)
  emitWarning(`The encryption key ${id} was given as bytes that are base64 text, as from readFile(path) without 'utf8'. ` +
    'These bytes are another key than the text, which --key-file uses. For a new namespace, pass the text: readFile(path, \'utf8\'). ' +
    'If this key is in use already, keep it and pass bytes.toString(\'base64\'), which is the same key', 'RAFTMESH_KEY_BYTES')
}

/** Says what a value is that is no key, and what to do. It never shows the value, which may contain a key. */
export function notAKey (value: unknown): string {
  if (value === undefined || value === null) return `${value}: check that the variable or setting with the key is set`
  if (isPromise(value)) return 'a promise: await it first'
  if (Array.isArray(value)) return 'an array: pass one key, or several as { keys: [current, older] }'
  return `${typeof value === 'object' ? 'an object' : `a ${typeof value}`}: make a key with \`raftmesh keygen\``
}

function secretBytes (secret: Secret): Uint8Array {
  const wrongType = (): string => `An encryption key must be bytes or base64 text, got ${notAKey(secret)}`
  if (secret === undefined || secret === null) throw new EncryptionKeyError(wrongType())
  const bytes = typeof secret === 'string' ? decodeBase64(secret.trim()) : Uint8Array.from(secret)
  if (bytes.length < KEY_BYTES) {
    if (typeof secret !== 'string' && !isBytes(secret)) throw new EncryptionKeyError(wrongType())
    throw new EncryptionKeyError(
      `An encryption key has at least ${KEY_BYTES} bytes, not ${bytes.length}: make one with \`raftmesh keygen\``)
  }
  return bytes
}

function decodeBase64 (text: string): Uint8Array {
  if (text.includes('\0')) {
    throw new EncryptionKeyError('The encryption key has zero bytes, as a UTF-16 file has when it is read as UTF-8: save the file as UTF-8')
  }
  if (!/^[A-Za-z0-9+/_-]*={0,2}$/.test(text)) {
    throw new EncryptionKeyError('An encryption key must be bytes or base64 text: make one with `raftmesh keygen`')
  }
  const digits = text.replaceAll('+', '-').replaceAll('/', '_').replaceAll('=', '')
  // `Buffer.from` would leave the secret in the memory that small buffers share.
  const bytes = Buffer.alloc(Buffer.byteLength(digits, 'base64url'), digits, 'base64url')
  // Node ignores the bits after the last whole byte.
  if (bytes.toString('base64url') !== digits) {
    throw new EncryptionKeyError('The encryption key does not end as base64 text does: check that it was copied completely, ' +
      'or make one with `raftmesh keygen`')
  }
  return copyOf(bytes)
}
