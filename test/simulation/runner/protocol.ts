import type { SeedResult } from '../suites.js'

/** Seeds `from` to `to`, both included. If `stop` is true, the worker stops at the first failure. */
export interface RangeOrder { readonly suite: string, readonly from: number, readonly to: number, readonly stop: boolean }

export interface SeedFailure {
  readonly suite: string
  readonly seed: number
  /** Class of the error, or of its cause. */
  readonly kind: string
  /** The first line says what failed. Outside of a worker, the end of the trace follows. */
  readonly message: string
  readonly stack: string
}

/** A message from a worker: one for each seed, and one when the range is complete. */
export type WorkerReport =
  | { readonly type: 'passed', readonly seed: number, readonly result: SeedResult }
  | { readonly type: 'failed', readonly failure: SeedFailure }
  | { readonly type: 'idle' }

export function failureOf (suite: string, seed: number, thrown: unknown): SeedFailure {
  const error = thrown instanceof Error ? thrown : new Error(String(thrown))
  const origin = error.cause instanceof Error ? error.cause : error
  return { suite, seed, kind: origin.name, message: error.message, stack: origin.stack ?? '' }
}

export function firstLine (text: string): string {
  return text.split('\n', 1)[0]
}

/** Returns the command that runs the seed again with its trace. */
export function replayLine ({ suite, seed }: { readonly suite: string, readonly seed: number }): string {
  return `npm run test:sim -- --suite ${suite} --seed ${seed}`
}
