import type { PeerFinder } from './client-init.js'
import type { Clock, Timer } from '../../base/async/clock.js'
import type { PeerId } from '@libp2p/interface'
import type { Multiaddr } from '@multiformats/multiaddr'

export interface RestingFinderInit {
  readonly clock: Pick<Clock, 'setTimer'>
  /** The client rests after one to two times this long without a request, in ms. */
  readonly afterMs: number
  readonly makeFinder: () => PeerFinder
  /** Called when the client begins to rest, and when it is used again. */
  readonly onRest: (isResting: boolean) => void
}

/**
 * Closes the finder of a client that sends no requests, and makes a new one for the next request. A client that rests has no timers and no
 * listeners, so it can be collected as garbage. It does not follow its members meanwhile, so it needs the option `findPeers`.
 */
export class RestingFinder implements PeerFinder {
  #finder: PeerFinder | undefined
  #timer: Timer | undefined
  #isUsed = false
  #isClosed = false

  constructor (private readonly init: RestingFinderInit) { this.#start() }

  used (): void { this.#awake() }
  async reach (peer: PeerId, via: PeerId): Promise<boolean> { return await this.#awake()?.reach(peer, via) ?? false }
  refresh (via: PeerId): void { this.#awake()?.refresh(via) }
  search (wanted?: PeerId | Multiaddr): void { this.#awake()?.search(wanted) }
  report (): string { return this.#finder?.report() ?? '' }
  warnOfSplit (message: string): void { this.#finder?.warnOfSplit?.(message) }

  close (): void {
    this.#isClosed = true
    this.#stop()
  }

  #awake (): PeerFinder | undefined {
    this.#isUsed = true
    if (this.#finder === undefined && !this.#isClosed) {
      this.#start()
      this.init.onRest(false)
    }
    return this.#finder
  }

  #start (): void {
    this.#finder = this.init.makeFinder()
    this.#checkLater()
  }

  #stop (): void {
    this.#timer?.cancel()
    this.#finder?.close()
    this.#finder = undefined
  }

  #checkLater (): void {
    this.#timer = this.init.clock.setTimer(this.init.afterMs, () => {
      if (this.#isUsed) {
        this.#isUsed = false
        this.#checkLater()
        return
      }
      this.#stop()
      this.init.onRest(true)
    })
  }
}
