import { setImmediate } from 'node:timers/promises'
import { describe, expect, it } from 'vitest'
import { systemClock } from '../../../src/base/async/clock.js'
import { Scheduler } from '../../../src/scheduling/scheduler.js'
import { BusyError } from '../../../src/errors.js'
import { CommandConnection } from '../../../src/wire/command/command-connection.js'
import { CommandStream } from '../../../src/wire/command/command-stream.js'
import { encodeCommandHello } from '../../../src/wire/command/commands.js'
import { CommandFrame, Consistency } from '../../../src/wire/command/pb/command.js'
import { joinFrames } from '../../../src/wire/stream/frames.js'
import { encodeFrame } from '../../../src/wire/stream/writer.js'
import { FakeStream, PEER } from '../../fuzz/fake-stream.js'
import type { RequestBody } from '../../../src/wire/command/command-connection.js'
import type { CommandStreamInit } from '../../../src/wire/command/command-stream.js'

const MIB = 1 << 20
const LARGE = new Uint8Array(MIB)
const SMALL = new Uint8Array(10)
const [BUSY, QUIET] = ['/raft/busy', '/raft/quiet']
const ends = { maxFrameBytes: 8 * MIB, self: PEER, salt: new Uint8Array(32) }

const get = (namespace: string): RequestBody =>
  ({ namespace, forwarded: false, timeoutMs: 1, get: { key: SMALL, consistency: Consistency.STALE } })
const put = (namespace: string, command = SMALL): RequestBody =>
  ({ namespace, forwarded: false, timeoutMs: 1, propose: { command, kv: true } })
const times = <T>(count: number, item: T): T[] => new Array<T>(count).fill(item)
const framesOf = (stream: FakeStream): CommandFrame[] => stream.frames.map(frame => CommandFrame.decode(frame))

function drain (stream: FakeStream): void {
  stream.writableNeedsDrain = false
  stream.dispatchEvent(new Event('drain'))
}

/** Serves a stream whose peer does not read yet. Responses for {@link BUSY} are large. */
async function serve (
  init: Partial<CommandStreamInit> = {}
): Promise<{ stream: FakeStream, served: CommandStream, ask: (bodies: RequestBody[]) => Promise<void> }> {
  const stream = new FakeStream()
  const served = new CommandStream(stream.asStream, PEER, {
    ...ends,
    clock: systemClock,
    maxQueueBytes: 8.5 * MIB,
    limit: { enter: () => undefined, leave: () => {} },
    keys: { ringOf: () => undefined, hosts: () => true },
    handle: async ({ namespace, propose }) => {
      const value = namespace === BUSY ? LARGE : SMALL
      return propose === undefined ? { got: { found: true, value } } : { proposed: { index: 1, result: value, refused: [] } }
    },
    onSealRejected: () => {},
    onError: text => { throw new Error(text) },
    onClose: () => {},
    ...init
  })
  stream.writableNeedsDrain = true
  await setImmediate()
  stream.deliver(joinFrames([encodeCommandHello()]))
  let id = 0
  const ask = async (bodies: RequestBody[]): Promise<void> => {
    const requests = bodies.map(body => ({ id: ++id, ...body }))
    stream.deliver(joinFrames([encodeFrame(CommandFrame, { requests, responses: [], cancels: [] })]))
    await setImmediate()
  }
  return { stream, served, ask }
}

const outcomesOf = (stream: FakeStream): Array<[number, string]> =>
  framesOf(stream).flatMap(({ responses }) => responses).map(({ id, failure }) => [id, failure?.name ?? 'served'])

describe('the requests on a command stream', () => {
  it.each([[8, LARGE], [4_000, SMALL]])('take turns: a small one passes %d of another namespace, which keep their order', async (count, command) => {
    const stream = new FakeStream()
    const connection = new CommandConnection(stream.asStream, PEER, { ...ends, maxInflight: 8_192, maxInflightBytes: 64 * MIB })
    const calls = Promise.allSettled([...times(count, put(BUSY, command)), put(QUIET)].map(async body => await connection.request(body)))
    await setImmediate()
    const sent = framesOf(stream).flatMap(({ requests }) => requests)
    expect(sent.findIndex(({ namespace }) => namespace === QUIET)).toBe(command === LARGE ? 0 : 1)
    expect(sent.filter(({ namespace }) => namespace === BUSY).map(({ id }) => id)).toEqual(times(count, 0).map((_, i) => i + 1))
    await connection.close()
    await calls
  })
})

