import type { ClientOptions } from '../../src/index.js'
import type { NodeMethods } from '../../test/support/node-api.js'

/** Exit code of a node that could not close cleanly, which is not a crash. */
export const CLOSING_FAILED = 3

export interface FaultNodeConfig {
  /** A client has neither a data directory nor an address to listen on. */
  readonly dataDir?: string
  readonly listen?: string
  /** The address that others dial. */
  readonly announce?: string
  /** The address to dial from. */
  readonly localAddress?: string
  readonly bootstrap: readonly string[]
  /** Runs the node with `spawnNode`, which cannot choose the address to dial from. */
  readonly isSpawned?: boolean
}

/** The state of a node after the entry `applied`. Nothing was applied while it was read. */
export interface State { readonly applied: number, readonly rows: ReadonlyArray<readonly [key: string, value: string]> }

export interface FaultNodeMethods extends Pick<NodeMethods, 'join' | 'set' | 'get' | 'delete' | 'batch' | 'barrier' | 'stats'> {
  start: (config: FaultNodeConfig) => Promise<{ peer: string, pid: number }>
  increment: (args: { namespace: string, key: string }) => Promise<number>
  /** Holds back the end of every write to the disk, or lets them end. */
  freezeDisk: (args: { isFrozen: boolean }) => Promise<void>
  /** Serves the HTTP API on loopback, and resolves with its URL. */
  serveHttp: (args: object) => Promise<string>
  /** Opens the namespace as a client, instead of `join`. */
  visit: (args: { namespace: string, options: ClientOptions }) => Promise<void>
  /** Resolves with undefined if an entry was applied meanwhile. Then call it again. */
  state: (args: { namespace: string }) => Promise<State | undefined>
}
