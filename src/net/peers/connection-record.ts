import { bytesReceived } from '../../mesh/libp2p/bytes-received.js'
import { probe } from '../../mesh/peers/probe.js'
import type { Clock } from '../../base/async/clock.js'
import type { Connection } from '@libp2p/interface'

const records = new WeakMap<Connection, ConnectionRecord>()

/** Returns the record of a connection, which all services of its node share. */
export function recordOf (connection: Connection, clock: Clock): ConnectionRecord {
  let record = records.get(connection)
  if (record === undefined) records.set(connection, record = new ConnectionRecord(connection, clock))
  return record
}

/**
 * The silence of one connection, and its probe in flight. It has no timer: each user updates it as often as its own limits need.
 *
 * Relayed connections and transports other than TCP have no socket to count. Only the response to a probe ends their silence.
 */
export class ConnectionRecord {
  #quietMs = 0
  /** The value of {@link quietMs} when the first probe of this silence was sent. */
  #probedAtMs: number | undefined
  #heardAfter: number
  #bytes: number | undefined
  #updatedAt: number
  #updatedAtWall: number
  #probe: Promise<boolean> | undefined

  constructor (readonly connection: Connection, private readonly clock: Clock) {
    this.#heardAfter = this.#updatedAtWall = connection.timeline.open
    this.#updatedAt = clock.now()
    this.#bytes = bytesReceived(connection)
  }

  /** Time since the last byte or response, without pauses of this process, in ms. */
  get quietMs (): number { return this.#quietMs }

  /** The part of {@link quietMs} that has passed since a probe was sent. */
  get unansweredMs (): number { return this.#quietMs - (this.#probedAtMs ?? this.#quietMs) }

  /** Time of day after which data has certainly arrived. The monotonic clock may stand still while the machine sleeps. */
  get heardAfter (): number { return this.#heardAfter }

  get hasSocket (): boolean { return this.#bytes !== undefined }

  /** `intervalMs`: the time that the caller has meant to wait since its last update. Any longer time was a pause of this process. */
  update (intervalMs: number): this {
    const now = this.clock.now()
    const bytes = bytesReceived(this.connection)
    if (bytes === this.#bytes) this.#quietMs += Math.min(intervalMs, now - this.#updatedAt)
    else this.#heard(this.#updatedAtWall)
    this.#bytes = bytes
    this.#updatedAt = now
    this.#updatedAtWall = this.clock.wall()
    return this
  }

  /** Sends a probe, unless one is in flight. Resolves with true when the peer has responded, and with false when the stream has failed. */
  probe (): Promise<boolean> {
    this.#probedAtMs ??= this.#quietMs
    return this.#probe ??= this.#sendProbe()
  }

  /** Returns a function that tells whether the connection is open and has received no byte since this call. */
  silenceFromNow (): () => boolean {
    const { connection } = this
    const before = bytesReceived(connection)
    return () => connection.status === 'open' && bytesReceived(connection) === before
  }

  async #sendProbe (): Promise<boolean> {
    // The probe ends with its connection. Without a signal, libp2p would give it up after 10 s.
    const { signal } = new AbortController()
    const hasResponded = await probe(this.connection, signal)
    this.#probe = undefined
    if (hasResponded) this.update(0).#heard(this.clock.wall())
    return hasResponded
  }

  #heard (after: number): void {
    this.#quietMs = 0
    this.#probedAtMs = undefined
    this.#heardAfter = Math.max(this.#heardAfter, after)
  }
}
