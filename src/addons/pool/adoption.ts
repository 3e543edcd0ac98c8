import { createHash } from 'node:crypto'
import { UNKNOWN_LEASE_MS } from '../../base/name-rest.js'
import type { PoolBackupOrigin, PoolNamespaceSettings } from '../../api/api.js'

/** The directory's record of a group that is to become the group of a name. It ends when the cluster id is replaced. */
export interface Adoption {
  /** Cluster id of the new group. */
  readonly id: string
  /** Wished nodes of the new group. The first one gets the backup. */
  readonly nodes: readonly string[]
  /** Wall-clock time of the operator's call, in ms. Only alarms use it. */
  readonly at: number
  /** Hash of the secret that the sender of the backup shows. Absent for a recovery, which continues from the best copy. */
  readonly ticket?: string | undefined
  /** Set once the first node has the whole backup, and has checked it. The old group is not touched before. */
  readonly backup?: { readonly origin: PoolBackupOrigin, readonly settings?: PoolNamespaceSettings | undefined } | undefined
  /**
   * Set if the old group cannot close its log. Each of these nodes stops its copy instead, and the operator has confirmed that the others
   * stay off.
   */
  readonly survivors?: readonly string[] | undefined
  /** How the old group has ended, by peer: a report of its leader, or one of each survivor. For a resting name, the key is `deleted`. */
  readonly ends?: Readonly<Record<string, End>> | undefined
  readonly maxLeaseWaitMs?: number | undefined
  /** False if the time since the state was taken does not count. */
  readonly countTime?: boolean | undefined
}

export interface End {
  readonly revision: number
  /** Longest ttl of the leases, in ms. */
  readonly leaseMs: number
  /** The end of a survivor's log. Absent if it has no data that can be read. */
  readonly copy?: { readonly clusterId: string, readonly term: number, readonly index: number } | undefined
}

/** The record of a placement's last adoption. */
export interface Adopted {
  readonly at: number
  /** Absent after a recovery. */
  readonly origin?: PoolBackupOrigin | undefined
  /** The time that has counted for ttls and delays, in ms. */
  readonly countedMs?: number | undefined
  /** Cluster ids of the earlier groups. Their data is set aside, and not erased. */
  readonly replaced: readonly string[]
  /** True until the first scheduled backup, before which the earlier group counts as current. Absent if none is awaited. */
  readonly awaitsBackup?: boolean | undefined
}

export const hashOfTicket = (ticket: string): string => createHash('sha256').update(ticket).digest('hex')

/** Whether the old group may be ended, because the data for the new one is on a node. */
export const isUnderWay = ({ ticket, backup }: Adoption): boolean => ticket === undefined || backup !== undefined

/** Whether the old group takes no more writes. `old`: its cluster id, if there is one. */
export function hasEnded ({ survivors, ends = {} }: Adoption, old: string | undefined): boolean {
  return old === undefined || (survivors?.every(peer => peer in ends) ?? Object.keys(ends).length > 0)
}

/** Returns how long the leases of the old group may last after its end, in ms. */
export function leaseWaitOf ({ survivors, ends = {}, maxLeaseWaitMs = Infinity }: Adoption): number {
  const known = Object.values(ends).map(({ leaseMs }) => leaseMs)
  return Math.min(maxLeaseWaitMs, Math.max(survivors === undefined ? 0 : UNKNOWN_LEASE_MS, ...known))
}

/**
 * Returns the node that founds the new group, once the old one has ended. For a recovery, it has the most recent log, as in an election.
 * A stray copy comes first, because an operator has made it, or the directory is older than it. Undefined if no survivor has data.
 */
export function founderOf ({ ticket, nodes, ends = {} }: Adoption, old: string | undefined): string | undefined {
  if (ticket !== undefined) return nodes[0]
  const copies = Object.entries(ends).flatMap(([peer, { copy }]) => {
    return copy === undefined ? [] : [{ peer, isStray: Number(copy.clusterId !== old), ...copy }]
  })
  return copies.sort((a, b) => b.isStray - a.isStray || b.term - a.term || b.index - a.index).at(0)?.peer
}
