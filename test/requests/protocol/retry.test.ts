import { describe, expect, it, vi } from 'vitest'
import {
  BusyError, ClosedError, ForeignClusterError, MembershipError, NoLeaderError, NotAuthorizedError, NotLeaderError, StorePoisonedError, UnavailableError,
  UnknownNamespaceError, UnknownOutcomeError
} from '../../../src/errors.js'
import { retryRequest } from '../../../src/requests/protocol/retry.js'
import { HandleClosedError, NoPeerError } from '../../../src/base/request-errors.js'
import { RequestLostError, UnreachableError } from '../../../src/wire/index.js'
import { ManualClock } from '../../node/support/manual-clock.js'
import type { Attempt, RetryOptions } from '../../../src/requests/protocol/retry.js'

async function run<T> (clock: ManualClock, promise: Promise<T>): Promise<T> {
  let done = false
  const end = (): void => { done = true }
  promise.then(end, end)
  for (let i = 0; i < 1_000 && !done; i++) await clock.advance(20)
  return await promise
}

function setup (options: Partial<RetryOptions> = {}): { clock: ManualClock, options: RetryOptions } {
  const clock = new ManualClock()
  return { clock, options: { clock, random: () => 0.5, what: 'a test', write: true, timeoutMs: 1_000, ...options } }
}

/** Makes a request whose first attempt fails with `first`. */
async function retryAfter<T> (first: Error, attempt: Attempt<T>, options: RetryOptions): Promise<T> {
  let attempts = 0
  return await retryRequest(async ms => attempts++ === 0 ? await Promise.reject(first) : await attempt(ms), options)
}

