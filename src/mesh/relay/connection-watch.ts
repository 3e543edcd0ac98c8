import { raceSignal } from 'race-signal'
import { limited, pause } from '../../base/async/signals.js'
import { asError } from '../../errors.js'
import { ConnectionMonitor, PATIENCE, PROBE_MS } from '../peers/connection-monitor.js'
import { recordOf } from '../peers/connection-record.js'
import { servesProgram } from '../peers/program-streams.js'
import { isDirect, newestDirect } from './circuit.js'
import type { RelayContext } from './relay-context.js'
import type { Connection, PeerId } from '@libp2p/interface'

/** Number of looks at a connection in its quiet time. */
const LOOKS = 3

/** Has the monitor replace the silent direct connections to relays and bootstrap nodes. */
export class ConnectionWatch {
  readonly #monitor: ConnectionMonitor
  readonly #kinds = new Map<string, 'relay' | 'bootstrap'>()
  readonly #watched = new Set<Connection>()
  /** Connections that have missed a probe, and are still being checked. */
  readonly #silent = new Set<Connection>()

  constructor (
    private readonly context: Pick<RelayContext, 'components' | 'clock' | 'log' | 'signal'>,
    /** Called before each dial of a peer that has missed a probe. It may still be alive. */
    private readonly onSilent: (peer: PeerId) => void,
    /** Called when the result of {@link isSilent} has changed for a peer. */
    private readonly onChange: () => void
  ) {
    const { components: { events }, signal } = context
    this.#monitor = new ConnectionMonitor(context)
    events.addEventListener('connection:open', ({ detail }) => { this.#follow(detail) }, { signal })
    events.addEventListener('connection:close', ({ detail }) => { this.#onClose(detail) }, { signal })
    events.addEventListener('peer:disconnect', ({ detail }) => { this.#kinds.delete(detail.toString()) }, { signal })
  }

  /** Watches the connections to a peer until the last one closes. The probes also keep the connection in the table of a NAT router. */
  watch (peer: PeerId, kind: 'relay' | 'bootstrap'): void {
    const connections = this.context.components.connectionManager.getConnections(peer)
    if (connections.length === 0) return
    if (this.#kinds.get(peer.toString()) !== 'relay') this.#kinds.set(peer.toString(), kind)
    for (const connection of connections) this.#follow(connection)
  }

  /** Returns whether a connection to the peer has missed a probe, and has shown no life since. */
  isSilent (peer: string): boolean { return [...this.#silent].some(({ remotePeer }) => remotePeer.toString() === peer) }

  /** Probes a connection now, and aborts it if it is dead. Never rejects. */
  async check (connection: Connection): Promise<void> {
    let dialled: Connection | undefined
    await this.#monitor.check([connection], {
      kind: 'relay',
      dial: async signal => {
        if (!this.#silent.has(connection)) {
          this.#silent.add(connection)
          this.onChange()
        }
        this.onSilent(connection.remotePeer)
        dialled = await limited(this.context.clock, 2 * PROBE_MS, signal, async limit => await this.#reach(connection, limit))
      }
    })
    if (this.#silent.delete(connection)) this.onChange()
    if (dialled === undefined || connection.status !== 'open' || servesProgram(dialled, this.context.clock)) return
    await dialled.close().catch((error: unknown) => { dialled?.abort(asError(error)) })
  }

  /** A change of network ends all connections, so one that has failed makes the others suspect. */
  #onClose (closed: Connection): void {
    this.#watched.delete(closed)
    if (closed.direct && closed.status === 'aborted') for (const connection of this.#watched) void this.check(connection)
  }

  #follow (connection: Connection): void {
    if (!isDirect(connection) || this.#watched.has(connection) || !this.#kinds.has(connection.remotePeer.toString())) return
    this.#watched.add(connection)
    this.#watchUntilClosed(connection).catch((error: unknown) => {
      if (!this.context.signal.aborted) this.context.log.error('could not watch a connection: %e', error)
    })
  }

  async #watchUntilClosed (connection: Connection): Promise<void> {
    while (connection.status === 'open') {
      const kind = this.#kinds.get(connection.remotePeer.toString()) ?? 'relay'
      const lookMs = Math.ceil(PATIENCE[kind].quietMs / LOOKS)
      if (this.#monitor.isQuiet(connection, kind, lookMs)) await this.check(connection)
      await pause(this.context.clock, lookMs, this.context.signal)
    }
    this.#watched.delete(connection)
  }

  /** Resolves when the peer has responded on a newer connection. Returns that one if it had to be dialled. */
  async #reach (silent: Connection, signal: AbortSignal): Promise<Connection | undefined> {
    const { components: { connectionManager }, clock } = this.context
    const all = connectionManager.getConnections(silent.remotePeer)
    const newer = newestDirect(all.slice(all.indexOf(silent) + 1))
    if (newer !== undefined && await raceSignal(recordOf(newer, clock).probe(), signal)) return undefined
    const target = silent.direction === 'outbound' ? silent.remoteAddr : silent.remotePeer
    return await connectionManager.openConnection(target, { force: true, signal })
  }
}
