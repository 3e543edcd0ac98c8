import type { Client, Cluster, Session } from 'raftmesh'

/** How long the group waits for the process of a session that it does not hear from, in ms. */
const TTL_MS = 60_000

/**
 * Returns a function that returns the session of this process. It opens the session at the first call, and another one when that has ended,
 * for example because the group had no leader for a minute.
 *
 * Write through it, so that a write is done exactly once even if the leader dies before it responds.
 */
export function lastingSession (cluster: Cluster | Client): () => Promise<Session> {
  let current: Promise<Session> | undefined
  return async () => {
    if (current === undefined) {
      const opening = cluster.session({ ttl: TTL_MS })
      const forget = (): void => { if (current === opening) current = undefined }
      current = opening
      opening.then(({ signal }) => { signal.addEventListener('abort', forget) }, forget)
    }
    return await current
  }
}
