import { describe, expect, it } from 'vitest'
import { UNLIMITED_SHARE } from '../../../src/scheduling/scheduler.js'
import { COMMAND_SET } from '../../../src/base/command-set.js'
import { silentLog } from '../../../src/base/log.js'
import { Deadlines } from '../../../src/base/async/signals.js'
import { NotLeaderError, UnavailableError } from '../../../src/errors.js'
import { decodeKvCommand, encodeKvCommand, KvMachine } from '../../../src/kv/index.js'
import { decodeCounters, queueKeys } from '../../../src/kv/rules/queue-rows.js'
import { ClockKeeper } from '../../../src/kv/leader/clock-keeper.js'
import { SHARED_ENTRIES } from '../../../src/kv/leader/due-shares.js'
import { ChangeFeed } from '../../../src/kv/local/change-feed.js'
import { whenExpiriesStored } from '../../../src/kv/local/expiry-wait.js'
import { makeConfiguration } from '../../../src/raft/configuration.js'
import { MemoryOrderedStore } from '../../../src/storage/index.js'
import { memberId } from '../../../src/wire/index.js'
import { entry, ManualTimers } from '../../machine/support.js'
import { bytes } from '../../storage/support.js'
import { ManualClock } from '../../node/support/manual-clock.js'
import { PendingWrite } from '../../../src/requests/protocol/pending-write.js'
import type { ClockOrigin } from '../../../src/kv/leader/downtime.js'
import type { ReadKeys } from '../../../src/kv/local/expiry-wait.js'
import type { KvCommand } from '../../../src/kv/index.js'

const YEAR = 365 * 86_400_000
const HOUR = 3_600_000
const PEERS = ['a', 'b', 'c'] as const
type Peer = typeof PEERS[number]

const idOf = (peer: string): string => memberId(peer, '0')
const putFor = (key: string, ttl: number): KvCommand => ({ type: 'put', key: bytes(key), value: bytes('v'), ttl })
const TAKE: KvCommand = { type: 'queue-take', queue: 'q', limit: 1, visibility: HOUR }

