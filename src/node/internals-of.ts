import { RunningWork } from '../recipes/shared/running-work.js'
import { INTERNALS } from '../member/context/internals.js'
import { NodePools } from './pools/node-pools.js'
import { whyNotReady } from './readiness/node-readiness.js'
import { ProcessWarnings } from './reports/process-warnings.js'
import { objectionsToStop } from './stop/safe-to-stop.js'
import type { Raft } from '../api/api.js'
import type { NodeInternals, WithInternals } from '../member/context/internals.js'

/** Returns the internals of a raft service. A program's own implementation of `Raft` is judged by its public methods, and has no pools. */
export function internalsOf (raft: Raft & Partial<WithInternals<NodeInternals>>): NodeInternals {
  if (raft[INTERNALS] !== undefined) return raft[INTERNALS]
  const facts = { raft, pools: new NodePools() }
  return {
    namespacesVersion: () => Symbol('unknown'),
    whyNotReady: expected => whyNotReady({
      ...facts, expected, isStopping: false, opensGroups: false, wasReady: false, isDiskStalled: raft.stats().diskStalled === true
    }),
    objectionsToStop: async expected => await objectionsToStop({ ...facts, expected, isStarting: () => false, joins: new Map() }),
    warn: (message, kind) => { new ProcessWarnings().emit(kind, message) },
    work: () => new RunningWork(),
    beginDrain: () => new RunningWork()
  }
}
