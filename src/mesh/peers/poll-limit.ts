import { SharedLimit } from '../../scheduling/shared-limit.js'
import { BusyError } from '../../errors.js'

/** All peers together may have this many times the limit of one peer. */
const ALL = 8

/** A peer may have this many times as many shared waits as long polls. */
export const WAITS_PER_POLL = 64
/** A set of waits counts as so many waits. */
export const SET_WEIGHT = 8
/** The first waits of a set may exceed their limit by this factor, so that one large set does not keep the others out. */
export const SMALL_SET_FACTOR = 2
/** The polls of sets may exceed the limit of long polls by this factor, which leaves room for one poll of each set. */
export const SET_POLL_FACTOR = 1 + SMALL_SET_FACTOR * WAITS_PER_POLL / SET_WEIGHT

/** Descriptions of the limited requests, for error messages. */
const POLLS = 'wait on this node for a change or a message'
export const SHARED_WAITS = 'are in sets of waits on this node'
export const SCANS = 'read pages of rows or leases on this node'

/**
 * Limits how many requests of one kind peers may have on this node at the same time. There is one limit for long polls, which need memory
 * for as long as they wait, and one for requests with large responses.
 */
export class PollLimit {
  readonly #peers = new Map<string, SharedLimit>()
  readonly #all: SharedLimit
  #refused = 0

  constructor (readonly perPeer: number, private readonly what = POLLS) { this.#all = new SharedLimit(ALL * perPeer) }

  get waiting (): number { return this.#all.total }
  get refused (): number { return this.#refused }

  /**
   * Counts a request of a peer, `weight` times. `factor` multiplies the limits for it. Returns a function to call when it has ended.
   *
   * @throws BusyError if there are too many
   */
  enter (peer: string, namespace: string, weight = 1, factor = 1): () => void {
    const own = this.#peers.get(peer) ?? new SharedLimit(this.perPeer)
    if (!own.admits(namespace, weight, factor) || !this.#all.admits(namespace, weight, factor)) {
      this.#refused++
      throw new BusyError(`${this.waiting} requests ${this.what}, and ${own.total} of them are yours: ` +
        'use another node, or send fewer at a time')
    }
    this.#peers.set(peer, own)
    own.add(namespace, weight, factor)
    this.#all.add(namespace, weight, factor)
    return () => {
      own.remove(namespace, weight)
      this.#all.remove(namespace, weight)
      if (own.total === 0) this.#peers.delete(peer)
    }
  }
}
