import { expect, it } from 'vitest'
import { InvalidArgumentError } from '../../../src/errors.js'
import { probeVoters } from '../../../src/node/readiness/silent-voters.js'
import { RequestLostError } from '../../../src/wire/index.js'
import { identities } from '../../simulation/nodes/sim-components.js'
import { ManualClock } from '../support/manual-clock.js'
import type { ProbedSafety } from '../../../src/node/readiness/silent-voters.js'

const NEVER = Infinity

/** Probes a group in which each other voter needs its time for a response. Returns the time of the wait, and the voters that may fail. */
async function probe (responseMs: number[]): Promise<{ waitMs: number, mayFail: number }> {
  const clock = new ManualClock()
  const [self, ...others] = identities.slice(0, responseMs.length + 1).map(({ peerId }) => peerId)
  const configuration = { voters: [self, ...others].map(String), outgoing: [] }
  const request = async (peer: unknown, _body: unknown, { timeoutMs }: { timeoutMs: number }): Promise<never> => await new Promise((_resolve, reject) => {
    const ms = responseMs[others.map(String).indexOf(String(peer))]
    clock.setTimer(Math.min(ms, timeoutMs), () => { reject(ms < timeoutMs ? new InvalidArgumentError('refused') : new RequestLostError('time is up', true)) })
  })
  const node = { clock, self, port: { request }, names: { describe: String }, pools: { manages: () => false } }
  const group = { namespace: '/raft/a', configuration } as never
  const mayFail = (probed: ProbedSafety): number => probed({ faultTolerance: responseMs.length / 2, faults: [] }, group).faultTolerance
  const start = clock.now()
  const result = probeVoters(node as never, [{ group: { status: () => ({ configuration }) } }] as never, probed => mayFail(probed) >= 1)
    .then(probed => ({ waitMs: clock.now() - start, mayFail: mayFail(probed) }))
  await clock.advance(10_000)
  return await result
}

it.each([
  ['no longer than its voters need', [5, 10], 10, 1],
  ['for a slow voter of three', [5, 1_500], 1_500, 1],
  ['two seconds for a silent voter of three', [5, NEVER], 2_000, 0],
  ['only briefly for a silent voter of five', [5, 5, 5, NEVER], 250, 1],
  ['two seconds for two silent voters of five', [5, 5, NEVER, NEVER], 2_000, 0]
])('safeToStop waits %s', async (_, responseMs, waitMs, mayFail) => {
  expect(await probe(responseMs)).toEqual({ waitMs, mayFail })
})
