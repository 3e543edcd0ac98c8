import { describe, expect, it } from 'vitest'
import { FIRST_FRESH_SEED } from '../suites.js'
import { parseArguments, UsageError } from './arguments.js'
import { progressLine } from './progress.js'
import { failureOf, firstLine, replayLine } from './protocol.js'
import { duration, Totals } from './totals.js'

const parse = (...args: string[]) => parseArguments(args, [{ name: 'core', seeds: 9 }, { name: 'nodes', seeds: 9 }, { name: 'days', seeds: 0 }], 4)

describe('the command line of the seed runner', () => {
  it('runs every suite of npm test by default', () => {
    expect(parse()).toEqual({ mode: 'range', suites: ['core', 'nodes'], from: 1, seeds: undefined, long: false, jobs: 2, keepGoing: false })
  })

  it('runs the long suites by name, or with --long', () => {
    expect(parse('--suite', 'days')).toMatchObject({ suites: ['days'], long: false })
    expect(parse('--long')).toMatchObject({ suites: ['core', 'nodes', 'days'], long: true })
  })

  it('accepts a range, a suite and a number of workers, which is limited to the number of cores', () => {
    const options = parse('--seeds', '50', '--from=7', '--suite', 'nodes', '--jobs', '64', '--keep-going')
    expect(options).toEqual({ mode: 'range', suites: ['nodes'], from: 7, seeds: 50, long: false, jobs: 4, keepGoing: true })
  })

  it('runs all suites from a fresh seed with --minutes, unless --suite and --from say otherwise', () => {
    const options = parse('--minutes', '8')
    expect(options).toMatchObject({ mode: 'range', suites: ['core', 'nodes', 'days'], minutes: 8 })
    expect(options.from).toBeGreaterThanOrEqual(FIRST_FRESH_SEED)
    expect(parse('--minutes', '0.5', '--from', '7', '--suite', 'days')).toMatchObject({ suites: ['days'], minutes: 0.5, from: 7 })
    expect(parse('--long')).toMatchObject({ from: 1, minutes: undefined })
  })

  it('replays one seed', () => {
    expect(parse('--suite', 'core', '--seed', '123')).toMatchObject({ mode: 'replay', suites: ['core'], from: 123, seeds: 1 })
  })

  it.each([
    [['--seeds', 'many'], /--seeds is 'many'/],
    [['--seeds', '0'], /--seeds is '0'/],
    [['--from', '-1'], /--from/],
    [['--from', '1.5'], /--from is '1.5'/],
    [['--jobs', '0'], /--jobs is '0'/],
    [['--from', '4294967296'], /4294967295/],
    [['--suite', 'cores'], /no suite 'cores': choose from core, nodes, days/],
    [['--seed', '1', '--seeds', '2'], /--seed runs one seed/],
    [['--seed', '0'], /--seed is '0'/],
    [['--minutes', '0'], /--minutes is '0'/],
    [['--minutes', '8m'], /--minutes is '8m'/],
    [['--minutes', '1', '--long'], /--minutes decides/],
    [['--minutes', '1', '--seeds', '2'], /--minutes decides/],
    [['--minutes', '1', '--seed', '2'], /--minutes decides/],
    [['--verbose'], /--verbose/],
    [['12'], /12/]
  ])('refuses %j', (args, message) => {
    expect(() => parse(...args)).toThrow(UsageError)
    expect(() => parse(...args)).toThrow(message)
  })
})

describe('the output of the seed runner', () => {
  it('shows the type of a failure, and the command that repeats it', () => {
    const cause = new TypeError('broken promise')
    const failure = failureOf('core', 12, new Error('broken promise\n\nthe trace', { cause }))
    expect(failure).toMatchObject({ suite: 'core', seed: 12, kind: 'TypeError' })
    expect(firstLine(failure.message)).toBe('broken promise')
    expect(replayLine(failure)).toBe('npm run test:sim -- --suite core --seed 12')
  })

  it('shows the progress, before and after the first seed', () => {
    const totals = new Totals()
    expect(progressLine('core', 10, totals)).toMatch(/^core: 0 of 10 seeds, .*unknown to go$/)
    totals.passed({ simulatedMs: 3_600_000, acknowledged: 2, reads: 3 })
    totals.failed(failureOf('core', 2, new Error('no')))
    expect(totals.operations).toBe(5)
    expect(progressLine('core', 10, totals)).toMatch(/^core: 2 of 10 seeds, 1 failed, .* 1.00 simulated hours/)
  })

  it('shows durations in a suitable unit', () => {
    expect([400, 59_000, 61_000, 7_320_000].map(duration)).toEqual(['0 s', '59 s', '1 min 1 s', '2 h 2 min'])
  })
})
