import { fromString } from 'uint8arrays/from-string'
import { pause } from '../../base/async/signals.js'
import { hex } from '../../base/bytes.js'
import { longestLease, restNotice } from '../../base/name-rest.js'
import { deletedError } from '../../requests/protocol/deletion.js'
import { isOfPool } from './chosen-group.js'
import type { NodeContext } from '../context/node-context.js'
import type { ResolvedJoinOptions } from '../../api/options.js'
import type { LocalKv } from '../../kv/local/local-kv.js'
import type { Deletions, GroupStorage } from '../../storage/index.js'

type Node = Pick<NodeContext, 'clock' | 'deletions' | 'warn'>

/**
 * Refuses to open a deleted namespace, unless the options ask for a new group: the mode `force`, or the cluster id of another group. A
 * program that restarts with its usual options must not bring the name back as an empty namespace.
 *
 * @throws NamespaceDeletedError
 */
export async function checkNotDeleted (
  { namespace, identity }: GroupStorage, options: Pick<ResolvedJoinOptions, 'binding' | 'bootstrap' | 'clusterId' | 'machine'>,
  deletions?: Deletions
): Promise<void> {
  const { bootstrap, clusterId, machine } = options
  if (deletions === undefined || (identity !== undefined && (clusterId === undefined || clusterId === hex(identity.clusterId)))) return
  if (!await deletions.hasName(namespace)) return
  // A crash may have come between the marker and the reset.
  if (identity === undefined) await machine?.reset?.()
  // A pool is destroyed only while it is empty, so a new directory hides no loss.
  const mayFound = bootstrap.mode === 'force' || options.binding !== undefined
  const isNew = clusterId === undefined ? mayFound : !await deletions.has(fromString(clusterId, 'base16'))
  if (!isNew) throw deletedError(namespace)
}

/** Returns how long a `join` must wait for the leases of a deleted group, in ms. */
export async function restBeforeOpening (namespace: string, options: ResolvedJoinOptions, { deletions, clock }: Node): Promise<number> {
  // The founder of a chosen group has waited already, and a pool waits in its directory.
  return options.clusterId !== undefined || isOfPool(options) ? 0 : await deletions?.restOf(namespace, clock.wall()) ?? 0
}

/** Closes a group, and returns how long its leases may still last, in ms. A group that a pool deletes with force has no marker. */
export async function closeDeleted (
  namespace: string, host: { readonly kv: LocalKv, close: () => Promise<void> } | undefined, { deletions, clock }: Node
): Promise<number> {
  const leaseMs = longestLease(host?.kv.state)
  await host?.close()
  return Math.max(leaseMs, await deletions?.restOf(namespace, clock.wall()) ?? 0)
}

/** @throws UnavailableError if the rest is too long to wait for */
export async function waitOutRest (namespace: string, restMs: number, { clock, warn }: Node, signal: AbortSignal): Promise<void> {
  if (restMs === 0) return
  warn(restNotice(namespace, restMs), 'waiting')
  await pause(clock, restMs, signal)
}
