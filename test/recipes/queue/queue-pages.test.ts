import { afterEach, beforeEach, expect, it } from 'vitest'
import { TooLargeError } from '../../../src/errors.js'
import { World } from '../support/world.js'

let world: World
beforeEach(() => { world = new World() })
afterEach(() => { world.close() })

const sequencesOf = async (list: Promise<Array<{ sequence: number }>>): Promise<number[]> =>
  (await world.run(list)).map(({ sequence }) => sequence)

it('a list that is too large for one call names the way to page, and that way returns all items', async () => {
  const queue = world.client().queue('q')
  const value = new Uint8Array(1_000_000)
  for (let i = 0; i < 67; i++) await world.run(queue.push(value))
  expect(await world.run(queue.peek())).toHaveLength(67)
  await world.run(queue.push(value))
  for (const list of [() => queue.peek(), () => queue.list('ready')]) {
    await expect(world.run<unknown>(list())).rejects.toEqual(new TooLargeError(
      'The list has more than 100000 items or 64 MiB: set limit, and pass the sequence of the last item as after until a list is empty'
    ))
  }
  expect(await world.run(queue.list('ready', { after: undefined }))).toHaveLength(67)
  expect(await sequencesOf(queue.list('ready', { after: 67 }))).toEqual([68])
})

it.each([2, 3])('the pages of peek leave nothing out if item %i, with which one has ended, is gone', async last => {
  const client = world.client()
  await world.run(client.queue('q').pushMany([0, 9, 0, 0, 9].map(priority => ({ value: 'v', priority }))))
  const order = [2, 5, 1, 3, 4]
  const limit = order.indexOf(last) + 1
  expect(await sequencesOf(client.queue('q').peek({ limit }))).toEqual(order.slice(0, limit))
  await world.run(client.queue('q').remove(last))
  expect(await sequencesOf(client.queue('q').peek({ after: last }))).toEqual(order.slice(limit))
})
