import { systemClock } from '../base/async/clock.js'
import { STEP_MS } from '../scheduling/scheduler.js'
import { AHEAD } from './lanes.js'
import { HEARTBEAT_MS, REPORT_MS } from './protocol.js'
import { isPackedAs, packData } from './values.js'
import type { Calls, Message } from './calls.js'
import type { Lane } from './lanes.js'
import type { Pipe } from './pipe.js'
import type { ApplicationSide } from './protocol.js'

/** Number of handles whose signs are compared in each period. */
export const SWEPT = 256
/** Number of handles that get a report at each heartbeat whatever their signs say, so that a change without a sign arrives too. */
export const AUDITED = 1
/** Most time for the reports of a period, in ms: for handles with calls or changed signs, and for those whose figures may have changed. */
export const BUDGET_MS = { due: REPORT_MS / 5, aging: REPORT_MS / 25 }

/** Values that are cheap to read, of which one changes when the report does. Undefined if the report may change at any time. */
export type Signs = readonly unknown[] | undefined

interface SourceOptions {
  readonly lane: Lane
  /** Fields that also change on an idle node. They wait for another change, or for the heartbeat. */
  readonly restless?: readonly string[]
  readonly signs?: () => Signs
  /** Used while `signs` has none. They cover only what the application acts on, such as readiness. */
  readonly vitalSigns?: () => Signs
}

interface Source extends SourceOptions {
  readonly read: () => object
  readonly sent: Record<string, unknown>
  seen: Signs
  /** Whether the pipe has taken the last report. */
  isTaken: () => boolean
}

type HeldEvent = Parameters<ApplicationSide['event']>

export function areSame (a: Signs, b: Signs): boolean {
  return a !== undefined && a.length === b?.length && a.every((sign, i) => Object.is(sign, b[i]))
}

/** Goes through a map again and again. The map must not be empty when an entry is taken. */
function * inTurn<K, V> (map: ReadonlyMap<K, V>): Generator<[K, V], never> { for (;;) yield * map }

/**
 * Tells the application what the node and its handles would answer at once. An application that does not read makes nothing pile up:
 * a periodic report waits for the one before, only the newest event of each type is kept, and lines of the log are counted.
 *
 * A report is expensive, so an idle handle gets one when its {@link Signs} have changed.
 */
export class Reporter {
  readonly #sources = new Map<number, Source>()
  readonly #sweep = inTurn(this.#sources)
  readonly #audit = inTurn(this.#sources)
  readonly #due = new Set<number>()
  readonly #aging = new Set<number>()
  readonly #heldEvents = new Map<Lane, Map<string, HeldEvent>>()
  #droppedLines = 0
  #beatAt = 0
  #isBeatTaken = (): boolean => true
  #isRefreshing = false

