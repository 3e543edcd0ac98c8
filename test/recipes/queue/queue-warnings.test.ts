import { expect, it, onTestFinished, vi } from 'vitest'
import { FinalError } from '../../../src/recipes/queue/queue.js'
import { World } from '../support/world.js'
import type { Failure } from '../../../src/base/log.js'
import type { ConsumeOptions } from '../../../src/recipes/queue/queue.js'

const failed = 'the handler failed for item 1 of queue q, on attempt 1'

/** Returns a queue with one item, and the message and the error of each failure that its client logs. */
async function loggingQueue () {
  const world = new World()
  onTestFinished(() => { world.close() })
  const client = world.client()
  const logged: string[][] = []
  const failure = ({ message, error }: Failure): void => { logged.push([message, (error as Error).message]) }
  Object.assign(client['context'], { log: Object.assign(vi.fn(), { error: vi.fn(), failure }) })
  const queue = client.queue('q')
  await world.run(queue.push('letter'))
  return { world, client, queue, logged, stop: new AbortController() }
}

it.each<[string, ConsumeOptions['onError'], string[][]]>([
  ['is logged without onError', undefined, [[failed, 'no paper']]],
  ['is not logged if onError gets it', () => {}, []],
  ['is logged if onError rejects', async () => await Promise.reject(new Error('no ink')), [[`${failed} (no paper), and onError failed too`, 'no ink']]]
])('the failure of a handler %s', async (_, onError, expected) => {
  const { world, queue, logged, stop } = await loggingQueue()
  await world.run(queue.consume(({ attempts }) => {
    if (attempts === 1) throw new Error('no paper')
    stop.abort()
  }, { onError, signal: stop.signal }))
  expect(logged).toEqual(expected)
})

it.each(['lost', 'refused'] as const)('logs an acknowledgement that is %s until the visibility ends', async fate => {
  const { world, client, queue, logged, stop } = await loggingQueue()
  await world.run(queue.consume(() => {
    client.fate = () => fate
    client.failing = () => true
    stop.abort()
  }, { signal: stop.signal }))
  expect(logged).toEqual([['item 1 of queue q was handled, but its acknowledgement failed, so it may be handled again', expect.any(String)]])
})

it('does not log an acknowledgement that succeeds when it is repeated', async () => {
  const { world, client, queue, logged, stop } = await loggingQueue()
  await world.run(queue.consume(() => {
    const fates = ['refused', 'unanswered'] as const
    let tries = 0
    client.fate = () => fates[tries++] ?? 'done'
    stop.abort()
  }, { signal: stop.signal }))
  expect(logged).toEqual([])
})

it.each<[string, ConsumeOptions, Error, number]>([
  ['retry', { retry: {} }, new Error('down'), 3], ['backoff', {}, new Error('down'), 3],
  ['onError', { onError: () => {} }, new Error('down'), 3], ['a FinalError', {}, new FinalError('bad'), 1]
])('says once that an item is now a dead letter, with %s', async (_, options, error, last) => {
  const { world, queue, logged, stop } = await loggingQueue()
  await world.run(queue.configure({ maxAttempts: 3 }))
  await world.run(queue.consume(({ attempts }) => {
    if (attempts === last) stop.abort()
    throw error
  }, { ...options, signal: stop.signal }))
  expect(logged.map(([message]) => message).filter(message => message.includes('dead')))
    .toEqual([`item 1 of queue q has failed on attempt ${last}, and is now a dead letter`])
})

it.each([['fail', false], ['fail', true], ['release', false]] as const)(
  'says once that an item is a dead letter after its handler has called %s (and throws: %s)', async (method, throws) => {
    const { world, queue, logged, stop } = await loggingQueue()
    await world.run(queue.configure({ maxAttempts: 2 }))
    await world.run(queue.consume(async item => {
      if (item.attempts === 2) stop.abort()
      await (method === 'fail' ? item.fail(new Error('down')) : item.release())
      if (throws) throw new Error('down')
    }, { signal: stop.signal }))
    expect(logged.map(([message]) => message).filter(message => message.includes('dead')))
      .toEqual(['item 1 of queue q has failed on attempt 2, and is now a dead letter'])
  }
)
