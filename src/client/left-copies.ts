import type { Response } from '../wire/index.js'
import type { PeerId } from '@libp2p/interface'

/**
 * The copies of one request at the peers that it has left. They may still bring the response, so a peer that was only blocked for a while
 * does not begin anew, and gets no second copy.
 */
export class LeftCopies {
  readonly #responses = new Map<string, Promise<Response>>()

  add (peer: PeerId, response: Promise<Response>): void {
    this.#responses.set(peer.toString(), response)
    response.catch(() => { this.#responses.delete(peer.toString()) })
  }

  at (peer: PeerId): Promise<Response> | undefined { return this.#responses.get(peer.toString()) }

  /** Settles like `latest`, unless an earlier copy succeeds first. */
  race (latest: Promise<Response>): Promise<Response> {
    return Promise.race([latest, Promise.any(this.#responses.values()).catch(async () => await latest)])
  }
}
