import { backoffMs } from '../../base/async/backoff.js'
import { nextTurn } from '../../base/async/clock.js'
import { LinkedSignal, pause, untilSettled } from '../../base/async/signals.js'
import { asError } from '../../errors.js'
import { COMMAND_PROTOCOL } from '../../wire/index.js'
import { recordOf } from './connection-record.js'
import { servesProgram } from './program-streams.js'
import type { Clock } from '../../base/async/clock.js'
import type { Log } from '../../base/log.js'
import type { Connection } from '@libp2p/interface'

/** Usual time for the response to a probe, in ms. It is also the shortest step in which longer times are counted. */
export const PROBE_MS = 1_500
/** Pauses between the dials of one peer. */
const DIAL_AGAIN = { minMs: PROBE_MS / 6, maxMs: PROBE_MS }

/**
 * The times for each kind of need, in ms. After `quietMs` without life, the connection gets a probe. After `answerMs` more, the peer is
 * dialled again. After `limitMs` in all, the check ends.
 */
export const PATIENCE = {
  /** A caller waits for a response. The probe of `PeerWatch` has usually got its response by then. */
  caller: { quietMs: PROBE_MS, answerMs: PROBE_MS / 2, limitMs: 16 * PROBE_MS },
  /** The link has found its peer down, so its pings have done the probe's work. */
  link: { quietMs: 0, answerMs: 0, limitMs: 8_000 },
  relay: { quietMs: 2_000, answerMs: PROBE_MS, limitMs: 16 * PROBE_MS },
  /** libp2p pings every 10 s. */
  bootstrap: { quietMs: 8 * PROBE_MS, answerMs: PROBE_MS, limitMs: 16 * PROBE_MS },
  /** TCP would keep a dead connection for a quarter of an hour, and each founding would wait for its peer. */
  idle: { quietMs: 8 * PROBE_MS, answerMs: 8 * PROBE_MS, limitMs: 40 * PROBE_MS },
  /** A request is about to leave, and its outcome would be unknown. Only after a sleep is a living connection quiet for so long. */
  request: { quietMs: 24 * PROBE_MS, answerMs: 2_000, limitMs: 2_000 }
}

/** The reason why a connection must work. */
export interface Need {
  readonly kind: keyof typeof PATIENCE
  /** Replaces the time of its kind. */
  readonly answerMs?: number
  /** Returns false to end the check. */
  readonly holds?: () => boolean
  /** Resolves when the peer has responded on another connection. Without it, only the limit closes the connection. */
  readonly dial?: ((signal: AbortSignal) => Promise<unknown>) | undefined
}

/**
 * Checks silent connections, and closes the dead ones. A connection dies without notice when the address of one end changes.
 *
 * Silence alone proves little, because either process may be paused or busy. So a connection is dead only if it stays silent while the
 * peer responds on another one, or for a long time. That time is counted in steps, and a pause of this process uses up only one of them.
 */
export class ConnectionMonitor {
  /** `signal`: aborts when the node stops. */
  constructor (private readonly context: { readonly clock: Clock, readonly log: Log, readonly signal: AbortSignal }) {}

  /** Returns whether a connection has been quiet for long enough to need a check. Call it every `intervalMs`. */
  isQuiet (connection: Connection, kind: Need['kind'], intervalMs: number): boolean {
    // Rounded, because a timer may fire a little early.
    return recordOf(connection, this.context.clock).look(intervalMs) + intervalMs / 10 >= PATIENCE[kind].quietMs
  }

  /**
   * Checks the first connection, unless such a check runs already. If it is dead, closes all of them that have stayed silent, and resolves
   * with true. Never rejects.
   */
  check (connections: readonly Connection[], need: Need): Promise<boolean> {
    const { checks } = recordOf(connections[0], this.context.clock)
    const check = checks.get(need.kind) ?? this.#checkOnce(connections, need).finally(() => checks.delete(need.kind))
    checks.set(need.kind, check)
    return check
  }

