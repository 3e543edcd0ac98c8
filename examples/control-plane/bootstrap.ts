import { peerIdFromString } from '@libp2p/peer-id'
import { InvalidArgumentError } from 'raftmesh'

export interface BootstrapSettings {
  /** Name of this node. Default: the name that has `raftAddr` in `peers`, or else its peer id. */
  readonly nodeId?: string
  /** `host:port` for the other nodes. */
  readonly raftAddr: string
  /** Addresses of the first nodes by their ids, the same on all of them. An id is a name or a peer id. Empty for a single node. */
  readonly peers: Readonly<Record<string, string>>
  /** Do not found the cluster: wait until a member adds this node. */
  readonly disableBootstrap?: boolean
  /** Found the cluster in place of the node with the lowest id. */
  readonly bootstrapPreferred?: boolean
}

/** The role of a node while there is no cluster. A `candidate` has not decided yet. */
export type Part = 'candidate' | 'founder' | 'joiner'

export const ID = /^[\w.:-]{1,64}$/

export function isPeerId (id: string): boolean {
  try {
    peerIdFromString(id)
    return true
  } catch {
    return false
  }
}

/** Returns the name of this node, or undefined if its peer id is its id. */
export function ownName ({ nodeId, raftAddr, peers, disableBootstrap = false }: BootstrapSettings): string | undefined {
  const wrong = [nodeId, ...Object.keys(peers)].find(id => id !== undefined && !ID.test(id))
  if (wrong !== undefined) throw new InvalidArgumentError(`"${wrong}" is not an id of a node: use 1 to 64 letters, digits or any of . : _ -`)
  const names = Object.keys(peers).filter(id => !isPeerId(id))
  const name = nodeId ?? names.find(id => peers[id] === raftAddr)
  if (name === undefined && names.length > 0 && names.length === Object.keys(peers).length && !disableBootstrap) {
    throw new InvalidArgumentError(`None of the peers has the address ${raftAddr}: set the id of this node (NODE_ID)`)
  }
  return name === undefined || isPeerId(name) ? undefined : name
}

/** Returns whether this node wants to found the cluster: it is alone, preferred, or has the lowest id. `own`: its name and peer id. */
export function isCandidate (own: readonly string[], { peers, disableBootstrap = false, bootstrapPreferred = false }: BootstrapSettings): boolean {
  if (disableBootstrap) return false
  const ids = Object.keys(peers).sort()
  return bootstrapPreferred || ids.length === 0 || own.includes(ids[0])
}

/**
 * Decides between the node with the lowest id and a preferred one, which do not know each other's settings. The preferred one founds the
 * cluster unless the other has decided already. `others`: what the peers have said about themselves.
 */
export function decidePart (isPreferred: boolean, others: readonly Part[]): Part {
  return others.some(part => part === 'founder' || (part === 'candidate' && !isPreferred)) ? 'joiner' : 'founder'
}
