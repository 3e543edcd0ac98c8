import { expect, it } from 'vitest'
import { forCaller, traceCalls } from '../../src/base/caller-stack.js'
import { BusyError, ClosedError, factsOf, InvalidArgumentError, NotLeaderError, SessionExpiredError, withFacts } from '../../src/errors.js'

it('a copy keeps the class, the fields, the cause and the facts, and leaves the error as it is', () => {
  const cause = new Error('why')
  const error = withFacts(Object.assign(new NotLeaderError('not here', 'peer', { cause }), { code: 'E1' }), { missing: 'a leader' })
  const [{ stack }, { stackTraceLimit }] = [error, Error]
  const copy = forCaller(error) as NotLeaderError
  expect(copy).not.toBe(error)
  expect(copy).toStrictEqual(error)
  expect(copy.cause).toBe(cause)
  expect(factsOf(copy)).toEqual({ missing: 'a leader' })
  expect(copy.stack).toMatch(/^NotLeaderError: not here\n {4}at /)
  expect([error.stack, Error.stackTraceLimit]).toEqual([stack, stackTraceLimit])
})

it('only the error of a wrong argument keeps its frames, and each of them once', () => {
  function makeErrors (): Error[] { return [new InvalidArgumentError('wrong'), new ClosedError('closed')] }
  const [wrong, closed] = makeErrors().map(error => (forCaller(forCaller(error)) as Error).stack ?? '')
  expect(wrong).toMatch(/^InvalidArgumentError: wrong\n {4}at makeErrors /)
  expect(wrong.match(/makeErrors|InvalidArgumentError/g)).toHaveLength(2)
  expect(closed).not.toContain('makeErrors')
})

it('errors that a program may compare keep their identity', () => {
  const signal = AbortSignal.abort(new ClosedError('of the program'))
  for (const error of [signal.reason, new TypeError('a bug'), 'text', undefined, new SessionExpiredError('over')]) {
    expect(forCaller(error, { signal })).toBe(error)
  }
})

it('an overload gets a limited number of stacks, and takes none from other errors', () => {
  const [busy, closed] = [new BusyError('busy'), new ClosedError('closed')]
  const errors = Array.from({ length: 20_000 }, () => forCaller(busy))
  expect(errors[0]).not.toBe(busy)
  expect(errors.includes(busy)).toBe(true)
  expect(forCaller(closed)).not.toBe(closed)
})

it('traceCalls covers each async method but the exceptions, and keeps the frames of an error that is thrown at once', async () => {
  const shared = new ClosedError('closed')
  const object = traceCalls({
    async later () { throw shared },
    async frequent () { throw shared },
    async atOnce () { throw new ClosedError('closed') },
    plain: () => 1
  }, { except: ['frequent'] })
  async function withAwait (): Promise<void> { await object.later() }
  function withThen (): Promise<void> { return object.atOnce().then(() => {}) }
  await expect(withAwait()).rejects.toHaveProperty('stack', expect.stringContaining('withAwait'))
  await expect(withThen()).rejects.toHaveProperty('stack', expect.stringContaining('withThen'))
  await expect(object.frequent()).rejects.toBe(shared)
  expect(object.plain()).toBe(1)
})
