import { setMaxListeners } from 'node:events'
import { backoffMs } from '../base/async/backoff.js'
import { messageOf, NotAuthorizedError } from '../errors.js'
import { peerIdOf } from '../wire/index.js'
import { nodeRequest } from '../requests/protocol/requests.js'
import type { Clock } from '../base/async/clock.js'
import type { Log } from '../base/log.js'
import type { Engine } from '../engine/index.js'
import type { HealthReport } from '../wire/index.js'
import type { CommandPort } from '../requests/protocol/requests.js'

export interface HealthReportsInit {
  readonly clock: Clock
  readonly log: Log
  readonly port: CommandPort
  readonly engine: Pick<Engine, 'neighbours'> & { readonly network: Pick<Engine['network'], 'isUp'> }
  /** Returns the present report of this node. */
  readonly own: () => HealthReport
  /** Called when a report has arrived, or when `send` has work again. */
  readonly onChange: () => void
}

const REQUEST_MS = 2_000
/** Pauses after a failed exchange. */
const RETRY = { minMs: 250, maxMs: 10 * 60_000 }
/** After this number of failures, a neighbour that has never reported is tried only while this node has other work. */
const FIRST_TRIES = 6

/** The state of a neighbour since their link came up. */
interface Neighbour {
  report?: HealthReport | undefined
  /** Whether it has the present report of this node, or is about to get it. */
  isInformed: boolean
  isExchanging: boolean
  failures: number
  retryAt: number
}

/**
 * Exchanges reports with the nodes that share a group with this one: when a link comes up, and when the report of this node changes. A
 * report holds until the next one, or until the link goes down.
 */
export class HealthReports {
  readonly #neighbours = new Map<string, Neighbour>()
  readonly #stopping = new AbortController()

  constructor (private readonly init: HealthReportsInit) { setMaxListeners(0, this.#stopping.signal) }

  /** The reports of the neighbours, with their peer ids. */
  get all (): Array<readonly [string, HealthReport]> {
    return [...this.#neighbours].flatMap(([peer, { report }]) => report === undefined ? [] : [[peer, report] as const])
  }

  of (peer: string): HealthReport | undefined { return this.#neighbours.get(peer)?.report }

  /** Whether no exchange is under way or due, apart from the repeats of failed ones. */
  get isSent (): boolean {
    return [...this.#neighbours.values()].every(({ isInformed, isExchanging, failures }) => failures > 0 || (isInformed && !isExchanging))
  }

  /** @throws NotAuthorizedError if the peer shares no group with this node */
  answer (peer: string, report: HealthReport): HealthReport {
    const { engine, own, onChange } = this.init
    if (!engine.neighbours.has(peer)) throw new NotAuthorizedError('This node shares no group with you')
    Object.assign(this.#neighbour(peer), { report, failures: 0, retryAt: 0 })
    onChange()
    return own()
  }

  /** Call it when the link to a peer has gone up or down. Another process may run there now. */
  forget (peer: string): void { this.#neighbours.delete(peer) }

  /** Call it when the report of this node has changed. */
  changed (): void {
    for (const neighbour of this.#neighbours.values()) Object.assign(neighbour, { isInformed: false, retryAt: 0 })
  }

  /** Starts the exchanges that are due. Returns whether it must be called again soon. */
  send (neighbours: ReadonlySet<string>): boolean {
    const { clock, engine } = this.init
    const linked = new Set([...neighbours].filter(peer => engine.network.isUp(peer)))
    for (const peer of this.#neighbours.keys()) if (!linked.has(peer)) this.forget(peer)
    let isWaiting = false
    for (const peer of linked) {
      const neighbour = this.#neighbour(peer)
      if (neighbour.isInformed) continue
      isWaiting ||= neighbour.report !== undefined || neighbour.failures < FIRST_TRIES
      if (!neighbour.isExchanging && neighbour.retryAt <= clock.now()) void this.#exchange(peer, neighbour)
    }
    return isWaiting
  }

  stop (): void { this.#stopping.abort() }

  #neighbour (peer: string): Neighbour {
    const neighbour = this.#neighbours.get(peer) ?? { isInformed: false, isExchanging: false, failures: 0, retryAt: 0 }
    this.#neighbours.set(peer, neighbour)
    return neighbour
  }

  async #exchange (peer: string, neighbour: Neighbour): Promise<void> {
    const { clock, log, port, own, onChange } = this.init
    const before = neighbour.report
    neighbour.isInformed = neighbour.isExchanging = true
    try {
      const body = nodeRequest(REQUEST_MS, { healthReport: own() })
      const { healthReport } = await port.request(peerIdOf(peer), body, { timeoutMs: REQUEST_MS, signal: this.#stopping.signal })
      // A request of the neighbour may have overtaken this response. If that request is the older one, another one follows.
      if (neighbour.report === before) neighbour.report = healthReport
      neighbour.failures = 0
    } catch (error) {
      log('%s did not take the report of health: %s', peer, messageOf(error))
      neighbour.isInformed = false
      const pauseMs = backoffMs(neighbour.failures++, RETRY)
      neighbour.retryAt = clock.now() + (neighbour.report === undefined ? pauseMs : Math.min(pauseMs, REQUEST_MS))
    }
    neighbour.isExchanging = false
    onChange()
  }
}
