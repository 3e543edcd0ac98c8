import { AlwaysCompared } from './always-compared.js'
import { AppliedOnce } from './applied-once.js'
import { CommitOrder } from './commit-order.js'
import { ConfigurationSafety } from './configuration-safety.js'
import { Durability } from './durability.js'
import { ElectionSafety } from './election-safety.js'
import { KnownCommands } from './known-commands.js'
import { LeaderCompleteness } from './leader-completeness.js'
import { LogMatching } from './log-matching.js'
import { NoCrossing } from './no-crossing.js'
import { OneGroup } from './one-group.js'
import { QueueOrder } from './queue-order.js'
import { QueueResults } from './queue-results.js'
import { Remembers } from './remembers.js'
import { StateMachineSafety } from './state-machine-safety.js'
import { UniqueIds } from './unique-ids.js'
import { JOBS } from '../programs/dispatchers.js'
import { QUEUE } from '../programs/handlers.js'
import { REPORTS } from '../programs/reporters.js'
import type { NodeOracle, OracleWorld } from '../oracle.js'

/** Returns the oracles of a run. The histories of clients are checked at its end, in ../verdict.ts. */
export const nodeOracles = (world: OracleWorld, repeatsValues = false): NodeOracle[] => [
  new ElectionSafety(world), new Durability(world), new LogMatching(world), new LeaderCompleteness(world), new StateMachineSafety(world), new Remembers(world),
  ...repeatsValues ? [] : [new AppliedOnce(world)],
  new CommitOrder(world), new ConfigurationSafety(world), new KnownCommands(world), new QueueOrder(world, QUEUE), new QueueOrder(world, JOBS),
  new QueueOrder(world, REPORTS), new QueueResults(world, REPORTS), new AlwaysCompared(world), new UniqueIds(world)
]

/** Returns the oracles that compare the groups of nodes with the plan. */
export const plannedGroupOracles = (world: OracleWorld): NodeOracle[] => [new OneGroup(world), new NoCrossing(world)]