describe('the responses on a command stream', () => {
  it('take turns: a small one passes the large ones of another namespace', async () => {
    const { stream, ask } = await serve()
    await ask(times(4, get(BUSY)))
    await ask([get(QUIET)])
    drain(stream)
    expect(outcomesOf(stream).map(([id]) => id)).toEqual([5, 1, 2, 3, 4])
  })

  it('hold back only the namespace that fills their queue', async () => {
    const { stream, ask } = await serve()
    await ask(times(128, get(BUSY)))
    await ask([get(QUIET), put(QUIET)])
    drain(stream)
    expect(stream.ended).toBe(false)
    const outcomes = outcomesOf(stream)
    expect(outcomes.slice(0, 2)).toEqual([[129, 'served'], [130, 'served']])
    expect(outcomes.slice(2).map(([, outcome]) => outcome)).toEqual([...times(8, 'served'), ...times(120, 'BusyError')])
  })

  it('keep the results of writes that have happened, and refuse further writes before they do', async () => {
    const { stream, ask } = await serve()
    await ask(times(12, put(BUSY)))
    await ask([put(BUSY), put(QUIET)])
    drain(stream)
    expect(outcomesOf(stream).map(([, outcome]) => outcome)).toEqual([...times(13, 'served'), 'BusyError'])
  })

  it('close the stream if those that cannot be refused use up the reserve', async () => {
    const { stream, ask } = await serve()
    await ask(times(17, put(BUSY)))
    expect(stream.abortedWith).toBeInstanceOf(BusyError)
  })
})

describe('a command stream with a scheduler', () => {
  /** Returns a scheduler whose time passes only with the work that the test reports, and whose rounds the test begins. */
  function scheduled (workMs: () => number): { scheduler: Scheduler, nextRound: () => Promise<void>, rounds: Array<() => void> } {
    const rounds: Array<() => void> = []
    const scheduler = new Scheduler({ now: workMs, setImmediate: fire => { rounds.push(fire); return { cancel: () => {} } } })
    const nextRound = async (): Promise<void> => {
      for (const fire of rounds.splice(0)) fire()
      await setImmediate()
    }
    return { scheduler, nextRound, rounds }
  }

  it('sends a backlog over several rounds, a small response at once, and the rest when it closes', async () => {
    const { scheduler, nextRound } = scheduled((): number => 2 * stream.frames.filter(({ length }) => length > MIB).length)
    const { stream, ask, served } = await serve({ scheduler, maxQueueBytes: 64 * MIB })
    for (let i = 0; i < 8; i++) await ask([get(BUSY)])
    drain(stream)
    expect(outcomesOf(stream).map(([id]) => id)).toEqual([1, 2])
    await ask([get(QUIET)])
    expect(outcomesOf(stream).map(([id]) => id)).toEqual([1, 2, 9])
    await nextRound()
    expect(outcomesOf(stream).map(([id]) => id)).toEqual([1, 2, 9, 3, 4])
    await served.close()
    expect(outcomesOf(stream)).toHaveLength(9)
  })

  it('begins a burst of requests over several rounds and in order, and lets those of another namespace pass', async () => {
    const begun: number[] = []
    const { scheduler, nextRound, rounds } = scheduled(() => begun.length / 8)
    const { ask } = await serve({ scheduler, handle: async ({ id }) => { begun.push(id); return {} } })
    await ask([...times(500, put(BUSY)), put(QUIET)])
    await ask([put(BUSY)])
    await ask([put('/raft/alone')])
    await ask(times(2, { namespace: BUSY, forwarded: false, timeoutMs: 1, keepAlive: { leases: [1] } }))
    expect(begun.slice(24)).toEqual([503, 504, 505])
    await nextRound()
    expect(begun).toContain(501)
    while (rounds.length > 0) {
      const before = begun.length
      await nextRound()
      expect(begun.length - before).toBeLessThanOrEqual(24)
    }
    expect(begun.filter(id => id <= 500 || id === 502)).toEqual([...times(500, 0).map((_, i) => i + 1), 502])
  })

  it('begins a few requests together although the round is over, so that they can share a log entry', async () => {
    const begun: number[] = []
    const { scheduler } = scheduled(() => 10 * begun.length)
    const { ask } = await serve({ scheduler, handle: async ({ id }) => { begun.push(id); return {} } })
    await ask(times(3, put(QUIET)))
    expect(begun).toEqual([1, 2, 3])
  })

  it('serves a single small request without a round', async () => {
    const { scheduler, rounds } = scheduled(() => 0)
    const { stream, ask } = await serve({ scheduler })
    drain(stream)
    await ask([get(QUIET)])
    expect([outcomesOf(stream), rounds]).toEqual([[[1, 'served']], []])
  })
})
