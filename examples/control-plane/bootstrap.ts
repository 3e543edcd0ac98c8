import type { BootstrapOptions } from 'raftmesh'

export interface BootstrapSettings {
  /** Addresses of the first nodes by their ids, the same on all of them. Empty for a single node. */
  readonly peers: Readonly<Record<string, string>>
  /** Do not found the cluster: wait until a member adds this node. */
  readonly disableBootstrap?: boolean
  /** Found the cluster alone. Set `disableBootstrap` on the others, and add them. */
  readonly bootstrapPreferred?: boolean
}

/**
 * Returns who founds the cluster: this node if it is alone or preferred, otherwise all nodes in `peers`. The one with the lowest id then
 * proposes it, and the others agree.
 */
export function bootstrapOf (self: string, { peers, disableBootstrap = false, bootstrapPreferred = false }: BootstrapSettings): BootstrapOptions {
  if (disableBootstrap) return { mode: 'join' }
  const isAlone = bootstrapPreferred || Object.keys(peers).length === 0
  return { mode: 'founders', founders: isAlone ? [self] : Object.keys(peers), timeout: 1_000 }
}
