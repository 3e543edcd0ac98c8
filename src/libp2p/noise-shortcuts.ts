import { Socket } from 'node:net'
import { free, markFreeable, isWorthFreeing } from '../base/memory/free.js'
import { asPlainBytes } from '../base/bytes.js'
import { hasFields } from './known-object.js'
import { addReadShortcut, addSendShortcut, isMessageStream } from './shortcuts.js'
import { onEncrypted } from './spent-frames.js'
import type { MessageStream } from './shortcuts.js'
import type { Uint8ArrayList } from 'uint8arraylist'

/** A noise message has at most 65,535 bytes. 16 of them are its tag. */
export const MAX_NOISE_PLAINTEXT = 65_535 - 16
const LENGTH_BYTES = 2

interface ByteList { subarray: () => Uint8Array }

interface NoiseStream extends MessageStream {
  /** Has the beginning of a message whose end has not arrived. */
  readonly decoder: { readonly buffer: Uint8ArrayList }
  encrypt: (data: Uint8Array | Uint8ArrayList) => ByteList
  readonly decrypt: (data: Uint8Array) => ByteList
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
    if (!(data instanceof Uint8Array)) onEncrypted(data)
    return ciphertext
  }
  addSendShortcut(noise, {
    fits: data => data.byteLength <= MAX_NOISE_PLAINTEXT,
    write: data => connection.send(noise.encrypt(data).subarray())
  })
  const reader = new NoiseReader(noise)
  return addReadShortcut(connection, data => {
    const { byteLength } = data
    try {
      reader.read(asPlainBytes(data), isWorthFreeing(data) && isOnlyReaderOfSocket(connection))
    } catch (error) {
      noise.abort(error as Error)
    }
    return byteLength
  })
}

/** A socket reads into a new buffer each time. Other transports may still use theirs. */
function isOnlyReaderOfSocket (connection: object): boolean {
  return 'socket' in connection && connection.socket instanceof Socket && connection.socket.listenerCount('data') === 1
}

/** Decrypts what a connection receives. Incomplete messages stay in noise's own decoder, because noise may get the next data itself. */
class NoiseReader {
  /** Data that ends with an incomplete message, and can be freed after it. */
  #unfinished: Uint8Array | undefined

  constructor (private readonly noise: NoiseStream) {}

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
    const message = Buffer.concat(parts)
    held.consume(size)
    // If noise has completed that message itself, its plaintext may be a view of the data.
    if (parts.some(part => part.buffer === this.#unfinished?.buffer)) free(this.#unfinished as Uint8Array)
    this.#unfinished = undefined
    this.#decrypt(message.subarray(LENGTH_BYTES), true)
    free(message)
    return used
  }

  #decrypt (ciphertext: Uint8Array, isFreedLater: boolean): void {
    const plaintext = asPlainBytes(this.noise.decrypt(ciphertext).subarray())
    // noise decrypts short messages in place.
    if (plaintext.buffer !== ciphertext.buffer) this.noise.onData(markFreeable(plaintext))
    else this.noise.onData(isFreedLater ? plaintext.slice() : plaintext)
  }
}

/** Returns the size of a message with its length, from its first two bytes. */
const messageBytes = (high: number, low: number): number => LENGTH_BYTES + (high << 8) + low
