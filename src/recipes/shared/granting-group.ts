import { LeaseNotFoundError, LockLostError } from '../../errors.js'
import { copyOf } from '../../base/bytes.js'
import { claimsOf } from '../../base/lease-claim.js'
import type { LeaseClaim } from '../../base/lease-claim.js'
import type { Key, Lease, Txn } from '../key-value.js'

/**
 * A lease id is a revision, so it means something only in the group that has granted it. After a merge or a recovery, a handle uses
 * another group, in which the same id may be the lease of another holder.
 */
export interface OfGroup {
  /** Cluster id of the group that has granted the lease. Undefined if the handle does not know its group. */
  readonly clusterId?: string | undefined
}

export type GrantedLease = Lease & OfGroup

const holderNames = new WeakMap<Lease, string>()

/** Names the holder of a lease for warnings. */
export function nameHolder (lease: Lease, name: string): void { holderNames.set(lease, name) }

export const holderNameOf = (lease: Lease): string => holderNames.get(lease) ?? `the holder of lease ${lease.id}`

/** The holders of tickets. Each is called after a renewal by a leader of 0.8.0, which does not check that the ticket is still there. */
export const ticketChecks = new WeakMap<Lease, () => void>()

/** Returns whether the handle now uses the group `present`, which is not the one of this lease. */
export function hasMoved ({ clusterId }: OfGroup, present: string | undefined): boolean {
  return clusterId !== undefined && present !== undefined && clusterId !== present
}

/** `claim` is the random name under which the holder has asked for the lease, in hex. */
export interface ClaimedLease extends OfGroup { readonly id: number, readonly claim: string }

/** The options that keep a command from ending the lease of another holder. */
export interface OwnLease extends OfGroup { readonly claims?: readonly LeaseClaim[] | undefined }

export interface ClaimContext {
  /** Returns the cluster id of the group that the handle uses now. */
  readonly clusterId?: () => string | undefined
  /** Asks that group whether its lease with this id has this claim. */
  readonly hasClaim?: (id: number, claim: string, signal: AbortSignal | undefined) => Promise<boolean>
}

/**
 * Ends a lease, or the hold on its items, in the group that has granted it. If the handle has moved, does so in the new group if the
 * lease there has the holder's claim, as it may after a recovery. The id alone proves nothing, because a recovery also commits entries that
 * the old group has replaced by others. A group never uses an id twice, so the check cannot become outdated.
 *
 * @param send - sends the command with these options
 */
export async function giveUpInGroup<T> (
  context: ClaimContext, lease: ClaimedLease, signal: AbortSignal | undefined, send: (own: OwnLease) => Promise<T>
): Promise<T> {
  const claims = claimsOf(lease)
  try {
    return await send({ clusterId: lease.clusterId, claims })
  } catch (error) {
    const present = context.clusterId?.()
    const isRefused = error instanceof LeaseNotFoundError || error instanceof LockLostError
    if (!isRefused || !hasMoved(lease, present)) throw error
    if (await context.hasClaim?.(lease.id, lease.claim, signal) !== true) throw error
    return await send({ clusterId: present, claims })
  }
}

/** The keys of fences and the signals of taken items. A program that copies a comparison or an item still has the same key or signal. */
const groups = new WeakMap<object, string>()

/** Marks the key of a fence, or the signal of a taken item, with the lease's group. */
export function onlyInGroup<T extends Uint8Array | AbortSignal> (mark: T, { clusterId }: OfGroup): T {
  if (clusterId !== undefined) groups.set(mark, clusterId)
  return mark
}

/** Returns the group of a fence's key, or of a taken item's signal. */
export const groupOfMark = (mark: Key | AbortSignal): string | undefined => groups.get(mark as object)

/** Returns a copy of a key, whose comparison fails in any group but the lease's. */
export const keyInGroup = (key: Key, lease: OfGroup): Uint8Array =>
  onlyInGroup(typeof key === 'string' ? Buffer.from(key) : copyOf(key), lease)

/** Lets the copy of a key stand for the same group. */
export function keepGroup (key: unknown, copy: unknown): void {
  const clusterId = groups.get(key as object)
  if (clusterId !== undefined) groups.set(copy as object, clusterId)
}

/** A fence or an item that a transaction names. */
export interface Holding { readonly clusterId: string, readonly itemToken?: number }

/** Returns the fences and items of a valid transaction whose groups are known. */
export function holdingsOf (txn: Txn): Holding[] {
  const holdings: Holding[] = []
  for (const { key } of txn.compare ?? []) {
    const clusterId = groups.get(key as object)
    if (clusterId !== undefined) holdings.push({ clusterId })
  }
  for (const op of [...txn.then ?? [], ...txn.else ?? []]) {
    if (op.type !== 'ack') continue
    const clusterId = groups.get((op.item as { signal?: object }).signal as object)
    if (clusterId !== undefined) holdings.push({ clusterId, itemToken: op.item.token })
  }
  return holdings
}
