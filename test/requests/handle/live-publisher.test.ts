import { expect, it } from 'vitest'
import { BusyError, NoLeaderError, TooLargeError, UnavailableError, UnknownOutcomeError } from '../../../src/errors.js'
import { Publisher } from '../../../src/requests/handle/live-publisher.js'
import { ManualClock, settle } from '../../node/support/manual-clock.js'
import type { Answer } from '../../../src/requests/protocol/queries.js'
import type { AskOptions } from '../../../src/requests/handle/handle-context.js'

interface Request extends PromiseWithResolvers<Answer<'publish'>> { readonly numbers: number[], readonly options: AskOptions, readonly round?: number }

function setUp () {
  const clock = new ManualClock()
  const requests: Request[] = []
  const publisher = new Publisher({ clock, requestMs: 10_000, newId: () => 'id' }, '/raft/t', async ({ data, further = [], round }, options) => {
    const request = { ...Promise.withResolvers<Answer<'publish'>>(), numbers: [data, ...further].map(([first]) => first), options, round }
    requests.push(request)
    return await request.promise
  })
  const publish = async (number: number, signal?: AbortSignal, size = 1): Promise<unknown> =>
    await publisher.publish('a', new Uint8Array(size).fill(number, 0, 1), { signal }).catch((error: unknown) => error)
  /** Answers the last request. A number says how many of its further messages were taken. */
  const answer = async (outcome?: number | Error): Promise<void> => {
    const { resolve, reject, numbers } = requests[requests.length - 1]
    if (outcome instanceof Error) reject(outcome)
    else resolve({ listeners: 3, further: outcome ?? numbers.length - 1 })
    await settle()
  }
  return { clock, requests, publish, answer, sent: () => requests.map(({ numbers }) => numbers) }
}

it('has one request under way, and sends the waiting messages together', async () => {
  const { publish, answer, sent } = setUp()
  const results = [publish(1), publish(2), publish(3), publish(4, undefined, 1 << 20)]
  expect(sent()).toEqual([[1]])
  for (let i = 0; i < 3; i++) await answer()
  expect(sent()).toEqual([[1], [2, 3], [4]])
  expect(await Promise.all(results)).toEqual([3, 3, 3, 3])
})

it('begins a new round after a request that may still arrive', async () => {
  const { publish, answer, requests } = setUp()
  for (const outcome of [undefined, new UnknownOutcomeError('lost'), undefined]) await Promise.all([publish(1), answer(outcome)])
  expect(requests.map(({ round }) => round)).toEqual([0, 0, 1])
})

it('sends again what a member of 0.8.0 has left out, in small requests', async () => {
  const { publish, answer, sent } = setUp()
  const results = [1, 2, 3, 4, 5].map(async number => await publish(number))
  for (let i = 0; i < 5; i++) await answer(0)
  expect(sent()).toEqual([[1], [2, 3, 4, 5], [3, 4], [4, 5], [5]])
  expect(await Promise.all(results)).toEqual([3, 3, 3, 3, 3])
})

it('fails a message that is too large alone, and repeats none whose outcome is unknown', async () => {
  const { publish, answer, sent } = setUp()
  const results = [1, 2, 3, 4].map(async number => await publish(number))
  for (const outcome of [0, new TooLargeError('large'), new UnknownOutcomeError('lost')]) await answer(outcome)
  expect(sent()).toEqual([[1], [2, 3, 4], [3, 4]])
  expect(await Promise.all(results)).toEqual([3, ...[TooLargeError, UnknownOutcomeError, UnknownOutcomeError].map(type => expect.any(type))])
})

it('does not send an aborted call, and lets one caller give up a shared request', async () => {
  const { publish, answer, sent } = setUp()
  const [early, late] = [new AbortController(), new AbortController()]
  const results = [publish(1), publish(2, early.signal), publish(3, late.signal), publish(4)]
  early.abort('early')
  expect(await results[1]).toBe('early')
  await answer()
  late.abort('late')
  expect(await results[2]).toBeInstanceOf(UnknownOutcomeError)
  await answer()
  expect([sent(), await results[3]]).toEqual([[[1], [3, 4]], 3])
})

it.each([[new NoLeaderError('none'), NoLeaderError], [new UnknownOutcomeError('lost'), UnavailableError]])('ends each call within its timeout after %s', async (error, type) => {
  const { publish, answer, clock, requests } = setUp()
  const results = [publish(1), publish(2)]
  await clock.advance(4_000)
  results.push(publish(3))
  await clock.advance(6_000)
  await answer(error)
  expect(await results[1]).toBeInstanceOf(type)
  expect(requests[1]).toMatchObject({ numbers: [3], options: { timeoutMs: 4_000 } })
  await answer()
  expect(await results[2]).toBe(3)
})

it('refuses calls while too many bytes wait', async () => {
  const { publish, answer } = setUp()
  const first = publish(1, undefined, 512 << 20)
  expect(await publish(2)).toBeInstanceOf(BusyError)
  await answer()
  const next = publish(3)
  await answer()
  expect([await first, await next]).toEqual([3, 3])
})
