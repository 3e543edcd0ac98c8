import { checkDuration } from '../../base/arguments.js'
import { MAX_LEASE_TTL, MIN_LEASE_TTL } from '../../kv/commands/kv-types.js'

const DEFAULT_TTL_MS = 10_000

/** Checks the option `ttl` of a lease, and returns it in ms. */
export function resolveTtl (ttl: unknown): number {
  return checkDuration(ttl, DEFAULT_TTL_MS, 'ttl', { min: MIN_LEASE_TTL, max: MAX_LEASE_TTL, integer: true })
}

const graces = new WeakMap<object, number>()

/**
 * Makes the group keep the locks, leaderships, items and cron runs of a handle for `ms` beyond their ttl. Their holders still renew them
 * and give them up by the ttl, so they have that time to stop before others take over. Waiters and idle workers get no grace.
 */
export function addLeaseGrace (handle: object, ms: number): void { graces.set(handle, Math.max(0, Math.ceil(ms))) }

export const graceOf = (handle: object): number => graces.get(handle) ?? 0

/** Returns the ttl that a holder asks the group for. */
export const ttlInGroup = (ttl: number, graceMs: number): number => Math.min(ttl + graceMs, MAX_LEASE_TTL)
