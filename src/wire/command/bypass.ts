import { raceSignal } from 'race-signal'
import { LinkedSignal } from '../../base/async/signals.js'
import { asError, programCause } from '../../errors.js'
import { RequestLostError } from '../stream/errors.js'
import type { CommandConnection, RequestBody, RequestLimits } from './command-connection.js'
import type { Response } from './pb/command.js'

/** Opens a further command stream. Resolves once the peer has accepted it, and rejects if the peer has too many. */
export type OpenBypass = () => Promise<CommandConnection>

/**
 * A second command stream to a peer, on which renewals and probes pass the large data of the first one. It is opened when one of them would
 * have to wait, so most peers never have one.
 */
export class Bypass {
  #connection: CommandConnection | undefined
  #opening: Promise<CommandConnection | undefined> | undefined
  #waiting = 0
  #isClosed = false
  /** Number of requests so far. */
  requests = 0

  constructor (private readonly open: OpenBypass, private readonly sendInLine: CommandConnection['request']) {}

  get isOpen (): boolean { return this.#connection?.open === true }
  get inflight (): number { return this.#waiting + (this.#connection?.inflight ?? 0) }
  get bytesReceived (): number { return this.#connection?.bytesReceived ?? 0 }

  /** Sends a request as `CommandConnection.request` does. It uses the first stream if the peer accepts no second one. */
  async request (body: RequestBody, limits: RequestLimits): Promise<Response> {
    this.requests++
    if (this.#connection?.open === true) return await this.#connection.request(body, limits)
    const { signal, keys, timeout } = limits
    const late = new AbortController()
    const deadline = timeout?.deadlines.add(timeout.ms, () => { late.abort(new Error('time is up')) })
    using limit = new LinkedSignal(signal === undefined ? [late.signal] : [late.signal, signal])
    try {
      const connection = await this.#whenOpen(limit.signal)
      const rest = { signal: limit.signal, keys }
      return await (connection === undefined ? this.sendInLine(body, rest) : connection.request(body, rest))
    } finally {
      deadline?.cancel()
    }
  }

  async close (): Promise<void> {
    this.#isClosed = true
    await this.#connection?.close()
  }

  async #whenOpen (signal: AbortSignal): Promise<CommandConnection | undefined> {
    this.#opening ??= this.#connect().finally(() => { this.#opening = undefined })
    this.#waiting++
    try {
      return await raceSignal(this.#opening, signal)
    } catch {
      const { reason } = signal
      throw new RequestLostError(`the request was aborted before it was sent: ${asError(reason).message}`, false, programCause(reason))
    } finally {
      this.#waiting--
    }
  }

  async #connect (): Promise<CommandConnection | undefined> {
    const connection = await this.open().catch(() => undefined)
    if (!this.#isClosed) return (this.#connection = connection)
    await connection?.close()
    return undefined
  }
}
