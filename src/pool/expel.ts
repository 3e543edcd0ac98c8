import { majority } from '../raft/quorum.js'
import type { Cluster } from '../api/api.js'
import type { PoolRights } from '../api/pool-hooks.js'

export interface Expelling { readonly self: string, readonly rights: Pick<PoolRights, 'isBanned'>, readonly replicas: number }

/**
 * Takes one step to remove a node that the directory has shut out, because a member has every right. Resolves with false if there is none
 * to take. A majority of the replicas always stays: until a repair has made other copies, the node may be needed for the data.
 */
export async function expel (cluster: Cluster, { self, rights, replicas }: Expelling, signal: AbortSignal): Promise<boolean> {
  const members = cluster.members()
  const banned = members.find(({ peer }) => rights.isBanned(peer.toString()))
  if (banned === undefined || rights.isBanned(self)) return false
  if (!cluster.isLeader()) {
    const leader = cluster.leader()
    const mayLead = members.some(({ peer, voter }) => voter && peer.toString() === self)
    if (!mayLead || leader === undefined || !rights.isBanned(leader.toString())) return false
    // A banned leader cannot read the directory, so it would carry out no move.
    await cluster.transferLeadership(self, { signal })
    return true
  }
  if (banned.voter && members.filter(({ voter }) => voter).length <= majority(replicas)) return false
  await cluster.removeServer(banned.peer, { force: true, signal })
  return true
}
