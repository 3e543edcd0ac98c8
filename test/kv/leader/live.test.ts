import { describe, expect, it } from 'vitest'
import { BusyError, ClosedError, EncryptionKeyError, ForeignClusterError, GroupFailedError, NotAuthorizedError, NotLeaderError, StorePoisonedError, UnavailableError } from '../../../src/errors.js'
import { LiveTopics } from '../../../src/kv/leader/live.js'
import { subscribe } from '../../../src/requests/handle/live-subscription.js'
import { silentLog } from '../../../src/base/log.js'
import { ManualClock, settle } from '../../node/support/manual-clock.js'
import type { Answer, TopicPosition } from '../../../src/requests/protocol/queries.js'
import type { LiveSubscription } from '../../../src/recipes/key-value.js'

const NOW: TopicPosition = { epoch: 0, position: 0 }
const say = (text: string): { data: Uint8Array, publisher: string } => ({ data: new TextEncoder().encode(text), publisher: 'p' })
const MIB = 1 << 20
/** A message that counts for so many bytes. */
const sized = (bytes: number): { data: Uint8Array, publisher: string } => ({ data: new Uint8Array(bytes - 256), publisher: 'p' })
const texts = (heard: Answer<'listen'>): string[] => heard.messages.map(({ data }) => new TextDecoder().decode(data))

function leading (term = 1): { clock: ManualClock, live: LiveTopics } {
  const clock = new ManualClock()
  const live = new LiveTopics('/raft/t', clock)
  live.lead(term)
  return { clock, live }
}

