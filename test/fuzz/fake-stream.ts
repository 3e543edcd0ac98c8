import { StreamMessageEvent } from '@libp2p/interface'
import { peerIdFromString } from '@libp2p/peer-id'
import { multiaddr } from '@multiformats/multiaddr'
import { TypedEventEmitter } from 'main-event'
import { FrameDecoder } from '../../src/wire/stream/frames.js'
import type { Connection, MessageStreamEvents, Stream } from '@libp2p/interface'

export const PEER = '12D3KooWGC6SmnNVLgYMbNVBuBdtKAxVrQFZPGSPKBXZ5EXnTZUe'

/** One end of a stream. The test delivers the input, and the output is recorded. */
export class FakeStream extends TypedEventEmitter<MessageStreamEvents> {
  status = 'open'
  readableEnded = false
  writeStatus = 'writable'
  writableNeedsDrain = false
  writeBufferLength = 0
  abortedWith: Error | undefined
  readonly #sent = new FrameDecoder(1 << 24)
  /** The frames that were sent. */
  readonly frames: Uint8Array[] = []
  /** Bytes that arrived before the first listener. */
  #held: Uint8Array[] = []
  #heard = false
  readonly #cut = new FrameDecoder(1 << 24)
  readonly #pieces: Buffer[] = []

  /** Returns this as a `Stream`. It has all parts that raftmesh uses. */
  get asStream (): Stream { return this as unknown as Stream }

  /** Whether the stream has ended on this side. */
  get ended (): boolean { return this.status !== 'open' }

  override addEventListener (...args: Parameters<TypedEventEmitter<MessageStreamEvents>['addEventListener']>): void {
    super.addEventListener(...args)
    if (args[0] !== 'message') return
    this.#heard = true
    for (const bytes of this.#held.splice(0)) this.deliver(bytes)
  }

  deliver (bytes: Uint8Array): void {
    if (!this.#heard) {
      this.#held.push(bytes.slice())
      return
    }
    const piece = Buffer.from(bytes)
    this.#pieces.push(piece)
    const whole = this.#isWhole(piece)
    this.dispatchEvent(new StreamMessageEvent(piece))
    // The buffers are not valid after all frames in them were handled. Overwrite them, so that code that kept a reference fails.
    if (whole) for (const old of this.#pieces.splice(0)) old.fill(0xaa)
  }

  /** Returns whether the delivered bytes end with a complete frame. */
  #isWhole (piece: Uint8Array): boolean {
    try {
      Array.from(this.#cut.decode(piece.slice()))
    } catch {
      return false
    }
    return this.#cut.held === 0
  }

  send (bytes: Uint8Array): boolean {
    for (const frame of this.#sent.decode(bytes)) this.frames.push(frame.slice())
    return true
  }

  abort (error: Error): void {
    this.abortedWith ??= error
    this.#end()
  }

  async close (): Promise<void> { this.#end() }
  async closeRead (): Promise<void> { /* Nothing more is read from this stream. */ }

  #end (): void {
    if (this.ended) return
    this.status = 'closed'
    this.dispatchEvent(new Event('close') as never)
  }
}

export const fakeConnection = { remotePeer: peerIdFromString(PEER), remoteAddr: multiaddr('/ip4/10.0.0.1/tcp/4001') } as unknown as Connection
