/** The result of a successful seed. A failed seed throws an error that says what broke, with the end of the trace. */
export interface SeedResult {
  readonly simulatedMs: number
  readonly acknowledged: number
  readonly reads: number
}

export interface Suite {
  readonly name: string
  /** Number of seeds in `npm test`. With 0, the suite only runs by name, with `--long` or with `--minutes`. */
  readonly seeds: number
  /** Number of seeds in `npm run test:long`. */
  readonly longSeeds: number
  /** Weight of the suite when `--minutes` shares its time. */
  readonly share: number
  /** Time after which a seed counts as hanging, in ms. */
  readonly hangMs: number
  readonly run: (seed: number) => Promise<SeedResult> | SeedResult
}

const HANG_MS = 120_000

/** `--minutes` draws seeds from this one on. Each must end within seconds, or it would take the run far past its time. */
export const FIRST_FRESH_SEED = 1_000_000

/** All suites. Their modules are loaded on demand, so that a worker loads only those that it needs. */
export const suites: readonly Suite[] = [
  {
    name: 'core',
    seeds: 200,
    longSeeds: 10_000,
    share: 2,
    hangMs: HANG_MS,
    run: async seed => {
      const { runSeed } = await import('./run.js')
      return runSeed(seed)
    }
  },
  {
    name: 'reads',
    seeds: 50,
    longSeeds: 5_000,
    share: 1,
    hangMs: HANG_MS,
    run: async seed => {
      const { runReads } = await import('./run.js')
      return runReads(seed)
    }
  },
  {
    name: 'offers',
    seeds: 50,
    longSeeds: 5_000,
    share: 2,
    hangMs: HANG_MS,
    run: async seed => {
      const { runOffers } = await import('./run.js')
      return runOffers(seed)
    }
  },
  {
    name: 'nodes',
    seeds: 12,
    longSeeds: 5_000,
    share: 4,
    hangMs: HANG_MS,
    run: async seed => {
      const [{ inMacrotask }, { runNodes }] = await Promise.all([import('./nodes/drain.js'), import('./nodes/run.js')])
      return await inMacrotask(() => runNodes(seed))
    }
  },
  {
    name: 'results',
    // `npm test` runs scripted cases in nodes/results.test.ts.
    seeds: 0,
    longSeeds: 1_000,
    share: 1,
    hangMs: HANG_MS,
    run: async seed => {
      const [{ inMacrotask }, { runNodes }] = await Promise.all([import('./nodes/drain.js'), import('./nodes/run.js')])
      return await inMacrotask(() => runNodes(seed, { plan: { programs: ['reporters'] } }, 'results'))
    }
  },
  {
    name: 'leases',
    seeds: 2,
    longSeeds: 500,
    share: 1,
    hangMs: HANG_MS,
    run: async seed => {
      const [{ inMacrotask }, { runLeases }] = await Promise.all([import('./nodes/drain.js'), import('./nodes/leases.js')])
      return await inMacrotask(() => runLeases(seed))
    }
  },
  {
    name: 'repeats',
    // `npm run test:risks` runs a few in nodes/repeats/repeats.test.ts.
    seeds: 0,
    longSeeds: 1_000,
    share: 2,
    hangMs: HANG_MS,
    run: async seed => {
      const [{ inMacrotask }, { runRepeats }] = await Promise.all([import('./nodes/drain.js'), import('./nodes/repeats/run.js')])
      return await inMacrotask(() => runRepeats(seed))
    }
  },
  {
    name: 'streams',
    seeds: 1,
    longSeeds: 945,
    share: 2,
    hangMs: HANG_MS,
    run: async seed => {
      const [{ inMacrotask }, { runStreams }] = await Promise.all([import('./nodes/drain.js'), import('./nodes/streams/streams-world.js')])
      return await inMacrotask(() => runStreams(seed))
    }
  },
  {
    name: 'many',
    seeds: 1,
    longSeeds: 300,
    share: 1,
    hangMs: HANG_MS,
    run: async seed => {
      const [{ inMacrotask }, { runMany }] = await Promise.all([import('./nodes/drain.js'), import('./nodes/many.js')])
      return await inMacrotask(() => runMany(seed))
    }
  },
  {
    name: 'everyday',
    // `npm test` runs scripted cases in nodes/everyday/everyday.test.ts.
    seeds: 0,
    longSeeds: 2_000,
    share: 2,
    hangMs: HANG_MS,
    run: async seed => {
      const [{ inMacrotask }, { runEveryday }] = await Promise.all([import('./nodes/drain.js'), import('./nodes/everyday/run.js')])
      return await inMacrotask(() => runEveryday(seed))
    }
  },
  {
    name: 'stories',
    // `npm test` runs the quick ones in nodes/everyday/everyday.test.ts.
    seeds: 0,
    longSeeds: 210,
    share: 1,
    hangMs: HANG_MS,
    run: async seed => {
      const [{ inMacrotask }, { runOneOf }, { stories }] = await Promise.all([import('./nodes/drain.js'), import('./nodes/everyday/run.js'), import('./nodes/everyday/stories.js')])
      return await inMacrotask(() => runOneOf(stories, seed))
    }
  },
  {
    name: 'days',
    seeds: 0,
    longSeeds: 12,
    share: 1,
    hangMs: 60 * 60_000,
    run: async seed => {
      const [{ inMacrotask }, { runOneOf }, { daysOf }] = await Promise.all([import('./nodes/drain.js'), import('./nodes/everyday/run.js'), import('./nodes/everyday/days.js')])
      return await inMacrotask(() => runOneOf(daysOf(seed < FIRST_FRESH_SEED ? 24 : 2), seed))
    }
  },
  {
    name: 'platform',
    // `npm test` runs scripted cases in nodes/platform/platform.test.ts.
    seeds: 0,
    longSeeds: 1_000,
    share: 2,
    hangMs: HANG_MS,
    run: async seed => {
      const [{ inMacrotask }, { runPlatform }] = await Promise.all([import('./nodes/drain.js'), import('./nodes/platform/run.js')])
      return await inMacrotask(() => runPlatform(seed))
    }
  },
  {
    name: 'homes',
    // `npm test` runs a few stories in nodes/homes/homes.test.ts.
    seeds: 0,
    longSeeds: 300,
    share: 1,
    hangMs: HANG_MS,
    run: async seed => {
      const [{ inMacrotask }, { runHomes }] = await Promise.all([import('./nodes/drain.js'), import('./nodes/homes/run.js')])
      return await inMacrotask(() => runHomes(seed))
    }
  },
  {
    name: 'pool',
    // `npm test` runs a few in nodes/pool/pool.test.ts.
    seeds: 0,
    longSeeds: 300,
    share: 2,
    hangMs: HANG_MS,
    run: async seed => {
      const [{ inMacrotask }, { runPool }] = await Promise.all([import('./nodes/drain.js'), import('./nodes/pool/run.js')])
      return await inMacrotask(() => runPool(seed))
    }
  },
  {
    name: 'pool-disks',
    seeds: 0,
    longSeeds: 200,
    share: 1,
    hangMs: HANG_MS,
    run: async seed => {
      const [{ inMacrotask }, { runPoolDisks }] = await Promise.all([import('./nodes/drain.js'), import('./nodes/pool/run.js')])
      return await inMacrotask(() => runPoolDisks(seed))
    }
  },
  {
    name: 'pool-steps',
    seeds: 0,
    longSeeds: 2_400,
    share: 2,
    hangMs: HANG_MS,
    run: async seed => {
      const [{ inMacrotask }, { runPoolStep }] = await Promise.all([import('./nodes/drain.js'), import('./nodes/pool/run.js')])
      return await inMacrotask(() => runPoolStep(seed))
    }
  },
  {
    name: 'pool-restarts',
    seeds: 0,
    longSeeds: 100,
    share: 1,
    hangMs: HANG_MS,
    run: async seed => {
      const [{ inMacrotask }, { runPoolRestarts }] = await Promise.all([import('./nodes/drain.js'), import('./nodes/pool/run.js')])
      return await inMacrotask(() => runPoolRestarts(seed))
    }
  },
  {
    name: 'floods',
    seeds: 0,
    longSeeds: 100,
    share: 2,
    hangMs: HANG_MS,
    run: async seed => {
      const [{ inMacrotask }, { runFlood }] = await Promise.all([import('./nodes/drain.js'), import('./nodes/floods/run.js')])
      return await inMacrotask(() => runFlood(seed))
    }
  },
  {
    name: 'merge',
    // `npm test` runs a few in nodes/merge.test.ts.
    seeds: 0,
    longSeeds: 1_000,
    share: 1,
    hangMs: HANG_MS,
    run: async seed => {
      const [{ inMacrotask }, { runMerge }] = await Promise.all([import('./nodes/drain.js'), import('./nodes/merge.js')])
      return await inMacrotask(() => runMerge(seed))
    }
  },
  {
    name: 'operator',
    // `npm test` runs a few in nodes/operator/operator.test.ts.
    seeds: 0,
    longSeeds: 1_000,
    share: 3,
    hangMs: HANG_MS,
    run: async seed => {
      const [{ inMacrotask }, { runOperator }] = await Promise.all([import('./nodes/drain.js'), import('./nodes/operator/run.js')])
      return await inMacrotask(() => runOperator(seed))
    }
  }
]
