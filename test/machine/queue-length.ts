import { decodeCounters, queueKeys } from '../../src/kv/rules/queue-rows.js'
import type { KeyValue } from '../../src/recipes/key-value.js'

/** Returns three of the counts of a queue with one read, in any release. */
export async function queueLength (kv: Pick<KeyValue, 'get'>, queue: string): Promise<{ ready: number, taken: number, dead: number }> {
  const { ready, taken, dead } = decodeCounters(await kv.get(queueKeys(queue).counters))
  return { ready, taken, dead }
}
