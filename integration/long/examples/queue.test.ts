import { expect, it } from 'vitest'
import { runExample } from '../../../test/support/run-example.js'

it('queue: an unfinished item goes to another worker, and a late acknowledgement is refused', async () => {
  const output = await runExample('queue')
  expect(output).toContain('pushed again: item 2, the existing one')
  expect(output).toMatch(/done: pears, attempt 1\ndone: plums, attempt 1\ndone: apples, attempt 2\n/)
  expect(output).toContain('a late acknowledgement is refused (LockLostError)')
  expect(output).toContain('left: 0 ready, 0 taken, 0 dead')
})
