import { randomBytes } from 'node:crypto'
import { byteStream } from '@libp2p/utils'
import { StoreIdentityError, UnavailableError } from '../../errors.js'
import type { Clock } from '../../base/async/clock.js'
import type { AbortOptions, MessageStream, PeerId } from '@libp2p/interface'

/** A greeting is a byte that is 1 for a member, and then the sender's start: its wall time in ms, and random bytes. */
const TIME_BYTES = 6
const RANDOM_BYTES = 16
const GREETING_BYTES = 1 + TIME_BYTES + RANDOM_BYTES

export interface TwinsInit {
  readonly self: PeerId
  readonly clock: Pick<Clock, 'wall'>
  /** Whether this node hosts a namespace, and means to go on. */
  readonly isMember: () => boolean
  /** Called when this node must stop. */
  readonly onLater: (failure: StoreIdentityError) => void
}

/**
 * Tells this node from a twin, which is another process with the same key. Addresses cannot do that behind a NAT or a proxy. So the two
 * ends of a handshake that have proved the same key greet each other on its encrypted stream.
 *
 * If both twins are members, the one that started later stops. They compare the same two start times, so they agree on the order
 * whatever their clocks and delays are, and the first one never stops.
 */
export class Twins {
  readonly #start = Buffer.concat([Buffer.alloc(TIME_BYTES), randomBytes(RANDOM_BYTES)])

  constructor (private readonly init: TwinsInit) { this.#start.writeUIntBE(Math.floor(init.clock.wall()), 0, TIME_BYTES) }

  /** @throws UnavailableError if the other end is a twin, so that its address does not count as this node's own */
  readonly meet = async (stream: MessageStream, options: AbortOptions): Promise<void> => {
    const greeting = await this.#greet(stream, options)
    if (greeting === undefined) return
    const start = greeting.subarray(1)
    const order = this.#start.compare(start)
    if (order === 0) return
    if (order > 0 && greeting[0] === 1 && this.init.isMember()) this.init.onLater(this.#failure(start))
    throw new UnavailableError('another process with the key of this node listens there')
  }

  /** Resolves with undefined if the other end sends no greeting. Releases up to 0.7.0 close the connection instead. */
  async #greet (stream: MessageStream, options: AbortOptions): Promise<Buffer | undefined> {
    let greeting: Buffer | undefined
    try {
      const bytes = byteStream(stream)
      await bytes.write(Buffer.concat([Uint8Array.of(this.init.isMember() ? 1 : 0), this.#start]), options)
      greeting = Buffer.from((await bytes.read({ ...options, bytes: GREETING_BYTES })).subarray())
      // A receipt, because libp2p resets the connection next, and that drops what the other end has not read.
      await bytes.write(Uint8Array.of(0), options)
      await bytes.read({ ...options, bytes: 1 })
    } catch {
      // The other end may reset the connection as soon as it has the receipt.
    }
    return greeting
  }

  #failure (start: Buffer): StoreIdentityError {
    const since = new Date(start.readUIntBE(0, TIME_BYTES)).toISOString()
    return new StoreIdentityError('This node has stopped, because another process has been running with the key of ' +
      `${this.init.self.toString()} since ${since}. One of the two has a copy of the other's data directory or private key. ` +
      'Start each further node with an empty data directory and a key of its own, and it joins the group')
  }
}
