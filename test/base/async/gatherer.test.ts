import { describe, expect, it } from 'vitest'
import { Gatherer } from '../../../src/base/async/gatherer.js'
import { ManualClock, settle } from '../../node/support/manual-clock.js'

interface Sent { readonly inputs: readonly string[], readonly options: string, readonly signal: AbortSignal | undefined }

function setup (answer: (inputs: readonly string[]) => Promise<ReadonlyArray<string | Error>>): {
  clock: ManualClock,
  sent: Sent[],
  call: (input: string, kind?: string, signal?: AbortSignal) => Promise<string>
} {
  const clock = new ManualClock()
  const sent: Sent[] = []
  const gatherer = new Gatherer<string, string, string>({
    clock,
    maxCalls: 3,
    maxBytes: 10,
    sendBatch: async (inputs, options, signal) => {
      sent.push({ inputs, options, signal })
      return await answer(inputs)
    },
    givenUp: (input, reason) => new Error(`${input} was given up: ${String(reason)}`)
  })
  return { clock, sent, call: async (input, kind = '', signal) => await gatherer.call(input, { kind, options: kind, size: input.length, signal }) }
}

const echo = async (inputs: readonly string[]): Promise<string[]> => inputs.map(input => `${input}!`)

describe('a gatherer', () => {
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

  it('fails all calls of a group if it cannot be sent, or if the number of results is wrong', async () => {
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
