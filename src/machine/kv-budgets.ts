import { SharedBudget } from '../shared-budget.js'

export interface KvBudgetLimits {
  /** Bytes of changes that wait to be written to the store. Default 32 MiB. */
  readonly pendingBytes?: number
  /** Bytes of cached rows and cached history. Default 32 MiB. */
  readonly cachedBytes?: number
}

/** The memory that all key-value machines of a node share. With the defaults, a single machine reaches its own limits first. */
export class KvBudgets {
  readonly pending: SharedBudget<{ start: () => void }>
  readonly caches: SharedBudget<{ dropCache: () => void }>

  constructor ({ pendingBytes = 32 * 1024 * 1024, cachedBytes = 32 * 1024 * 1024 }: KvBudgetLimits = {}) {
    this.pending = new SharedBudget(pendingBytes, writes => { writes.start() })
    this.caches = new SharedBudget(cachedBytes, machine => { machine.dropCache() })
  }
}
