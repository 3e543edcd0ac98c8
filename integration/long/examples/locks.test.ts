import { expect, it } from 'vitest'
import { runExample } from '../../../test/support/run-example.js'

it('locks: one holder at a time, and a previous holder can write nothing', async () => {
  const output = await runExample('locks')
  expect(output).toContain('six payments, one at a time: balance 6')
  expect(output).toMatch(/refused by the storage, which still has "by the new holder"/)
  expect(output).toContain('the signal of the first aborted: LockLostError')
})
