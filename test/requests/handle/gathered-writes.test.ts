import { describe, expect, it } from 'vitest'
import { BusyError, LeaseNotFoundError, NotAuthorizedError, TooLargeError, UnknownOutcomeError } from '../../../src/errors.js'
import { singleUse } from '../../../src/wire/index.js'
import { decodeBundle, encodeBundle, isBundle } from '../../../src/kv/index.js'
import { GatheredReads } from '../../../src/requests/handle/gathered-reads.js'
import { GatheredWrites } from '../../../src/requests/handle/gathered-writes.js'
import { bothRefused, partition, partitionInTurns, withRefused } from '../../../src/requests/protocol/refused-items.js'
import { Scheduler } from '../../../src/scheduling/scheduler.js'
import { backlogContext } from '../../node/support/backlog-context.js'
import { ManualClock } from '../../node/support/manual-clock.js'
import type { SendRead } from '../../../src/requests/handle/gathered-reads.js'
import type { Answer, Query } from '../../../src/requests/protocol/queries.js'
import type { Proposed } from '../../../src/requests/protocol/proposed.js'

const bytes = (text: string): Uint8Array => new TextEncoder().encode(text)
const text = (value: Uint8Array): string => new TextDecoder().decode(value)
const outcomes = async (calls: Array<Promise<unknown>>): Promise<unknown[]> =>
  (await Promise.allSettled(calls)).map(result => result.status === 'fulfilled' ? result.value : (result.reason as Error).name)

describe('refused items', () => {
  const even = (item: number): void => { if (item % 2 === 1) throw new NotAuthorizedError(`not ${item}`) }

  it('are left out, and get their errors back at their places', () => {
    const { accepted, refused } = partition([1, 2, 3, 4, 5], even)
    expect(accepted).toEqual([2, 4])
    expect(withRefused(['two', 'four'], refused).map(item => item instanceof Error ? item.message : item)).toEqual(['not 1', 'two', 'not 3', 'four', 'not 5'])
    const all = [2, 4]
    expect(partition(all, even).accepted).toBe(all)
    expect(() => partition(all, () => { throw new BusyError('later') })).toThrow(BusyError)
  })

  it('are found in several turns if the checks take long', async () => {
    let [time, turns] = [0, 1]
    const slice = new Scheduler({ now: () => time, setImmediate: fire => { setImmediate(() => { turns++; fire() }); return { cancel: () => {} } } }).serving('/raft/a')
    const items = Array.from({ length: 1_000 }, (_, i) => i)
    const slow = (item: number): void => { time += 0.05; even(item) }
    expect(partitionInTurns(items.slice(0, 50), slow, slice)).toEqual(partition(items.slice(0, 50), even))
    const all = partitionInTurns(items, slow, slice)
    expect(all).toBeInstanceOf(Promise)
    expect(await all).toEqual(partition(items, even))
    // 50 ms of work, at most about 8 ms in a turn.
    expect(turns).toBeGreaterThan(6)
  })

  it('of two checks are combined', () => {
    const items = Array.from({ length: 30 }, (_, i) => i)
    const not = (by: number) => (item: number): void => { if (item % by === 0) throw new TooLargeError(String(item)) }
    const first = partition(items, not(3))
    const second = partition(first.accepted, not(5))
    const refused = bothRefused(first.refused, second.refused)
    expect(refused.map(({ position, failure }) => [position, failure?.message])).toEqual(items.filter(i => i % 3 === 0 || i % 5 === 0).map(i => [i, String(i)]))
  })
})

