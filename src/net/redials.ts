import { setMaxListeners } from 'node:events'
import { backoffMs } from '../base/async/backoff.js'
import { nextTurn } from '../base/async/clock.js'
import { LinkedSignal, pause, untilSettled } from '../base/async/signals.js'
import { ClosedError } from '../errors.js'
import type { Clock } from '../base/async/clock.js'
import type { PeerId } from '@libp2p/interface'

/** Time without a byte after which a connection is checked, in ms. The probe of `PeerWatch` has usually got its response by then. */
const QUIET_MS = 1_500
/** Time for the response to a probe, in ms. It is given before the dial, and again after it. */
const ANSWER_MS = 750
/** Replaces `ANSWER_MS` before the dial if another connection of this node has just seemed dead. */
const SUSPECT_ANSWER_MS = ANSWER_MS / 2
/** Pauses between the dials of one peer. */
const DIAL_AGAIN = { minMs: 250, maxMs: 2_000 }

/** The part of `ConnectionRecord` that {@link Redials} needs. */
export interface CheckedConnection {
  readonly update: (intervalMs: number) => { readonly quietMs: number }
  readonly probe: () => Promise<boolean>
  readonly silenceFromNow: () => () => boolean
}

export interface RedialsInit<C extends CheckedConnection> {
  readonly clock: Clock
  /** Returns the connected peers. */
  readonly peers: () => PeerId[]
  /** Returns the connections to a peer whose silence can be measured. */
  readonly connections: (peer: PeerId) => C[]
  /** Returns whether requests wait on this connection, and the peer would show that it is receiving them. */
  readonly isAwaited: (connection: C) => boolean
  /** Opens a new connection to a peer. */
  readonly dial: (peer: PeerId, signal: AbortSignal) => Promise<unknown>
  /** Ends the requests and links on a dead connection. */
  readonly abandon: (connection: C) => void
}

/**
 * Dials a peer again while a caller waits on a silent connection to it, because that connection may have died with an address.
 *
 * Silence alone proves nothing, because the peer may be paused or busy. A connection counts as dead if it stays silent while the peer
 * responds on another one. Its requests then fail as if it had been reset, and their callers repeat those that are safe to repeat.
 */
export class Redials<C extends CheckedConnection> {
  /** The peers that are being checked, and whether a caller has waited there since the last dial began. */
  readonly #checks = new Map<string, { isWanted: boolean }>()
  readonly #stopping = new AbortController()

  constructor (private readonly init: RedialsInit<C>) { setMaxListeners(0, this.#stopping.signal) }

  /** Call it every `intervalMs` while a caller waits at a peer. */
  watch (peer: PeerId, intervalMs: number): void {
    const { connections, isAwaited } = this.init
    const silent = connections(peer).find(connection => connection.update(intervalMs).quietMs >= QUIET_MS && isAwaited(connection))
    if (silent !== undefined) this.#begin(peer, silent, true)
  }

  stop (): void { this.#stopping.abort(new ClosedError('The node is stopping')) }

  /** If this node's own address has changed, all its connections are dead. A caller would otherwise wait at each in turn. */
  #checkAll (): void {
    const { peers, connections, isAwaited } = this.init
    for (const peer of peers()) {
      const used = connections(peer).find(isAwaited)
      if (used !== undefined) this.#begin(peer, used, false)
    }
  }

  /** `isFirst`: the check is due to this connection's own silence, and not to that of another one. */
  #begin (peer: PeerId, silent: C, isFirst: boolean): void {
    if (this.#stopping.signal.aborted) return
    const key = peer.toString()
    const check = this.#checks.get(key)
    if (check !== undefined) {
      check.isWanted = true
      return
    }
    const begun = { isWanted: true }
    this.#checks.set(key, begun)
    this.#check(peer, silent, begun, isFirst)
      .catch(() => { /* The connection has responded or closed, or the node is stopping. */ })
      .finally(() => { this.#checks.delete(key) })
  }

  async #check (peer: PeerId, silent: C, check: { isWanted: boolean }, isFirst: boolean): Promise<void> {
    const { clock, connections, isAwaited, dial, abandon } = this.init
    const ended = new AbortController()
    using limit = new LinkedSignal([this.#stopping.signal, ended.signal])
    const { signal } = limit
    const isSilent = silent.silenceFromNow()
    const probing = silent.probe().then(() => { ended.abort() })
    const staysSilent = async (ms: number): Promise<boolean> => {
      await untilSettled(clock, ms, probing)
      // After a pause of this process, timers fire before the sockets are read.
      await nextTurn(clock)
      return !signal.aborted && isSilent() && isAwaited(silent)
    }
    // A change of address ends all connections, and links may use another one than requests.
    const all = connections(peer).map(connection => ({ connection, isSilent: connection.silenceFromNow() }))
    let isAlive = false
    for (const { connection } of all) void connection.probe().then(hasResponded => { isAlive ||= hasResponded })
    if (!await staysSilent(isFirst ? ANSWER_MS : SUSPECT_ANSWER_MS)) return
    for (let failures = 0; !isAlive; failures++) {
      if (!check.isWanted) return
      check.isWanted = false
      if (await dial(peer, signal).then(() => true, () => false)) {
        if (isFirst && isSilent()) this.#checkAll()
        break
      }
      await pause(clock, backoffMs(failures, DIAL_AGAIN), signal)
      if (!isSilent()) return
    }
    if (!await staysSilent(ANSWER_MS)) return
    for (const { connection, isSilent } of all) if (isSilent()) abandon(connection)
  }
}
