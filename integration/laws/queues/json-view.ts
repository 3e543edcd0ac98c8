import { checkSame } from './views.js'
import type { World } from '../support/world.js'
import type { Ledger } from './ledger.js'

/** The JSON view of a queue only converts values. So the first items of a run go through each of its own methods, in another queue. */
export async function checkJsonView ({ book: { items } }: Ledger, world: World): Promise<void> {
  if (items.length < 2) return
  const [first, ...others] = items.slice(0, 15).map(({ sequence, priority }) => ({ value: sequence, priority }))
  const queue = world.handle().json<number>().queue<number>('json')
  const valuesOf = (all: ReadonlyArray<{ value: number }>): number[] => all.map(({ value }) => value)
  const line = valuesOf([first, ...others].sort((a, b) => b.priority - a.priority))
  await queue.configure({ keep: { count: 100 } })
  const { sequence } = await queue.push(first.value, { priority: first.priority })
  await queue.pushMany(others)
  checkSame(world, 'the JSON list', valuesOf(await queue.list('ready')), valuesOf([first, ...others]))
  checkSame(world, 'the JSON peek', valuesOf(await queue.peek()), line)
  const [a, b] = await queue.pop({ limit: 2 })
  await a.ack({ result: a.value + 1 })
  await queue.taken.ack(b.token, [b.sequence], { result: b.value + 1 })
  const [seen, stop] = [valuesOf([a, b]), new AbortController()]
  if (line.length === seen.length) stop.abort()
  await queue.consume(({ value }) => {
    if (seen.push(value) === line.length) stop.abort()
    return value + 1
  }, { signal: stop.signal })
  checkSame(world, 'the JSON items', seen, line)
  checkSame(world, 'a JSON result', [await queue.result(sequence), (await queue.get(sequence))?.value], [first.value + 1, first.value])
  checkSame(world, 'the JSON results', (await queue.finished.list()).map(({ result }) => result), [first, ...others].map(({ value }) => value + 1))
  checkSame(world, 'the JSON dead letters', await queue.deadLetters.list(), [])
}