describe('the writes of a turn', () => {
  function setup (answer: (command: Uint8Array) => Proposed): { clock: ManualClock, sent: Array<[string, string[]]>, writes: GatheredWrites } {
    const clock = new ManualClock()
    const sent: Array<[string, string[]]> = []
    const writes = new GatheredWrites({
      ...backlogContext(clock),
      sendWrite: async (what, command) => {
        sent.push([what, isBundle(command) ? decodeBundle(command).map(text) : [text(command)]])
        return answer(command)
      }
    })
    return { clock, sent, writes }
  }

  it('travel as one bundle, and one alone travels as it is', async () => {
    const { clock, sent, writes } = setup(command => ({ index: 7, result: isBundle(command) ? encodeBundle(decodeBundle(command).map(one => bytes(`${text(one)}!`))) : bytes('alone') }))
    const calls = ['a', 'b'].map(async command => text((await writes.propose('set', bytes(command))).result))
    await clock.advance(0)
    expect(await outcomes(calls)).toEqual(['a!', 'b!'])
    const single = writes.propose('set', bytes('c'))
    await clock.advance(0)
    expect(await single).toEqual({ index: 7, result: bytes('alone') })
    const mixed = [
      writes.propose('set', bytes('d')), writes.propose('delete', bytes('e')), writes.propose('set', bytes('f'), { timeoutMs: 5 }),
      writes.propose('txn', bytes('g'), { alone: true }), writes.propose('txn', bytes('h'), { alone: true })
    ]
    await clock.advance(0)
    await Promise.all(mixed)
    expect(sent).toEqual([['set', ['a', 'b']], ['set', ['c']], ['a write', ['d', 'e']], ['set', ['f']], ['txn', ['g']], ['txn', ['h']]])
  })

  it('follow a handle into another group, except those for the former group', async () => {
    const clock = new ManualClock()
    const executed: string[][] = []
    const writes = new GatheredWrites({
      ...backlogContext(clock),
      sendWrite: async (_what, command, _kv, { clusterId }) => {
        if (clusterId === 'former') throw new LeaseNotFoundError('moved')
        executed.push((isBundle(command) ? decodeBundle(command) : [command]).map(text))
        return { index: 7, result: command }
      }
    })
    const ended = outcomes([undefined, 'former', undefined, 'present', 'present', undefined, 'former', 'former']
      .map(async (clusterId, i) => text((await writes.propose('set', bytes(String(i)), { clusterId })).result)))
    await clock.advance(0)
    expect(await ended).toEqual(['0', 'LeaseNotFoundError', '2', '3', '4', '5', 'LeaseNotFoundError', 'LeaseNotFoundError'])
    expect(executed.sort()).toEqual([['0', '2'], ['3'], ['4', '5']])
  })

  it('are freed once they are in a bundle, if they are for a single use', async () => {
    const { clock, sent, writes } = setup(() => ({ index: 7, result: encodeBundle([bytes('1'), bytes('2')]) }))
    const values = ['a', 'b'].map(letter => letter.repeat(20_000))
    const commands = [singleUse(bytes(values[0])), bytes(values[1])]
    const done = Promise.all(commands.map(async command => await writes.propose('set', command)))
    await clock.advance(0)
    await done
    expect(commands.map(({ length }) => length)).toEqual([0, 20_000])
    expect(sent).toEqual([['set', values]])
  })

  it('have their own errors, and an unknown outcome if the results cannot be read', async () => {
    const refused = [{ position: 1, failure: { name: 'NotAuthorizedError', message: 'no' } }]
    const { clock, writes } = setup(() => ({ index: 7, result: encodeBundle([bytes('1'), bytes('3')]), refused }))
    const ended = outcomes(['a', 'b', 'c'].map(async command => text((await writes.propose('set', bytes(command))).result)))
    await clock.advance(0)
    expect(await ended).toEqual(['1', 'NotAuthorizedError', '3'])
    for (const result of [encodeBundle([bytes('1')]), bytes('garbage')]) {
      const wrong = setup(() => ({ index: 7, result }))
      const failed = outcomes(['a', 'b'].map(async command => await wrong.writes.propose('set', bytes(command))))
      await wrong.clock.advance(0)
      expect(await failed).toEqual([UnknownOutcomeError.name, UnknownOutcomeError.name])
    }
  })
})

describe('the reads of a turn', () => {
  it('travel as one request, and as more if the values do not fit into a response', async () => {
    const clock = new ManualClock()
    const sent: string[][] = []
    const row = (key: Uint8Array): Answer<'row'>['row'] => ({ key, value: key, createRevision: 1, modRevision: 1, version: 1, lease: 0 })
    const send = async (query: Query<'row'> | Query<'rowsOf'>): Promise<unknown> => {
      sent.push(query.type === 'row' ? [text(query.key)] : query.keys.map(text))
      if (query.type === 'row') return { row: row(query.key), revision: 3, age: 0 }
      const found = query.keys.slice(0, 3).filter(key => text(key) !== 'x')
      const at = query.keys.slice(0, 3).findIndex(key => text(key) === 'x')
      return { rows: found.map(row), revision: 3, age: 0, refused: at < 0 ? [] : [{ position: at, failure: { name: 'NotAuthorizedError', message: 'no' } }] }
    }
    const reads = new GatheredReads(backlogContext(clock), send as SendRead, async () => 0)
    const get = async (key: string, consistency: 'linearizable' | 'stale' = 'linearizable'): Promise<string> =>
      text((await reads.ask({ type: 'row', key: bytes(key), consistency, maxAge: 0 })).row?.value ?? bytes('none'))
    const calls = outcomes(['a', 'b', 'x', 'c', 'd'].map(async key => await get(key)))
    const stale = get('e', 'stale')
    await clock.advance(0)
    expect(await calls).toEqual(['a', 'b', 'NotAuthorizedError', 'c', 'd'])
    expect(await stale).toBe('e')
    expect(sent).toEqual([['a', 'b', 'x', 'c', 'd'], ['c', 'd'], ['e']])
  })

  it('travel in several requests if they are many, so that the first ones have their rows early', async () => {
    const clock = new ManualClock()
    const sent: number[] = []
    const reads = new GatheredReads(backlogContext(clock), (async (query: Query<'rowsOf'>) => {
      sent.push(query.keys.length)
      return { rows: query.keys.map(() => undefined), revision: sent.length, age: 0, refused: [] }
    }) as unknown as SendRead, async () => 0)
    const calls = Array.from({ length: 150 }, async (_, i) => (await reads.ask({ type: 'row', key: bytes(`${i}`), consistency: 'linearizable', maxAge: 0 })).revision)
    await clock.advance(0)
    expect(await Promise.all(calls)).toEqual([...Array(64).fill(1), ...Array(64).fill(2), ...Array(22).fill(3)])
    expect(sent).toEqual([64, 64, 22])
  })

  it('have their rows even if a later response is lost', async () => {
    const clock = new ManualClock()
    let responses = 0
    const reads = new GatheredReads(backlogContext(clock), (async () => {
      if (++responses > 1) throw new BusyError('later')
      return { rows: [undefined], revision: 3, age: 0, refused: [] }
    }) as unknown as SendRead, async () => 0)
    const calls = outcomes(['a', 'b', 'c'].map(async key => (await reads.ask({ type: 'row', key: bytes(key), consistency: 'stale', maxAge: 0 })).revision))
    await clock.advance(0)
    expect(await calls).toEqual([3, 'BusyError', 'BusyError'])
  })
})
