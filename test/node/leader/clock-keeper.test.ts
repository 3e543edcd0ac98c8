import { describe, expect, it } from 'vitest'
import { silentLog } from '../../../src/base/log.js'
import { encodeKvCommand, KvMachine } from '../../../src/machine/index.js'
import { ClockKeeper } from '../../../src/node/leader/clock-keeper.js'
import { MemoryOrderedStore } from '../../../src/storage/index.js'
import { entry, ManualTimers } from '../../machine/support.js'
import { bytes } from '../../storage/support.js'
import { ManualClock } from '../support/manual-clock.js'

const YEAR = 365 * 86_400_000
const HOUR = 3_600_000

class JumpingClock extends ManualClock {
  jump = 0
  override wall (): number { return super.wall() + this.jump }
}

/** Members that apply each command at once, to one shared state. */
class Group {
  readonly clock = new JumpingClock()
  readonly state = new KvMachine({ store: new MemoryOrderedStore(), namespace: '/raft/t', clock: new ManualTimers() })
  index = 0
  #term = 0
  #leader: ClockKeeper | undefined

  static async open (): Promise<Group> {
    const group = new Group()
    await group.state.open()
    group.elect(group.start())
    return group
  }

  start (): ClockKeeper {
    const { state, clock } = this
    return new ClockKeeper({ state, clock, log: silentLog, term: () => this.#term, propose: async command => { await this.#apply(command) } })
  }

  elect (member: ClockKeeper | undefined): void {
    this.#leader?.update(false)
    this.#term++
    this.#leader = member
    member?.update(true)
  }

  async set (key: string, ttl: number): Promise<void> {
    await this.#apply((this.#leader as ClockKeeper).stamp(encodeKvCommand({ type: 'put', key: bytes(key), value: bytes('v'), ttl })))
  }

  /** Checks that the key lasts for `ms` more, and is gone `slack` ms later. */
  async expectLifetime (key: string, ms: number, slack = 15): Promise<void> {
    await this.clock.advance(ms)
    expect(this.state.rowNow(bytes(key)), 'before its time').toBeDefined()
    await this.clock.advance(slack)
    expect(this.state.rowNow(bytes(key)), 'after its time').toBeUndefined()
  }

  async #apply (command: Uint8Array): Promise<void> { await this.state.apply([{ ...entry(++this.index, command), time: this.clock.wall() }]) }
}

describe('the keeper of the replicated clock', () => {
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
    group.clock.jump = jump
    await group.set('during', 2_000)
    await group.expectLifetime('before', 1_000)
    group.clock.jump = 0
    await group.set('after', 2_000)
    await group.expectLifetime('during', 985)
    await group.expectLifetime('after', 1_000)
  })

  it('counts the time under the old leader and without a leader', async () => {
    const group = await Group.open()
    const follower = group.start()
    await group.set('k', 3_000)
    await group.clock.advance(1_000)
    group.elect(undefined)
    await group.clock.advance(1_000)
    group.elect(follower)
    await group.expectLifetime('k', 1_000)
  })

  it('loses the downtime and at most a minute more when all members restart', async () => {
    const group = await Group.open()
    await group.set('k', 2 * HOUR)
    await group.clock.advance(HOUR)
    group.elect(undefined)
    await group.clock.advance(YEAR)
    group.elect(group.start())
    await group.expectLifetime('k', HOUR, 60_015)
  })

  it('is not early after a leader that was behind, even if that one stamped the stored time', async () => {
    const group = await Group.open()
    const follower = group.start()
    await group.set('first', HOUR)
    await group.clock.advance(4_000)
    group.elect(group.start())
    await group.set('k', 1_000)
    group.elect(follower)
    await group.expectLifetime('k', 1_000)
  })
})
