import { expect, it } from 'vitest'
import { OverloadGroup } from '../../support/overload/overload-group.js'
import { BYSTANDER, expectTrueOutcomes, expectUnharmed } from './expectations.js'

const VALUES = 2_000
const VALUE_BYTES = 100_000
const PATIENT_MS = 600_000

it('a member that joins with 200 MB under writes catches up, and costs a bystander nothing', async () => {
  await using group = await OverloadGroup.start()
  const { namespace } = group
  const filler = await group.client({ requestMs: PATIENT_MS })
  for (let part = 0; part < 10; part++) {
    const shape = { count: VALUES / 10 }
    expect((await filler.call('flood', { namespace, operation: 'set', name: `large/${part}`, valueBytes: VALUE_BYTES, shape })).errors).toEqual({})
  }

  const writer = await group.client()
  const endObservation = await group.observe(BYSTANDER)
  const writes = { namespace, operation: 'set', name: 'small', shape: { concurrency: 64, ms: PATIENT_MS } } as const
  const join = async (): Promise<void> => {
    const newcomer = await group.mesh.start('newcomer')
    await newcomer.call('join', { namespace, options: { bootstrap: { mode: 'join' } } })
    await newcomer.call('waitForState', { namespace, states: ['follower'], timeoutMs: PATIENT_MS })
    // The second mark is behind all writes that happened during the transfer.
    for (const mark of ['first', 'second']) {
      await (await group.member('leader')).call('set', { namespace, key: 'mark', value: mark })
      await expect.poll(async () => await newcomer.call('get', { namespace, key: 'mark', consistency: 'stale' }), { timeout: PATIENT_MS }).toBe(mark)
    }
    await writer.call('endFloods', null)
    expect(await newcomer.call('keys', { namespace, prefix: 'large/', consistency: 'stale' })).toHaveLength(VALUES)
  }
  const [report] = await Promise.all([writer.call('flood', writes), join()])
  expectUnharmed(await endObservation())
  await expectTrueOutcomes(group, writes, report)
})
