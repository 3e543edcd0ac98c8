import { expect, it } from 'vitest'
import { runExample } from '../../test/support/run-example.js'

it('tenants: a namespace for each customer, on three of five nodes, usable from all of them', async () => {
  const output = await runExample('tenants', '8')
  expect(output).toContain('8 customers, each read on another node than it was written on; wrong: 0')
  const hosted = /customers on each node: (.*)/.exec(output)?.[1]?.split(', ').map(Number) ?? []
  expect(hosted.reduce((sum, each) => sum + each, 0)).toBe(3 * 8)
  // Which nodes host a customer depends on their random ids, so one of them may have none. None hosts a customer twice.
  expect(hosted).toHaveLength(5)
  expect(Math.max(...hosted)).toBeLessThanOrEqual(8)
})
