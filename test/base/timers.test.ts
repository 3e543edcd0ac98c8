import { readdirSync, readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import { root } from '../docs/program.js'

/** A call of one of Node's timers, with its delay. `sleep` and `pause` are the names under which timers/promises is imported. */
const TIMERS = /AbortSignal\.timeout\(([^)]*)\)|\bset(?:Timeout|Interval)\(\w+, ([^,)]*)|\b(?:sleep|pause)\(([^,]*), undefined\b|\bsetRealTimer\(([^,]*)/g
const CONSTANT = /^([\d_]+|[A-Z_]+(\.\w+)?)$/

// After more than 2 ** 31 - 1 ms, Node's timers fire at once. AbortSignal.timeout also throws for a fraction. A Clock has neither problem.
it("Node's timers only get constants, so that every duration of a user goes through a Clock", () => {
  const calls = readdirSync(`${root}src`, { recursive: true, encoding: 'utf8' }).filter(file => file.endsWith('.ts')).flatMap(file => {
    const code = readFileSync(`${root}src/${file}`, 'utf8').replace(/'[^'\n]*'|\/\*[^]*?\*\//g, '')
    return [...code.matchAll(TIMERS)].map(([call, ...delays]) => ({ file, call, delay: delays.join('') }))
  })
  expect(calls.length).toBeGreaterThan(10)
  // `setRealTimer` passes its parameter to `setTimeout`. This test checks the delays that its callers pass.
  expect(calls.filter(({ delay }) => !CONSTANT.test(delay))).toMatchObject([{ file: 'base/async/clock.ts', delay: 'ms' }])
})
