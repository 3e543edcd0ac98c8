import { expect, it } from 'vitest'
import { runExample } from '../../../test/support/run-example.js'

it('leader-election: an observer sees every leader in order', async () => {
  const output = await runExample('leader-election')
  expect(output).toContain('the observer saw: first → first, about to resign → second → second, about to resign → nobody')
})
