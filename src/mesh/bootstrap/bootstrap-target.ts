import { backoffMs } from '../../base/async/backoff.js'
import { BootstrapError, isError } from '../../errors.js'
import { isLoopback, namedPeer } from '../peers/addresses.js'
import type { Clock, Timer } from '../../base/async/clock.js'
import type { EntryPoint } from '../../formation/index.js'
import type { Logger, PeerId } from '@libp2p/interface'
import type { ConnectionManager } from '@libp2p/interface-internal'
import type { Multiaddr } from '@multiformats/multiaddr'

/** Short, because a bootstrap node that returns must learn of this node before another node founds a second group. */
export const RETRY = { minMs: 250, maxMs: 5_000 }
/** Pauses between dials of an address that led to this node itself. A load balancer may choose another node next time. */
const RETRY_OWN = { minMs: 250, maxMs: 60_000 }
/** A proxy without a node behind it closes a connection sooner than this after it has accepted it, in ms. */
const SILENT_MS = 1_000

/** The event of libp2p with which the handshake of a dial begins. */
export const ACCEPTED = 'upgrader:encrypt-outbound-connection'

export interface TargetInit {
  readonly connectionManager: Pick<ConnectionManager, 'openConnection' | 'getConnections'>
  readonly self: PeerId
  readonly clock: Clock
  readonly random: () => number
  readonly log: Logger
}

/** Counts the failed attempts to reach a bootstrap address since the last success. */
export class Failures {
  count = 0
  error: Error | undefined

  constructor (private readonly log: Logger) {}

  add (message: string, cause: Error): void {
    this.error = new BootstrapError(message, { cause })
    // Logs the failures 1, 2, 4, 8 and so on, so that a dead address does not fill the log.
    if (Number.isInteger(Math.log2(++this.count))) this.log.error('%s', message)
  }

  clear (): void {
    this.count = 0
    this.error = undefined
  }
}

/** Keeps a connection to one address: a bootstrap address, or one of the addresses of its name. */
export class BootstrapTarget {
  readonly failures: Failures
  /** The peer that the address names, if it names one. */
  readonly peer: PeerId | undefined
  /** Peer id of the connected node. Undefined without a connection. */
  #connectedTo: string | undefined
  /** Peer id of the node that was reached last. */
  #lastPeer: string | undefined
  /** Number of dials in a row that led to this node itself. */
  #ownDials = 0
  /** Whether the present dial, or else the last one, was accepted and got no answer. */
  #isSilent = false
  #timer: Timer | undefined
  /** The present dial, or else the last one. It never rejects. */
  #dialing: Promise<void> | undefined
  readonly #abort = new AbortController()

  /** `source`: the bootstrap address as the program gave it. */
  constructor (
    readonly address: Multiaddr, private readonly source: Multiaddr, private readonly init: TargetInit,
    private readonly onChange: () => void
  ) {
    this.failures = new Failures(init.log)
    this.peer = namedPeer(address)
  }

  /** Whether the address is this node's own. All nodes may have the same list. */
  get isOwn (): boolean { return this.#ownDials > 0 || this.peer?.equals(this.init.self) === true }
  get isConnected (): boolean { return this.#connectedTo !== undefined }
  /** Whether a node has answered at this address. It may be this node itself. */
  get hasAnswered (): boolean { return this.#ownDials > 0 || this.#lastPeer !== undefined }

  start (): void { if (!this.isOwn) this.#dial() }

  stop (): void {
    this.#abort.abort()
    this.#timer?.cancel()
  }

  /** Dials at once if no node has ever answered here. A dial that is under way may have begun before its node listened. */
  async identify (): Promise<void> {
    await this.#dialing
    if (this.hasAnswered || this.#abort.signal.aborted) return
    if (this.#timer !== undefined) {
      this.#timer.cancel()
      this.#dial()
    }
    await this.#dialing
  }

  entryPoint (): EntryPoint {
    const peer = this.#lastPeer ?? this.peer?.toString()
    const tried = this.hasAnswered || this.failures.count > 0
    return { address: this.#label, ...(peer === undefined ? {} : { peer }), tried, ...(this.#isSilent ? { isSilent: true } : {}) }
  }

  onDisconnect (peer: PeerId): void {
    if (this.#connectedTo !== peer.toString()) return
    this.#connectedTo = undefined
    this.onChange()
    this.#retry()
  }

  get #label (): string {
    return this.address.equals(this.source) ? this.source.toString() : `${this.source.toString()} at ${this.address.toString()}`
  }

  #dial (): void {
    this.#timer = undefined
    const { connectionManager, clock } = this.init
    const { signal } = this.#abort
    let acceptedAt = Infinity
    const onProgress = ({ type }: { type: string }): void => {
      if (type !== ACCEPTED) return
      acceptedAt = clock.now()
      this.#isSilent = true
    }
    this.#dialing = connectionManager.openConnection(this.address, { signal, onProgress }).then(({ remotePeer }) => {
      if (signal.aborted) return
      this.#isSilent = false
      this.#connectedTo = this.#lastPeer = remotePeer.toString()
      this.#ownDials = 0
      this.failures.clear()
      this.onChange()
      // If the connection has closed already, no event will report it.
      if (connectionManager.getConnections(remotePeer).length === 0) this.onDisconnect(remotePeer)
    }, (cause: Error) => {
      if (signal.aborted) return
      this.#isSilent = !isDialOfSelf(cause) && clock.now() - acceptedAt >= SILENT_MS
      if (isDialOfSelf(cause)) this.#reachedSelf()
      else this.#failed(cause)
    })
  }

  #reachedSelf (): void {
    this.#lastPeer = undefined
    this.failures.clear()
    const pause = backoffMs(this.#ownDials++, RETRY_OWN)
    // No other node can take over a port of this machine while this node listens on it.
    if (this.address.equals(this.source) && isLoopback(this.address)) return
    this.#timer = this.init.clock.setTimer(pause, () => { this.#dial() })
  }

  #failed (cause: Error): void {
    this.#ownDials = 0
    this.failures.add(`Cannot dial bootstrap address ${this.#label} (${cause.message}): will try again, check that a node listens there`,
      cause)
    this.onChange()
    this.#retry()
  }

  #retry (): void {
    if (this.#abort.signal.aborted || this.#timer !== undefined) return
    this.#timer = this.init.clock.setTimer(backoffMs(this.failures.count, RETRY, this.init.random), () => { this.#dial() })
  }
}

/** An address without a peer id shows only when it is dialled that it is this node's own. */
function isDialOfSelf (error: Error): boolean {
  if (error.message.includes('dial self')) return true
  return 'errors' in error && Array.isArray(error.errors) && error.errors.some(each => isError(each) && isDialOfSelf(each))
}
