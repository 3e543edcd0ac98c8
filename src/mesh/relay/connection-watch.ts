import { raceSignal } from 'race-signal'
import { nextTurn } from '../../base/async/clock.js'
import { limited, LinkedSignal, pause, untilSettled } from '../../base/async/signals.js'
import { asError } from '../../errors.js'
import { recordOf } from '../../net/peers/connection-record.js'
import { servesProgram } from '../peers/program-streams.js'
import { isDirect, newestDirect } from './circuit.js'
import type { RelayContext } from './relay-context.js'
import type { Connection, PeerId } from '@libp2p/interface'

/** Time for the response to a probe, in ms. */
const PROBE_MS = 1_500
/** Time limit for a second connection, in ms. */
const DIAL_MS = 3_000
/** Number of times that a silent connection is compared with a second one. If the peer responds on neither, the connection is closed. */
const ROUNDS = 5
/** Number of looks at a connection in its quiet time. */
const LOOKS = 3

interface Second { readonly connection: Connection, readonly isDialed: boolean }

/**
 * Finds direct connections that have gone silent, as they do when a machine changes its network, and replaces them.
 *
 * Silence alone proves nothing, because either process may be paused or busy. A connection counts as dead if it stays silent while the
 * same peer responds on a newer one. The waits are counted in steps, so a pause of this process uses up only one of them.
 */
export class ConnectionWatch {
  /** Time without received data after which a connection is probed, in ms, by peer. */
  readonly #quietMs = new Map<string, number>()
  readonly #watched = new Set<Connection>()
  /** Connections that have missed a probe, and are still being checked. */
  readonly #silent = new Set<Connection>()
  readonly #checks = new WeakMap<Connection, Promise<void>>()

  constructor (
    private readonly context: Pick<RelayContext, 'components' | 'clock' | 'log' | 'signal'>,
    /** Called each time that a peer has not responded to a probe in time. It may still be alive. */
    private readonly onSilent: (peer: PeerId) => void,
    /** Called when the result of {@link isSilent} has changed for a peer. */
    private readonly onChange: () => void
  ) {
    const { components: { events }, signal } = context
    events.addEventListener('connection:open', ({ detail }) => { this.#follow(detail) }, { signal })
    events.addEventListener('connection:close', ({ detail }) => { this.#onClose(detail) }, { signal })
    events.addEventListener('peer:disconnect', ({ detail }) => { this.#quietMs.delete(detail.toString()) }, { signal })
  }

  /** Watches the connections to a peer until the last one closes. The probes also keep the connection in the table of a NAT router. */
  watch (peer: PeerId, quietMs: number): void {
    const connections = this.context.components.connectionManager.getConnections(peer)
    if (connections.length === 0) return
    this.#quietMs.set(peer.toString(), Math.min(quietMs, this.#quietMs.get(peer.toString()) ?? Infinity))
    for (const connection of connections) this.#follow(connection)
  }

  /** Returns whether a connection to the peer has missed a probe, and has shown no life since. */
  isSilent (peer: string): boolean { return [...this.#silent].some(({ remotePeer }) => remotePeer.toString() === peer) }

  /** Probes a connection now, and aborts it if it is dead. Never rejects. */
  async check (connection: Connection): Promise<void> {
    const check = this.#checks.get(connection) ??
      this.#check(connection).catch(this.#onError).finally(() => {
        this.#checks.delete(connection)
        if (this.#silent.delete(connection)) this.onChange()
      })
    this.#checks.set(connection, check)
    await check
  }

  readonly #onError = (error: unknown): void => {
    if (!this.context.signal.aborted) this.context.log.error('could not check a connection: %e', error)
  }

  /** A change of network ends all connections, so one that has failed makes the others suspect. */
  #onClose (closed: Connection): void {
    this.#watched.delete(closed)
    if (closed.direct && closed.status === 'aborted') for (const connection of this.#watched) void this.check(connection)
  }

  #follow (connection: Connection): void {
    if (!isDirect(connection) || this.#watched.has(connection) || !this.#quietMs.has(connection.remotePeer.toString())) return
    this.#watched.add(connection)
    this.#watchUntilClosed(connection).catch(this.#onError)
  }

  async #watchUntilClosed (connection: Connection): Promise<void> {
    const { clock, signal } = this.context
    const peer = connection.remotePeer.toString()
    const record = recordOf(connection, clock)
    while (connection.status === 'open') {
      const lookMs = Math.ceil((this.#quietMs.get(peer) ?? PROBE_MS) / LOOKS)
      await pause(clock, lookMs, signal)
      // Rounded, because a timer may fire a little early.
      if (Math.round(record.update(lookMs).quietMs / lookMs) >= LOOKS) await this.check(connection)
    }
    this.#watched.delete(connection)
  }

  async #check (connection: Connection): Promise<void> {
    const { clock, log, signal } = this.context
    if (connection.status !== 'open') return
    const record = recordOf(connection, clock)
    const isSilent = record.silenceFromNow()
    const responded = new AbortController()
    const probing = record.probe().then(() => { responded.abort() })
    // On a slow network, the probe may wait behind megabytes. Any data from the peer is as good as the response.
    const staysSilent = async (): Promise<boolean> => {
      await untilSettled(clock, PROBE_MS, raceSignal(probing, signal))
      // After a pause of this process, timers fire before the sockets are read.
      await nextTurn(clock)
      signal.throwIfAborted()
      return !responded.signal.aborted && isSilent()
    }
    using ended = new LinkedSignal([responded.signal, signal])
    let second: Second | undefined
    for (let round = 0; round < ROUNDS && second === undefined; round++) {
      if (!await staysSilent()) return
      this.#silent.add(connection)
      this.onChange()
      this.onSilent(connection.remotePeer)
      second = await this.#secondConnection(connection, ended.signal)
    }
    if (await staysSilent()) {
      log('the connection to %p has gone silent, and is closed', connection.remotePeer)
      connection.abort(new Error('the connection has gone silent'))
    } else if (second?.isDialed === true && connection.status === 'open' && !servesProgram(second.connection, clock)) {
      await second.connection.close()
    }
  }

  /** Returns a newer connection on which the peer has just responded, or undefined if it does not respond. */
  async #secondConnection (silent: Connection, signal: AbortSignal): Promise<Second | undefined> {
    const { components: { connectionManager }, clock, log } = this.context
    const all = connectionManager.getConnections(silent.remotePeer)
    const newer = newestDirect(all.slice(all.indexOf(silent) + 1))
    try {
      return await limited(clock, DIAL_MS, signal, async limit => {
        if (newer !== undefined) {
          await raceSignal(recordOf(newer, clock).probe(), limit)
          return newer.status !== 'open' ? undefined : { connection: newer, isDialed: false }
        }
        const target = silent.direction === 'outbound' ? silent.remoteAddr : silent.remotePeer
        return { connection: await connectionManager.openConnection(target, { force: true, signal: limit }), isDialed: true }
      })
    } catch (error) {
      log('%p is silent, and a second connection failed: %s', silent.remotePeer, asError(error).message)
      return undefined
    }
  }
}
