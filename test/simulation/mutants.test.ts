import { describe, expect, it } from 'vitest'
import { InvariantError } from '../../src/raft/assert.js'
import { CoreWorld } from './core-world.js'
import type { RunOptions } from './core-world.js'
import { Violation } from './oracle.js'
import type { Plan } from './plan.js'
import type { Sabotage } from './sabotage.js'

/** Number of seeds in which each bug must be found. */
const BUDGET = 300

/** Oracles that only check visible behaviour. With these alone, a bug must do real damage to be found. */
const BEHAVIOUR = ['election safety', 'log matching', 'leader completeness', 'state machine safety', 'acknowledged writes', 'linearizable reads']

/** A leader that is cut off repeatedly. Responses to it take longer than an election. */
const stragglers: Partial<Plan> = {
  founders: 3,
  learners: 0,
  spares: 0,
  electionTicks: 8,
  heartbeatTicks: 1,
  quiesce: false,
  network: { loss: 0, duplicate: 0, minMs: 1, meanMs: 5, straggle: 0.2, straggleMs: 400 },
  disk: { syncMs: 1, stall: 0, ackEach: true, applyMs: 0 },
  every: {
    crash: Infinity, crashAll: Infinity, partition: 200, usurp: Infinity, lag: Infinity, pause: Infinity, hint: Infinity, propose: 10, read: 5,
    change: Infinity, transfer: Infinity, campaign: Infinity
  },
  outageMs: 300,
  chaosMs: 3000
}

/** Voters that crash and restart at once, and candidates that do not wait for each other. */
const splitVotes: Partial<Plan> = {
  founders: 5,
  learners: 0,
  spares: 0,
  electionTicks: 6,
  heartbeatTicks: 1,
  quiesce: false,
  network: { loss: 0, duplicate: 0.1, minMs: 1, meanMs: 10, straggle: 0, straggleMs: 0 },
  disk: { syncMs: 1, stall: 0, ackEach: true, applyMs: 0 },
  every: {
    crash: 30, crashAll: Infinity, partition: Infinity, usurp: Infinity, lag: Infinity, pause: Infinity, hint: 40, propose: 50, read: Infinity,
    change: Infinity, transfer: Infinity, campaign: 20
  },
  outageMs: 5,
  chaosMs: 2000
}

/**
 * Each of these mutants adds a classic bug from outside the core. Within the budget, one of the seeds must find it. A failed assertion in
 * the core also counts, because it would stop the group.
 */
const mutants: Array<{ name: string, sabotage: Sabotage, oracles?: readonly string[], plan?: Partial<Plan> }> = [
  { name: 'messages are sent before the state that they depend on is durable', sabotage: { sendBeforeDurable: true } },
  { name: 'the same bug, found only by its visible damage', sabotage: { sendBeforeDurable: true }, oracles: BEHAVIOUR },
  { name: 'a crash loses writes that were reported as durable', sabotage: { loseSynced: true }, oracles: BEHAVIOUR },
  { name: 'the vote is not written to disk', sabotage: { forgetVote: true }, plan: splitVotes },
  { name: 'the acknowledgement of a write is used for a later write', sabotage: { ackNewest: true } },
  { name: 'voters do not compare logs', sabotage: { voteForStaleLogs: true }, oracles: BEHAVIOUR },
  { name: 'followers do not check the entry before an append', sabotage: { appendWithoutCheck: true }, oracles: BEHAVIOUR },
  { name: 'a follower commits entries that were not compared with the leader', sabotage: { commitPastMatch: true }, oracles: BEHAVIOUR },
  { name: 'the response to an old heartbeat confirms the latest reads', sabotage: { confirmAnyRound: true }, oracles: ['linearizable reads'], plan: stragglers },
  { name: 'a snapshot contains an uncommitted configuration', sabotage: { snapshotOfUncommitted: true } },
  { name: 'a follower acknowledges entries that it does not have', sabotage: { inflateMatch: true }, oracles: BEHAVIOUR }
]

describe('the simulation finds the bug', () => {
  for (const { name, ...options } of mutants) {
    it(name, () => {
      const found = hunt(options)
      expect(found, `no violation in ${BUDGET} seeds`).toBeDefined()
    })
  }
})

function hunt (options: RunOptions): { seed: number, error: Error } | undefined {
  for (let seed = 1; seed <= BUDGET; seed++) {
    try {
      new CoreWorld(seed, options).run()
    } catch (error) {
      if (error instanceof Violation && error.oracle !== 'progress after healing') return { seed, error }
      if (error instanceof InvariantError) return { seed, error }
      // A bug can also stop all progress, but that alone does not count here.
      if (!(error instanceof Violation)) throw error
    }
  }
  return undefined
}
