import { generateKeyPair } from '@libp2p/crypto/keys'
import { peerIdFromPrivateKey } from '@libp2p/peer-id'
import { describe, expect, it, vi } from 'vitest'
import {
  errorFromWire, BusyError, ClosedError, ForeignClusterError, InvalidArgumentError, NoLeaderError, NotLeaderError, StoreCorruptError, StoreIOError, TooLargeError,
  UnavailableError, UnknownNamespaceError, UnknownOutcomeError
} from '../../../src/errors.js'
import { errorText } from '../../../src/cli/output.js'
import { Client } from '../../../src/requests/client/client.js'
import { resolveClientOptions } from '../../../src/api/options.js'
import { RequestLostError, UnreachableError } from '../../../src/wire/index.js'
import { decodeCounters, queueKeys } from '../../../src/kv/rules/queue-rows.js'
import { MemoryKv } from '../../machine/memory-view.js'
import { ManualClock } from '../../node/support/manual-clock.js'
import { silentLog } from '../../../src/base/log.js'
import type { ClientRouting } from '../../../src/requests/client/client-routing.js'
import type { Got, RequestBody, Response } from '../../../src/wire/index.js'
import type { PeerId } from '@libp2p/interface'

const makePeer = async (): Promise<PeerId> => peerIdFromPrivateKey(await generateKeyPair('Ed25519'))
const [a, b] = await Promise.all([makePeer(), makePeer()])
const utf8 = (text: string): Uint8Array<ArrayBuffer> => new TextEncoder().encode(text)
const written = (revision: number): Response => ({ id: 1, proposed: { index: revision, result: Uint8Array.of(0, 0, 0, 0, 0, 0, 0, 0, revision), refused: [] } })
const got = (value: string): Response => ({ id: 1, got: { found: true, value: utf8(value), facts: { createRevision: 1, modRevision: 2, version: 1, lease: 0 } } })

type Answer = Response | Error | 'silence' | 'no stream'
interface Setup { clock: ManualClock, client: Client, asked: Array<{ peer: PeerId, body: RequestBody, timeoutMs: number }>, routing: ClientRouting, search: ReturnType<typeof vi.fn> }

/** Creates a client with simulated peers. Each peer gives its answers in order, and repeats the last one. */
function setup (answers: Map<PeerId, Array<Answer | ((body: RequestBody) => Answer)>>, options = {}): Setup {
  const clock = new ManualClock()
  const asked: Setup['asked'] = []
  let routing: ClientRouting | undefined
  const search = vi.fn()
  const client = new Client({
    namespace: '/raft/t',
    clusterId: new Uint8Array(32),
    options: resolveClientOptions(options),
    clock,
    random: () => 0.5,
    newId: () => '0123456789abcdef',
    log: silentLog,
    finder: r => {
      routing = r
      for (const peer of answers.keys()) r.add(peer)
      return { refresh: () => {}, search, report: () => 'peer x does not serve it', reach: async () => true, close: () => {} }
    },
    signJoin: async () => { throw new Error('not here') },
    port: {
      request: async (peer, body, { timeoutMs, connectMs = timeoutMs, signal }) => {
        asked.push({ peer, body, timeoutMs })
        const list = [...answers].find(([p]) => p.equals(peer))?.[1] ?? [new UnavailableError('cannot be dialled')]
        const next = list.length > 1 ? list.shift() : list[0]
        const answer = typeof next === 'function' ? next(body) : next
        if (answer instanceof Error) throw answer
        if (answer !== undefined && answer !== 'silence' && answer !== 'no stream') return answer
        return await new Promise<Response>((_resolve, reject) => {
          const lost = (cause: unknown) => (): void => { reject(new RequestLostError('no answer', answer !== 'no stream', { cause })) }
          clock.setTimer(answer === 'no stream' ? connectMs : timeoutMs, lost('time'))
          signal?.addEventListener('abort', lost(signal.reason))
        })
      }
    }
  })
  return { clock, client, asked, routing: routing as unknown as ClientRouting, search }
}

/** Runs simulated time until the promise settles. */
async function run<T> (clock: ManualClock, promise: Promise<T>): Promise<T> {
  let done = false
  const end = (): void => { done = true }
  promise.then(end, end)
  for (let i = 0; i < 2_000 && !done; i++) await clock.advance(20)
  if (!done) throw new Error('nothing after 40 s')
  return await promise
}

