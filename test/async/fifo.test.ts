import { setImmediate } from 'node:timers/promises'
import v8 from 'node:v8'
import vm from 'node:vm'
import { expect, it } from 'vitest'
import { Fifo } from '../../src/async/fifo.js'

v8.setFlagsFromString('--expose-gc')
const collectGarbage = vm.runInNewContext('gc') as () => void

it('a queue does not keep an item in memory that has left it', async () => {
  const queue = new Fifo<object>()
  for (const name of ['first', 'second']) queue.push({ name })
  const first = new WeakRef(queue.shift() as object)
  await setImmediate()
  collectGarbage()
  expect(first.deref()).toBeUndefined()
  expect(queue.drain()).toEqual([{ name: 'second' }])
})
