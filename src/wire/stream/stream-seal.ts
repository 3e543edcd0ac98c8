import { encodeFields, openAt, sealAt, SealError } from '../../crypto/index.js'
import { MalformedFrameError } from '../../errors.js'
import { BrokenSealError } from './errors.js'
import { allocateShared, equalBytes, hex } from '../../base/bytes.js'
import { Arena } from '../../base/memory/arena.js'
import { isOwnedPart, LARGE_FRAME_BYTES } from './frames.js'
import { freeFrame } from './writer.js'
import type { EncryptionKey } from '../../crypto/index.js'

/** Length of the salt that each side contributes to the keys of a stream. */
export const SALT_BYTES = 32
export const KEY_ID_BYTES = 8

export interface StreamSealInit {
  /** Purpose of the stream. Different purposes give different keys. */
  readonly use: string
  /** Peer id of the side that opened the stream, authenticated by the connection. */
  readonly opener: string
  /** Peer id of the side that accepted the stream. */
  readonly acceptor: string
  readonly openerSalt: Uint8Array
  readonly acceptorSalt: Uint8Array
  readonly side: 'opener' | 'acceptor'
}

/** The fields of a sealed box that the Raft link and the command service have in common. */
export interface Box { readonly keyId: Uint8Array, readonly sequence: number, readonly sealed: Uint8Array }

interface Counter { next: number }
interface DerivedKey {
  readonly key: Uint8Array
  readonly keyId: Uint8Array
  readonly counter: Counter
  readonly context: Uint8Array
  readonly associated: Uint8Array
}

const NO_CONTEXT = new Uint8Array(0)

/** Holds large boxes until they are copied into their frame. */
const largeBoxes = new Arena(3 * 1024 * 1024)
const allocateBox = (length: number): Uint8Array => length < LARGE_FRAME_BYTES ? allocateShared(length) : largeBoxes.allocate(length)

/** Call it when all sealed boxes have been copied into their frame. Their memory is then used again. */
export function releaseBoxes (): void { largeBoxes.clear() }

/**
 * Seals and opens the data of all namespaces on one stream. The keys are derived from the namespace's key, the salts and peer ids
 * of both sides, and the direction. So data that was sealed for another stream or the other direction cannot be opened, even if
 * the two peers are the same.
 */
export class StreamSeal {
  readonly #out: Direction
  readonly #in: Direction

  constructor (init: StreamSealInit) {
    const salt = new Uint8Array(2 * SALT_BYTES)
    salt.set(init.openerSalt)
    salt.set(init.acceptorSalt, SALT_BYTES)
    const there = new Direction(init, salt, 'opener to acceptor')
    const back = new Direction(init, salt, 'acceptor to opener')
    const opens = init.side === 'opener'
    this.#out = opens ? there : back
    this.#in = opens ? back : there
  }

  /**
   * Seals a frame of `encodeFrame`, and frees it if it is large. `context` is other data, such as a cluster id, that is sent unencrypted
   * with the box but must not be changed. The box is valid until {@link releaseBoxes}.
   */
  seal (namespace: string, key: EncryptionKey, frame: Uint8Array, context: Uint8Array = NO_CONTEXT): Box {
    const { key: derived, keyId, counter, associated } = this.#out.of(namespace, key, context)
    const sequence = counter.next++
    const sealed = sealAt(derived, sequence, frame, associated, allocateBox)
    freeFrame(frame)
    return { keyId, sequence, sealed }
  }

  /**
   * Opens a box, which may overwrite it. Throws {@link BrokenSealError} if it is broken, repeated or out of order. The stream must then be
   * closed.
   */
  open (namespace: string, key: EncryptionKey, box: Box, context: Uint8Array = NO_CONTEXT): Uint8Array {
    const { key: derived, counter, associated } = this.#in.of(namespace, key, context)
    if (box.sequence < counter.next) {
      throw new BrokenSealError(
        `sealed box ${box.sequence} of ${namespace} arrived after box ${counter.next - 1}: it is repeated or out of order`)
    }
    try {
      const text = openAt(derived, box.sequence, box.sealed, associated, isOwnedPart(box.sealed))
      counter.next = box.sequence + 1
      return text
    } catch (err) {
      if (!(err instanceof SealError)) throw err
      throw new BrokenSealError(
        `cannot open a sealed box of ${namespace} with key ${key.id}, which it names: ${err.message}`, { cause: err })
    }
  }
}

/** The keys and nonce counters for one direction of a stream. */
class Direction {
  /** Derived keys. They are freed together with the key from which they are derived, when a key ring drops it. */
  readonly #derived = new WeakMap<EncryptionKey, Map<string, DerivedKey>>()
  /**
   * Nonce counters by namespace and key id. They are kept until the stream ends. Otherwise, a key that is dropped and added again would
   * start at 0 again and use a nonce twice.
   */
  readonly #counters = new Map<string, Counter>()

  constructor (private readonly init: StreamSealInit, private readonly salt: Uint8Array, private readonly name: string) {}

  of (namespace: string, key: EncryptionKey, context: Uint8Array): DerivedKey {
    let byNamespace = this.#derived.get(key)
    if (byNamespace === undefined) this.#derived.set(key, byNamespace = new Map())
    const known = byNamespace.get(namespace)
    if (known !== undefined && equalBytes(known.context, context)) return known
    const made = this.#derive(namespace, key, context)
    byNamespace.set(namespace, made)
    return made
  }

  #derive (namespace: string, key: EncryptionKey, context: Uint8Array): DerivedKey {
    const { use, opener, acceptor } = this.init
    const name = `${key.id} ${namespace}`
    let counter = this.#counters.get(name)
    if (counter === undefined) this.#counters.set(name, counter = { next: 0 })
    return {
      counter,
      keyId: key.idBytes,
      context: context.slice(),
      key: key.derive(use, this.salt, [namespace, opener, acceptor, this.name]),
      associated: encodeFields([use, this.name, namespace, key.idBytes, context])
    }
  }
}

export function checkSalt (salt: Uint8Array): Uint8Array {
  if (salt.byteLength !== SALT_BYTES) throw new MalformedFrameError(`a salt has ${salt.byteLength} bytes, expected ${SALT_BYTES}`)
  return salt.slice()
}

export function checkKeyId (id: Uint8Array): Uint8Array {
  if (id.byteLength !== KEY_ID_BYTES) throw new MalformedFrameError(`a key id has ${id.byteLength} bytes, expected ${KEY_ID_BYTES}`)
  return id
}

/** Returns a key id in hex, as key rings use it. */
export const keyName = (id: Uint8Array): string => hex(checkKeyId(id))