/** Three members that apply each command at once, to one shared state. `a` leads first. */
class Group {
  readonly clock = new ManualClock()
  readonly #share = { ...UNLIMITED_SHARE }
  readonly state = new KvMachine({
    store: new MemoryOrderedStore(), namespace: '/raft/t', clock: new ManualTimers(), scheduler: { serving: () => this.#share, applying: () => this.#share, upkeep: () => UNLIMITED_SHARE }
  })

  readonly members = new Map<string, ClockKeeper>()
  /** By how much the time of day of each member is wrong. */
  readonly skew = { a: 0, b: 0, c: 0 }
  /** Members that run, and exchange nothing with the others. */
  readonly cutOff = new Set<string>()
  /** The notes on the members' disks. */
  readonly origins = new Map<Peer, ClockOrigin>()
  index = 0
  #term = 0
  #applying = Promise.resolve()
  #leader: Peer | undefined
  /** Called after each command. */
  onApplied = (): void => {}

  /** `applyMs`: the time that each command is reported to take. */
  constructor (readonly applyMs: number) {}

  static async open (applyMs = 0): Promise<Group> {
    const group = new Group(applyMs)
    await group.state.open()
    for (const peer of PEERS) group.start(peer)
    await group.elect('a')
    return group
  }

  get ready (): number { return this.readyIn('q') }

  readyIn (queue: string): number { return decodeCounters(this.state.rowNow(queueKeys(queue).counters)?.value).ready }

  member (peer: Peer): ClockKeeper { return this.members.get(peer) as ClockKeeper }

  start (peer: Peer): ClockKeeper {
    const { state, clock } = this
    const member = new ClockKeeper({
      state,
      log: silentLog,
      origin: { stored: this.origins.get(peer), store: origin => { if (this.members.has(peer)) this.origins.set(peer, origin) } },
      clock: Object.assign(Object.create(null), {
        now: () => clock.now(), wall: () => clock.wall() + this.skew[peer], setTimer: clock.setTimer.bind(clock)
      }),
      group: {
        namespace: '/raft/t',
        self: idOf(peer),
        lastApplyLagMs: this.applyMs,
        status: () => ({
          role: this.#leader === peer ? 'leader' : 'follower', term: this.#term, leader: this.#leader && idOf(this.#leader),
          configuration: { ...makeConfiguration(PEERS.map(idOf)), commandSet: COMMAND_SET }, lastIndex: this.index
        }),
        propose: async ([command]) => await this.#apply(command)
      },
      exchange: async (to, own) => {
        const other = this.members.get(to)
        if (other === undefined || this.cutOff.has(to) || this.cutOff.has(peer)) throw new Error('no response')
        other.offer(own.reading)
        return other.clocks
      }
    })
    this.members.set(peer, member)
    member.update(undefined)
    return member
  }

  crash (...peers: Peer[]): void {
    for (const peer of peers) {
      const member = this.member(peer)
      this.members.delete(peer)
      member.close()
      if (this.#leader === peer) this.#leader = undefined
    }
  }

  /** Starts these members, and lets the first one lead. */
  async restart (...peers: Peer[]): Promise<void> {
    for (const peer of peers) this.start(peer)
    await this.elect(peers[0])
  }

  /** `uninformed`: a member whose core has the new term, while its clock has not been told. */
  async elect (leader: Peer | undefined, uninformed?: Peer): Promise<void> {
    this.#term++
    this.#leader = leader
    for (const [peer, member] of this.members) if (peer !== uninformed) member.update(peer === leader ? this.#term : undefined)
    await this.clock.advance(0)
  }

  async write (command: KvCommand): Promise<void> { await this.#apply(this.member(this.#leader as Peer).stamp(PendingWrite.of(encodeKvCommand(command)))) }

  async set (key: string, ttl: number): Promise<void> { await this.write(putFor(key, ttl)) }

  /** Calls `look` when `command` has taken effect, and the machine waits for its turn before the next entry of the same `apply`. */
  async whileApplying<T> (command: KvCommand, look: () => T): Promise<Awaited<T>> {
    let resume = (): void => {}
    Object.assign(this.#share, { isOver: true, turn: async () => { await new Promise<void>(resolve => { resume = resolve }) } })
    const commands = [this.member(this.#leader as Peer).stamp(PendingWrite.of(encodeKvCommand(command))), encodeKvCommand(TAKE)]
    const applying = this.state.apply(commands.map(one => entry(++this.index, one)))
    expect(this.state.appliedIndex).toBe(this.index - 1)
    const seen = await look()
    Object.assign(this.#share, UNLIMITED_SHARE)
    resume()
    await applying
    return seen
  }

  /** Pushes an item for the date that is `ms` from now by a right clock. */
  async pushAt (ms: number): Promise<void> {
    const at = this.clock.wall() + ms
    await this.write({ type: 'txn', compare: [], then: [{ type: 'push', queue: 'q', value: bytes('v'), priority: 0, delay: 0, at }], else: [] })
  }

  has (key: string): boolean { return this.state.rowNow(bytes(key)) !== undefined }

  /** Checks that the key lasts for `ms` more, and is gone `slack` ms later. */
  async expectLifetime (key: string, ms: number, slack = 15): Promise<void> { await this.#expectChange(() => !this.has(key), ms, slack) }

  async expectReadyIn (ms: number, slack = 15): Promise<void> { await this.#expectChange(() => this.ready > 0, ms - 1, slack) }

  async #expectChange (hasChanged: () => boolean, ms: number, slack: number): Promise<void> {
    await this.clock.advance(ms)
    expect(hasChanged(), 'before its time').toBe(false)
    await this.clock.advance(slack)
    expect(hasChanged(), 'after its time').toBe(true)
  }

  async #apply (command: Uint8Array): Promise<void> {
    const next = { ...entry(++this.index, command), time: this.clock.wall() }
    await (this.#applying = this.#applying.then(async () => {
      await this.state.apply([next])
      this.onApplied()
    }))
  }
}

describe('the time in which no member runs', () => {
  /** The margin of a note, and one tick. */
  const LATE_MS = 270

  async function stopped (skew: Partial<Group['skew']> = {}): Promise<Group> {
    const group = await Group.open()
    Object.assign(group.skew, skew)
    await group.set('code', 10_000)
    await group.set('k', 60_000)
    await group.clock.advance(4_000)
    group.crash(...PEERS)
    await group.clock.advance(20_000)
    return group
  }

  it.each<[Peer[]]>([[['a', 'b', 'c']], [['c', 'b']]])('counts before the first write, with the members %j', async peers => {
    const group = await stopped()
    await group.restart(...peers)
    const resumed = group.member(peers[0]).resuming?.then(() => group.has('code'))
    await group.clock.advance(15)
    expect(await resumed ?? group.has('code')).toBe(false)
    await group.set('new', 1_000)
    await group.expectLifetime('new', 1_000)
    await group.expectLifetime('k', 34_970, LATE_MS)
  })

  it.each(PEERS.flatMap(peer => [YEAR, 5_000, -YEAR].map(ms => [peer, ms] as const)))('ignores that %s was set by %i ms', async (peer, ms) => {
    const group = await stopped()
    group.skew[peer] = ms
    await group.restart(...PEERS)
    await group.expectLifetime('k', 36_000, LATE_MS)
  })

  it.each(['a', 'b'] as const)('is not early if %s was set ahead, and one of the right clocks is missing', async peer => {
    const group = await stopped()
    group.skew[peer] = YEAR
    await group.restart('a', 'b')
    await group.expectLifetime('k', 36_000, LATE_MS)
  })

  it('counts with clocks that were always wrong', async () => {
    const group = await stopped({ a: -HOUR, b: HOUR, c: 8 * HOUR })
    await group.restart(...PEERS)
    await group.expectLifetime('k', 36_000, LATE_MS)
  })

  it('does not count what the clocks were set ahead while the group ran', async () => {
    const group = await Group.open()
    await group.set('k', 60_000)
    Object.assign(group.skew, { a: HOUR, b: HOUR, c: HOUR })
    await group.clock.advance(10_000)
    group.crash(...PEERS)
    await group.restart(...PEERS)
    await group.expectLifetime('k', 50_000, LATE_MS)
  })

  it('counts a start in between that has found no leader', async () => {
    const group = await stopped()
    group.start('a')
    await group.clock.advance(1_000)
    group.crash('a')
    await group.clock.advance(5_000)
    await group.restart('a', 'b')
    await group.expectLifetime('k', 30_000, LATE_MS)
  })

  it('counts with a member that has stopped under an earlier leader', async () => {
    const group = await Group.open()
    await group.set('first', HOUR)
    await group.clock.advance(0)
    group.crash('a')
    await group.elect('b')
    await group.set('k', 60_000)
    await group.clock.advance(0)
    group.crash('b', 'c')
    await group.clock.advance(20_000)
    await group.restart('a', 'b')
    await group.expectLifetime('k', 40_000, LATE_MS)
  })

  it('is not early by one wrong clock, and a member that has not seen how time was lost', async () => {
    const group = await stopped()
    group.origins.delete('b')
    await group.restart('b', 'c')
    await group.set('later', 30_000)
    await group.clock.advance(0)
    group.crash('b', 'c')
    group.skew.c = YEAR
    await group.restart('a', 'c')
    await group.expectLifetime('later', 30_000, 1_000)
  })
})

describe('the keeper of the replicated clock', () => {
  it('pauses after a tick that took long to apply', async () => {
    const group = await Group.open(400)
    const ops = Array.from({ length: SHARED_ENTRIES + 1 }, (_, i) => ({ type: 'put' as const, key: bytes(`k${1_000 + i}`), value: bytes('v'), ttl: 10_000 }))
    await group.write({ type: 'batch', ops })
    await group.clock.advance(10_015)
    // The tick takes several turns of the event loop.
    await expect.poll(() => group.has('k1000'), { timeout: 60_000 }).toBe(false)
    await group.expectLifetime(`k${1_000 + SHARED_ENTRIES}`, 150, 100)
  })

  it('ticks when a key is due, and has no timer and writes nothing while nothing waits', async () => {
    const group = await Group.open()
    await group.clock.advance(HOUR)
    expect([group.index, group.clock.pending]).toEqual([0, 0])
    await group.set('late', 900)
    await group.clock.advance(100)
    await group.set('soon', 200)
    await group.expectLifetime('soon', 200)
    await group.expectLifetime('late', 585)
    await group.clock.advance(HOUR)
    expect([group.index, group.clock.pending]).toEqual([4, 0])
  })

  it.each([YEAR, -YEAR])('ignores a jump of the time of day by %i ms, and the jump back', async jump => {
    const group = await Group.open()
    await group.set('before', 1_000)
    group.skew.a = jump
    await group.set('during', 2_000)
    await group.expectLifetime('before', 1_000)
    group.skew.a = 0
    await group.set('after', 2_000)
    await group.expectLifetime('during', 985)
    await group.expectLifetime('after', 1_000)
  })

  it('counts the time under the old leader and without a leader', async () => {
    const group = await Group.open()
    await group.set('k', 3_000)
    await group.clock.advance(1_000)
    await group.elect(undefined)
    await group.clock.advance(1_000)
    await group.elect('b')
    await group.expectLifetime('k', 1_000)
  })

  it('loses the downtime and at most a minute more if only a minority estimates it', async () => {
    const group = await Group.open()
    await group.set('k', 2 * HOUR)
    await group.clock.advance(HOUR)
    group.crash(...PEERS)
    await group.clock.advance(YEAR)
    group.start('b')
    await group.elect('b')
    await group.expectLifetime('k', HOUR, 60_015)
  })

  it('advances through runs of a few seconds that all end with a crash', async () => {
    const group = await Group.open()
    await group.set('k', 60_000)
    let runs = 0
    for (; group.has('k') && runs < 100; runs++) {
      await group.clock.advance(4_000)
      group.crash('a')
      for (const peer of PEERS) group.cutOff.add(peer)
      group.start('a')
      await group.elect('a')
    }
    expect(runs).toBeGreaterThanOrEqual(15)
    expect(runs).toBeLessThanOrEqual(30)
  })

  it.each(['before', 'after'])('loses no time if a follower leads that has started %s the loss of the leader', async when => {
    const group = await Group.open()
    await group.clock.advance(HOUR)
    await group.set('k', 40_000)
    group.crash('b')
    await group.clock.advance(9_000)
    if (when === 'after') group.crash('a')
    group.start('b')
    await group.clock.advance(0)
    if (when === 'before') group.crash('a', 'c')
    await group.elect('b')
    await group.expectLifetime('k', 31_000)
  })

  it('knows after a crash of all that the period of a rate has passed', async () => {
    const group = await Group.open()
    await group.write({ type: 'queue-limit', queue: 'q', rate: 1, period: 40_000 })
    for (let i = 0; i < 2; i++) await group.write({ type: 'queue-push', queue: 'q', value: bytes('v') })
    await group.write(TAKE)
    await group.clock.advance(52_000)
    group.crash(...PEERS)
    group.start('a')
    await group.elect('a')
    await group.write(TAKE)
    expect(group.ready).toBe(0)
  })

  it('is not early after a leader that was behind, even if that one stamped the stored time', async () => {
    const group = await Group.open()
    await group.set('first', HOUR)
    await group.clock.advance(900)
    group.crash('c')
    group.cutOff.add('c')
    group.start('c')
    await group.elect('c')
    await group.set('k', 1_000)
    await group.elect('b')
    await group.expectLifetime('k', 1_000)
  })

  it('does not catch up after its first stamp, and uses no reading of another stored time', async () => {
    const group = await Group.open()
    await group.set('first', HOUR)
    await group.clock.advance(900)
    const { reading } = group.member('b').clocks
    group.crash(...PEERS)
    group.start('c')
    await group.elect('c')
    const stamped = group.member('c').stamp(PendingWrite.of(encodeKvCommand({ type: 'put', key: bytes('k'), value: bytes('v'), ttl: 1_000 })))
    group.member('c').offer(reading)
    await group.clock.advance(0)
    await group.state.apply([{ ...entry(++group.index, stamped), time: 0 }])
    await group.elect('c')
    await group.expectLifetime('k', 1_000)
  })

  it('is not early after a leader that took a reading from the middle of an apply', async () => {
    const group = await Group.open()
    await group.set('first', HOUR)
    await group.clock.advance(100)
    await group.set('second', HOUR)
    await group.clock.advance(900)
    const { reading } = await group.whileApplying(putFor('k', 1_000), () => group.member('b').clocks)
    group.member('c').offer(reading)
    await group.elect('c')
    await group.expectLifetime('k', 1_000)
  })

  it('takes no time from before a leader that was behind, in the middle of an apply', async () => {
    const group = await Group.open()
    await group.set('first', HOUR)
    await group.clock.advance(900)
    const before = group.member('b').time()
    group.crash('c')
    group.cutOff.add('c')
    group.start('c')
    await group.elect('c')
    expect(await group.whileApplying(putFor('k', 1_000), () => group.member('b').time())).toBe(before - 900)
  })

  it('loses no time by a reading in the middle of an apply', async () => {
    const group = await Group.open()
    await group.set('first', HOUR)
    await group.clock.advance(900)
    await group.whileApplying(putFor('k', 1_000), async () => {
      for (const member of group.members.values()) member.time()
      await group.clock.advance(300)
    })
    expect(PEERS.map(peer => group.member(peer).time())).toEqual([1_200, 1_200, 1_200])
  })

  it('stamps nothing after a step-down, and is not early when it leads again', async () => {
    const group = await Group.open()
    await group.set('first', HOUR)
    group.crash('b', 'c')
    group.cutOff.add('a')
    await group.clock.advance(900)
    group.start('b')
    await group.elect('b', 'a')
    expect(() => group.member('a').stamp(PendingWrite.of(encodeKvCommand(TAKE)))).toThrow(NotLeaderError)
    await group.set('k', 1_000)
    await group.elect('a')
    await group.expectLifetime('k', 1_000)
  })
})

describe('an item with a date', () => {
  it.each<[Peer, number]>([['a', 8 * HOUR], ['a', -8 * HOUR], ['b', 8 * HOUR], ['b', -8 * HOUR]])(
    'is ready at its date, while the clock of %s is wrong by %i ms', async (peer, skew) => {
      const group = await Group.open()
      await group.clock.advance(YEAR)
      group.skew[peer] = skew
      await group.pushAt(HOUR)
      await group.expectReadyIn(HOUR)
      await group.clock.advance(HOUR)
      expect(group.clock.pending).toBe(0)
    })

  it('is ready at once if its date has passed while no member ran', async () => {
    const group = await Group.open()
    await group.pushAt(HOUR)
    group.crash(...PEERS)
    await group.clock.advance(2 * HOUR)
    group.start('b')
    group.start('c')
    await group.elect('b')
    await group.clock.advance(1)
    expect(group.ready).toBe(1)
  })

  it('waits while only the leader is known to have passed the date', async () => {
    const group = await Group.open()
    await group.pushAt(1_000)
    group.cutOff.add('b').add('c')
    await group.clock.advance(60_000)
    expect(group.ready).toBe(0)
    group.cutOff.delete('c')
    await group.clock.advance(1_000)
    expect(group.ready).toBe(1)
  })

  it('is ready soon after a voter returns, if the other one has a slow clock', async () => {
    const group = await Group.open()
    await group.clock.advance(YEAR)
    group.skew.b = -HOUR
    await group.pushAt(1_000)
    group.cutOff.add('c')
    await group.clock.advance(5_000)
    group.cutOff.delete('c')
    await group.expectReadyIn(1, 1_000)
  })

  it('follows clocks that are corrected while it waits', async () => {
    const group = await Group.open()
    await group.pushAt(YEAR)
    await group.clock.advance(1_000)
    group.skew.b = group.skew.c = YEAR
    await group.clock.advance(60_000)
    expect(group.ready).toBe(1)
  })

  it.each<[Peer, number, number, number]>([
    ['a', 0, -1, 1], ['a', 8 * HOUR, HOUR, 0], ['a', -8 * HOUR, -1, 1], ['b', -8 * HOUR, -1, 1]
  ])('is checked before its push resolves, while the clock of %s is wrong by %i ms', async (peer, skew, inMs, ready) => {
    const group = await Group.open()
    await group.clock.advance(YEAR)
    group.skew[peer] = skew
    await group.pushAt(inMs)
    const checked = group.member('a').checkingDates?.then(() => group.ready)
    await group.clock.advance(1)
    expect([await checked, group.member('a').checkingDates]).toEqual([ready, undefined])
  })
})

describe('a backlog of due entries', () => {
  type When = { delay: number, at?: number }

  async function push (group: Group, queue: string, count: number, when: (i: number) => When, size = 1): Promise<void> {
    const then = Array.from({ length: count }, (_, i) => ({ type: 'push' as const, queue, value: new Uint8Array(size), priority: 0, ...when(i) }))
    await group.write({ type: 'txn', compare: [], then, else: [] })
  }

  /** Lets everything become due while nobody leads. Returns what `look` finds after each tick, until `isOver`. */
  async function ticks<T> (group: Group, look: () => T, isOver: () => boolean): Promise<T[]> {
    await group.elect(undefined)
    await group.clock.advance(60_000)
    const found: T[] = []
    group.onApplied = () => { found.push(look()) }
    await group.elect('a')
    await expect.poll(async () => { await group.clock.advance(5); return isOver() }, { timeout: 100_000, interval: 1 }).toBe(true)
    return found
  }

  const KINDS: Array<[string, (group: Group, ms: number) => When]> = [
    ['delays', (_, delay) => ({ delay })], ['dates', (group, ms) => ({ delay: 0, at: group.clock.wall() + ms })]
  ]

  describe.each(KINDS)('of %s', (_, when) => {
    it.each([0, 1])('delays no other queue and no key, with %i ms between its items', async gap => {
      const group = await Group.open()
      await push(group, 'q', 2_500, i => when(group, 10_000 + gap * i))
      await push(group, 'other', 1, () => when(group, 20_000))
      await group.set('key', 20_000)
      const found = await ticks(group, () => [group.ready, group.readyIn('other'), group.has('key')] as const, () => group.ready === 2_500)
      expect(found.find(([, other, hasKey]) => other === 1 && !hasKey)?.[0]).toBeLessThanOrEqual(2 * SHARED_ENTRIES)
    })

    it('shares the ticks with a second one, and each keeps its order', async () => {
      const group = await Group.open()
      await push(group, 'q', 2_100, i => when(group, 15_000 - 2 * i))
      await push(group, 'other', 1_200, i => when(group, 13_000 + i))
      const isInOrder = (): boolean => group.ready === 0 || group.state.rowNow(queueKeys('q').item('ready', 2_101 - group.ready)) !== undefined
      const found = await ticks(group, () => ({ q: group.ready, other: group.readyIn('other'), isInOrder: isInOrder() }), () => group.ready === 2_100)
      expect(found.find(({ other }) => other === 1_200)?.q).toBeLessThanOrEqual(1_200 + SHARED_ENTRIES)
      expect(found.filter(({ isInOrder }) => !isInOrder)).toEqual([])
    })
  })

  it('of keys delays no queue', async () => {
    const group = await Group.open()
    await group.write({ type: 'batch', ops: Array.from({ length: 1_500 }, (_, i) => ({ type: 'put', key: bytes(`k${1_000 + i}`), value: bytes('v'), ttl: 10_000 })) })
    await push(group, 'q', 1, () => ({ delay: 20_000 }))
    const found = await ticks(group, () => [group.ready, group.has('k1700')], () => !group.has('k2499'))
    expect(found).toContainEqual([1, true])
  })

  it('of large items delays no other queue', async () => {
    const group = await Group.open()
    await push(group, 'q', 120, () => ({ delay: 10_000 }), 100_000)
    await push(group, 'other', 1, () => ({ delay: 20_000 }))
    const found = await ticks(group, () => [group.ready, group.readyIn('other')], () => group.ready === 120)
    expect(found.find(([, other]) => other === 1)?.[0]).toBeLessThan(25)
  })

  it('delays no item that is pushed meanwhile for an earlier date', async () => {
    const group = await Group.open()
    const at = group.clock.wall() + 10_000
    await push(group, 'q', 3_000, () => ({ delay: 0, at }))
    let pushing: Promise<void> | undefined
    const found = await ticks(group, () => {
      if (group.ready > 0) pushing ??= push(group, 'other', 1, () => ({ delay: 0, at: at + 1 }))
      return [group.ready, group.readyIn('other')]
    }, () => group.ready === 3_000)
    await pushing
    expect(found.find(([, other]) => other === 1)?.[0]).toBeLessThanOrEqual(3 * SHARED_ENTRIES)
  })
})

describe('exact expiry', () => {
  const propose = (group: Group, command: KvCommand): string =>
    decodeKvCommand(group.member('a').stamp(PendingWrite.of(encodeKvCommand(command)))).type
  const DELETE: KvCommand = { type: 'delete', key: bytes('k') }

  it('stamps no plain write while no key can have expired', async () => {
    const group = await Group.open()
    expect(propose(group, DELETE)).toBe('delete')
    await group.set('k', HOUR)
    expect(propose(group, DELETE)).toBe('delete')
  })

  it('stamps a plain write while an entry with a ttl is not applied', async () => {
    const group = await Group.open()
    expect([propose(group, putFor('k', 1)), propose(group, DELETE)]).toEqual(['stamped', 'stamped'])
  })

  it('lets only a current read of a due key wait for the stored time, and fails it if there is no tick', async () => {
    const group = await Group.open()
    const { state, clock } = group
    await group.set('k', 100)
    await group.elect(undefined)
    await clock.advance(200)
    const open = { state, feed: new ChangeFeed(state), time: group.member('b') }
    const read = async (keys: ReadKeys, consistency: 'linearizable' | 'stale' = 'linearizable'): Promise<unknown> => await whenExpiriesStored(open, {
      namespace: '/raft/t', keys, wanted: { consistency, maxAge: 0 }, deadlines: new Deadlines(clock), timeLeft: () => 1_000, checkOpen: () => {}
    }).then(() => group.has('k'), (error: unknown) => error)
    expect(await Promise.all([read([bytes('other')]), read({ from: bytes('l') }), read([bytes('k')], 'stale')])).toEqual([true, true, true])
    const failing = Promise.all([read([bytes('k')]), read({ from: bytes('a') })])
    await clock.advance(0)
    await clock.advance(1_100)
    expect(await failing).toEqual([expect.any(UnavailableError), expect.any(UnavailableError)])
    const waiting = read([bytes('k')])
    await group.elect('b')
    await clock.advance(20)
    expect(await waiting).toBe(false)
  })
})
