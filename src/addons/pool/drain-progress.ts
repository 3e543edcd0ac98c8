import { ConflictError } from '../../errors.js'
import { assignmentsOf, Directory, findNode, leastMembers } from './directory.js'
import type { PoolAdmin } from './admin.js'
import type { Client, PoolNode, PoolStatus } from '../../api/api.js'
import type { AbortOptions } from '../../base/async/signals.js'
import type { Placement } from './directory.js'

/** How far the drain of a node is. */
export interface DrainProgress {
  /** The rest of the work, for people. Undefined once the drain has ended. */
  readonly missing?: string | undefined
  /** Number of copies that the node has yet to give up. */
  readonly copies: number
  readonly alarms: string[]
  /** Whether the node is a member of the directory. After a drain it is one only if it is down, or the pool has too few other nodes. */
  readonly isMember: boolean
  /** Whether the pool has a record of the node. */
  readonly isKnown: boolean
}

/** The part that a node has in a pool. */
export interface NodeShare {
  readonly node: PoolNode
  readonly status: PoolStatus
  readonly copies: number
  readonly isMember: boolean
  /** Number of other nodes that can take copies. */
  readonly takers: number
}

/** Reads the part of a node, given by its peer id or its name. Undefined if the pool has no such node. */
export async function readShare (admin: PoolAdmin, client: Client, given: string, options: AbortOptions): Promise<NodeShare | undefined> {
  const status = await admin.status(options)
  const node = findNode(status.name, status.nodes, given)
  if (node === undefined) return undefined
  const assigned = await new Directory(client).readAll<Placement>(assignmentsOf(node.peer), options)
  assigned.delete('')
  // A node that is up leaves a placement only after the group has confirmed that it is no member. One that is down never does.
  const copies = [...assigned.values()].filter(({ value: { nodes, arriving } }) => {
    return node.state === 'up' || nodes.includes(node.peer) || arriving.length > 0
  }).length
  const isMember = (await client.members(options)).members.some(({ peer }) => peer.toString() === node.peer)
  const takers = status.nodes.filter(other => other !== node && canTakeOver(other)).length
  return { node, status, copies, isMember, takers }
}

const canTakeOver = ({ state, draining, diskStalled = false, disk }: PoolNode): boolean =>
  state === 'up' && !draining && !diskStalled && (disk?.state ?? 'ok') === 'ok'

/** @throws ConflictError if the node is not draining */
export function progressOf (share: NodeShare | undefined): DrainProgress {
  // The planner forgets a lost node once it is drained.
  if (share === undefined) return { copies: 0, alarms: [], isMember: false, isKnown: false }
  const { node: { peer, name = peer, state, draining }, status, copies, isMember, takers } = share
  if (!draining) throw new ConflictError(`Node ${name} is not draining, or somebody has cancelled its drain: do not stop that node`)
  const alarms = [...status.alarms]
  const waitsToLeave = isMember && state === 'up' && takers >= leastMembers(takers, status.replicas)
  const missing = copies > 0
    ? [`copies left on ${name}: ${copies}.`, ...alarms].join(' ')
    : waitsToLeave ? `${name} is handing over its place in the directory` : undefined
  return { missing, copies, alarms, isMember, isKnown: true }
}

/** Returns why no other node can take over from a node, if that is so. */
export function whyIndispensable ({ status: { replicas }, copies, isMember, takers }: NodeShare): string | undefined {
  const needed = copies > 0 ? replicas : isMember ? Math.min(replicas, leastMembers(takers, replicas)) : 0
  if (takers >= needed) return undefined
  return `no node can take its ${copies > 0 ? 'copies' : 'place in the directory'}. The pool needs ${needed} other ` +
    `${needed === 1 ? 'node that is' : 'nodes that are'} up, not draining and with disk space, and has ${takers}. Start another node first`
}
