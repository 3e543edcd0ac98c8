import { describe, expect, it } from 'vitest'
import { BusyError, GroupFailedError, InvalidArgumentError, NotAuthorizedError, StorePoisonedError, UnavailableError, UnknownNamespaceError, UnknownOutcomeError } from '../../src/errors.js'
import { encodeOnce, encodeOpen, decodeOnceAnswer } from '../../src/machine/exactly-once.js'
import { openCommandSession } from '../../src/recipes/command-session.js'
import { ManualClock } from '../node/support/manual-clock.js'
import { bytes, collect, text } from '../storage/support.js'
import { settled } from './support/pending.js'
import { HastyClock, Sum, SumGroup } from './support/sum-group.js'
import type { CommandTarget } from '../../src/recipes/command-session.js'

/** Fails every call at once, like a member that cannot serve. After 1000 calls, it throws an error that ends an endless loop. */
const failing = (make: () => Error): { apply: CommandTarget['apply'], tries: () => number } => {
  let tries = 0
  return {
    tries: () => tries,
    apply: async () => {
      if (++tries === 1_000) throw new TypeError('retried without a pause')
      throw make()
    }
  }
}

/** Advances the simulated clock until the promise settles. */
async function run<T> (clock: ManualClock, promise: Promise<T>): Promise<T> {
  while (!await settled(promise)) await clock.advance(100)
  return await promise
}

describe('a command whose answer was lost', () => {
  it('is sent again after growing pauses, so that a member that fails at once causes no busy loop', async () => {
    const [clock, group] = [new ManualClock(), new SumGroup()]
    const session = await openCommandSession(group, { clock })
    const { apply, tries } = failing(() => new UnknownOutcomeError('lost'))
    group.apply = apply
    const endsAt = clock.now() + 10_000
    const given = session.apply(bytes('1'), { timeout: 10_000 })
    given.catch(() => {})
    await clock.advance(9)
    expect(tries()).toBe(1)
    await clock.advance(1)
    expect(tries()).toBe(2)
    await expect(run(clock, given)).rejects.toThrow(UnknownOutcomeError)
    expect(tries()).toBeLessThan(30)
    expect(clock.now()).toBeLessThanOrEqual(endsAt + 100)
    expect(clock.pending).toBe(0)
  })

  it('is not sent again after a permanent failure of the member', async () => {
    for (const make of [() => new GroupFailedError('stopped'), () => new StorePoisonedError('the disk is full')]) {
      const [clock, group] = [new ManualClock(), new SumGroup()]
      const session = await openCommandSession(group, { clock })
      const { apply, tries } = failing(make)
      group.apply = apply
      await expect(run(clock, session.apply(bytes('1')))).rejects.toMatchObject({ name: 'UnknownOutcomeError', cause: make() })
      expect(tries()).toBe(1)
    }
  })

  it('is retried after transient errors, and fails after others', async () => {
    const [clock, group] = [new HastyClock(), new SumGroup()]
    const session = await openCommandSession(group, { clock })
    const apply = group.apply.bind(group)
    const fates: Error[] = [new UnknownOutcomeError('lost'), new UnavailableError('none'), new BusyError('full'), new UnknownNamespaceError('not here')]
    group.apply = async data => {
      const fate = fates.shift()
      if (fate !== undefined) throw fate
      return await apply(data)
    }
    expect(text(await session.apply(bytes('5')))).toBe('5')
    fates.push(new UnknownOutcomeError('lost'), new NotAuthorizedError('not any more'), new TypeError('asked once more'))
    await expect(session.apply(bytes('5'))).rejects.toThrow(/may have been executed \(not any more\)/)
    expect(fates.length).toBe(1)
  })

  it('is not sent without end while the session has too many unconfirmed results', async () => {
    const [clock, group] = [new ManualClock(), new SumGroup({ answers: 1 })]
    const session = await openCommandSession(group, { clock })
    const apply = group.apply.bind(group)
    let arrive = (): void => {}
    group.apply = async data => {
      const answer = await apply(data)
      await new Promise<void>(resolve => { arrive = resolve })
      return answer
    }
    const first = session.apply(bytes('1'))
    await clock.advance(0)
    let calls = 0
    group.apply = async data => {
      if (++calls === 1) throw new UnknownOutcomeError('lost')
      if (calls === 1_000) throw new TypeError('retried without a pause')
      return await apply(data)
    }
    const second = session.apply(bytes('2'))
    second.catch(() => {})
    await clock.advance(2_000)
    expect(calls).toBeLessThan(15)
    arrive()
    expect(text(await run(clock, first))).toBe('1')
    expect(text(await run(clock, second))).toBe('3')
  })

  it('ends when its signal aborts, during a pause and while it is sent', async () => {
    const [clock, group] = [new ManualClock(), new SumGroup()]
    const session = await openCommandSession(group, { clock })
    group.lose = () => group.index < 1_000
    const stop = new AbortController()
    const given = session.apply(bytes('1'), { signal: stop.signal })
    await clock.advance(0)
    expect(await settled(given)).toBe(false)
    stop.abort()
    await expect(given).rejects.toThrow(UnknownOutcomeError)
    expect(clock.pending).toBe(0)
    group.apply = async () => { throw new DOMException('enough', 'AbortError') }
    await expect(session.apply(bytes('1'))).rejects.toThrow('enough')
  })

  it('is sent again unchanged, even if the caller has changed its buffer', async () => {
    const group = new SumGroup()
    const session = await openCommandSession(group, { clock: new HastyClock() })
    const apply = group.apply.bind(group)
    group.apply = async () => {
      group.apply = apply
      throw new UnknownOutcomeError('lost on the way there')
    }
    const mine = bytes('5')
    const done = session.apply(mine)
    mine.set(bytes('7'))
    expect(text(await done)).toBe('5')
  })
})

