import { BusyError } from '../../errors.js'

/** All peers together may have this many times the limit of one peer. */
const ALL = 8

/** Descriptions of the limited requests, for error messages. */
const POLLS = 'wait on this node for a change or a message'
export const SCANS = 'read pages of rows or leases on this node'

/**
 * Limits how many requests of one kind peers may have on this node at the same time. There is one limit for long polls, which need memory
 * for as long as they wait, and one for requests with large responses.
 */
export class PollLimit {
  readonly #peers = new Map<string, number>()
  #waiting = 0
  #refused = 0

  constructor (private readonly perPeer: number, private readonly what = POLLS) {}

  get waiting (): number { return this.#waiting }
  get refused (): number { return this.#refused }

  /**
   * Counts a request of a peer. Returns a function to call when the request has ended.
   *
   * @throws BusyError if there are too many
   */
  enter (peer: string): () => void {
    const waiting = this.#peers.get(peer) ?? 0
    if (waiting >= this.perPeer || this.#waiting >= ALL * this.perPeer) {
      this.#refused++
      throw new BusyError(`${this.#waiting} requests ${this.what}, and ${waiting} of them are yours: ` +
        'use another node, or send fewer at a time')
    }
    this.#waiting++
    this.#peers.set(peer, waiting + 1)
    return () => {
      this.#waiting--
      const left = (this.#peers.get(peer) ?? 1) - 1
      if (left === 0) this.#peers.delete(peer)
      else this.#peers.set(peer, left)
    }
  }
}
