import type { Clock } from '../../base/async/clock.js'
import type { RestTimer } from '../loop/rest-timer.js'
import type { Core } from '../../raft/types.js'
import type { SharedBudget } from '../../base/memory/shared-budget.js'
import type { Network } from '../../wire/link/types.js'
import type { ActiveGroup } from './active-group.js'
import type { GroupSnapshots } from './group-snapshots.js'
import type { HostedGroup } from './hosted-group.js'
import type { EngineOptions, GroupLimits, TickPlan } from '../loop/options.js'
import type { Peers } from '../loop/peers.js'
import type { SnapshotBuilder } from '../snapshots/snapshot-builder.js'
import type { SnapshotSendQueue } from '../snapshots/snapshot-send-queue.js'
import type { Ticker } from '../loop/ticker.js'
import type { WriteQueue } from '../loop/write-queue.js'
import type { Log } from '../../base/log.js'

/** The parts of the engine that its groups use. */
export interface GroupHost {
  readonly clock: Clock
  readonly random: () => number
  readonly network: Network
  readonly log: Log
  readonly options: EngineOptions
  readonly writes: WriteQueue
  readonly ticker: Ticker<ActiveGroup>
  readonly restTimer: RestTimer<HostedGroup>
  readonly peers: Peers<HostedGroup>
  readonly builder: SnapshotBuilder<GroupSnapshots>
  readonly sender: SnapshotSendQueue<GroupSnapshots>
  /** Limits the logs of all groups together; see {@link EngineOptions.spareEntries}. */
  readonly logBudget: SharedBudget<HostedGroup>
  /** Gives the group a turn soon, because it has work to do. */
  requestTurn: (group: ActiveGroup) => void
  /** The group's handle was closed. Its cluster id can be opened again. */
  groupClosed: (group: HostedGroup) => void
}

export interface GroupParts {
  readonly owner: HostedGroup
  readonly core: Core
  readonly plan: TickPlan
  readonly limits: GroupLimits
}