describe('live topics', () => {
  it('refuse a request that arrives after a later round of its handle on that topic', () => {
    const { live } = leading()
    live.checkOrder('a', 'p', { sender: 's', round: 0 })
    live.checkOrder('a', 'p', { sender: 's', round: 2 })
    expect(() => { live.checkOrder('a', 'p', { sender: 's', round: 1 }) }).toThrow('after later ones')
    for (const [topic, peer, sender, round] of [['a', 'p', 's', 2], ['b', 'p', 's', 0], ['a', 'q', 's', 0], ['a', 'p', 't', 0]] as const) {
      expect(() => { live.checkOrder(topic, peer, { sender, round }) }).not.toThrow()
    }
  })

  it('send messages to listeners in order, each topic separately', async () => {
    const { live } = leading()
    const [a, b] = [await live.listen('a', { from: NOW, waitMs: 0 }), await live.listen('b', { from: NOW, waitMs: 0 })]
    expect(live.publish('a', say('1'))).toBe(1)
    expect(live.publish('a', say('2'))).toBe(1)
    expect(live.publish('b', say('3'))).toBe(1)
    expect(live.publish('c', say('4'))).toBe(0)
    const heard = await live.listen('a', { from: a.position, waitMs: 0 })
    expect(texts(heard)).toEqual(['1', '2'])
    expect(heard.missed).toBe(false)
    expect(texts(await live.listen('b', { from: b.position, waitMs: 0 }))).toEqual(['3'])
    // The response was lost, so the same request returns the same messages.
    expect(texts(await live.listen('a', { from: a.position, waitMs: 0 }))).toEqual(['1', '2'])
  })

  it('wait for a message or a timeout', async () => {
    const { live, clock } = leading()
    const { position } = await live.listen('a', { from: NOW, waitMs: 0 })
    const waiting = live.listen('a', { from: position, waitMs: 5_000 })
    await clock.advance(1_000)
    expect(live.publish('a', say('1'))).toBe(1)
    const heard = await waiting
    expect(texts(heard)).toEqual(['1'])
    const nothing = live.listen('a', { from: heard.position, waitMs: 5_000 })
    await clock.advance(5_000)
    expect(await nothing).toMatchObject({ messages: [], missed: false })
    const stop = new AbortController()
    const given = live.listen('a', { from: heard.position, waitMs: 5_000, signal: stop.signal })
    stop.abort(new Error('enough'))
    await expect(given).rejects.toThrow('enough')
  })

  it('count current listeners and recent ones', async () => {
    const { live, clock } = leading()
    const first = await live.listen('a', { from: NOW, waitMs: 0 })
    await live.listen('a', { from: NOW, waitMs: 0 })
    const waiting = live.listen('a', { from: first.position, waitMs: 60_000 })
    await settle()
    expect(live.publish('a', say('1'))).toBe(2)
    await waiting
    expect(live.publish('a', say('2'))).toBe(2)
    await clock.advance(20_001)
    expect(live.publish('a', say('3'))).toBe(0)
    expect(clock.pending).toBe(0)
  })

  it('report that messages may have been missed: too many, too old, or from another leader', async () => {
    const { live, clock } = leading()
    const { position } = await live.listen('a', { from: NOW, waitMs: 0 })
    live.publish('a', say('dropped'), sized(64 * MIB))
    const late = await live.listen('a', { from: position, waitMs: 0 })
    expect([late.missed, late.messages.length]).toEqual([true, 1])
    expect((await live.listen('a', { from: late.position, waitMs: 0 })).missed).toBe(false)
    live.publish('a', say('unheard'))
    await clock.advance(30_000)
    // The topic was forgotten, with its messages.
    const after = await live.listen('a', { from: late.position, waitMs: 0 })
    expect(after).toMatchObject({ missed: true, messages: [] })
    live.lead(2)
    await live.listen('a', { from: NOW, waitMs: 0 })
    live.publish('a', say('new'))
    const moved = await live.listen('a', { from: after.position, waitMs: 0 })
    expect(moved.missed).toBe(true)
    expect(texts(moved)).toEqual(['new'])
  })

  it('report missed messages also if the topic was forgotten when they were published', async () => {
    const { live, clock } = leading()
    const heard = await live.listen('a', { from: NOW, waitMs: 0 })
    await clock.advance(30_000)
    expect(live.publish('a', say('unheard'))).toBe(0)
    // Another listener arrives before the first one returns.
    const other = await live.listen('a', { from: NOW, waitMs: 0 })
    expect(other).toMatchObject({ missed: false, messages: [] })
    const next = await live.listen('a', { from: heard.position, waitMs: 0 })
    expect(next).toMatchObject({ missed: true, messages: [] })
    expect(await live.listen('a', { from: next.position, waitMs: 0 })).toMatchObject({ missed: false })
    expect(await live.listen('a', { from: other.position, waitMs: 0 })).toMatchObject({ missed: false })
  })

  it('refuse a listener that has already listened to the next leader', async () => {
    const { live } = leading(4)
    const { position } = await live.listen('a', { from: NOW, waitMs: 0 })
    live.publish('a', say('1'))
    expect(texts(await live.listen('a', { from: position, waitMs: 0 }))).toEqual(['1'])
    await expect(live.listen('a', { from: { epoch: 5, position: 0 }, waitMs: 0 })).rejects.toBeInstanceOf(NotLeaderError)
  })

  it.each([[0, 262_144, 4_096], [100_000 - 256, 671, 10]])('keep messages of %i bytes up to the budget, and send them in pages', async (size, fit, page) => {
    for (const extra of [0, 1]) {
      const { live } = leading()
      let { position } = await live.listen('a', { from: NOW, waitMs: 0 })
      const message = sized(size + 256)
      for (let i = 0; i < fit + extra; i++) live.publish('a', message)
      const pages: Array<[number, boolean]> = []
      for (let left = fit; left > 0; left -= page) {
        const heard = await live.listen('a', { from: position, waitMs: 0 })
        pages.push([heard.messages.length, heard.missed])
        position = heard.position
      }
      expect(pages).toEqual(pages.map((_, i) => [Math.min(page, fit - i * page), i === 0 && extra === 1]))
    }
  })

  it('take the room for new messages from the topic that keeps most, and keep none for forgotten topics', async () => {
    const { live, clock } = leading()
    const large = sized(MIB)
    for (let round = 0; round < 2; round++) {
      const [small, slow] = [await live.listen('small', { from: NOW, waitMs: 0 }), await live.listen('slow', { from: NOW, waitMs: 0 })]
      live.publish('small', say('1'))
      for (let i = 0; i < 63; i++) live.publish('slow', large)
      expect((await live.listen('slow', { from: slow.position, waitMs: 0 })).missed).toBe(false)
      live.publish('slow', large)
      expect((await live.listen('slow', { from: slow.position, waitMs: 0 })).missed).toBe(true)
      expect(await live.listen('small', { from: small.position, waitMs: 0 })).toMatchObject({ missed: false, messages: [say('1')] })
      await clock.advance(30_000)
    }
  })

  it('keep a message until the last listener has it, and no longer', async () => {
    const { live } = leading()
    const listen = async (listener: string, from: TopicPosition): Promise<Answer<'listen'>> => await live.listen('a', { from, waitMs: 0, listener })
    const [{ position: start }] = [await listen('x', NOW), await listen('y', NOW)]
    live.publish('a', say('1'))
    await listen('x', (await listen('x', start)).position)
    const heard = await listen('y', start)
    expect(heard).toMatchObject({ missed: false, messages: [say('1')] })
    await listen('y', heard.position)
    expect(await listen('z', start)).toMatchObject({ missed: true, messages: [] })
  })

  it.each(['x', undefined])('count the listener %s once: while it is woken, and if it repeats a poll', async listener => {
    const { live } = leading()
    const { position: from } = await live.listen('a', { from: NOW, waitMs: 0, listener })
    const waiting = live.listen('a', { from, waitMs: 5_000, listener })
    expect([live.publish('a', say('1')), live.publish('a', say('2'))]).toEqual([1, 1])
    await waiting
    await live.listen('a', { from, waitMs: 5_000, listener })
    expect(live.publish('a', say('3'))).toBe(1)
  })

  it('count no listener that has hung up or left, even if its poll arrives late', async () => {
    const { live } = leading()
    const { position: from } = await live.listen('a', { from: NOW, waitMs: 0, listener: 'x' })
    const poll = { from, waitMs: 5_000, listener: 'x' }
    const [first, second] = [new AbortController(), new AbortController()]
    const replaced = live.listen('a', { ...poll, signal: first.signal })
    const cancelled = live.listen('a', { ...poll, signal: second.signal })
    expect(texts(await replaced)).toEqual([])
    second.abort(new Error('hung up'))
    await expect(cancelled).rejects.toThrow('hung up')
    expect(live.publish('a', say('1'))).toBe(0)
    expect(await live.listen('a', poll)).toMatchObject({ missed: false, messages: [say('1')] })
    expect(live.publish('a', say('2'))).toBe(1)
    await live.listen('a', { ...poll, notice: 'leaves' })
    await live.listen('a', poll)
    expect(live.publish('a', say('3'))).toBe(0)
  })

  it('keep the first messages of a term for the listeners of the last one, for a while', async () => {
    const { live, clock } = leading(2)
    const from = { epoch: 1, position: 7 }
    expect(live.publish('a', say('1'))).toBe(0)
    const heard = await live.listen('a', { from, waitMs: 0, listener: 'x' })
    await live.listen('a', { from: heard.position, waitMs: 0, listener: 'x' })
    expect(await live.listen('a', { from, waitMs: 0, listener: 'y' })).toMatchObject({ missed: true, messages: [say('1')] })
    await clock.advance(5_000)
    live.publish('b', say('2'))
    expect(await live.listen('b', { from, waitMs: 0 })).toMatchObject({ missed: true, messages: [] })
  })

  it('leave room for others if one client creates many topics', async () => {
    const { live } = leading()
    const listen = async (owner: string, name: string): Promise<unknown> => await live.listen(name, { from: NOW, waitMs: 0, owner })
    for (let i = 0; i < 500; i++) await listen('greedy', `jobs/${i}`)
    await expect(listen('greedy', 'jobs/more')).rejects.toThrow(/This peer listens to 500 topics of \/raft\/t, as many as are left/)
    await listen('greedy', 'jobs/1')
    for (let i = 0; i < 250; i++) await listen('modest', `app/${i}`)
    await live.listen('of a member', { from: NOW, waitMs: 0 })
  })

  it('refuse too many topics, and too many listeners of one topic', async () => {
    const { live, clock } = leading()
    for (let i = 0; i < 1_000; i++) await live.listen(`t${i}`, { from: NOW, waitMs: 0 })
    await expect(live.listen('one more', { from: NOW, waitMs: 0 })).rejects.toBeInstanceOf(BusyError)
    await clock.advance(10_001)
    for (let i = 0; i < 1_000; i++) await live.listen('one more', { from: NOW, waitMs: 0 })
    await expect(live.listen('one more', { from: NOW, waitMs: 0 })).rejects.toBeInstanceOf(BusyError)
  })

  it('exist only on the leader, and end with its leadership', async () => {
    const { live, clock } = leading()
    const { position } = await live.listen('a', { from: NOW, waitMs: 0 })
    const waiting = live.listen('a', { from: position, waitMs: 60_000 })
    live.lead(undefined)
    await expect(waiting).rejects.toBeInstanceOf(NotLeaderError)
    await expect(live.listen('a', { from: NOW, waitMs: 0 })).rejects.toBeInstanceOf(NotLeaderError)
    expect(() => live.publish('a', say('1'))).toThrow(NotLeaderError)
    expect(clock.pending).toBe(0)
  })
})

