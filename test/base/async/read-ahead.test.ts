import { setImmediate } from 'node:timers/promises'
import { expect, it } from 'vitest'
import { readAhead } from '../../../src/base/async/read-ahead.js'

async function * numbers (steps: string[], failAt = Infinity): AsyncGenerator<number> {
  try {
    for (let i = 1; i <= 3; i++) {
      steps.push(`begin ${i}`)
      await setImmediate()
      if (i === failAt) throw new Error(`no ${i}`)
      steps.push(`end ${i}`)
      yield i
    }
  } finally {
    steps.push('closed')
  }
}

it('reads one item ahead, and no more', async () => {
  const steps: string[] = []
  for await (const i of readAhead(numbers(steps))) {
    for (let turn = 0; turn < 5; turn++) await setImmediate()
    steps.push(`used ${i}`)
  }
  expect(steps).toEqual(['begin 1', 'end 1', 'begin 2', 'end 2', 'used 1', 'begin 3', 'end 3', 'used 2', 'closed', 'used 3'])
})

it('has closed its source when the caller has left, also if the read in flight fails', async () => {
  for (const failAt of [Infinity, 2]) {
    const steps: string[] = []
    for await (const i of readAhead(numbers(steps, failAt))) if (i === 1) break
    expect(steps.at(-1)).toBe('closed')
  }
})

it('throws a failure after the items before it', async () => {
  const used: number[] = []
  await expect(async () => {
    for await (const i of readAhead(numbers([], 3))) used.push(await setImmediate(i).then(async () => await setImmediate(i)))
  }).rejects.toThrow('no 3')
  expect(used).toEqual([1, 2])
})
