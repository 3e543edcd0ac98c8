interface Waiting { readonly paused: boolean, readonly oldestReadyFor: number }

/** Returns the queues whose ready items have waited longest. Paused ones come last, because their items are meant to wait. */
export function longestWaiting<T extends Waiting> (queues: readonly T[], limit: number): T[] {
  return queues.toSorted((a, b) => Number(a.paused) - Number(b.paused) || b.oldestReadyFor - a.oldestReadyFor).slice(0, limit)
}