  constructor (private readonly calls: Calls<ApplicationSide>, private readonly pipe: Pipe<Message>) { this.#tick() }

  add (handle: number, read: () => object, options: SourceOptions): void {
    this.#sources.set(handle, { read, sent: {}, seen: undefined, isTaken: () => true, ...options })
    this.now(handle)
  }

  delete (handle: number): void {
    const source = this.#sources.get(handle)
    if (source !== undefined) this.#sendHeld(source.lane)
    this.now(handle)
    this.#sources.delete(handle)
  }

  /** Reports a handle in the next period that has time for it. */
  soon (handle: number): void { this.#due.add(handle) }

  /** Call it after a change that all handles may show. */
  outdateAll (): void { for (const source of this.#sources.values()) source.seen = undefined }

  /** Reports what has changed, before anything that is sent later in the handle's lane. */
  now (handle: number): void { this.#report(handle, true) }

  event (lane: Lane, ...event: HeldEvent): void {
    const held = this.#heldEvents.get(lane)
    if (held === undefined && !this.pipe.isCongested(lane)) return this.#sendEvent(lane, event)
    const [handle, type] = event
    this.#heldEvents.set(lane, (held ?? new Map<string, HeldEvent>()).set(`${handle} ${type}`, event))
    this.soon(handle)
  }

  log (...line: Parameters<ApplicationSide['log']>): void { if (this.#hasRoom()) this.calls.tell(AHEAD, 'log', ...line) }
  warning (...warning: Parameters<ApplicationSide['warning']>): void { if (this.#hasRoom()) this.calls.tell(AHEAD, 'warning', ...warning) }

  /** Sends the reports of one period, in steps of the scheduler. Resolves with whether the time was enough for all of them. */
  async refresh (): Promise<boolean> {
    const share = this.pipe.scheduler.serving(AHEAD)
    const spent = { ms: 0 }
    const pieces = this.#piecesOfPeriod(spent)
    for (let stepMs = 0; ;) {
      const began = systemClock.now()
      if (pieces.next().done === true) return this.#due.size + this.#aging.size === 0
      const ms = systemClock.now() - began
      spent.ms += ms
      // An idle node does not ask, because that costs a round of the event loop.
      if ((stepMs += ms) < STEP_MS || !share.isOver) continue
      await share.turn()
      stepMs = 0
    }
  }

  /** Yields after each piece of work. `spent` has the time of the pieces so far. */
  * #piecesOfPeriod (spent: { readonly ms: number }): Generator<void> {
    for (const lane of this.#heldEvents.keys()) if (!this.pipe.isCongested(lane)) yield this.#sendHeld(lane)
    for (let i = 0; i < Math.min(SWEPT, this.#sources.size); i++) yield this.#compareSigns(...this.#sweep.next().value)
    this.#due.delete(0)
    for (const [handles, budgetMs] of [[this.#due, BUDGET_MS.due], [this.#aging, BUDGET_MS.aging]] as const) {
      const endsAt = spent.ms + budgetMs
      // A copy, because a handle with calls would come again after each pause.
      for (const handle of [...handles]) {
        if (spent.ms >= endsAt) break
        if (handles.has(handle)) yield this.#report(handle, false)
      }
    }
  }

  #compareSigns (handle: number, { seen, signs, vitalSigns }: Source): void {
    const all = signs?.()
    if (!areSame(seen, all ?? vitalSigns?.())) this.#due.add(handle)
    else if (all === undefined) this.#aging.add(handle)
  }

  #report (handle: number, isUrgent: boolean): void {
    const source = this.#sources.get(handle)
    if (!isUrgent && source?.isTaken() === false) return
    this.#due.delete(handle)
    this.#aging.delete(handle)
    if (source === undefined) return
    const { lane, sent, restless } = source
    source.seen = source.signs?.() ?? source.vitalSigns?.()
    const changes = Object.entries(source.read()).filter(([name, value]) => !(name in sent) || !isPackedAs(value, sent[name]))
    if (changes.every(([name]) => !isUrgent && restless?.includes(name))) return
    for (const [name, value] of changes) sent[name] = packData(value)
    this.calls.tell(lane, 'report', handle, Object.fromEntries(changes))
    source.isTaken = this.pipe.mark(lane)
  }

  #hasRoom (): boolean {
    const isCongested = this.pipe.isCongested(AHEAD)
    if (isCongested) this.#droppedLines++
    return !isCongested
  }

  #sendEvent (lane: Lane, event: HeldEvent): void {
    this.now(event[0])
    this.calls.tell(lane, 'event', ...event)
  }

  #sendHeld (lane: Lane): void {
    for (const event of this.#heldEvents.get(lane)?.values() ?? []) this.#sendEvent(lane, event)
    this.#heldEvents.delete(lane)
  }

  #tick (): void {
    systemClock.setTimer(REPORT_MS, () => { this.#tick() })
    if (this.#droppedLines > 0 && !this.pipe.isCongested(AHEAD)) {
      this.log('warn', `raftmesh: ${this.#droppedLines} lines were dropped for a busy application`)
      this.#droppedLines = 0
    }
    // The node is first, because its report may outdate the others. It waits for no step, because it is the sign of life.
    if (systemClock.now() >= this.#beatAt && this.#isBeatTaken()) this.#beat()
    else this.#report(0, false)
    if (this.#isRefreshing) return
    this.#isRefreshing = true
    void this.refresh().finally(() => { this.#isRefreshing = false })
  }

  #beat (): void {
    this.now(0)
    for (let i = 0; i < Math.min(AUDITED, this.#sources.size); i++) this.#due.add(this.#audit.next().value[0])
    this.#beatAt = systemClock.now() + HEARTBEAT_MS
    this.calls.tell(AHEAD, 'report', 0, {})
    this.#isBeatTaken = this.pipe.mark(AHEAD)
  }
}
