import { once } from 'node:events'
import { createHistogram } from 'node:perf_hooks'
import { setTimeout as pause } from 'node:timers/promises'
import { BrokenPromise, soon } from '../../test/support/checks.js'
import { now } from '../../test/support/rpc.js'

/** Longest turn of one system in a warm-up, in ms. */
const WARMUP_TURN_MS = 2_500

/**
 * Divides a warm-up into the lengths of its turns, in ms. The systems must take turns here too, because V8 discards compiled code in a
 * process that has been idle for some seconds.
 */
export function warmupTurns (seconds: number): number[] {
  const turns = Math.ceil(seconds * 1_000 / WARMUP_TURN_MS)
  return Array.from({ length: turns }, () => seconds * 1_000 / turns)
}

export interface Measurement {
  readonly operations: number
  readonly seconds: number
  readonly perSecond: number
  /** Latencies in ms. */
  readonly p50: number
  readonly p99: number
  readonly max: number
  readonly errors: Record<string, number>
}

export interface MeasureOptions {
  readonly concurrency: number
  readonly warmupMs: number
  readonly measureMs: number
  /** Number of requests to begin per second. Default: as many as possible. */
  readonly rate?: number
}

/** Time after which a request fails, for all systems. */
export const REQUEST_TIMEOUT_MS = 5_000

type Errors = Measurement['errors']

export const countErrors = (errors: Errors): number => Object.values(errors).reduce((sum, count) => sum + count, 0)
export const describeErrors = (errors: Errors): string[] => Object.entries(errors).map(([error, count]) => `${count} × ${error}`)

export function sumErrors (measurements: ReadonlyArray<{ readonly errors: Errors }>): Errors {
  const sum: Errors = {}
  for (const [error, count] of measurements.flatMap(({ errors }) => Object.entries(errors))) sum[error] = (sum[error] ?? 0) + count
  return sum
}

/** Returns the item whose `value` is the median. */
export function median<T> (items: readonly T[], value: (item: T) => number): T {
  return [...items].sort((a, b) => value(a) - value(b))[Math.floor(items.length / 2)]
}

/**
 * Runs a closed loop: `concurrency` requests are in flight at a time, and each is followed at once by the next. Counts the requests that
 * end within the measured time, with the latency that their caller sees.
 *
 * With a `rate`, the loop is open: each request has a planned start, and its latency counts from there, even if it had to wait because
 * `concurrency` requests were in flight. Counts the requests that are planned within the measured time.
 */
export async function measure (
  operation: (n: number, worker: number) => Promise<void>, { concurrency, warmupMs, measureMs, rate }: MeasureOptions
): Promise<Measurement> {
  const histogram = createHistogram({ lowest: 1, highest: 60_000_000, figures: 3 })
  const errors: Record<string, number> = {}
  const first = performance.now()
  const start = first + warmupMs
  const end = start + measureMs
  let next = 0
  let operations = 0
  const work = async (worker: number): Promise<void> => {
    for (;;) {
      const n = next++
      const began = rate === undefined ? performance.now() : first + n / rate * 1_000
      if (began >= end) return
      let failure: string | undefined
      try {
        if (rate !== undefined) await untilPlanned(began)
        await operation(n, worker)
      } catch (error) {
        failure = `${(error as Error).name}: ${(error as Error).message}`
      }
      const done = performance.now()
      const counted = rate === undefined ? done : began
      if (failure !== undefined) {
        errors[failure] = (errors[failure] ?? 0) + 1
      } else if (counted >= start && counted < end) {
        operations++
        histogram.record(Math.max(1, Math.round((done - began) * 1_000)))
      }
    }
  }
  await Promise.all(Array.from({ length: concurrency }, async (_, worker) => { await work(worker) }))
  const micros = (percentile: number): number => operations === 0 ? NaN : histogram.percentile(percentile) / 1_000
  const seconds = measureMs / 1_000
  const max = operations === 0 ? NaN : histogram.max / 1_000
  return { operations, seconds, perSecond: operations / seconds, p50: micros(50), p99: micros(99), max, errors }
}

async function untilPlanned (time: number): Promise<void> {
  // A timer can fire up to a millisecond early.
  while (performance.now() < time) await pause(Math.ceil(time - performance.now()))
  if (performance.now() - time > REQUEST_TIMEOUT_MS) throw new Error('The request was not sent, because the load was too far behind its plan')
}

export interface Probed {
  readonly errors: Errors
  /** Longest time until a write succeeded or failed, in ms. */
  readonly slowestMs: number
}

/**
 * Runs an open loop to measure an outage, until `stop` aborts: a write begins every `everyMs`, even if earlier ones have not ended. So a
 * write that hangs because its leader is dead does not delay the others. Resolves when all writes have ended.
 */
export async function probe (
  write: (n: number) => Promise<void>, everyMs: number, stop: AbortSignal, onAcknowledged: (began: number, at: number) => void
): Promise<Probed> {
  const errors: Errors = {}
  const writes: Array<Promise<void>> = []
  let slowestMs = 0
  const timer = setInterval(() => {
    const began = now()
    writes.push(soon('a write', REQUEST_TIMEOUT_MS, write(writes.length)).then(() => { onAcknowledged(began, now()) }, (error: Error) => {
      const name = error instanceof BrokenPromise ? 'timeout' : error.name
      errors[name] = (errors[name] ?? 0) + 1
    }).finally(() => { slowestMs = Math.max(slowestMs, now() - began) }))
  }, everyMs)
  await once(stop, 'abort')
  clearInterval(timer)
  await Promise.all(writes)
  return { errors, slowestMs }
}
