import type { AbortOptions } from '../base/async/signals.js'
import type { Size } from '../base/values.js'

/** The limits of a namespace. A limit that is left out does not apply. */
export interface QuotaOptions {
  /** Maximum size of all keys and values together, in bytes or as a text such as `100MiB`. */
  bytes?: Size | undefined
  /** Maximum number of keys. The rows of queues, locks and other recipes count too. */
  keys?: number | undefined
}

/** The quota of a namespace, and how much of it is used. */
export interface QuotaStatus {
  /** Empty if the namespace has no quota. */
  readonly limits: { readonly bytes?: number | undefined, readonly keys?: number | undefined }
  /** Absent if the namespace has no quota, because nothing is counted then. */
  readonly usage?: { readonly bytes: number, readonly keys: number } | undefined
  /** Whether the group still counts the data from before the quota. Until it has finished, `usage` is too low. */
  readonly counting: boolean
}

/** Limits the data of a namespace that has the key-value store. See docs/guide/quotas.md. */
export interface QuotaOperations {
  /**
   * Replaces the quota. `{}` removes it. A write that would exceed it fails with a QuotaExceededError. Needs the role `admin`.
   *
   * @throws NotAuthorizedError
   */
  setQuota: (limits: QuotaOptions, options?: AbortOptions) => Promise<void>
  /** Returns the limits and the usage, including all writes that were acknowledged before the call. Needs the right to read any key. */
  quota: (options?: AbortOptions) => Promise<QuotaStatus>
}
