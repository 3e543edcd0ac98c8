import { expect, it } from 'vitest'
import { TurnQueue } from '../../../src/engine/loop/turn-queue.js'

function queueOf (others: string, steady: string): TurnQueue<string> {
  const queue = new TurnQueue<string>()
  for (const group of others) queue.push(group, 'new')
  for (const group of steady) queue.push(group, 'steady')
  return queue
}

it('lets steady groups alternate with a crowd that came before them', () => {
  expect([...queueOf('abcde', 'XY').take()].join('')).toBe('XaYbcde')
})

it('lets a senior group pass both crowds', () => {
  const queue = queueOf('abc', 'XYZ')
  queue.push('!', 'senior')
  expect([...queue.take()].join('')).toBe('!XaYbZc')
})

it('serves the others although each turn has time only for one group, and the steady ones always have work', () => {
  const queue = queueOf('abc', 'XY')
  let served = ''
  while (served.length < 7) {
    const [group] = queue.take()
    served += group
    if ('XY'.includes(group)) queue.push(group, 'steady')
  }
  expect(served).toBe('XaYbXcY')
})

it('leaves a group that is queued during a turn for the next one', () => {
  const queue = queueOf('ab', 'X')
  let served = ''
  for (const group of queue.take()) {
    served += group
    queue.push(group, group === 'X' ? 'steady' : 'new')
  }
  expect([served, queue.length]).toEqual(['Xab', 3])
})
