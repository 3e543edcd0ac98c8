import { bounded } from '../../base/async/signals.js'
import type { Share } from '../../scheduling/scheduler.js'
import type { Deadlines } from '../../base/async/signals.js'

/** The part of a namespace that {@link closeNamespaces} uses. */
export interface Closable {
  readonly leading: boolean
  /** See `ActiveNamespaces.rankOf`. */
  readonly rank: number
  /** Whether its stop lets the leader move a vote. That must happen within the node's `stopWindow`. */
  readonly movesVote: boolean
  /** Hands the leadership over, and goes on as a follower. Never rejects. */
  handOver: () => Promise<void>
  stop: () => Promise<void>
}

export interface ClosingPorts {
  readonly deadlines: Deadlines
  /** Each close begins in a turn of it. */
  readonly share: Share
  readonly onError: (error: Error) => void
}

/** Number of namespaces that close at the same time. */
const AT_ONCE = 128
/** Number of namespaces in use that are handed over first, and closed last. */
const PREFERRED = 32
/** After this time, in ms, all others close at once. If peers do not respond, each portion would wait for its own timeout. */
const PATIENCE_MS = 15_000

/**
 * Closes the namespaces of a node in portions, those that it leads first. Thousands of hand-overs at once would overload the other nodes
 * and time out, and their groups would have no leader for many seconds.
 *
 * The namespaces that are most in use get their next leaders before that load begins, and serve until the last portion.
 */
export async function closeNamespaces (all: readonly Closable[], { deadlines, share, onError }: ClosingPorts): Promise<void> {
  const inUse = all.length <= AT_ONCE ? [] : all.filter(({ rank }) => rank > 0).sort((a, b) => b.rank - a.rank).slice(0, PREFERRED)
  const others = all.filter(host => !inUse.includes(host))
  const first = inUse.filter(({ movesVote }) => movesVote)
  const last = inUse.filter(host => !first.includes(host)).reverse()
  const left = [...first, ...others.filter(({ leading }) => leading), ...others.filter(({ leading }) => !leading), ...last].values()
  const close = async (host: Closable): Promise<void> => {
    if (share.isOver) await share.turn()
    await host.stop().catch(onError)
  }
  const closeInPortions = async (): Promise<void> => {
    if (last.length > 0) await Promise.all(last.toReversed().map(async host => { await host.handOver() }))
    await Promise.all(Array.from({ length: AT_ONCE }, async () => { for (const host of left) await close(host) }))
  }
  const inPortions = closeInPortions()
  await bounded(inPortions, { deadlines, ms: PATIENCE_MS })
  await Promise.all([inPortions, ...[...left].map(close)])
}
