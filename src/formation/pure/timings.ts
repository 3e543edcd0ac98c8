/** Timing of formation, in ms. Everything is derived from `bootstrap.timeout`. */
export interface FormationTimings {
  /** Pause between two exchanges with a peer that responds, while there are few peers. */
  readonly interval: number
  /** Longest pause between two steps of a node that runs normally and hears nothing new. */
  readonly longestPause: number
  /** Longest time that a silent peer can delay founding. */
  readonly patience: number
  /** Time after which a repeated refusal counts as confirmed, and a peer that has not answered is reported. */
  readonly moment: number
  /** Silence after which a peer that exists is reported as out of reach. */
  readonly overdue: number
  /** Timeout of one request. It is long because a busy machine responds late, and a late response is better than none. */
  readonly answer: number
  /** Time after which a request without a response is sent again. The request or its response may be lost. */
  readonly repeat: number
  /** Longest time that a question waits for those of other namespaces. It is a small part of every wait for a peer. */
  readonly maxDelay: number
}

/**
 * How long a new node waits for the first answers of its peers, in ms. It does not depend on `bootstrap.timeout`, because a busy peer
 * answers late, and `join` should report a wrong key.
 */
export const GREETING_MS = 5_000
/** Time that a founding gives to a peer, an address or the DHT that the node has tried in vain for all its `patience` before, in ms. */
export const FRESH_ATTEMPT_MS = 3_000
export const MAX_PATIENCE = 60_000
/** It does not depend on `bootstrap.timeout`, because connecting takes its time on a busy machine. */
const OVERDUE_MS = 3_000

export function timingsOf (timeout: number): FormationTimings {
  const interval = Math.min(250, Math.max(20, timeout / 50))
  const patience = Math.min(MAX_PATIENCE, 6 * timeout)
  const answer = Math.max(1_000, patience / 2)
  const maxDelay = Math.min(GREETING_MS / 5, patience / 20)
  return { interval, longestPause: 4 * interval, patience, moment: 4 * interval, overdue: OVERDUE_MS, answer, repeat: answer / 6, maxDelay }
}
