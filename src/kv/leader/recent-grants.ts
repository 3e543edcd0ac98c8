import { bounded } from '../../base/async/signals.js'
import type { Deadlines } from '../../base/async/signals.js'
import type { GroupHandle } from '../../engine/index.js'
import type { KvState } from '../../machine/types.js'

export interface GrantWait {
  readonly group: Pick<GroupHandle, 'addEventListener' | 'readIndex' | 'removeEventListener' | 'status'>
  readonly state: Pick<KvState, 'revision'>
  readonly deadlines: Deadlines
}

/** How long the leader expects the acknowledgement of a grant before it spends a round of heartbeats, in ms. */
const EXPECT_MS = 10

/**
 * Resolves once the leader can judge a lease that a caller names. A follower may have answered the grant before the leader has applied it.
 *
 * The id of a lease is the revision of its grant, so the wait ends with that revision. A caller may also have made the id up. So the wait
 * ends with a read index at the latest, which covers every grant that a caller can know.
 */
export async function whenGrantApplied ({ group, state, deadlines }: GrantWait, lease: number): Promise<void> {
  const { applied, lastIndex } = group.status()
  if (lease <= state.revision || applied === lastIndex) return
  const { promise: granted, resolve } = Promise.withResolvers<true>()
  const look = (): void => { if (lease <= state.revision) resolve(true) }
  group.addEventListener('applied', look)
  try {
    if (await bounded(granted, { deadlines, ms: EXPECT_MS }) === undefined) await Promise.race([granted, group.readIndex()])
  } finally {
    group.removeEventListener('applied', look)
  }
}
