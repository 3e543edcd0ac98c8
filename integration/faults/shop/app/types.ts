/** Settings, notes and responses that pass between the shop and the run. */

/** The settings that a deploy changes. */
export interface Version {
  /** The namespaces that this deploy may found, as `FOUND` in the guide. */
  readonly found: readonly string[]
  /** The namespace of reviews, if this version has them. */
  readonly reviews?: string
}

export interface Settings extends Version {
  readonly name: string
  readonly dataDir: string
  readonly listen: string
  readonly announce: string
  readonly peers: readonly string[]
  readonly namespace: string
  readonly key: string
  readonly backups: { readonly to: string, readonly every: number, readonly keep: number } | undefined
  /** Unix sockets for customers, and for the platform. */
  readonly socket: string
  readonly probeSocket: string
  /** Files for the notes of all replicas, and for the log of this one. */
  readonly ledger: string
  readonly log: string
}

/** The ttl of the lock, and the visibility of jobs. */
export const LEASE_MS = 10_000
export const TICK_MS = 2_000

export interface Order {
  /** The customer and the number of the order, such as `anna/17`. */
  readonly id: string
  readonly customer: string
  /** Time that the job of this order takes. */
  readonly workMs: number
}

/** An event that a replica records outside the namespace. */
export type Note =
  | { readonly type: 'started', readonly nodePid: number }
  | { readonly type: 'closing' }
  | { readonly type: 'mail', readonly order: string }
  | { readonly type: 'tick', readonly tick: number, readonly attempt: number }
  /** A fenced write has succeeded. */
  | { readonly type: 'stock', readonly token: number, readonly revision: number }
  | { readonly type: 'lost', readonly what: 'lock' | 'job' | 'cron run', readonly why: string }
  /** The event loop has stood still for the last `ms`. */
  | { readonly type: 'stall', readonly ms: number }

export type Entry = Note & { readonly at: number, readonly replica: string, readonly pid: number }

/** The contents of the namespace. */
export interface Books {
  readonly orders: readonly string[]
  /** `times` counts the transactions that have written the invoice. */
  readonly invoices: ReadonlyArray<{ readonly order: string, readonly times: number, readonly revision: number }>
  readonly stock: ReadonlyArray<{ readonly token: number, readonly revision: number }>
}

/** Numbers of calls by their outcome, and the first error of each. */
export interface Outcomes { ok: number, refused: number, unknown: number, readonly errors: Record<string, string> }