describe('a subscription', () => {
  interface Listening { clock: ManualClock, live: LiveTopics, fail: (error: Error) => void, stop: AbortController, subscription: LiveSubscription }

  async function listening (): Promise<Listening> {
    const { clock, live } = leading()
    const stop = new AbortController()
    const failures: Error[] = []
    const subscription = await subscribe({
      namespace: '/raft/t',
      topic: 'a',
      clock,
      random: () => 0.5,
      signals: [stop.signal],
      log: silentLog,
      notify: async (notice, from) => { await live.listen('a', { from, waitMs: 0, listener: 'x', notice }) },
      poll: async (from, signal) => {
        const failure = failures.shift()
        if (failure !== undefined) throw failure
        return await live.listen('a', { from, waitMs: 1_000, signal, listener: 'x' })
      }
    })
    return { clock, live, stop, subscription, fail: error => { failures.push(error) } }
  }

  it('receives every message once, despite lost requests', async () => {
    const { live, subscription, fail, clock } = await listening()
    expect(live.publish('a', say('1'))).toBe(1)
    expect(await subscription.next()).toMatchObject({ value: { topic: 'a', publisher: 'p', data: say('1').data } })
    fail(new UnavailableError('gone'))
    fail(new NotLeaderError('not here'))
    const next = subscription.next()
    await clock.advance(100)
    live.publish('a', say('2'))
    await clock.advance(100)
    expect((await next).value).toMatchObject({ data: say('2').data })
    expect(subscription.missed).toBe(0)
  })

  it('is counted and misses nothing while its program is busy, and is not counted after its end', async () => {
    const { live, subscription, clock } = await listening()
    live.publish('a', say('1'))
    await clock.advance(60_000)
    expect(live.publish('a', say('2'))).toBe(1)
    expect([(await subscription.next()).value.data, subscription.missed]).toEqual([say('1').data, 0])
    await subscription[Symbol.asyncDispose]()
    expect(live.publish('a', say('3'))).toBe(0)
  })

  it('counts gaps with missed messages', async () => {
    const { live, subscription, clock } = await listening()
    live.publish('a', sized(64 * MIB), say('1'))
    expect((await subscription.next()).value).toMatchObject({ data: say('1').data })
    expect(subscription.missed).toBe(1)
    const next = subscription.next()
    live.lead(2)
    await clock.advance(100)
    live.publish('a', say('new'))
    await clock.advance(1_100)
    expect((await next).value).toMatchObject({ data: say('new').data })
    expect(subscription.missed).toBe(2)
  })

  it('ends when it is closed, and fails after permanent errors', async () => {
    const { subscription, clock } = await listening()
    const waiting = subscription.next()
    await settle()
    await subscription[Symbol.asyncDispose]()
    expect(await waiting).toEqual({ done: true, value: undefined })
    expect(await subscription.next()).toEqual({ done: true, value: undefined })
    await clock.advance(20_000)
    expect(clock.pending).toBe(0)
    const { subscription: other, stop } = await listening()
    const failing = other.next()
    stop.abort(new ClosedError('the handle is closed'))
    await expect(failing).rejects.toThrow('the handle is closed')
    for (const lasting of [
      new NotAuthorizedError('no'), new ForeignClusterError('restored'), new EncryptionKeyError('another key'), new GroupFailedError('stopped'),
      new StorePoisonedError('the disk is full')
    ]) {
      const { subscription, fail, clock } = await listening()
      fail(lasting)
      const ended = expect(subscription.next()).rejects.toStrictEqual(lasting)
      await clock.advance(2_000)
      await subscription.return?.()
      await ended
    }
  })
})
