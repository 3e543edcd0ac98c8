import { beforeEach, describe, expect, it } from 'vitest'
import { EventStreams } from '../../../src/addons/gateway/event-stream.js'
import { UnavailableError } from '../../../src/errors.js'
import { ManualClock } from '../../formation/clock.js'
import type { ServerEvent } from '../../../src/addons/gateway/event-stream.js'
import type { Chunk, Reply } from '../../../src/addons/gateway/reply.js'

const always = { principal: 'operator', isOperator: true, isValid: () => true }
const token = { principal: 'token:ci', isOperator: false, isValid: () => true }

let clock: ManualClock
let errors: unknown[]
let streams: EventStreams
beforeEach(() => {
  clock = new ManualClock()
  errors = []
  streams = new EventStreams(clock, 3, error => { errors.push(error) })
})

/** Yields one event after the other, and counts them. */
function counting (): { source: (signal: AbortSignal) => AsyncGenerator<ServerEvent>, made: () => number, isOver: () => boolean } {
  let [made, isOver] = [0, false]
  return {
    async * source () {
      try {
        for (;;) yield { event: 'n', id: ++made, data: { made } }
      } finally {
        isOver = true
      }
    },
    made: () => made,
    isOver: () => isOver
  }
}

/** Waits for nothing until the stream ends. */
async function * silent (signal: AbortSignal): AsyncGenerator<ServerEvent> {
  await new Promise<void>(resolve => { signal.addEventListener('abort', () => { resolve() }) })
  yield { event: 'late', data: {} }
}

const readerOf = (response: Reply): ReadableStreamDefaultReader<Chunk> => (response.body as ReadableStream<Chunk>).getReader()
const text = ({ value }: { value?: Chunk | undefined }): string => new TextDecoder().decode(typeof value === 'function' ? value() : value as Uint8Array)

describe('an event stream', () => {
  it('produces an event only when the client has read the one before', async () => {
    const { source, made, isOver } = counting()
    const reader = readerOf(streams.respond(always, source))
    expect(text(await reader.read())).toBe('id: 1\nevent: n\ndata: {"made":1}\n\n')
    expect(text(await reader.read())).toContain('"made":2')
    expect(made()).toBe(2)
    await reader.cancel()
    await expect.poll(isOver).toBe(true)
    expect(streams.size).toBe(0)
  })

  it('ends as soon as its caller has no right to it any more', async () => {
    let isValid = true
    const reader = readerOf(streams.respond({ ...token, isValid: () => isValid }, silent))
    const read = reader.read()
    await clock.advance(1_000)
    expect(streams.size).toBe(1)
    isValid = false
    await clock.advance(1_000)
    expect(await read).toEqual({ done: true, value: undefined })
    expect([streams.size, errors]).toEqual([0, []])
  })

  it('keeps an idle connection open', async () => {
    const idle = readerOf(streams.respond(always, silent))
    const read = idle.read()
    await clock.advance(15_000)
    expect(text(await read)).toBe(': still here\n\n')
    expect(streams.size).toBe(1)
  })

  it('is refused if there are too many', () => {
    for (let i = 0; i < 3; i++) streams.respond(always, silent)
    expect(() => streams.respond(always, silent)).toThrow(/open event streams \(3\)/)
    streams.close()
    expect(streams.size).toBe(0)
  })

  it('leaves half of them to others if they are those of one access token', () => {
    for (let i = 0; i < 2; i++) streams.respond(token, silent)
    expect(() => streams.respond(token, silent)).toThrow(/This access token/)
    streams.respond({ ...token, principal: 'token:other' }, silent)
    streams.close()
    streams.respond(token, silent)
  })

  it('that fails as expected leaves nothing in the log', async () => {
    const failing = (error: Error) => async function * (): AsyncGenerator<ServerEvent> { throw error }
    for (const error of [new UnavailableError('stopped'), new TypeError('a fault')]) {
      expect((await readerOf(streams.respond(always, failing(error))).read()).done).toBe(true)
    }
    expect(errors).toEqual([new TypeError('a fault')])
  })
})
