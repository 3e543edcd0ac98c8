import type { Target } from '../systems/driver.js'
import type { ProfilerMethods } from '../../test/support/profiler.js'
import type { MeasureOptions, Measurement } from './measure.js'

export interface LoadOptions extends MeasureOptions {
  readonly operation: 'write' | 'read'
  /** Number of different keys that the load uses. */
  readonly keys: number
  readonly valueBytes: number
}

export interface FillOptions extends Pick<LoadOptions, 'keys' | 'valueBytes'> {
  /** Number of keys at the beginning that are written already. Default 0. */
  readonly from?: number
}

/** Methods that the benchmark calls in the load process. */
export interface LoadMethods extends ProfilerMethods {
  open: (target: Target) => Promise<void>
  /** Writes every key once, so that reads find them. */
  fill: (options: FillOptions) => Promise<void>
  measure: (options: LoadOptions) => Promise<Measurement>
  /** Begins a write every `everyMs`. Emits an event `acknowledged` with `{ began, at }` for each one that succeeds. */
  probe: (options: { everyMs: number, valueBytes: number }) => Promise<void>
  endProbe: (args: null) => Promise<{ errors: Record<string, number> }>
  close: (args: null) => Promise<void>
}

/** Methods of a node of the benchmark, in addition to `NodeMethods`. */
export interface MemberMethods {
  /** Measures requests of the member's own handle. */
  measureMember: (options: LoadOptions & { namespace: string }) => Promise<Measurement>
}
