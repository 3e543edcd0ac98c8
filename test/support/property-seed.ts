import * as fc from 'fast-check'

// Each run of the suite tries the same cases, so that a change fails only for its own faults. FUZZ_RUNS searches with new seeds.
if (process.env.FUZZ_RUNS === undefined) fc.configureGlobal({ seed: 20_260_117 })