describe('a command session', () => {
  it('continues after commands that were never sent', async () => {
    const group = new SumGroup({ answers: 2 })
    const session = await openCommandSession(group)
    const apply = group.apply.bind(group)
    group.apply = async () => { throw new DOMException('enough', 'AbortError') }
    for (let i = 0; i < 2; i++) await expect(session.apply(bytes('1'))).rejects.toThrow('enough')
    group.apply = apply
    for (let i = 0; i < 5; i++) await session.apply(bytes('1'))
    expect(group.sum.total).toBe(5)
  })

  it('returns copies of results, so that a caller cannot change the state of a member', async () => {
    const [group, other] = [new SumGroup(), new SumGroup()]
    const secret = new Uint8Array(16)
    const command = encodeOnce({ session: 1, secret, sequence: 1, acknowledged: 1, command: bytes('5') })
    for (const member of [group, other]) await member.apply(encodeOpen(secret))
    await other.apply(command)
    const answer = decodeOnceAnswer((await group.apply(command)).result)
    if (answer?.ok !== true) throw new Error('it was refused')
    answer.result.fill(0)
    const stateOf = async ({ machine }: SumGroup): Promise<Buffer> => Buffer.concat(await collect(machine.snapshot()))
    expect(await stateOf(group)).toEqual(await stateOf(other))
  })

  it('refuses invalid commands before they get a sequence number', async () => {
    const group = new SumGroup()
    const session = await openCommandSession(group)
    for (const timeout of [NaN, -1, 'soon']) await expect(session.apply(bytes('1'), { timeout })).rejects.toThrow(InvalidArgumentError)
    await expect(session.apply('1' as unknown as Uint8Array)).rejects.toThrow(/must be a Uint8Array/)
    await expect(session.apply(bytes('1'), { timeOut: 5 } as object)).rejects.toThrow(/timeOut/)
    expect(text(await session.apply(bytes('1'), { timeout: Infinity }))).toBe('1')
    expect(group.index).toBe(2)
  })

  it('is opened again after a lost answer, with pauses and at most five times', async () => {
    const [clock, group] = [new ManualClock(), new SumGroup()]
    group.lose = () => group.index < 3
    const session = await run(clock, openCommandSession(group, { clock }))
    expect(session.id).toBe(3)
    const { apply, tries } = failing(() => new UnknownOutcomeError('lost'))
    await expect(run(clock, openCommandSession({ apply }, { clock }))).rejects.toThrow(UnknownOutcomeError)
    expect(tries()).toBe(5)
    const stop = new AbortController()
    const given = openCommandSession({ apply }, { clock, signal: stop.signal })
    await clock.advance(0)
    stop.abort(new Error('enough'))
    await expect(given).rejects.toThrow('enough')
  })
})

describe('a state machine that is not wrapped in ExactlyOnce', () => {
  const answering = (answer: (data: Uint8Array) => Uint8Array): CommandTarget => ({ apply: async data => ({ index: 1, result: answer(data) }) })

  it('is detected, whatever it answers', async () => {
    const sum = new Sum()
    const machines = [answering(data => sum.apply([{ index: 1, term: 1, time: 1, data }])[0]), answering(() => new Uint8Array(0)), answering(() => new Uint8Array(1)), answering(data => data)]
    for (const machine of machines) await expect(openCommandSession(machine)).rejects.toThrow(/not an ExactlyOnce/)
  })

  it('does not get a command twice', async () => {
    const group = new SumGroup()
    const session = await openCommandSession(group, { clock: new HastyClock() })
    for (const answer of [new Uint8Array(0), bytes('7'), Uint8Array.of(1, 1)]) {
      let calls = 0
      const other = answering(() => answer)
      group.apply = async data => {
        calls++
        return await other.apply(data)
      }
      await expect(session.apply(bytes('1'))).rejects.toMatchObject({ name: 'UnknownOutcomeError', outcome: 'unknown' })
      expect(calls).toBe(1)
    }
  })
})