  async #checkOnce (connections: readonly Connection[], need: Need): Promise<boolean> {
    const ended = new AbortController()
    using linked = new LinkedSignal([this.context.signal, ended.signal])
    try {
      const dead = await this.#findDead(connections, need, linked.signal, () => { ended.abort() })
      for (const connection of dead) this.#close(connection, need.kind)
      return dead.length > 0
    } catch (error) {
      this.context.log.error('could not check a connection: %e', error)
      return false
    } finally {
      ended.abort()
    }
  }

  /** `endCheck` must abort `signal`. */
  async #findDead (connections: readonly Connection[], need: Need, signal: AbortSignal, endCheck: () => void): Promise<Connection[]> {
    const { clock } = this.context
    const { kind, answerMs, limitMs, holds = () => true, dial } = { ...PATIENCE[need.kind], ...need }
    if (signal.aborted || !holds()) return []
    // A link needs frames. A connection that only responds to probes is of no use to it.
    const records = kind === 'link' ? [] : connections.map(connection => recordOf(connection, clock))
    // On a slow network, a probe may wait behind megabytes. Any data from the peer is as good as the response. But data that
    // is read after a sleep may be older than the death of the connection.
    const silences = kind === 'request' ? [] : records.map(record => record.silenceFromNow())
    const isSilent = (i: number): boolean => connections[i].status === 'open' && silences[i]?.() !== false
    const isSuspect = (): boolean => !signal.aborted && isSilent(0) && holds()
    let isReached = false
    for (const [i, record] of records.entries()) {
      void record.probe().then(hasResponded => { if (i === 0) endCheck(); else isReached ||= hasResponded })
    }
    const end = new Promise(resolve => { signal.addEventListener('abort', resolve) })
    const staysSilent = async (ms: number, until = end): Promise<boolean> => {
      await untilSettled(clock, ms, until)
      // After a pause of this process, timers fire before the sockets are read.
      await nextTurn(clock)
      return isSuspect()
    }
    if (!await staysSilent(answerMs)) return []
    const dialling = isReached || dial === undefined
      ? end
      : this.#reach(dial, isSuspect, signal).then(hasReached => { if (hasReached) isReached = true; else endCheck() }, () => {})
    const stepMs = Math.max(answerMs, PROBE_MS)
    for (let leftMs = limitMs - answerMs; !isReached && leftMs > 0; leftMs -= stepMs) {
      if (!await staysSilent(Math.min(leftMs, stepMs), Promise.race([end, dialling]))) return []
    }
    // The limit closes no connection of a caller, which has its own timeout. A peer that was only paused still answers it.
    const isDead = isReached ? await staysSilent(answerMs) : kind !== 'caller'
    return isDead ? connections.filter((_, i) => isSilent(i)) : []
  }

  /** Dials while `isSuspect` returns true, and resolves with whether a dial has succeeded. Rejects when `signal` aborts. */
  async #reach (dial: NonNullable<Need['dial']>, isSuspect: () => boolean, signal: AbortSignal): Promise<boolean> {
    for (let failures = 0; isSuspect(); failures++) {
      try {
        await dial(signal)
        return true
      } catch (error) {
        this.context.log('a second connection to a silent peer failed: %s', asError(error).message)
        await pause(this.context.clock, backoffMs(failures, DIAL_AGAIN), signal)
      }
    }
    return false
  }

  #close (connection: Connection, kind: Need['kind']): void {
    const { clock, log } = this.context
    log('the connection to %p at %a has gone silent', connection.remotePeer, connection.remoteAddr)
    const error = new Error('the connection has gone silent')
    if (kind !== 'caller' || !servesProgram(connection, clock)) connection.abort(error)
    // The program decides for itself how long its streams wait.
    else for (const stream of connection.streams.filter(({ protocol }) => protocol.startsWith(COMMAND_PROTOCOL))) stream.abort(error)
  }
}
