import { pause } from '../../../src/base/async/signals.js'
import type { Clock } from '../../../src/base/async/clock.js'

export type FloodShape =
  /** An open loop: `rate` calls begin each second, whether or not earlier ones have ended. */
  | { readonly rate: number, readonly ms: number }
  /** A closed loop, which measures the capacity. */
  | { readonly concurrency: number, readonly ms: number }
  /** All calls begin in one turn of the event loop, as with `Promise.all`. */
  | { readonly count: number }

export interface FloodReport {
  offered: number
  acknowledged: number
  refused: number
  /** The refusals that are a `BusyError` with the word "overloaded". */
  overloaded: number
  unknown: number
  /** Acknowledgements per second during the `ms` of a loop, or until the end of a burst. */
  usefulRate: number
  /** Acknowledgements in each second since the start. */
  readonly bySecond: number[]
  /** Time for which a burst kept the event loop while it made its calls. */
  blockedMs: number
  /** Time until the last call ended. */
  elapsedMs: number
  /** The first message of each kind of error. */
  readonly errors: Record<string, string>
}

const TURN_MS = 10
/** An open loop that is behind its plan begins the calls of at most this time in one turn, so that it still reads responses. */
const CATCH_UP_MS = 100

/** Makes calls and counts their outcomes. Resolves when all have ended. `signal` ends a loop early. */
export async function flood (clock: Clock, shape: FloodShape, call: (n: number) => Promise<unknown>, signal?: AbortSignal): Promise<FloodReport> {
  const report: FloodReport = {
    offered: 0, acknowledged: 0, refused: 0, overloaded: 0, unknown: 0, usefulRate: 0, bySecond: [], blockedMs: 0, elapsedMs: 0, errors: {}
  }
  const began = clock.now()
  const elapsed = (): number => clock.now() - began
  const ms = 'ms' in shape ? shape.ms : Infinity
  const goesOn = (): boolean => elapsed() < ms && signal?.aborted !== true
  let inTime = 0
  let open = 0
  let onIdle = (): void => {}
  const onAcknowledged = (): void => {
    const at = elapsed()
    while (report.bySecond.length <= at / 1_000) report.bySecond.push(0)
    report.bySecond[report.bySecond.length - 1]++
    report.acknowledged++
    if (at < ms) inTime++
    if (--open === 0) onIdle()
  }
  const onError = ({ name, message, outcome }: Error & { outcome?: string }): void => {
    const isOverloaded = outcome === 'refused' && name === 'BusyError' && message.includes('overloaded')
    report[outcome === 'refused' ? 'refused' : 'unknown']++
    if (isOverloaded) report.overloaded++
    report.errors[isOverloaded ? 'overloaded' : name] ??= message
    if (--open === 0) onIdle()
  }
  const begin = (): Promise<void> => {
    open++
    return call(report.offered++).then(onAcknowledged, onError)
  }

  if ('count' in shape) {
    while (report.offered < shape.count) void begin()
    report.blockedMs = elapsed()
  } else if ('concurrency' in shape) {
    await Promise.all(Array.from({ length: shape.concurrency }, async () => { while (goesOn()) await begin() }))
  } else {
    while (goesOn()) {
      const due = Math.min(elapsed() * shape.rate / 1_000, report.offered + CATCH_UP_MS * shape.rate / 1_000)
      while (report.offered < due) void begin()
      await pause(clock, TURN_MS)
    }
  }
  if (open > 0) await new Promise<void>(resolve => { onIdle = resolve })
  report.elapsedMs = elapsed()
  report.usefulRate = inTime / Math.min(ms, report.elapsedMs) * 1_000
  return report
}
