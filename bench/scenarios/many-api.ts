import type { ProfilerMethods } from '../../test/support/profiler.js'
import type { BootstrapOptions } from '../../src/index.js'

export interface ManyConfig {
  readonly dataDir: string
  readonly bootstrap: readonly string[]
}

export interface JoinedAll {
  /** Time from the first call of `join` until each namespace had a leader, in ms. */
  readonly ms: number
  /** Number of namespaces that have no leader yet. */
  readonly missing: number
}

/** Methods of a node process that hosts many namespaces. */
export interface ManyMethods extends ProfilerMethods {
  /** Starts a node and resolves with its address. The other methods use the node that was started last. */
  start: (config: ManyConfig) => Promise<string>
  /** Joins all namespaces at once, by default with `expect: 3`. Waits until each has a leader, for `timeoutMs` at most. */
  join: (args: { namespaces: readonly string[], timeoutMs: number, bootstrap?: BootstrapOptions, encryptionKey?: string }) => Promise<JoinedAll>
  /** Resolves with the number of namespaces that this node leads. */
  led: (args: null) => Promise<number>
  /** Waits until each namespace has a leader that is not `peer`. Resolves with the wall time in ms at which the last one had. */
  untilLedByAnother: (args: { peer: string, timeoutMs: number }) => Promise<number>
  /** Writes to these namespaces in turn, `run` times in a row to each, `concurrency` at a time. Resolves with the writes per second. */
  write: (args: { namespaces: readonly string[], concurrency: number, ms: number, run?: number }) => Promise<number>
  /** Writes a few times to each of these idle namespaces. Resolves with the median latencies of the first and the last write, in ms. */
  wake: (args: { namespaces: readonly string[] }) => Promise<[first: number, later: number]>
  /** Bytes in use on and off the JavaScript heap, after a garbage collection. */
  memory: (args: null) => Promise<number>
  heapSnapshot: (args: { path: string }) => Promise<void>
  close: (args: null) => Promise<void>
}
