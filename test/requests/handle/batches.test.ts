import { describe, expect, it } from 'vitest'
import { nextTurn, systemClock } from '../../../src/base/async/clock.js'
import { Backlog } from '../../../src/requests/handle/backlog.js'
import { backlogContext } from '../../node/support/backlog-context.js'
import { ManualClock, settle } from '../../node/support/manual-clock.js'
import type { Clock } from '../../../src/base/async/clock.js'

interface Sent { readonly inputs: readonly string[], readonly options: string, readonly signal: AbortSignal | undefined }

type Answer = (inputs: readonly string[]) => Promise<ReadonlyArray<string | Error>>

function backlogOn (clock: Clock, answer: Answer) {
  const sent: Sent[] = []
  const backlog = new Backlog<string, { kind: string, signal?: AbortSignal }, string>(backlogContext(clock), {
    window: { least: 512, first: 512, most: 512, delayMs: 100 },
    maxCalls: 3,
    mayGrowTo: bytes => bytes <= 10,
    send: async (inputs, { kind, signal }) => {
      sent.push({ inputs, options: kind, signal })
      return await answer(inputs)
    },
    givenUp: (input, reason) => new Error(`${input} was given up: ${String(reason)}`)
  })
  const call = (input: string, kind = '', signal?: AbortSignal) => backlog.call(input, { kind, options: { kind }, size: input.length, signal })
  return { sent, call }
}

function setup (answer: Answer) {
  const clock = new ManualClock()
  return { clock, ...backlogOn(clock, answer) }
}

const echo = async (inputs: readonly string[]): Promise<string[]> => inputs.map(input => `${input}!`)

describe('a backlog', () => {
  it('sends the calls of a turn together, and gives each its own result', async () => {
    const { clock, sent, call } = setup(async inputs => inputs.map(input => input === 'b' ? new Error('refused') : `${input}!`))
    const calls = Promise.allSettled([call('a'), call('b'), call('c')])
    await clock.advance(0)
    expect((await calls).map(result => result.status === 'fulfilled' ? result.value : (result.reason as Error).message)).toEqual(['a!', 'refused', 'c!'])
    const later = call('d')
    await clock.advance(0)
    expect(await later).toBe('d!')
    expect(sent.map(({ inputs }) => inputs)).toEqual([['a', 'b', 'c'], ['d']])
  })

  it('keeps the order, and separates calls of other kinds and calls over the limits', async () => {
    const { clock, sent, call } = setup(echo)
    const calls = [call('a'), call('b', 'x'), call('c'), call('d'), call('e'), call('f'), call('123456789'), call('12'), call('more than ten')]
    await clock.advance(0)
    await Promise.all(calls)
    expect(sent.map(({ inputs, options }) => [options, ...inputs])).toEqual([['', 'a'], ['x', 'b'], ['', 'c', 'd', 'e'], ['', 'f', '123456789'], ['', '12'], ['', 'more than ten']])
  })

  it('fails all calls of a request if it cannot be sent, or if the number of results is wrong', async () => {
    for (const answer of [async () => { throw new Error('no leader') }, async () => ['one']]) {
      const { clock, call } = setup(answer)
      const calls = Promise.allSettled([call('a'), call('b')])
      await clock.advance(0)
      expect((await calls).map(({ status }) => status)).toEqual(['rejected', 'rejected'])
    }
  })

  it('passes on a signal that all callers share', async () => {
    const { clock, sent, call } = setup(echo)
    const { signal } = new AbortController()
    const calls = [call('a', '', signal), call('b', '', signal)]
    await clock.advance(0)
    await Promise.all(calls)
    expect(sent[0].signal).toBe(signal)
  })

  it('lets a caller give up alone, before and after its call was sent', async () => {
    let answer = (_: string[]): void => {}
    const { clock, sent, call } = setup(async () => await new Promise(resolve => { answer = resolve }))
    const [early, late] = [new AbortController(), new AbortController()]
    const gone = call('a', '', early.signal)
    early.abort('too slow')
    await expect(call('x', '', early.signal)).rejects.toBe('too slow')
    const [b, c] = [call('b', '', late.signal), call('c')]
    const ended = Promise.allSettled([gone, b])
    await clock.advance(0)
    late.abort('too slow')
    expect(await ended).toMatchObject([{ reason: 'too slow' }, { reason: { message: 'b was given up: too slow' } }])
    await settle()
    answer(['b!', 'c!'])
    expect(await c).toBe('c!')
    expect(sent.map(({ inputs }) => inputs)).toEqual([['b', 'c']])
  })
})

describe('on the event loop', () => {
  it('a single call waits for no further round', async () => {
    const { call } = backlogOn(systemClock, echo)
    for (let i = 0; i < 3; i++) {
      const turn = new Promise(resolve => { setImmediate(resolve, 'turn') })
      expect(await Promise.race([turn, call('a')])).toBe('a!')
      await nextTurn(systemClock)
    }
  })

  it('calls at the ends of promise chains share a request', async () => {
    const { sent, call } = backlogOn(systemClock, echo)
    await Promise.all([0, 1, 20].map(async steps => {
      for (let i = 0; i < steps; i++) await Promise.resolve()
      await call(String(steps))
    }))
    expect(sent.map(({ inputs }) => inputs)).toEqual([['0', '1', '20']])
  })

  it('callers that separate events wake share a request, once there have been several', async () => {
    const { sent, call } = backlogOn(systemClock, echo)
    for (let i = 0; i < 2; i++) {
      await Promise.all(['a', 'b', 'c'].map(input => new Promise(resolve => { setImmediate(() => { resolve(call(input)) }) })))
    }
    expect(sent.map(({ inputs }) => inputs.join(''))).toEqual(['a', 'bc', 'abc'])
  })

  it('a loop of calls that need no I/O lets other work run', async () => {
    const { call } = backlogOn(systemClock, echo)
    let [turns, isOver] = [0, false]
    const count = (): void => { if (!isOver) setImmediate(() => { turns++; count() }) }
    count()
    for (let i = 0; i < 20; i++) await call('a')
    isOver = true
    expect(turns).toBeGreaterThanOrEqual(10)
  })
})
