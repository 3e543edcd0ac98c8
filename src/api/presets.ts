import type { Preset, TimeoutOptions } from './api.js'

/**
 * Heartbeat, election and request timeouts in ms, by the distance between the nodes.
 *
 * - `local`: one machine or one rack, round trips under 10 ms.
 * - `regional`: one region or several nearby ones, round trips up to 50 ms.
 * - `global`: several continents, round trips up to 300 ms.
 *
 * After the leader fails, the others need up to two election timeouts to notice it. The election timeout must be much longer than a round
 * trip and a slow disk's sync together (Raft §5.6). Here it is 10 heartbeats, so that one lost heartbeat or a pause of the garbage
 * collector starts no election.
 */
export const presets: Readonly<Record<Preset, Readonly<Record<keyof TimeoutOptions, number>>>> = {
  local: { heartbeat: 50, election: 500, request: 5_000 },
  regional: { heartbeat: 150, election: 1_500, request: 10_000 },
  global: { heartbeat: 500, election: 5_000, request: 30_000 }
}

/** The preset of `join` and `client`. */
export const DEFAULT_PRESET: Preset = 'regional'

/** Longest timeout of a request, in ms: a day. */
export const MAX_REQUEST_MS = 24 * 60 * 60 * 1_000
/** Longest timeout of `ready` and `leave`, in ms: a week. */
export const MAX_MEMBER_WAIT_MS = 7 * MAX_REQUEST_MS
/** Longest and default timeout of `verify`, in ms. It is one request, and a member works on none for longer. */
export const MAX_VERIFY_MS = 10 * 60_000