describe('a client whose member cannot read its data', () => {
  it.each([new StoreCorruptError('damaged'), new StoreIOError('unreadable')])('goes to another member after %o', async error => {
    const { clock, client, asked } = setup(new Map<PeerId, Answer[]>([[a, [written(6), error]], [b, [written(7)]]]))
    await run(clock, client.set('k', 'v'))
    await run(clock, client.set('k', 'v'))
    expect(asked.map(({ peer }) => peer)).toEqual([a, a, b])
  })
})

describe('a renewal that is overdue', () => {
  it('goes on waiting for its member, while the next one goes to another', async () => {
    const kept: Response = { id: 1, leaseList: { leases: [{ id: 7, ttlMs: 10_000 }], more: false } }
    const { clock, client, asked } = setup(new Map<PeerId, Answer[]>([[a, [written(7), 'silence']], [b, [kept]]]))
    const lease = await run(clock, client.lease())
    await clock.advance(6_000)
    expect(asked.slice(1).map(({ peer, timeoutMs }) => [peer, timeoutMs])).toEqual([[a, 10_000], [b, 10_000]])
    expect(lease.remaining()).toBeGreaterThan(9_000)
  })
})

describe('a client with an access token', () => {
  it('shows it with every request', async () => {
    const { clock, client, asked } = setup(new Map([[a, [written(7)]]]), { accessToken: 'token' })
    await run(clock, client.set('k', 'v'))
    await run(clock, client.set('k', 'v'))
    expect(asked.map(({ body }) => body.accessToken)).toEqual(['token', 'token'])
  })
})

describe('a client that meets another group of its name', () => {
  /** Each refusal is followed by the client's question whether that group has replaced its own. */
  const foreign = (): Answer[] => Array.from({ length: 500 }, () => [new ForeignClusterError('another group'), { id: 1 }]).flat()
  const short = { timeouts: { request: 300, attempt: 300 } }

  it('reports it in every call if its own members are gone, also in a call that does not ask that peer', async () => {
    const { clock, client } = setup(new Map([[a, foreign()], [b, [new RequestLostError('dead', false), new UnreachableError('dead')]]]), short)
    for (let i = 0; i < 20; i++) {
      await expect(run(clock, client.get('k'))).rejects.toThrow(ForeignClusterError)
      await expect(run(clock, client.set('k', 'v'))).rejects.toThrow(ForeignClusterError)
    }
  })

  it('does not report it while its own group only lacks a leader', async () => {
    const { clock, client } = setup(new Map([[a, foreign()], [b, [new NoLeaderError('an election')]]]), short)
    const names = new Set<string>()
    for (let i = 0; i < 40; i++) await run(clock, client.get('k')).catch((error: Error) => names.add(error.name))
    expect(names).toContain('NoLeaderError')
    expect(names).not.toContain('ForeignClusterError')
  })

  it('does not report it before it has tried all members', async () => {
    const { clock, client } = setup(new Map<PeerId, Answer[]>([[a, foreign()], [b, ['no stream']], [await makePeer(), [got('v')]]]), short)
    await expect(run(clock, client.get('k'))).rejects.toThrow(UnavailableError)
    expect(await run(clock, client.getText('k'))).toBe('v')
  })
})

