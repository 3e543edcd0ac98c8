import { fromString } from 'uint8arrays/from-string'
import { pause } from '../../base/async/signals.js'
import { hex } from '../../base/bytes.js'
import { longestLease, restNotice, UNKNOWN_LEASE_MS } from '../../base/name-rest.js'
import { isDeleted } from '../../access/policy.js'
import { MAX_LEASE_TTL } from '../../kv/commands/kv-types.js'
import { peerIdOf } from '../../wire/index.js'
import { REQUEST_MS } from './namespace-peers.js'
import { deletedError, readMarker } from '../../requests/protocol/deletion.js'
import { isOfPool } from './chosen-group.js'
import type { NodeContext } from '../context/node-context.js'
import type { ResolvedJoinOptions } from '../../api/options.js'
import type { KnownLeases } from '../../base/name-rest.js'
import type { GroupHandle } from '../../engine/index.js'
import type { LocalKv } from '../../kv/local/local-kv.js'
import type { Deletions, GroupStorage } from '../../storage/index.js'
import type { Response } from '../../wire/index.js'

const RETRY_MS = 250

interface Host { readonly member: { readonly isDeleted: boolean }, readonly kv: Pick<LocalKv, 'state'>, close: () => Promise<void> }
type Marker = Response['deleted']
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

/** A member of a group whose deletion is committed. */
export interface DeletedMember {
  readonly group: GroupHandle | undefined
  readonly kv: Pick<LocalKv, 'state'>
  readonly node: Pick<NodeContext, 'clock' | 'port'>
  readonly peers: { members: () => string[] }
}

/**
 * Returns how long the name of a deleted group rests, in ms. A member first applies the deletion, because a lease may be granted just
 * before it. A member that has missed the commit asks the others. If none responds, it uses its own state.
 */
export async function restOfDeleted (member: DeletedMember, signal: AbortSignal): Promise<number> {
  const { group, kv: { state }, node: { clock } } = member
  if (group === undefined || state === undefined) return 0
  const { committedConfiguration, committedConfigurationIndex } = group.status()
  if (isDeleted(committedConfiguration.policy)) {
    await whenApplied(group, committedConfigurationIndex)
    return longestLease(state)
  }
  // A process that was paused may read of the deletion from a connection that has closed since. Its first request then fails.
  for (const endsAt = clock.now() + REQUEST_MS; clock.now() < endsAt; await pause(clock, RETRY_MS, signal)) {
    const marker = await firstMarker(member, group.clusterId, signal)
    // A marker that 0.7.0 has stored has no time.
    if (marker !== undefined) return Math.min(marker.restMs ?? longestLease(state), MAX_LEASE_TTL)
  }
  return Math.max(longestLease(state), UNKNOWN_LEASE_MS)
}

/** Resolves with the first marker that another member reports, or with undefined if none does. */
async function firstMarker ({ node: { port }, peers }: DeletedMember, clusterId: Uint8Array, signal: AbortSignal): Promise<Marker> {
  const { promise: first, resolve } = Promise.withResolvers<Marker>()
  const all = Promise.all(peers.members().map(async peer => {
    const marker = await readMarker(port, peerIdOf(peer), clusterId, { timeoutMs: REQUEST_MS, signal })
    if (marker !== undefined) resolve(marker)
  }))
  return await Promise.race([first, all.then(() => undefined)])
}

/** Resolves when the group has applied `index`, or has failed or closed. */
async function whenApplied (group: GroupHandle, index: number): Promise<void> {
  if (group.usage().appliedIndex >= index || group.failure !== undefined) return
  await new Promise<void>(resolve => {
    group.addEventListener('applied', ({ detail }) => { if (detail >= index) resolve() })
    for (const type of ['failed', 'closed'] as const) group.addEventListener(type, () => { resolve() })
  })
}

/** Returns how long a `join` must wait for the leases of a deleted group, in ms. */
export async function restBeforeOpening (storage: GroupStorage, options: ResolvedJoinOptions, node: Node): Promise<number> {
  // A node with an identity founds no group. A pool checks the rest in its directory instead.
  if (storage.identity !== undefined || isOfPool(options)) return 0
  return await node.deletions?.restOf(storage.namespace, node.clock.wall()) ?? 0
}

/** Returns how long the leases of a namespace may last. If its group is deleted, this first waits until the host has closed. */
export async function leasesOf (namespace: string, host: Host | undefined, { deletions, clock }: Node): Promise<KnownLeases> {
  if (host?.member.isDeleted === false) return { leaseMs: longestLease(host.kv.state), isFinal: false }
  // The marker is stored at the end of the close.
  await host?.close()
  return { leaseMs: await deletions?.restOf(namespace, clock.wall()) ?? 0, isFinal: await deletions?.hasName(namespace) === true }
}

/**
 * Warns of a rest, and waits until it is over.
 *
 * @throws UnavailableError if the rest is too long to wait for
 */
export async function waitOutRest (namespace: string, restMs: number, { clock, warn }: Node, signal: AbortSignal): Promise<void> {
  if (restMs === 0) return
  warn(restNotice(namespace, restMs), 'waiting')
  await pause(clock, restMs, signal)
}