describe('retryRequest', () => {
  it('does not send a write to a busy group when its time is nearly over', async () => {
    const { clock, options } = setup()
    const attempt = async (ms: number): Promise<void> => { throw ms < 250 ? new UnknownOutcomeError('late') : new BusyError('busy') }
    await expect(run(clock, retryRequest(attempt, options))).rejects.toMatchObject({ name: 'BusyError', outcome: 'refused' })
  })

  it('does not send a refused write again in the last moment', async () => {
    const { clock, options } = setup()
    const attempt = async (ms: number): Promise<void> => {
      if (ms < 50) throw new RequestLostError('time is up', true)
      await new Promise<void>(resolve => { clock.setTimer(ms - 40, resolve) })
      throw new NoLeaderError('none')
    }
    await expect(run(clock, retryRequest(attempt, options))).rejects.toMatchObject({ name: 'NoLeaderError', outcome: 'refused' })
  })

  it('repeats an attempt until it succeeds, and passes it the remaining time', async () => {
    const { clock, options } = setup()
    const left: number[] = []
    const attempt = vi.fn(async (ms: number) => {
      left.push(ms)
      if (left.length < 4) throw new BusyError('busy')
      return 'done'
    })
    expect(await run(clock, retryAfter(new BusyError('busy'), attempt, options))).toBe('done')
    expect(left).toHaveLength(4)
    expect([...left].sort((a, b) => b - a)).toEqual(left)
    expect(left[0]).toBeLessThan(1_000)
  })

  it.each([
    new UnknownOutcomeError('x'), new StorePoisonedError('x'), new MembershipError('x'), new NotAuthorizedError('x'), new HandleClosedError('x'), new TypeError('a bug')
  ])('does not repeat a write after %o', async error => {
    const { options } = setup()
    const attempt = vi.fn(async () => 'done')
    await expect(retryAfter(error, attempt, options)).rejects.toBe(error)
    expect(attempt).not.toHaveBeenCalled()
  })

  it.each([new UnknownOutcomeError('x'), new StorePoisonedError('x'), new RequestLostError('x', true), new ClosedError('of the peer')])('repeats a read after %o', async error => {
    const { clock, options } = setup({ write: false })
    expect(await run(clock, retryAfter(error, async () => 'done', options))).toBe('done')
  })

  it('reports the lost response of a write as an unknown outcome, and says why it was lost', async () => {
    const { options } = setup()
    const outcome = retryAfter(new RequestLostError('the stream ended', true), async () => 'done', options)
    await expect(outcome).rejects.toThrow(UnknownOutcomeError)
    await expect(outcome).rejects.toThrow('was lost (the stream ended)')
  })

  it('stops after the timeout with the last error, and says that nothing was written', async () => {
    const { clock, options } = setup()
    const cases: Array<[Error, new (message: string) => Error]> = [
      [new NotLeaderError('not me'), NoLeaderError], [new NoLeaderError('none'), NoLeaderError], [new BusyError('busy'), BusyError],
      [new UnavailableError('no route'), UnavailableError], [new RequestLostError('dead', false), UnavailableError]
    ]
    for (const [failure, expected] of cases) {
      const startedAt = clock.now()
      const error = await run(clock, retryAfter(failure, async () => { throw failure }, options).catch((e: unknown) => e)) as Error
      expect(error).toBeInstanceOf(expected)
      expect(error.message).toMatch(/a test gave up after 1000 ms, nothing was written/)
      expect(clock.now() - startedAt).toBeLessThanOrEqual(1_040)
    }
  })

  it('reports the last real failure, not that there were no peers left', async () => {
    const { clock, options } = setup()
    const error = await run(clock, retryAfter(new BusyError('busy'), async () => { throw new NoPeerError('nobody') }, options).catch((e: unknown) => e))
    expect(error).toBeInstanceOf(BusyError)
  })

  it('reports a group without a leader, even if the last peer that it tried does not host the namespace', async () => {
    const { clock, options } = setup()
    const elsewhere = async (): Promise<void> => { throw new UnknownNamespaceError('not here') }
    await expect(run(clock, retryAfter(new NoLeaderError('forming'), elsewhere, options))).rejects.toThrow(NoLeaderError)
  })

  it("reports a peer's refusal, even if the timeout cuts off the last attempt", async () => {
    const { clock, options } = setup({ write: false })
    const cutOff = async (ms: number): Promise<void> => {
      await new Promise((_resolve, reject) => { clock.setTimer(ms, () => { reject(new RequestLostError('time is up', true)) }) })
    }
    await expect(run(clock, retryAfter(new UnknownNamespaceError('not here'), cutOff, options))).rejects.toThrow('not here')
  })

  it.each<[Error, Error]>([
    [new ForeignClusterError('x'), new RequestLostError('dead', false)], [new ForeignClusterError('x'), new UnknownNamespaceError('x')],
    [new ForeignClusterError('x'), new UnreachableError('x')], [new ForeignClusterError('x'), new ClosedError('x')], [new NoLeaderError('x'), new ForeignClusterError('x')]
  ])('reports %o and not %o, in whichever order they come', async (better, worse) => {
    const { clock, options } = setup()
    for (const [first, later] of [[better, worse], [worse, better]]) {
      await expect(run(clock, retryAfter(first, async () => { throw later }, options))).rejects.toMatchObject({ name: better.name })
    }
  })

  it('stops if two members name each other as leader', async () => {
    const { clock, options } = setup()
    const attempt = vi.fn(async () => { throw new NotLeaderError('not me', 'the other') })
    await expect(run(clock, retryAfter(new NotLeaderError('not me', 'the other'), attempt, options))).rejects.toThrow(NoLeaderError)
    expect(attempt.mock.calls.length).toBeLessThan(20)
  })

  it('stops when the caller aborts, with the reason of the caller', async () => {
    const { clock, options } = setup()
    const controller = new AbortController()
    const result = retryAfter(new BusyError('busy'), async () => { throw new BusyError('busy') }, { ...options, signal: controller.signal })
    await clock.advance(10)
    controller.abort(new Error('bored'))
    await expect(result).rejects.toThrow('bored')
  })
})
