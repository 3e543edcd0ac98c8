import { raceSignal } from 'race-signal'
import { logFailure } from '../../base/log.js'
import { pause } from '../../base/async/signals.js'
import { LockLostError } from '../../errors.js'
import { toProgress } from './queue-results.js'
import { lacksRoom } from '../shared/waiting.js'
import { isTransient } from '../../base/failures.js'
import type { WriteOptions } from '../key-value.js'
import type { OfGroup } from '../shared/granting-group.js'
import type { RecipeContext } from '../shared/context.js'

/** Shortest time in ms between two writes of one item's progress. */
export const PROGRESS_INTERVAL_MS = 500

/** A report by token is given up if it cannot be written for this many ms, because nothing says whether its item is still held. */
const TOKEN_PATIENCE_MS = 10_000

interface HeldItem { readonly queue: string, readonly lease: number, readonly sequence: number }

/** The item whose progress is reported. */
interface Target extends HeldItem, OfGroup { readonly isHeld: () => boolean }

/** Writes the progress of one item at a limited rate. The first report is written at once, and of the later ones only the newest. */
export class ProgressWriter {
  #unsent: Uint8Array | undefined
  #isWriting = false
  #isLost = false
  #hasWarned = false

  constructor (private readonly context: RecipeContext, private readonly target: Target) {}

  /** Reports a value of a handler. An invalid one is only a warning, because a report must not fail its job. */
  offer (progress: unknown): void {
    try {
      this.report(toProgress(progress))
    } catch (error) {
      this.#warn(error)
    }
  }

  report (value: Uint8Array): void {
    this.#unsent = value
    if (!this.#isWriting && !this.#isLost) void this.#writeAll()
  }

  /** Takes over after a write of the caller. Resolves when a whole interval has passed without a report, or the item is lost. */
  async follow (): Promise<void> {
    this.#isWriting = true
    await this.#pause()
    await this.#writeAll()
  }

  async #writeAll (): Promise<void> {
    const { context, target: { isHeld, clusterId, ...item } } = this
    const { signal } = context
    this.#isWriting = true
    while (this.#unsent !== undefined && isHeld()) {
      const value = this.#unsent
      this.#unsent = undefined
      try {
        await context.run({ type: 'queue-progress', ...item, value }, { signal, clusterId })
      } catch (error) {
        if (error instanceof LockLostError) this.#isLost = true
        else if (isTransient(error)) this.#unsent ??= value
        else if (!signal.aborted) this.#warn(error)
      }
      if (this.#isLost) break
      if (isHeld()) await this.#pause()
    }
    this.#isWriting = false
  }

  async #pause (): Promise<void> {
    await pause(this.context.clock, PROGRESS_INTERVAL_MS, this.context.signal).catch(() => { /* closed, so the item is no longer held */ })
  }

  #warn (error: unknown): void {
    const { queue, sequence } = this.target
    const message = `the progress of item ${sequence} of queue ${queue} was not stored`
    const kind = lacksRoom(error) ? 'room' : 'handler'
    if (!this.#hasWarned) logFailure(this.context.log, { kind, source: `queue ${queue}`, message, error })
    this.#hasWarned = true
  }
}

/** The recent reports of one item. `writer` resolves after the first write, with undefined if that has failed. */
interface Reports { readonly writer: Promise<ProgressWriter | undefined>, last: number }

/** The items with recent reports by token, for each handle, because a program may create a queue object for each call. */
const recentReports = new WeakMap<RecipeContext['kv'], Map<string, Reports>>()

const nameOf = ({ queue, lease, sequence }: HeldItem): string => `${lease} ${sequence} ${queue}`

/** Writes the progress of an item that is known only by its token. If it was written just now, leaves the value to a later write. */
export async function reportByToken (context: RecipeContext, item: HeldItem, value: Uint8Array, options: WriteOptions = {}): Promise<void> {
  const { kv, clock, signal } = context
  const [all, name] = [recentReports.get(kv) ?? new Map<string, Reports>(), nameOf(item)]
  recentReports.set(kv, all)
  options.signal?.throwIfAborted()
  for (let recent = all.get(name); recent !== undefined; recent = all.get(name)) {
    const writer = await raceSignal(recent.writer, options.signal)
    if (writer === undefined || all.get(name) !== recent) continue
    recent.last = clock.now()
    writer.report(value)
    return
  }
  const isHeld = (): boolean => all.get(name) === reports && !signal.aborted && clock.now() < reports.last + TOKEN_PATIENCE_MS
  const forget = (): undefined => { if (all.get(name) === reports) all.delete(name) }
  const writing = context.run({ type: 'queue-progress', ...item, value }, options)
  const reports: Reports = {
    last: clock.now(),
    writer: writing.then(() => {
      const writer = new ProgressWriter(context, { ...item, isHeld })
      void writer.follow().then(forget)
      return writer
    }, forget)
  }
  all.set(name, reports)
  await writing
}

/** Drops the unwritten reports by token of items whose attempts end, so that a later report gets the refusal of the group. */
export function endReports ({ kv }: RecipeContext, held: Omit<HeldItem, 'sequence'> & { readonly items: readonly number[] }): void {
  for (const sequence of held.items) recentReports.get(kv)?.delete(nameOf({ ...held, sequence }))
}
