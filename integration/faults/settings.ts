export const NAMESPACE = '/raft/faults'

/** Short, so that a request that hits a fault times out before the fault ends. */
export const REQUEST_MS = 2_000