describe('a consumer whose leader is frozen', () => {
  /** Answers as a new leader that has the take of the frozen one. */
  function twoPeers (frozenAfter: number): Setup & { kv: MemoryKv } {
    const kv = new MemoryKv()
    kv.apply({ type: 'queue-push', queue: 'q', value: utf8('x') })
    let requests = 0
    const serve = (freezes: boolean) => (body: RequestBody): Answer => {
      if (body.propose === undefined) return 'silence'
      const result = kv.apply(body.propose.command).answer as Uint8Array<ArrayBuffer>
      return freezes && ++requests > frozenAfter ? 'silence' : { id: 1, proposed: { index: kv.revision, result, refused: [] } }
    }
    const made = setup(new Map([[a, [serve(true)]], [b, [serve(false)]]]))
    made.routing.leads(a)
    return { kv, ...made }
  }

  it('gives back its take through another peer, long before the timeout of a request', async () => {
    const { clock, client, kv } = twoPeers(0)
    const [stop, start] = [new AbortController(), clock.now()]
    const working = client.queue('q').consume(() => {}, { signal: stop.signal })
    await clock.advance(20)
    stop.abort()
    await run(clock, working)
    expect(clock.now() - start).toBeLessThan(3_000)
    expect(decodeCounters(kv.view.row(queueKeys('q').counters)?.value)).toMatchObject({ ready: 1, taken: 0 })
  })

  it('keeps its attempts short while other members still forward to that leader', async () => {
    const { clock, client, asked } = setup(new Map([[a, ['silence']], [b, ['silence']]]))
    const popping = client.queue('q').pop({ wait: Infinity })
    for (let i = 0; i < 100; i++) await clock.advance(100)
    expect(asked.slice(0, 4).map(({ timeoutMs }) => timeoutMs)).toEqual([2_000, 2_000, 2_000, 2_000])
    await Promise.all([expect(run(clock, popping)).rejects.toThrow(), client.close()])
  })

  it('repeats an acknowledgement at another peer', async () => {
    const { clock, client } = twoPeers(1)
    const [item] = await run(clock, client.queue('q').pop())
    const start = clock.now()
    await run(clock, item.ack())
    expect(clock.now() - start).toBeLessThan(3_000)
  })
})

