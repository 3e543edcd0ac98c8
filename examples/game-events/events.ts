import { z } from 'zod'
import { MAX_U64, parseJson, toJson } from './json.js'

const u64 = z.union([z.number(), z.bigint()]).refine(
  value => (typeof value === 'bigint' || Number.isSafeInteger(value)) && value >= 0 && value <= MAX_U64,
  `must be a whole number from 0 to ${MAX_U64}`
)
const timestamp = u64
const player_id = u64
const coordinate = z.union([z.number(), z.bigint().transform(Number)])
const text = z.string().max(4_096)

/** Events that all workers must agree on. They go through consensus. */
const critical = z.union([
  z.strictObject({ PlayerJoin: z.strictObject({ player_id, name: text, timestamp }) }),
  z.strictObject({ PlayerLeave: z.strictObject({ player_id, timestamp }) }),
  z.strictObject({ ScoreUpdate: z.strictObject({ player_id, score: z.int32(), timestamp }) }),
  z.strictObject({ GameStateChange: z.strictObject({ state: text, timestamp }) })
])

/** Events that are worth nothing a moment later. Only the leader handles them. */
const ephemeral = z.union([
  z.strictObject({ PlayerMove: z.strictObject({ player_id, x: coordinate, y: coordinate, z: coordinate, timestamp }) }),
  z.strictObject({ PlayerAction: z.strictObject({ player_id, action: text, timestamp }) })
])

export const gameEvent = z.union([z.strictObject({ Critical: critical }), z.strictObject({ Ephemeral: ephemeral })])
export type GameEvent = z.infer<typeof gameEvent>

export const encodeEvent = (event: GameEvent): string => toJson(event)
export const decodeEvent = (bytes: Uint8Array): GameEvent => parseJson(new TextDecoder().decode(bytes)) as GameEvent
