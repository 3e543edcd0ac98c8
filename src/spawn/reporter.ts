import { isDeepStrictEqual } from 'node:util'
import { systemClock } from '../base/async/clock.js'
import { HEARTBEAT_MS, REPORT_MS } from './protocol.js'
import { pack } from './values.js'
import type { Calls, Message } from './calls.js'
import type { Pipe } from './pipe.js'
import type { ApplicationSide } from './protocol.js'

/** Number of handles that are looked at in each period, although nothing is known to have happened to them. */
const SWEPT = 256

interface Source { readonly read: () => object, readonly restless: readonly string[], sent: Record<string, unknown> }

/**
 * Tells the application what the node and its handles would answer at once. An application that does not read makes nothing pile up:
 * a round of reports waits for the one before, only the newest event of each type is kept, and lines of the log are counted.
 */
export class Reporter {
  readonly #sources = new Map<number, Source>()
  #sweep = this.#sources.keys()
  readonly #due = new Set<number>()
  readonly #heldEvents = new Map<string, Parameters<ApplicationSide['event']>>()
  #droppedLines = 0
  #beatAt = 0
  #isRoundTaken = (): boolean => true

  constructor (private readonly calls: Calls<ApplicationSide>, private readonly pipe: Pipe<Message>) { this.#tick() }

  /** `restless`: fields that also change on an idle node. They wait for another change, or for the heartbeat. */
  add (handle: number, read: () => object, restless: readonly string[] = []): void {
    this.#sources.set(handle, { read, restless, sent: {} })
    this.now(handle)
  }

  delete (handle: number): void {
    this.now(handle)
    this.#sources.delete(handle)
  }

  /** Reports a handle within the next period. */
  soon (handle: number): void { this.#due.add(handle) }

  /** Reports what has changed, before anything that is sent later. */
  now (handle: number): void { this.#report(handle, true) }

  #report (handle: number, isUrgent: boolean): void {
    const source = this.#sources.get(handle)
    if (source === undefined) return
    const [report, before] = [source.read(), source.sent]
    const sent = pack(report, () => undefined) as Source['sent']
    const changes = Object.entries(report).filter(([name]) => !(name in before) || !isDeepStrictEqual(sent[name], before[name]))
    if (changes.every(([name]) => !isUrgent && source.restless.includes(name))) return
    source.sent = sent
    this.calls.tell('report', handle, Object.fromEntries(changes))
  }

  event (handle: number, type: string, detail: unknown): void {
    if (!this.pipe.isCongested && this.#heldEvents.size === 0) return this.#sendEvent(handle, type, detail)
    this.#heldEvents.set(`${handle} ${type}`, [handle, type, detail])
    this.soon(handle)
  }

  log (...line: Parameters<ApplicationSide['log']>): void { if (this.#hasRoom()) this.calls.tell('log', ...line) }
  warning (...warning: Parameters<ApplicationSide['warning']>): void { if (this.#hasRoom()) this.calls.tell('warning', ...warning) }

  #hasRoom (): boolean {
    if (this.pipe.isCongested) this.#droppedLines++
    return !this.pipe.isCongested
  }

  #sendEvent (handle: number, type: string, detail: unknown): void {
    this.now(handle)
    this.calls.tell('event', handle, type, detail)
  }

  #tick (): void {
    systemClock.setTimer(REPORT_MS, () => { this.#tick() })
    if (!this.pipe.isCongested) this.#sendHeld()
    // A round waits only for the previous round, because the pipe may never be empty under load.
    if (!this.#isRoundTaken()) return
    this.#sendRound()
    this.#isRoundTaken = this.pipe.mark()
  }

  #sendHeld (): void {
    for (const event of this.#heldEvents.values()) this.#sendEvent(...event)
    this.#heldEvents.clear()
    if (this.#droppedLines > 0) this.calls.tell('log', 'warn', `raftmesh: ${this.#droppedLines} lines were dropped for a busy application`)
    this.#droppedLines = 0
  }

  #sendRound (): void {
    for (let left = Math.min(SWEPT, this.#sources.size); left > 0;) {
      const next = this.#sweep.next()
      if (next.done === true) this.#sweep = this.#sources.keys()
      else if (left-- > 0) this.#due.add(next.value)
    }
    const isBeat = systemClock.now() >= this.#beatAt
    for (const handle of this.#due.add(0)) this.#report(handle, isBeat)
    this.#due.clear()
    if (!isBeat) return
    this.#beatAt = systemClock.now() + HEARTBEAT_MS
    this.calls.tell('report', 0, {})
  }
}
