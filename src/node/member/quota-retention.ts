import { defaultGroupLimits } from '../../engine/index.js'
import { quotaBudget } from '../../machine/index.js'
import type { ResolvedJoinOptions } from '../../api/options.js'
import type { Retention } from '../../engine/index.js'
import type { QuotaRecord } from '../../kv/commands/kv-types.js'

/** The log gets a checkpoint when it has grown by this many budgets, which is the ratio of the usual limits. */
const LOG_BUDGETS = 4
/** The log keeps more than the history, whose values would otherwise be copied out of it at each checkpoint. */
const TRAILING_BUDGETS = 3
/** With one, the snapshot of a backup would replace the one that a member is still receiving. */
const KEPT_SNAPSHOTS = 2

/** Returns the limits of log and snapshots that follow from a quota, except those that the program has set. */
export function retentionFor (
  quota: QuotaRecord | undefined, { fixedLimits }: Pick<ResolvedJoinOptions, 'fixedLimits'>
): Partial<Retention> | undefined {
  const budget = quotaBudget(quota)
  if (budget === undefined) return undefined
  const maxTrailingBytes = Math.min(TRAILING_BUDGETS * budget, defaultGroupLimits.maxTrailingBytes)
  return {
    maxLogBytes: LOG_BUDGETS * budget,
    ...fixedLimits?.trailing === true ? {} : { maxTrailingBytes },
    ...fixedLimits?.retain === true ? {} : { retain: KEPT_SNAPSHOTS }
  }
}
