import type { QuotaRecord } from './commands/kv-types.js'

/** With less, a watch or a member that is a moment behind would miss its changes, and checkpoints would slow writes down. */
const MIN_BUDGET_BYTES = 4 << 20
/** From this quota on, the usual limits of history and log apply. */
const MAX_BUDGET_BYTES = 64 << 20

/**
 * Returns the unit of the limits that follow a quota: those of the history and of the log. Undefined if the usual limits apply. It only
 * decides when a member writes or compacts, and never the result of a command.
 */
export function quotaBudget (quota: QuotaRecord | undefined): number | undefined {
  const bytes = quota?.limits.bytes ?? Infinity
  return bytes < MAX_BUDGET_BYTES ? Math.max(MIN_BUDGET_BYTES, bytes) : undefined
}
