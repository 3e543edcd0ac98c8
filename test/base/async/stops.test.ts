import { expect, it } from 'vitest'
import { Stops } from '../../../src/base/async/stops.js'

function recorded (...names: string[]) {
  const [stops, stopped] = [new Stops(), [] as string[]]
  const part = (name: string) => stops.of({ close: () => stopped.push(name) })
  return { stops, stopped, part, parts: names.map(part) }
}

it('runs the stops in the reverse order, also after one has failed, and can be used again', async () => {
  const { stops, stopped, part } = recorded('first')
  stops.add(() => { throw new Error('stuck') })
  part('last')
  await expect(stops.run()).rejects.toThrow('stuck')
  part('again')
  expect(stopped).toEqual(['last', 'first'])
})

it('begins all stops at the end, and every caller waits for the slowest', async () => {
  const { stops, stopped } = recorded('first')
  const slow = Promise.withResolvers<void>()
  stops.add(async () => { await slow.promise.then(() => stopped.push('slow')) })
  void stops.end()
  expect(stopped).toEqual(['first'])
  const second = stops.end().then(() => stopped.push('ended'))
  await new Promise(setImmediate)
  slow.resolve()
  await second
  expect(stopped).toEqual(['first', 'slow', 'ended'])
})

it('stops a part at once that is made after the end, and a dropped part only once', async () => {
  const { stops, stopped, part, parts } = recorded('dropped', 'kept')
  stops.drop(parts[0])
  stops.drop(undefined)
  expect(stopped).toEqual(['dropped'])
  await stops.end()
  part('late')
  expect(stopped).toEqual(['dropped', 'kept', 'late'])
})