describe('Client', () => {
  it('sets and gets', async () => {
    const { clock, client, asked } = setup(new Map([[a, [written(7), got('v')]]]))
    expect(await run(clock, client.set('k', 'v'))).toEqual({ revision: 7 })
    expect(await run(clock, client.get('k'))).toEqual(utf8('v'))
    expect(asked.map(({ body }) => ({ namespace: body.namespace, forwarded: body.forwarded }))).toEqual([{ namespace: '/raft/t', forwarded: false }, { namespace: '/raft/t', forwarded: false }])
    expect(asked[0]?.body.timeoutMs).toBeLessThan(10_000)
  })

  it.each(['stale', 'bounded'] as const)('repeats a %s read as a linearizable one if its answer is older than a barrier', async consistency => {
    const at = (revision: number): Response => ({ id: 1, got: { ...got(`at ${revision}`).got as Got, freshness: { revision } } })
    const { clock, client, asked } = setup(new Map([[a, [{ id: 1, index: { index: 9, revision: 7 } }, at(6), at(8), at(7)]]]))
    await run(clock, client.barrier())
    expect(await run(clock, client.getText('k', { consistency }))).toBe('at 8')
    expect(await run(clock, client.getText('k', { consistency }))).toBe('at 7')
    expect(asked.slice(1).map(({ body }) => body.get?.consistency)).toEqual([consistency.toUpperCase(), 'LINEARIZABLE', consistency.toUpperCase()])
  })

  it('names the barrier if a stale read fails because its member is behind it', async () => {
    const old: Response = { id: 1, got: { ...got('old').got as Got, freshness: { revision: 6 } } }
    const refusals = Array.from({ length: 500 }, () => new NoLeaderError('no leader'))
    const { clock, client } = setup(new Map([[a, [{ id: 1, index: { index: 9, revision: 7 } }, old, ...refusals]]]))
    await run(clock, client.barrier())
    await expect(run(clock, client.get('k', { consistency: 'stale' }))).rejects.toThrow(/not reached this client's last barrier.*no leader/)
  })

  it('sends the next request to the leader that a response names', async () => {
    const { clock, client, asked } = setup(new Map([[a, [{ ...written(1), leader: b.toString() }]], [b, [written(2)]]]))
    await run(clock, client.set('k', 'v'))
    expect(await run(clock, client.set('k', 'v'))).toEqual({ revision: 2 })
    expect(asked.map(({ peer }) => peer.toString())).toEqual([a.toString(), b.toString()])
  })

  it('follows a NotLeaderError without delay', async () => {
    const { clock, client } = setup(new Map([[a, [new NotLeaderError('no', b.toString())]], [b, [written(2)]]]))
    const before = clock.now()
    const result = client.set('k', 'v')
    await clock.advance(0)
    expect(await result).toEqual({ revision: 2 })
    expect(clock.now()).toBe(before)
  })

  it.each([
    ['Busy', new BusyError('later')], ['no leader yet', new NoLeaderError('none')], ['a closing peer', new ClosedError('closing')],
    ['a request that never left', new RequestLostError('dead stream', false)], ['a peer that does not host it', new UnknownNamespaceError('not here')],
    ['a peer that cannot be dialled', new UnavailableError('no route')]
  ])('repeats a write after %s, because it was refused', async (_what, error) => {
    const { clock, client, asked } = setup(new Map([[a, [error, written(3)]]]))
    expect(await run(clock, client.set('k', 'v'))).toEqual({ revision: 3 })
    expect(asked).toHaveLength(2)
  })

  it('never repeats a write after a lost response', async () => {
    const { clock, client, asked } = setup(new Map([[a, [new RequestLostError('dead stream', true), written(3)]], [b, [written(4)]]]))
    const error = await run(clock, client.set('k', 'v').catch((e: unknown) => e))
    expect(error).toBeInstanceOf(UnknownOutcomeError)
    expect(error).toMatchObject({ outcome: 'unknown' })
    expect(asked).toHaveLength(1)
  })

  it('never repeats a write after the peer has reported an unknown outcome', async () => {
    const { clock, client, asked } = setup(new Map([[a, [new UnknownOutcomeError('leader fell'), written(3)]]]))
    await expect(run(clock, client.delete('k'))).rejects.toThrow(UnknownOutcomeError)
    expect(asked).toHaveLength(1)
  })

  it('repeats a read at another peer at once after a lost response', async () => {
    const { clock, client, asked } = setup(new Map([[a, [new RequestLostError('dead stream', true)]], [b, [got('v')]]]))
    expect(await run(clock, client.get('k'))).toEqual(utf8('v'))
    expect(asked.map(({ peer }) => peer)).toEqual([a, b])
  })

  it('limits each attempt of a read, but gives a write the whole timeout', async () => {
    const { clock, client, asked } = setup(new Map([[a, ['silence' as const]], [b, [got('v')]]]), { timeouts: { request: 3_000, attempt: 500 } })
    expect(await run(clock, client.get('k'))).toEqual(utf8('v'))
    expect(asked[0]?.timeoutMs).toBe(500)
    const second = setup(new Map([[a, ['silence' as const]]]), { timeouts: { request: 3_000, attempt: 500 } })
    await expect(run(second.clock, second.client.set('k', 'v'))).rejects.toThrow(UnknownOutcomeError)
    expect(second.asked[0]?.timeoutMs).toBe(3_000)
  })

  it('sends a write to another peer if the first one opens no stream, because nothing was sent', async () => {
    const { clock, client, asked } = setup(new Map([[a, ['no stream' as const]], [b, [written(4)]]]), { timeouts: { request: 3_000, attempt: 500 } })
    expect(await run(clock, client.set('k', 'v'))).toEqual({ revision: 4 })
    expect(asked.map(({ peer }) => peer)).toEqual([a, b])
  })

  it('keeps a lease alive through another member if one hangs, with attempts shorter than the ttl', async () => {
    const kept: Response = { id: 1, leaseList: { leases: [{ id: 7, ttlMs: 900 }], more: false } }
    const { clock, client, asked } = setup(new Map([[a, [written(7), 'silence' as const, 'silence' as const, 'silence' as const]], [b, [kept, kept, kept, kept]]]), {
      timeouts: { request: 30_000, attempt: 10_000 }
    })
    const lease = await run(clock, client.lease({ ttl: 900 }))
    await clock.advance(2_000)
    expect(asked.map(({ peer }) => peer).slice(0, 3)).toEqual([a, a, b])
    expect(lease.signal.aborted).toBe(false)
    await client.close()
  })

  it('does not retry errors that are permanent', async () => {
    const { clock, client, asked } = setup(new Map([[a, [new TooLargeError('too large'), written(3)]]]))
    await expect(run(clock, client.set('k', 'v'))).rejects.toThrow(TooLargeError)
    expect(asked).toHaveLength(1)
  })

  it('stops after its timeout, and reports that nothing was written', async () => {
    const { clock, client } = setup(new Map([[a, [new NoLeaderError('none')]]]), { timeouts: { request: 1_000 } })
    const before = clock.now()
    const error = await run(clock, client.set('k', 'v').catch((e: unknown) => e))
    expect(error).toBeInstanceOf(NoLeaderError)
    expect(error).toMatchObject({ outcome: 'refused', message: expect.stringMatching(/nothing was written/) as string })
    expect(clock.now() - before).toBeLessThan(1_200)
  })

  it('lists the peers and their errors when it stops', async () => {
    const { clock, client } = setup(new Map([[a, [new NoLeaderError('no leader here')]], [b, [new BusyError('too busy')]]]), { timeouts: { request: 1_000 } })
    const error = await run(clock, client.set('k', 'v').then(() => { throw new Error('written') }, (error: Error) => error))
    expect(error.message).toContain(`peer ${a.toString()}: no leader here`)
    expect(error.message).toContain(`peer ${b.toString()}: too busy`)
  })

  it('does not repeat the error of its only peer in that list', async () => {
    const { clock, client } = setup(new Map([[a, [new NoLeaderError('no leader here')]]]), { timeouts: { request: 1_000 } })
    await expect(run(clock, client.get('k'))).rejects.toThrow(`after 1000 ms: no leader here (tried peer ${a.toString()}: the same)`)
  })

  it('does not repeat a long reason that several peers have given', async () => {
    const reason = 'start the missing voters. '.repeat(10)
    const answers = new Map([a, b].map((peer, i) => [peer, [errorFromWire('NoLeaderError', `get gave up after ${i} ms: ${reason}`, undefined, { reason })]]))
    const { clock, client } = setup(answers, { timeouts: { request: 1_000 } })
    await expect(run(clock, client.get('k'))).rejects.toThrow(/voters\. +\(tried peer \w+: the same; peer \w+: the same\)$/)
  })

  it('reports only what was missing if the last request of ready is cut off', async () => {
    const answers = [errorFromWire('UnavailableError', 'not ready', undefined, { missing: 'a voter is down' }), 'silence' as const]
    const { clock, client } = setup(new Map([[a, answers]]))
    const error = await run(clock, client.ready({ member: a, timeout: 1_010, onProgress: () => {} }).catch((e: unknown) => e))
    expect(errorText(error)).toBe('/raft/t is not ready after 1010 ms: a voter is down')
  })

  it('searches and waits for peers while it knows none', async () => {
    const { clock, client, routing, search } = setup(new Map())
    const result = client.get('k')
    await clock.advance(100)
    expect(search).toHaveBeenCalledTimes(1)
    routing.add(a)
    await expect(run(clock, result)).rejects.toThrow(UnavailableError) // peer a does not respond
    const nobody = setup(new Map(), { timeouts: { request: 2_000 } })
    await expect(run(nobody.clock, nobody.client.get('k'))).rejects.toThrow('No reachable peer serves /raft/t (peer x does not serve it)')
    expect(nobody.search.mock.calls.length).toBeGreaterThan(2)
  })

  it('ends an aborted read with the reason of the caller, and an aborted write with an unknown outcome', async () => {
    const { client, clock } = setup(new Map([[a, ['silence' as const]]]))
    const reader = new AbortController()
    const read = client.get('k', { signal: reader.signal })
    await clock.advance(10)
    reader.abort(new Error('bored'))
    await expect(read).rejects.toThrow('bored')
    const writer = new AbortController()
    const write = client.set('k', 'v', { signal: writer.signal })
    await clock.advance(500)
    writer.abort(new Error('bored'))
    await expect(write).rejects.toThrow(UnknownOutcomeError)
    await expect(client.set('k', 'v', { signal: AbortSignal.abort(new Error('never began')) })).rejects.toThrow('never began')
  })

  it('checks arguments before it sends a request', async () => {
    const { client, asked } = setup(new Map([[a, [written(1)]]]))
    await expect(client.set('', 'v')).rejects.toThrow(InvalidArgumentError)
    await expect(client.get('k', { consistency: 'perhaps' as never })).rejects.toThrow(InvalidArgumentError)
    await expect(client.apply('x' as never)).rejects.toThrow(InvalidArgumentError)
    await expect(client.batch([])).rejects.toThrow(InvalidArgumentError)
    expect(asked).toHaveLength(0)
  })

  it('handles an invalid response as an unknown outcome of a write, and repeats a read', async () => {
    const { clock, client } = setup(new Map([[a, [{ id: 1 }, { id: 1 }, got('v')]]]))
    await expect(run(clock, client.set('k', 'v'))).rejects.toThrow(UnknownOutcomeError)
    expect(await run(clock, client.get('k'))).toEqual(utf8('v'))
  })

  const changes = { type: 'changes', span: { from: Uint8Array.of() }, position: { revision: 5, skip: 0 }, waitMs: 60_000, maxBytes: 1_000 } as const
  const listen = { type: 'listen', topic: 't', position: { epoch: 1, position: 1 }, waitMs: 60_000 } as const
  const nothing: Response = { id: 1, changeList: { changes: [], next: 6, nextSkip: 0 }, leader: a.toString() }
  const silent: Response = { id: 1, messageList: { messages: [], epoch: 1, position: 1, missed: false } }

  it('distributes watches over all members, and sends other requests to the leader', async () => {
    const { clock, client, asked, routing } = setup(new Map([[a, [nothing, nothing, got('v')]], [b, [nothing]]]))
    routing.hosts(b)
    routing.leads(a)
    for (let i = 0; i < 4; i++) await run(clock, client.ask(changes))
    expect(await run(clock, client.get('k'))).toEqual(utf8('v'))
    expect(asked.map(({ peer }) => peer.equals(a) ? 'a' : 'b').slice(0, 4).sort()).toEqual(['a', 'a', 'b', 'b'])
    expect(asked[4]?.peer).toEqual(a)
  })

  it.each([
    ['a watch', 'another member', changes, nothing, b], ['a subscription', 'the leader', listen, silent, a]
  ])('moves %s to a shared set at %s if the leader is busy, and polls there again later', async (_what, _where, query, answer, next) => {
    const poll = (body: RequestBody): Answer => (body.changes ?? body.listen) === undefined ? 'silence' : answer
    const { clock, client, asked, routing } = setup(new Map([[a, [new BusyError('full'), poll]], [b, [poll]]]))
    routing.leads(a)
    const ending = new AbortController()
    const refused = client.ask(query, { signal: ending.signal }).catch((error: unknown) => error)
    for (let i = 0; i < 5; i++) await clock.advance(20)
    expect(asked.map(({ peer }) => peer)).toEqual([a, next])
    expect(routing.leader).toEqual(a)
    ending.abort()
    expect(await refused).toBe(ending.signal.reason)
    await clock.advance(1_000)
    for (let i = 0; i < 2; i++) await run<unknown>(clock, client.ask(query))
    expect(asked.slice(2).map(({ peer }) => peer)).toContainEqual(a)
  })

  it('uses polls of at most 10 s, even with longer timeouts', async () => {
    const { clock, client, asked } = setup(new Map([[a, ['silence' as const]], [b, [nothing]]]), { timeouts: { request: 600_000, attempt: 60_000 } })
    const answered = client.ask(changes)
    await clock.advance(70_100)
    await answered
    expect(asked.map(({ timeoutMs, body }) => [timeoutMs, body.changes?.waitMs])).toEqual([[70_000, 10_000], [70_000, 10_000]])
  })

  it('does not call a write refused that was sent before close()', async () => {
    const { clock, client } = setup(new Map([[a, ['silence']]]))
    const ended = client.set('k', 'v').catch((error: unknown) => error)
    await clock.advance(10)
    await client.close()
    expect(await run(clock, ended)).toMatchObject({ outcome: 'unknown' })
  })

  it('refuses requests after close(), and ends waiting ones', async () => {
    const { clock, client } = setup(new Map())
    const waiting = client.get('k')
    const watching = (await client.watch({ revision: 1 })).next()
    const over = expect(watching).rejects.toThrow(ClosedError)
    await clock.advance(10)
    await client.close()
    await expect(run(clock, waiting)).rejects.toThrow(ClosedError)
    await over
    await expect(client.get('k')).rejects.toThrow(ClosedError)
    await client.close()
  })
})

it('counts the search for a peer towards the timeout of a write', async () => {
  const answers = new Map<PeerId, Answer[]>()
  const { clock, client, asked, routing } = setup(answers)
  const writing = client.set('key', 'value')
  await clock.advance(4_000)
  answers.set(a, [written(1)])
  routing.add(a)
  await run(clock, writing)
  expect(asked[0].timeoutMs).toBeLessThanOrEqual(resolveClientOptions({}).requestMs - 4_000)
})
