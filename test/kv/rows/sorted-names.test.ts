import { expect, it } from 'vitest'
import { sortInSteps } from '../../../src/kv/rows/sorted-names.js'
import { random } from '../../storage/support.js'

it.each([[0, 0], [2_048, 0], [2_049, 2], [9_001, 12]])('sortInSteps sorts %d names with at least %d pauses', (count, least) => {
  const next = random(count)
  // Names have a character for each byte. Some are equal, and some are the beginnings of others.
  const names = Array.from({ length: count }, () => String.fromCharCode(...Array.from({ length: 1 + next() * 3 }, () => next() * 256)))
  const steps = sortInSteps([...names])
  let [step, pauses] = [steps.next(), 0]
  for (; step.done !== true; step = steps.next()) pauses++
  expect(step.value).toEqual(names.sort())
  expect(pauses).toBeGreaterThanOrEqual(least)
})
