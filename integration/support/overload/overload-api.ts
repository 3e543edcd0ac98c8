import type { BystanderOptions, BystanderReport } from './bystander.js'
import type { FloodReport, FloodShape } from './flood.js'
import type { WaitKind } from './waits.js'
import type { NodeMethods } from '../../../test/support/node-api.js'

export interface ConnectOptions {
  readonly namespace: string
  readonly addresses: readonly string[]
  /** `timeouts.request` of the client. */
  readonly requestMs?: number
}

export interface FloodOptions {
  readonly namespace: string
  readonly shape: FloodShape
  readonly operation: 'set' | 'push'
  /** The queue, or the prefix of the keys. */
  readonly name: string
  /** Default: 100. */
  readonly valueBytes?: number
  /** Number of different keys. Default: a new key for each write. */
  readonly keys?: number
  /** The URL of a gateway. Default: the calls use the process's handle. */
  readonly url?: string
}

export interface WaitOptions {
  readonly namespace: string
  readonly kind: WaitKind
  readonly count: number
}

/** A process uses its client after `connect`, and otherwise its member. */
export interface OverloadMethods {
  connect: (options: ConnectOptions) => Promise<void>
  flood: (options: FloodOptions) => Promise<FloodReport>
  /** Ends the running loops early. */
  endFloods: (args: null) => Promise<void>
  /** Returns the number of keys or items that floods of this name have left in the group. */
  stored: (options: Pick<FloodOptions, 'namespace' | 'operation' | 'name'>) => Promise<number>
  startBystander: (options: BystanderOptions & { namespace: string }) => Promise<void>
  endBystander: (args: null) => Promise<BystanderReport>
  /** Starts so many waits at once, each for an event of its own. */
  startWaits: (options: WaitOptions) => Promise<void>
  /** Causes the events of the next waits, and returns the time until all have arrived, in ms. */
  endWaits: (options: { count: number }) => Promise<number>
  /** Returns the CPU time of the process, and the number of waits that its member has refused. */
  waitCosts: (args: null) => Promise<{ cpuMs: number, refused: number }>
  /** Returns the most CPU time in ms, of all threads, that one turn of the event loop has taken since the first call. */
  longestTurn: (args: null) => Promise<number>
  compactHistory: (options: { namespace: string, revision: number }) => Promise<void>
  /** Starts the gateway of a member, and returns its URL. */
  serveHttp: (args: null) => Promise<string>
}

export type OverloadProcessMethods = NodeMethods & OverloadMethods
