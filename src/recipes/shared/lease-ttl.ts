import { checkDuration } from '../../base/arguments.js'
import { MAX_LEASE_TTL, MIN_LEASE_TTL } from '../../machine/kv/commands/kv-types.js'

const DEFAULT_TTL_MS = 10_000

/** Checks the option `ttl` of a lease, and returns it in ms. */
export function resolveTtl (ttl: unknown): number {
  return checkDuration(ttl, DEFAULT_TTL_MS, 'ttl', { min: MIN_LEASE_TTL, max: MAX_LEASE_TTL, integer: true })
}
