import { setImmediate } from 'node:timers/promises'
import { expect, it } from 'vitest'
import { collectGarbage } from '../../support/collect-garbage.js'
import { Fifo } from '../../../src/base/async/fifo.js'

it('a queue does not keep an item in memory that has left it', async () => {
  const queue = new Fifo<object>()
  for (const name of ['first', 'second']) queue.push({ name })
  const first = new WeakRef(queue.shift() as object)
  await setImmediate()
  collectGarbage()
  expect(first.deref()).toBeUndefined()
  expect(queue.drain()).toEqual([{ name: 'second' }])
})
