import { allocateShared } from '../../base/bytes.js'
import { Reader, readU32, u64, Writer, writeU32, writeU64 } from '../../base/codec.js'
import { MAX_LEASE_KEYS, MAX_LEASE_TTL, MAX_LEASES, MIN_LEASE_TTL, OWNER_SHARE, RESERVED_LEASES } from '../commands/kv-types.js'
import { forgetSession } from './sessions.js'
import type { CommandContext, RefusalReason, View } from '../commands/kv-types.js'

/** A lease as it is stored. */
export interface LeaseRecord {
  /** Time to live, in milliseconds. */
  readonly ttl: number
  /** Number of keys that are attached to the lease. With it, checking their limit needs no scan. */
  readonly keys: number
  /** The client that the lease counts for. Undefined for leases of members, and for those that an earlier version granted. */
  readonly owner?: string
  /** A random name that only the holder knows, in hex. Unlike the id, it means the same in every group. */
  readonly claim?: string
  /** Only with a claim: the peer id that the sender of the command has named. It is shown to people, and decides nothing. */
  readonly peer?: string
}

/** The key that was asked for last. A view finds the same array faster than an equal one. */
let recent = { id: 0, key: u64(0) }

/** Returns the lease's key in the table `lease`. The keys of its records in the table `attached` begin with the same bytes. */
export function leaseKey (id: number): Uint8Array {
  if (recent.id !== id) recent = { id, key: u64(id) }
  return recent.key
}

export const leaseIdOf = (key: Uint8Array): number => new Reader(key).u64()

export function attachedKey (lease: number, key: Uint8Array): Uint8Array {
  const attached = new Uint8Array(8 + key.length)
  writeU64(attached, 0, lease)
  attached.set(key, 8)
  return attached
}

/** Returns the key of the row that an `attached` record stands for. */
export const keyOfAttached = (key: Uint8Array): Uint8Array => key.subarray(8)

const NOTHING = new Uint8Array(0)
/** Position of `keys` in an encoded lease. */
const KEYS_OFFSET = 8

export function encodeLease ({ ttl, keys, owner, claim, peer }: LeaseRecord): Uint8Array {
  const out = new Writer().u64(ttl).u32(keys)
  if (claim !== undefined) return out.text(owner ?? '').text(claim).text(peer ?? '').finish()
  return (owner === undefined ? out : out.text(owner)).finish()
}

/** @throws CodecError */
export function decodeLease (value: Uint8Array): LeaseRecord {
  const input = new Reader(value)
  const ttl = input.u64()
  const keys = input.u32()
  if (input.left === 0) return { ttl, keys }
  const owner = input.text()
  if (input.left === 0) return { ttl, keys, owner }
  const claim = input.text()
  const peer = input.text()
  input.end()
  return { ttl, keys, owner: owner === '' ? undefined : owner, claim, peer: peer === '' ? undefined : peer }
}

/** Returns the number of keys of an encoded lease. */
export const keyCountOf = (record: Uint8Array): number => readU32(record, KEYS_OFFSET)

/** Returns the lease with this id, or undefined if there is none. */
export function leaseAt (view: View, id: number): LeaseRecord | undefined {
  const value = view.record('lease', leaseKey(id))
  return value === undefined ? undefined : decodeLease(value)
}

/** Returns why a lease cannot be granted now, or undefined if it can. */
function grantRefusal (view: View, ttl: number, owner: string | undefined): RefusalReason | undefined {
  if (ttl < MIN_LEASE_TTL || ttl > MAX_LEASE_TTL) return 'malformed'
  const free = MAX_LEASES - view.leases
  if (free <= 0) return 'too-many-leases'
  // The limit depends on the number of free leases. With a fixed limit, a few owners together could take all of them.
  return owner !== undefined && OWNER_SHARE * view.leasesOf(owner) >= free - RESERVED_LEASES ? 'too-many-own-leases' : undefined
}

/**
 * Grants a lease. Its id is the revision, which no other command has. So a command can grant only one lease. Returns the reason if it is
 * refused.
 */
export function grant (
  view: View, ttl: number, { revision, owner }: CommandContext, ticket?: Pick<LeaseRecord, 'claim' | 'peer'>
): RefusalReason | undefined {
  const refusal = grantRefusal(view, ttl, owner)
  if (refusal === undefined) view.putRecord('lease', leaseKey(revision), encodeLease({ ttl, keys: 0, owner, ...ticket }))
  return refusal
}

/** Attaches a key that is not attached yet to a lease. Returns the reason if it is refused; nothing is changed then. */
export function attach (view: View, id: number, key: Uint8Array): RefusalReason | undefined {
  const record = view.record('lease', leaseKey(id))
  if (record === undefined) return 'no-such-lease'
  if (keyCountOf(record) >= MAX_LEASE_KEYS) return 'lease-full'
  countKeys(view, id, record, 1)
  view.putRecord('attached', attachedKey(id, key), NOTHING)
  return undefined
}

/** Detaches a key from its lease. Does nothing if the lease has ended meanwhile. */
export function detach (view: View, id: number, key: Uint8Array): void {
  const record = view.record('lease', leaseKey(id))
  if (record === undefined) return
  countKeys(view, id, record, -1)
  view.deleteRecord('attached', attachedKey(id, key))
}

/** Deletes a lease and the results of its session. The caller deals with the keys that are attached to it. */
export function deleteLease (view: View, id: number): void {
  view.deleteRecord('lease', leaseKey(id))
  forgetSession(view, id)
}

/** Changes the number of keys in an encoded lease. To decode and encode its texts would take a tenth of the time of a queue's item. */
function countKeys (view: View, id: number, record: Uint8Array, change: number): void {
  const changed = allocateShared(record.length)
  changed.set(record)
  writeU32(changed, KEYS_OFFSET, keyCountOf(record) + change)
  view.putRecord('lease', leaseKey(id), changed)
}
