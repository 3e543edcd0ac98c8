import { SEGMENT_BYTES } from './libp2p/signs-of-life.js'
import { Silence } from './peers/connection-record.js'
import type { Clock, Timer } from '../base/async/clock.js'
import type { PeerWatching } from '../requests/protocol/requests.js'
import type { PeerId } from '@libp2p/interface'

/** Time between two looks at the peers, in ms. The other times are counted in looks, so a pause of this process is no silence. */
const LOOK_MS = 250
/** Time without a byte before the first probe, and the longest time between later ones. */
const PROBE = { firstMs: 1_000, maxMs: 4_000 }
/** Time for the answer to the first probe: a part of the election timeout, and at least `leastMs`. */
const ANSWER = { part: 1 / 2, leastMs: 500 }
/** A peer is forgotten if no caller has asked about it for this long. */
const UNUSED_MS = 30_000

export interface PeerWatchInit {
  readonly clock: Clock
  /** Returns a number that grows when bytes of the peer arrive. */
  readonly received: (peer: PeerId) => number
  /** Makes a peer that works send some bytes. */
  readonly probe: (peer: PeerId) => void
  /** Called at each look at a peer that a caller waits for, or has lately asked about. */
  readonly onLook?: ((peer: PeerId, intervalMs: number) => void) | undefined
}

/** It is emptied when it ends, because old tables of a Set would keep its request in memory. */
interface Wait { look: (() => void) | undefined }

interface Watched {
  readonly peer: PeerId
  readonly waits: Set<Wait>
  readonly silence: Silence
  probeAfterMs: number
  unusedMs: number
  /** Time since the last look that has found a part of a long message. */
  downloadAgoMs: number
}

/**
 * Finds out whether the peers at which this node waits have gone silent. All calls and namespaces share that knowledge, and it outlasts a
 * call that was aborted.
 */
export class PeerWatch implements PeerWatching {
  readonly #watched = new Map<string, Watched>()
  #timer: Timer | undefined
  #isStopped = false

  constructor (private readonly init: PeerWatchInit) {}

  isSilent (peer: PeerId, electionMs: number): boolean {
    const watched = this.#watched.get(peer.toString())
    if (watched === undefined) return false
    watched.unusedMs = 0
    return watched.silence.quietMs >= PROBE.firstMs + Math.max(ANSWER.leastMs, electionMs * ANSWER.part)
  }

  /** Returns whether a watched peer is sending more than a few short messages. A response may be among that data, or wait behind it. */
  isSending (peer: PeerId): boolean {
    return (this.#watched.get(peer.toString())?.downloadAgoMs ?? Infinity) < PROBE.firstMs + ANSWER.leastMs
  }

  during<T> (peer: PeerId, response: Promise<T>, whyLeave: () => Error | undefined): Promise<T> {
    const { waits } = this.#watch(peer)
    return new Promise((resolve, reject) => {
      const end = (): void => {
        waits.delete(wait)
        wait.look = undefined
      }
      const fail = (error: unknown): void => { end(); reject(error) }
      const wait: Wait = {
        look: () => {
          const error = whyLeave()
          if (error !== undefined) fail(error)
        }
      }
      waits.add(wait)
      response.then(value => { end(); resolve(value) }, fail)
    })
  }

  probeSoon (peer: PeerId): void {
    if (!this.#watched.has(peer.toString())) this.#watch(peer).silence.quietMs = PROBE.firstMs - LOOK_MS
  }

  stop (): void {
    this.#isStopped = true
    this.#timer?.cancel()
  }

  #watch (peer: PeerId): Watched {
    let watched = this.#watched.get(peer.toString())
    if (watched === undefined) {
      const silence = new Silence(() => this.init.received(peer))
      watched = { peer, waits: new Set(), silence, probeAfterMs: PROBE.firstMs, unusedMs: 0, downloadAgoMs: Infinity }
      this.#watched.set(peer.toString(), watched)
      this.#lookLater()
    }
    return watched
  }

  #lookLater (): void {
    if (this.#isStopped || this.#watched.size === 0) return
    this.#timer ??= this.init.clock.setTimer(LOOK_MS, () => {
      this.#timer = undefined
      for (const watched of this.#watched.values()) this.#look(watched)
      for (const { waits } of this.#watched.values()) for (const { look } of waits) look?.()
      this.#lookLater()
    })
  }

  #look (watched: Watched): void {
    const { peer, waits, silence } = watched
    const bytes = silence.look(LOOK_MS)
    const isHeard = bytes > 0
    watched.downloadAgoMs = bytes >= SEGMENT_BYTES ? 0 : watched.downloadAgoMs + LOOK_MS
    watched.unusedMs += LOOK_MS
    this.init.onLook?.(peer, LOOK_MS)
    if (waits.size === 0 && (isHeard || watched.unusedMs > UNUSED_MS)) this.#watched.delete(peer.toString())
    else if (isHeard) watched.probeAfterMs = PROBE.firstMs
    else if (silence.quietMs >= watched.probeAfterMs) {
      watched.probeAfterMs += Math.min(silence.quietMs, PROBE.maxMs)
      this.init.probe(peer)
    }
  }
}
