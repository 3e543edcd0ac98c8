import { bytesReceived } from '../libp2p/signs-of-life.js'
import { probe } from './probe.js'
import type { Clock } from '../../base/async/clock.js'
import type { Connection } from '@libp2p/interface'

/** Measures the time since a count of received bytes has last grown. It counts in looks, so a pause of this process is no silence. */
export class Silence {
  quietMs = 0
  #bytes: number

  constructor (private readonly received: () => number) { this.#bytes = received() }

  /** Returns the bytes that have arrived since the last look. Without any, it adds `ms` to the silence. */
  look (ms: number): number {
    const before = this.#bytes
    this.#bytes = this.received()
    // A peer's count falls when one of its connections closes.
    const arrived = Math.max(0, this.#bytes - before)
    this.quietMs = arrived > 0 ? 0 : this.quietMs + ms
    return arrived
  }
}

const records = new WeakMap<Connection, ConnectionRecord>()

/** Returns the record of a connection, which all services of its node share. */
export function recordOf (connection: Connection, clock: Clock): ConnectionRecord {
  let record = records.get(connection)
  if (record === undefined) records.set(connection, record = new ConnectionRecord(connection, clock))
  return record
}

/** When a connection has last shown life. Relayed connections and transports other than TCP show it only by the response to a probe. */
class ConnectionRecord {
  /** The checks in progress, by the kind of their need. */
  readonly checks = new Map<string, Promise<boolean>>()
  /** Time of day after which data has certainly arrived. The monotonic clock may stand still while the machine sleeps. */
  heardAfter: number
  readonly #silence: Silence
  #responses = 0
  #lookedAt: number
  #lookedAtWall: number
  #probe: Promise<boolean> | undefined

  constructor (private readonly connection: Connection, private readonly clock: Clock) {
    this.heardAfter = this.#lookedAtWall = connection.timeline.open
    this.#lookedAt = clock.now()
    this.#silence = new Silence(() => this.#received)
  }

  /** Returns the time without life, in ms. `intervalMs`: the caller's time between two looks. Any longer time was a pause. */
  look (intervalMs: number): number {
    const now = this.clock.now()
    if (this.#silence.look(Math.min(intervalMs, now - this.#lookedAt)) > 0) this.heardAfter = this.#lookedAtWall
    this.#lookedAt = now
    this.#lookedAtWall = this.clock.wall()
    return this.#silence.quietMs
  }

  /** Sends a probe, unless one is in flight. Resolves with true when the peer has responded, and with false when the stream has failed. */
  probe (): Promise<boolean> { return this.#probe ??= this.#sendProbe() }

  /** Returns a function that tells whether the connection has shown no life since this call. */
  silenceFromNow (): () => boolean {
    const before = this.#received
    return () => this.#received === before
  }

  get #received (): number { return (bytesReceived(this.connection) ?? 0) + this.#responses }

  async #sendProbe (): Promise<boolean> {
    // The probe ends with its connection. Without a signal, libp2p would give it up after 10 s.
    const hasResponded = await probe(this.connection, new AbortController().signal)
    this.#probe = undefined
    if (!hasResponded) return false
    this.#responses++
    this.#lookedAtWall = this.clock.wall()
    this.look(0)
    return true
  }
}
