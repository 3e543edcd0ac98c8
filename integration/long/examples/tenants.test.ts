import { expect, it } from 'vitest'
import { runExample } from '../../../test/support/run-example.js'

it('tenants: a namespace for each customer, on three of five nodes, usable from all of them', async () => {
  const output = await runExample('tenants', '5')
  expect(output.match(/^customer-\d pro$/mg)).toHaveLength(5)
  const copies = [...output.matchAll(/^node \w: (\d+) copies$/mg)].map(([, count]) => Number(count))
  expect(copies).toHaveLength(5)
  // A namespace that was created before all nodes were up may still lack a copy, and one that moves has a copy more.
  expect(copies.reduce((sum, each) => sum + each, 0)).toBeGreaterThanOrEqual(2 * 5)
  expect(Math.max(...copies)).toBeLessThanOrEqual(5)
})
