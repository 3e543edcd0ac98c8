import { describe, expect, it } from 'vitest'
import { pastFaults } from '../past-faults.js'
import type { PastFault } from '../past-faults.js'
import { FIRST_FRESH_SEED, suites } from '../suites.js'
import { LAST_SEED, parseArguments } from './arguments.js'
import { freshSeed } from './budget.js'
import { failureOf } from './protocol.js'
import { Workers } from './run-range.js'
import type { Worker } from './run-range.js'
import { SuiteRunner } from './suite-runner.js'

interface FakeSuite { readonly share?: number, readonly seedMs: number, readonly failsAt?: readonly number[], readonly interruptedAt?: number }

/** Runs suites for one minute of a clock that only their seeds advance. */
async function runMinute (fakes: Record<string, FakeSuite>, faults: readonly PastFault[] = [], args = ['--from', '100']) {
  const limits = Object.entries(fakes).map(([name, { share = 1 }]) => ({ name, share, seeds: 0, longSeeds: 0, hangMs: 1 }))
  const interrupt = new AbortController()
  const events: string[] = []
  const seeds: Record<string, number[]> = {}
  let now = 0
  let started = 0
  const start = (): Worker => {
    started++
    let alive = true
    return {
      get alive () { return alive },
      end: () => { alive = false },
      run: async ({ suite, from, to }, _hangMs, { passed, failed }) => {
        const { seedMs, failsAt = [], interruptedAt } = fakes[suite]
        for (let seed = from; seed <= to; seed++) {
          events.push(`${suite} ${seed}`);
          (seeds[suite] ??= []).push(seed)
          now += seedMs
          await Promise.resolve()
          if (seed === interruptedAt) interrupt.abort()
          else if (failsAt.includes(seed)) failed(failureOf(suite, seed, new Error('broken')))
          else passed(seed, { simulatedMs: 1, acknowledged: 1, reads: 1 })
        }
      }
    }
  }
  const runner = new SuiteRunner(new Workers(1, start), interrupt.signal, line => { events.push(line) })
  await runner.runFor(1, limits, faults, parseArguments(['--minutes', '1', ...args], limits, 1), () => now)
  const counts = Object.fromEntries(Object.entries(seeds).map(([suite, { length }]) => [suite, length]))
  return { events, seeds, counts, now, started, hasFailed: runner.hasFailed, replays: events.filter(line => /^ *npm run test:sim/.test(line)).map(line => line.trim()) }
}

describe('a budget of time', () => {
  it('is shared by the shares of the suites, whatever a seed costs, in one worker', async () => {
    const run = await runMinute({ a: { seedMs: 1_000 }, b: { seedMs: 1_000, share: 4 }, c: { seedMs: 5_000 } })
    expect(run).toMatchObject({ counts: { a: 10, b: 40, c: 2 }, now: 60_000, started: 1, hasFailed: false, replays: [] })
    expect(run.seeds.c).toEqual([100, 101])
  })

  it('takes the time of a slow seed from the following suites', async () => {
    expect(await runMinute({ a: { seedMs: 40_000 }, b: { seedMs: 1_000 }, c: { seedMs: 1_000 } })).toMatchObject({ counts: { a: 1, b: 10, c: 10 }, now: 60_000 })
  })

  it('gives each suite one seed when no time is left', async () => {
    expect((await runMinute({ a: { seedMs: 90_000 }, b: { seedMs: 1 }, c: { seedMs: 1 } })).counts).toEqual({ a: 1, b: 1, c: 1 })
  })

  it('ends only the suite that fails, and prints the command that repeats the failure', async () => {
    expect(await runMinute({ a: { seedMs: 1_000, failsAt: [101, 102] }, b: { seedMs: 1_000 } }))
      .toMatchObject({ counts: { a: 2, b: 58 }, hasFailed: true, replays: ['npm run test:sim -- --suite a --seed 101'] })
  })

  it('goes on in a suite that fails with --keep-going', async () => {
    const { counts, replays } = await runMinute({ a: { seedMs: 1_000, failsAt: [101, 102] } }, [], ['--from', '100', '--keep-going'])
    expect([counts, replays.length]).toEqual([{ a: 60 }, 2])
  })

  it('prints its first seed, and then runs all past faults of its suites within the time', async () => {
    const faults = [{ suite: 'b', seed: 7 }, { suite: 'b', seed: 8 }, { suite: 'other', seed: 9 }].map(fault => ({ ...fault, fault: '' }))
    const run = await runMinute({ a: { seedMs: 1_000 }, b: { seedMs: 1_000, failsAt: [7] } }, faults)
    expect(run.events.slice(0, 3)).toEqual([expect.stringContaining('--from 100'), 'b 7', 'b 8'])
    expect(run).toMatchObject({ counts: { a: 29, b: 31 }, hasFailed: true, replays: ['npm run test:sim -- --suite b --seed 7'] })
  })

  it('begins no seed after an interruption, and reports the finished ones', async () => {
    const { counts, events } = await runMinute({ a: { seedMs: 1_000, interruptedAt: 102 }, b: { seedMs: 1_000 } })
    expect(counts).toEqual({ a: 3 })
    expect(events.at(-1)).toMatch(/^a: 2 seeds from 100, 0 failed/)
  })

  it('ends a suite at the last seed', async () => {
    expect((await runMinute({ a: { seedMs: 1 } }, [], ['--from', String(LAST_SEED - 1)])).seeds).toEqual({ a: [LAST_SEED - 1, LAST_SEED] })
  })

  it('has fresh seeds that no run with fixed seeds has', () => {
    const drawn = Array.from({ length: 10 }, freshSeed)
    expect(new Set(drawn).size).toBeGreaterThan(1)
    expect(Math.min(...drawn)).toBeGreaterThanOrEqual(FIRST_FRESH_SEED)
    expect(Math.max(...suites.map(({ longSeeds }) => longSeeds))).toBeLessThan(FIRST_FRESH_SEED)
  })
})

describe('the list of past faults', () => {
  it('names suites that exist, and no seed that npm test runs', () => {
    expect(pastFaults.filter(({ suite, seed }) => !suites.some(({ name, seeds }) => name === suite && seed > seeds))).toEqual([])
  })
})
