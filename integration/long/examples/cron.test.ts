import { expect, it } from 'vitest'
import { runExample } from '../../../test/support/run-example.js'

it('cron: runs each tick once and in order, and repeats only failed runs', async () => {
  const output = await runExample('cron')
  expect(output).toMatch(/runs the report of \S+, attempt 2/)
  expect(output).toContain('done after 2 attempts')
  expect(output).toContain('each tick ran once and in order, and only the failed run was repeated')
})
