import { bounded } from '../../base/async/signals.js'
import type { Deadlines } from '../../base/async/signals.js'

/** The part of a namespace that {@link closeNamespaces} uses. */
export interface Closable {
  readonly leading: boolean
  stop: () => Promise<void>
}

/** Number of namespaces that close at the same time. */
const AT_ONCE = 128
/** After this time, in ms, all others close at once. If peers do not respond, each portion would wait for its own timeout. */
const PATIENCE_MS = 15_000

/**
 * Closes the namespaces of a node in portions, those that it leads first. Thousands of hand-overs at once would overload the other nodes
 * and time out, and their groups would have no leader for many seconds.
 */
export async function closeNamespaces (all: readonly Closable[], deadlines: Deadlines, onError: (error: Error) => void): Promise<void> {
  const left = [...all.filter(({ leading }) => leading), ...all.filter(({ leading }) => !leading)].values()
  const close = async (host: Closable): Promise<void> => { await host.stop().catch(onError) }
  const inPortions = Promise.all(Array.from({ length: AT_ONCE }, async () => { for (const host of left) await close(host) }))
  await bounded(inPortions, { deadlines, ms: PATIENCE_MS })
  await Promise.all([inPortions, ...[...left].map(close)])
}
