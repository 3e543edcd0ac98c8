import { isDeepStrictEqual } from 'node:util'
import { systemClock } from '../base/async/clock.js'
import { HEARTBEAT_MS, REPORT_MS } from './protocol.js'
import { pack } from './values.js'
import type { Calls, Message } from './calls.js'
import type { Pipe } from './pipe.js'
import type { ApplicationSide } from './protocol.js'

/** Number of handles whose signs are compared in each period. */
export const SWEPT = 256
/** Number of handles that get a report at each heartbeat whatever their signs say, so that a change without a sign arrives too. */
export const AUDITED = 1
/** Time limit of a round of reports, in ms. The remaining handles wait for the next round, so that reports do not delay elections. */
export const ROUND_MS = REPORT_MS / 5

/** Values that are cheap to read, of which one changes when the report does. Undefined if the report may change at any time. */
export type Signs = readonly unknown[] | undefined

interface SourceOptions {
  /** Fields that also change on an idle node. They wait for another change, or for the heartbeat. */
  readonly restless?: readonly string[]
  readonly signs?: () => Signs
}

interface Source extends SourceOptions { readonly read: () => object, sent: Record<string, unknown>, seen: Signs }

export function areSame (a: Signs, b: Signs): boolean {
  return a !== undefined && a.length === b?.length && a.every((sign, i) => Object.is(sign, b[i]))
}

/** Goes through a map again and again. The map must not be empty when an entry is taken. */
function * inTurn<K, V> (map: ReadonlyMap<K, V>): Generator<[K, V], never> { for (;;) yield * map }

/**
 * Tells the application what the node and its handles would answer at once. An application that does not read makes nothing pile up:
 * a round of reports waits for the one before, only the newest event of each type is kept, and lines of the log are counted.
 *
 * A report is expensive, so an idle handle gets one when its {@link Signs} have changed.
 */
export class Reporter {
  readonly #sources = new Map<number, Source>()
  readonly #sweep = inTurn(this.#sources)
  readonly #audit = inTurn(this.#sources)
  readonly #due = new Set<number>()
  readonly #heldEvents = new Map<string, Parameters<ApplicationSide['event']>>()
  #droppedLines = 0
  #beatAt = 0
  #isRoundTaken = (): boolean => true

  constructor (private readonly calls: Calls<ApplicationSide>, private readonly pipe: Pipe<Message>) { this.#tick() }

  add (handle: number, read: () => object, options: SourceOptions = {}): void {
    this.#sources.set(handle, { read, sent: {}, seen: undefined, ...options })
    this.now(handle)
  }

  delete (handle: number): void {
    this.now(handle)
    this.#sources.delete(handle)
  }

  /** Reports a handle in the next round that has time for it. */
  soon (handle: number): void { this.#due.add(handle) }

  /** Call it after a change that all handles may show. */
  outdateAll (): void { for (const source of this.#sources.values()) source.seen = undefined }

  /** Reports what has changed, before anything that is sent later. */
  now (handle: number): void { this.#report(handle, true) }

  #report (handle: number, isUrgent: boolean): void {
    this.#due.delete(handle)
    const source = this.#sources.get(handle)
    if (source === undefined) return
    source.seen = source.signs?.()
    const [report, before] = [source.read(), source.sent]
    const sent = pack(report, () => undefined) as Source['sent']
    const changes = Object.entries(report).filter(([name]) => !(name in before) || !isDeepStrictEqual(sent[name], before[name]))
    if (changes.every(([name]) => !isUrgent && source.restless?.includes(name))) return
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
    const isBeat = systemClock.now() >= this.#beatAt
    // The node is first, because its report may outdate the others.
    this.#report(0, isBeat)
    for (let i = 0; i < Math.min(SWEPT, this.#sources.size); i++) {
      const [handle, { seen, signs }] = this.#sweep.next().value
      if (!areSame(seen, signs?.())) this.#due.add(handle)
      if (isBeat && i < AUDITED) this.#due.add(this.#audit.next().value[0])
    }
    this.#due.delete(0)
    const endsAt = systemClock.now() + ROUND_MS
    for (const handle of this.#due) {
      this.#report(handle, isBeat)
      if (systemClock.now() >= endsAt) break
    }
    if (!isBeat) return
    this.#beatAt = systemClock.now() + HEARTBEAT_MS
    this.calls.tell('report', 0, {})
  }
}
