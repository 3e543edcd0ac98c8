import { SharedBudget } from '../base/memory/shared-budget.js'

export const HISTORY_BATCH_BYTES = 1024 * 1024

export interface KvBudgetLimits {
  /** Bytes of changes that wait to be written to the store. Default 32 MiB. */
  readonly pendingBytes?: number
  /** Bytes of cached rows and cached history. Default 32 MiB. */
  readonly cachedBytes?: number
  /** Bytes of the old rows that the views of lists keep. Default 128 MiB. */
  readonly viewBytes?: number
  /** Approximate size of the batches in which a long history is written, in bytes. Default 1 MiB. */
  readonly historyBatchBytes?: number
}

/** The memory that all key-value machines of a node share. With the defaults, a single machine reaches its own limits first. */
export class KvBudgets {
  readonly pending: SharedBudget<{ startWrite: () => void }>
  readonly caches: SharedBudget<{ dropCache: () => void }>
  readonly views: SharedBudget<{ shrink: (keep: number) => void }>
  readonly historyBatchBytes: number

  constructor (limits: KvBudgetLimits = {}) {
    const { pendingBytes = 32 * 1024 * 1024, cachedBytes = 32 * 1024 * 1024, historyBatchBytes = HISTORY_BATCH_BYTES } = limits
    this.historyBatchBytes = historyBatchBytes
    this.pending = new SharedBudget(pendingBytes, buffer => { buffer.startWrite() })
    this.caches = new SharedBudget(cachedBytes, machine => { machine.dropCache() })
    this.views = new SharedBudget(limits.viewBytes ?? 128 * 1024 * 1024, (views, keep) => { views.shrink(keep) }, 'excess')
  }
}
