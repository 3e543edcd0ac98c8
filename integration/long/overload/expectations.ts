import { expect } from 'vitest'
import { harmTo } from '../../support/overload/bystander.js'
import type { FloodReport } from '../../support/overload/flood.js'
import type { FloodOptions } from '../../support/overload/overload-api.js'
import type { Observation, OverloadGroup, OverloadProcess } from '../../support/overload/overload-group.js'

const UNKNOWN_SHARE = 0.001
/**
 * With the default visibility, the job would outlast a short flood without any renewal. On a busy machine, even an idle group can need more
 * than a second for a cron run, and then skips the next tick. The simulation checks a tick every second.
 */
export const BYSTANDER = { visibility: 10_000, tickSeconds: 3 }

export function expectUnharmed (observation: Observation): void {
  expect.soft(harmTo(observation), 'harm to the bystander').toEqual([])
  expect.soft(observation.elections, 'elections').toBe(0)
}

/** Checks that nearly all outcomes are known, that they are true, and that refusals name their cause. */
export async function expectTrueOutcomes (group: OverloadGroup, options: FloodOptions, report: FloodReport): Promise<void> {
  const { offered, acknowledged, refused, overloaded, unknown } = report
  const details = JSON.stringify(report)
  expect.soft(acknowledged, details).toBeGreaterThan(0)
  expect.soft(unknown, details).toBeLessThanOrEqual(UNKNOWN_SHARE * offered)
  expect.soft(overloaded, details).toBe(refused)
  const stored = await (await group.member('leader', options.namespace)).call('stored', options)
  expect(stored, details).toBeGreaterThanOrEqual(acknowledged)
  expect(stored, details).toBeLessThanOrEqual(acknowledged + unknown)
}

/** Runs a flood beside a bystander, and checks what holds for every flood. */
export async function checkedFlood (group: OverloadGroup, sender: OverloadProcess, options: FloodOptions): Promise<FloodReport> {
  const endObservation = await group.observe(BYSTANDER)
  const report = await sender.call('flood', options)
  expectUnharmed(await endObservation())
  await expectTrueOutcomes(group, options, report)
  return report
}
