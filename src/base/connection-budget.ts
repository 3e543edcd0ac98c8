import { descriptorLimit } from './descriptor-limit.js'

/**
 * The connections of a process may take this part of its file descriptors, less a fixed number. The rest is for the segments of rows,
 * which may take a sixth, and for LevelDB, the journal, the runtime and the program. A store that cannot open a file fails for good.
 */
const OF_PROCESS = { part: 2 / 3, less: 36, least: 8 }
/** Part of a budget up to which it takes peers that are not members. */
const CLIENTS_PART = 3 / 4
/** Part of a budget that ordinary HTTP requests may keep. The rest is for probes, metrics, renewals and refusals. */
const REQUESTS_PART = 7 / 8
/** Part that members may take beyond a budget. */
const MEMBERS_PART = 1 / 8

interface IdleConnection { readonly destroyed: boolean, readonly destroy: () => unknown }

/** A number of connections that peers and HTTP servers share. As it fills, clients are refused first, and members last. */
export class ConnectionBudget {
  /** The HTTP connections without an open request, oldest first. */
  readonly idle = new Set<IdleConnection>()
  count = 0
  /** Number of authenticated peers, and of HTTP connections with an open request. */
  busy = 0
  /** Number of inbound connections whose peer is not known yet. */
  handshakes = 0

  constructor (readonly most: number) {}

  /** Number of busy connections at which peers that are not members are refused. */
  get mostForClients (): number { return Math.ceil(this.most * CLIENTS_PART) }

  /** Whether requests that wait could soon keep all connections. */
  get isCrowded (): boolean { return this.busy > this.most * REQUESTS_PART }

  get takesMember (): boolean { return this.#needed < this.most * (1 + MEMBERS_PART) }

  /** Any handshake may be a member's, so some are taken when clients are not. They are too few to lock out probes. */
  get takesHandshake (): boolean {
    return this.#needed < this.mostForClients || (this.handshakes < this.most * MEMBERS_PART && this.takesMember)
  }

  get #needed (): number { return this.count - this.idle.size }

  /** Closes the connection that has been idle longest. Returns false if there is none. */
  closeIdle (): boolean {
    for (const connection of this.idle) {
      this.idle.delete(connection)
      // It has not reported its end yet, and frees nothing more.
      if (connection.destroyed) continue
      connection.destroy()
      return true
    }
    return false
  }
}

let ofProcess: ConnectionBudget | undefined

/** Returns the budget of all nodes and HTTP servers of this process. */
export function processBudget (): ConnectionBudget {
  const { part, less, least } = OF_PROCESS
  return ofProcess ??= new ConnectionBudget(Math.max(least, Math.floor(descriptorLimit() * part) - less))
}
