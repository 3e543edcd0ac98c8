import { Socket } from 'node:net'
import { free, markFreeable, isWorthFreeing } from '../../base/memory/free.js'
import { allocateShared, asPlainBytes, concatShared } from '../../base/bytes.js'
import { isBytes } from '../../base/realms.js'
import { hasFields } from './known-object.js'
import { countRead } from './read-turns.js'
import { addReadShortcut, addSendShortcut, isMessageStream } from './shortcuts.js'
import { signListeners } from './signs-of-life.js'
import { onEncrypted } from './spent-frames.js'
import type { MessageStream } from './shortcuts.js'
import type { Uint8ArrayList } from 'uint8arraylist'

const TAG_BYTES = 16
/** A noise message has at most 65,535 bytes, with its tag. */
export const MAX_NOISE_PLAINTEXT = 65_535 - TAG_BYTES
/** Larger messages get memory of their own, which is freed once they are sent. */
const SMALL_BYTES = 2_048
const LENGTH_BYTES = 2

interface ByteList { subarray: () => Uint8Array }

interface NoiseStream extends MessageStream {
  /** Has the beginning of a message whose end has not arrived. */
  readonly decoder: { readonly buffer: Uint8ArrayList }
  encrypt: (data: Uint8Array | Uint8ArrayList) => ByteList
  readonly decrypt: (data: Uint8Array) => ByteList
}

/** The ciphers behind a noise stream. `into`: memory that the plaintext may use. */
interface Ciphers {
  readonly encrypt: (plaintext: Uint8Array) => ByteList
  readonly decrypt: (ciphertext: Uint8Array, into: Uint8Array) => ByteList
}

/** Encrypts and decrypts one message. `seal` adds the length. */
interface Messages { readonly seal: (plaintext: Uint8Array) => Uint8Array, readonly open: (ciphertext: Uint8Array) => Uint8Array }

/** Uses the ciphers directly if it can, because the stream's lists of buffers cost more than encrypting a small message. */
function messagesOf (noise: NoiseStream): Messages {
  const ofStream: Messages = { seal: data => noise.encrypt(data).subarray(), open: data => noise.decrypt(data).subarray() }
  const { handshake, metrics } = noise as { handshake?: unknown, metrics?: unknown }
  // The stream counts its messages for libp2p's metrics.
  if (metrics !== undefined || !hasFields(handshake, { encrypt: 'function', decrypt: 'function' })) return ofStream
  const ciphers = handshake as unknown as Ciphers
  return {
    seal: data => data.byteLength > SMALL_BYTES ? ofStream.seal(data) : withLength(ciphers.encrypt(data).subarray()),
    open: data => data.byteLength < TAG_BYTES ? ofStream.open(data) : ciphers.decrypt(data, data.subarray(0, -TAG_BYTES)).subarray()
  }
}

function withLength (ciphertext: Uint8Array): Uint8Array {
  const message = allocateShared(LENGTH_BYTES + ciphertext.byteLength)
  message[0] = ciphertext.byteLength >>> 8
  message[1] = ciphertext.byteLength
  message.set(ciphertext, LENGTH_BYTES)
  return message
}

function isNoiseStream (value: unknown): value is NoiseStream {
  return isMessageStream(value) && hasFields(value, { decoder: 'object', encrypt: 'function', decrypt: 'function' }) &&
    hasFields(value.decoder, { buffer: 'object' }) &&
    hasFields(value.decoder.buffer, { append: 'function', consume: 'function', get: 'function' })
}

/** Adds shortcuts between a connection and the noise stream on top of it. Returns false if the objects are not as expected. */
export function addNoiseShortcuts (connection: unknown, noise: unknown): boolean {
  if (!isMessageStream(connection) || !isNoiseStream(noise)) return false
  const { encrypt } = noise
  noise.encrypt = data => {
    const ciphertext = encrypt.call(noise, data)
    if (!isBytes(data)) onEncrypted(data)
    return ciphertext
  }
  const { seal, open } = messagesOf(noise)
  addSendShortcut(noise, {
    fits: data => data.byteLength <= MAX_NOISE_PLAINTEXT,
    write: data => connection.send(seal(data))
  })
  const reader = new NoiseReader(noise, open)
  return addReadShortcut(connection, data => {
    const { byteLength } = data
    try {
      reader.read(asPlainBytes(data), isWorthFreeing(data) && isOnlyReaderOfSocket(connection))
    } catch (error) {
      noise.abort(error as Error)
    }
    if (hasSocket(connection)) countRead(connection, byteLength)
    return byteLength
  })
}

function hasSocket (connection: object): connection is { readonly socket: Socket } {
  return 'socket' in connection && connection.socket instanceof Socket
}

/** A socket reads into a new buffer each time. Other transports may still use theirs. */
function isOnlyReaderOfSocket (connection: object): boolean {
  return hasSocket(connection) && connection.socket.listenerCount('data') === 1 + signListeners(connection.socket)
}

/** Decrypts what a connection receives. Incomplete messages stay in noise's own decoder, because noise may get the next data itself. */
class NoiseReader {
  /** Data that ends with an incomplete message, and can be freed after it. */
  #unfinished: Uint8Array | undefined

  constructor (private readonly noise: NoiseStream, private readonly open: Messages['open']) {}

  /** @param isOwned - whether `data` may be freed */
  read (data: Uint8Array, isOwned: boolean): void {
    const held = this.noise.decoder.buffer
    let at = held.byteLength === 0 ? 0 : this.#continueMessage(held, data)
    while (at + LENGTH_BYTES <= data.byteLength) {
      const end = at + messageBytes(data[at], data[at + 1])
      if (end > data.byteLength) break
      this.#decrypt(data.subarray(at + LENGTH_BYTES, end), isOwned)
      at = end
    }
    if (at < data.byteLength) held.append(data.subarray(at))
    if (!isOwned) return
    if (held.byteLength === 0) free(data)
    else this.#unfinished = data
  }

  /** Adds the beginning of `data` to an incomplete message, and decrypts that if it is complete. Returns the number of bytes used. */
  #continueMessage (held: Uint8ArrayList, data: Uint8Array): number {
    if (data.byteLength === 0) return 0
    const size = messageBytes(held.get(0), held.byteLength > 1 ? held.get(1) : data[0])
    const used = Math.min(data.byteLength, size - held.byteLength)
    held.append(data.subarray(0, used))
    if (held.byteLength < size) return used
    const parts = [...held]
    const message = concatShared(parts)
    held.consume(size)
    // If noise has completed that message itself, its plaintext may be a view of the data.
    if (parts.some(part => part.buffer === this.#unfinished?.buffer)) free(this.#unfinished as Uint8Array)
    this.#unfinished = undefined
    this.#decrypt(message.subarray(LENGTH_BYTES), true)
    free(message)
    return used
  }

  #decrypt (ciphertext: Uint8Array, isFreedLater: boolean): void {
    const plaintext = asPlainBytes(this.open(ciphertext))
    // noise decrypts short messages in place, and all messages if the runtime lacks its cipher.
    if (plaintext.buffer !== ciphertext.buffer) this.noise.onData(markFreeable(plaintext))
    else this.noise.onData(isFreedLater ? plaintext.slice() : plaintext)
  }
}

/** Returns the size of a message with its length, from its first two bytes. */
const messageBytes = (high: number, low: number): number => LENGTH_BYTES + (high << 8) + low
