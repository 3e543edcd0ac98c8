import type { HttpServerOptions } from '../../src/api/http.js'
import type { Target } from '../systems/driver.js'
import type { ProfilerMethods } from '../../test/support/profiler.js'
import type { LoopDelay } from './loop-delay.js'
import type { MeasureOptions, Measurement, Probed } from './measure.js'

export interface LoadOptions extends MeasureOptions {
  readonly operation: 'write' | 'read'
  /** Number of different keys that the load uses. */
  readonly keys: number
  readonly valueBytes: number
  /** Number of clients, each with connections of its own. Default 1. */
  readonly clients?: number
}

export interface ProbeOptions { readonly everyMs: number, readonly valueBytes: number }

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
  probe: (options: ProbeOptions) => Promise<void>
  endProbe: (args: null) => Promise<Probed>
}

/** Methods of a node of the benchmark, in addition to `NodeMethods`. */
export interface MemberMethods {
  /** Measures requests of the member's own handle. */
  measureMember: (options: LoadOptions & { namespace: string }) => Promise<Measurement>
  /** Starts the HTTP gateway, unless it runs already, and returns its URL. It runs until the process is killed. */
  serveHttp: (options: Pick<HttpServerOptions, 'namespaces' | 'tls'>) => Promise<string>
  startLoopDelay: (args: null) => Promise<void>
  endLoopDelay: (args: null) => Promise<LoopDelay>
}
