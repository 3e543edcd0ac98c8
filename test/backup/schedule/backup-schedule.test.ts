import { describe, expect, it, vi } from 'vitest'
import { pause } from '../../../src/base/async/signals.js'
import { silentLog } from '../../../src/base/log.js'
import { BackupSchedule } from '../../../src/backup/schedule/backup-schedule.js'
import { ManualClock } from '../../formation/clock.js'
import type { BackupReport, DatedRecord } from '../../../src/backup/schedule/backup-record.js'
import type { BackupMaker } from '../../../src/backup/schedule/backup-schedule.js'

const MINUTE = 60_000
const EVERY = 10 * MINUTE

/** Three members that share one state, and whose backups are only entries in a list. */
class Group {
  readonly clock = new ManualClock()
  readonly running = new Map<string, BackupSchedule>()
  readonly made: Array<{ peer: string, at: number, path: string }> = []
  readonly warnings: string[] = []
  readonly broken = new Set<string>()
  readonly lostFiles = new Set<string>()
  readonly #disks = new Map<string, DatedRecord>()
  members = ['a', 'b', 'c']
  state = { index: 1, revision: 0, settings: 'none' }
  /** The states of members that do not follow any more. */
  readonly behind = new Map<string, Group['state']>()
  readonly catchingUp = new Set<string>()
  hasLeader = true
  basis = 'first key'
  takesMs = 100
  messages = 0
  prunes = 0
  canPrune = true
  canList = true
  /** Whether the reports have only the fields of 0.8.0. */
  isOld = false
  /** When each warning came. */
  readonly warnedAt: number[] = []
  /** The members whose place has a rival. */
  readonly rivalled = new Set<string>()
  readonly keyListeners = new Set<() => void>()

  static async start (makers = ['a', 'b', 'c']): Promise<Group> {
    const group = new Group()
    for (const peer of group.members) group.open(peer, makers.includes(peer))
    await group.clock.advance(10_000)
    return group
  }

  get maker (): string { return (this.made.at(-1) as Group['made'][number]).peer }
  get states (): string[] { return [...new Set([...this.running.values()].map(schedule => schedule.stats().state))] }

  write (): void { this.state = { ...this.state, index: this.state.index + 1, revision: this.state.revision + 1 } }

  async writeFor (ms: number): Promise<void> {
    for (let left = ms; left > 0; left -= MINUTE) {
      this.write()
      await this.clock.advance(MINUTE)
    }
  }

  stop (peer: string): void {
    this.running.get(peer)?.stop()
    this.running.delete(peer)
  }

  open (peer: string, hasOption = true): void {
    this.stop(peer)
    this.running.set(peer, new BackupSchedule({
      clock: this.clock, random: () => 0.5, log: silentLog, self: `${peer}.1`, clusterId: 'c0',
      members: () => this.members.map(member => `${member}.1`),
      hasLeader: () => this.hasLeader,
      isCaughtUp: () => !this.catchingUp.has(peer),
      version: () => this.behind.get(peer) ?? this.state,
      exchange: async (other, report) => {
        this.messages++
        const schedule = this.running.get(other)
        if (schedule === undefined) throw new Error('no response')
        const sent = (all: BackupReport): BackupReport => this.isOld ? { ...all, isUnpruned: undefined, lastFailure: undefined } : all
        return sent(schedule.answer(peer, sent(report)))
      },
      maker: hasOption ? this.#makerOf(peer) : undefined
    }))
  }

  #makerOf (peer: string): BackupMaker {
    return {
      everyMs: EVERY,
      isWanted: () => true,
      basis: () => this.basis,
      barrier: async () => {
        if (this.catchingUp.has(peer)) throw new Error('this member is still catching up')
        this.behind.delete(peer)
      },
      make: async signal => {
        const [state, at] = [this.state, this.clock.wall()]
        await pause(this.clock, this.takesMs, signal)
        if (this.broken.has(peer)) throw new Error('the bucket is gone')
        const path = `file ${this.made.length}`
        this.made.push({ peer, at, path })
        return { ...state, at, path, bytes: 1 }
      },
      onBasis: listener => {
        this.keyListeners.add(listener)
        return () => { this.keyListeners.delete(listener) }
      },
      prune: async () => {
        if (!this.canPrune) throw new Error('no right to delete')
        this.prunes++
      },
      exists: async ({ path }) => {
        if (!this.canList) throw new Error('no response')
        return !this.lostFiles.has(path)
      },
      checkStanding: async () => this.rivalled.has(peer) ? 'a drill has backups too' : undefined,
      load: async () => this.#disks.get(peer),
      save: async record => { this.#disks.set(peer, record) },
      warn: message => {
        this.warnings.push(message)
        this.warnedAt.push(this.clock.wall())
      }
    }
  }
}

describe('the schedule of backups', () => {
  it('makes the first backup soon, and then one in each period, always on the same member', async () => {
    const group = await Group.start()
    expect([group.made.length, group.states]).toEqual([1, ['current']])
    await group.writeFor(3 * EVERY + MINUTE)
    expect(group.made.map(({ at }) => at - group.made[0].at)).toEqual([0, EVERY, 2 * EVERY, 3 * EVERY])
    expect(new Set(group.made.map(({ peer }) => peer)).size).toBe(1)
    expect([group.prunes, group.states]).toEqual([4, ['pending']])
  })

  it('reports no failure because the first member is catching up after its start, and lets the next one make the backup', async () => {
    const group = await Group.start()
    const first = group.maker
    group.catchingUp.add(first)
    group.open(first)
    await group.writeFor(EVERY + MINUTE)
    expect([group.made.length, group.maker === first, group.warnings]).toEqual([2, false, []])
  })

  it('reports overdue backups also after the clock was set back', async () => {
    const group = await Group.start()
    const wall = group.clock.wall.bind(group.clock)
    vi.spyOn(group.clock, 'wall').mockImplementation(() => wall() - 100 * EVERY)
    for (const peer of group.members) group.broken.add(peer)
    await group.writeFor(4 * EVERY)
    expect(group.states).toEqual(['overdue'])
  })

  it('sends nothing for an unchanged group, which stays current through elections', async () => {
    const group = await Group.start()
    const { messages } = group
    group.state = { ...group.state, index: 9 }
    await group.clock.advance(20 * EVERY)
    expect([group.made.length, group.messages, group.states]).toEqual([1, messages, ['current']])
    group.write()
    expect(group.states).toEqual(['pending'])
  })

  it('takes a change of the policy or the quota as a change', async () => {
    const group = await Group.start()
    group.state = { ...group.state, index: 2, settings: 'a token' }
    await group.clock.advance(EVERY)
    expect([group.made.length, group.states]).toEqual([2, ['current']])
  })

  it('keeps its rhythm although all members restart again and again', async () => {
    const group = await Group.start()
    for (let minute = 0; minute < 21; minute++) {
      for (const peer of group.members) group.open(peer)
      await group.writeFor(MINUTE)
    }
    expect(group.made.length).toBe(3)
  })

  it('lets another member take over from one that is down', async () => {
    const group = await Group.start()
    const { maker } = group
    group.stop(maker)
    await group.writeFor(EVERY + MINUTE)
    expect(group.made.length).toBe(2)
    expect(group.maker).not.toBe(maker)
  })

  it('lets another member take over from one that fails', async () => {
    const group = await Group.start()
    const { maker } = group
    group.broken.add(maker)
    group.write()
    await group.clock.advance(EVERY)
    expect([group.made.length, group.states]).toEqual([2, ['current']])
    expect(group.running.get(group.maker)?.stats().lastFailure).toMatchObject({ peer: maker, message: 'the bucket is gone' })
  })

  it('wakes a maker that has missed the change', async () => {
    const group = await Group.start()
    group.behind.set(group.maker, group.state)
    group.write()
    await group.clock.advance(EVERY + MINUTE)
    expect([group.made.length, group.states]).toEqual([2, ['current']])
  })

  it('starts no second backup beside a slow one', async () => {
    const group = await Group.start()
    group.takesMs = 8 * MINUTE
    await group.writeFor(2 * EVERY - MINUTE)
    expect(group.made.length).toBe(2)
  })

  it.each(['a', 'b', 'c'])('works if only %s has the option, and informs the others', async peer => {
    const group = await Group.start([peer])
    group.write()
    await group.clock.advance(EVERY)
    expect([group.made.length, group.states]).toEqual([2, ['current']])
    for (const schedule of group.running.values()) expect(schedule.stats().last).toMatchObject({ peer, path: 'file 1' })
  })

  it('reports a dead target as failing and then as overdue, backs off, and recovers', async () => {
    const group = await Group.start()
    for (const peer of group.members) group.broken.add(peer)
    await group.writeFor(EVERY + MINUTE)
    expect(group.states).toEqual(['failing'])
    await group.writeFor(2 * EVERY)
    expect(group.states).toEqual(['overdue'])
    expect(group.warnings.length).toBeLessThan(45)
    group.broken.clear()
    await group.clock.advance(EVERY / 2)
    expect([group.made.length, group.states]).toEqual([2, ['current']])
  })

  it('does not know the state without a leader', async () => {
    const group = await Group.start()
    group.hasLeader = false
    group.write()
    await group.clock.advance(2 * EVERY)
    expect([group.made.length, group.states]).toEqual([1, ['unknown']])
    group.hasLeader = true
    for (const schedule of group.running.values()) schedule.onLeader()
    await group.clock.advance(1_000)
    expect([group.made.length, group.states]).toEqual([2, ['current']])
  })

  it.each<[string, (group: Group) => void]>([
    ['its file is gone', group => { group.lostFiles.add('file 0'); group.open(group.maker) }],
    ['the key or the target has changed', group => { group.basis = 'second key' }]
  ])('backs up an unchanged group again if %s', async (_what, change) => {
    const group = await Group.start()
    change(group)
    await group.clock.advance(EVERY + MINUTE)
    expect([group.made.length, group.states]).toEqual([2, ['current']])
  })

  it('backs up at once under a new key, and is not current before', async () => {
    const group = await Group.start()
    group.basis = 'second key'
    for (const listener of group.keyListeners) listener()
    expect(group.running.get(group.maker)?.stats().state).toBe('pending')
    await group.clock.advance(1_000)
    expect([group.made.length, group.states]).toEqual([2, ['current']])
  })

  it('says within a period that the place has lost the last backup', async () => {
    const group = await Group.start()
    group.lostFiles.add('file 0')
    await group.clock.advance(EVERY)
    expect([group.made.length, group.warnings]).toEqual([2, [expect.stringContaining('file 0, is gone')]])
    expect(group.running.get(group.maker)?.stats().lastFailure?.message).toContain('is gone')
  })

  it('is failing for as long as old backups cannot be deleted', async () => {
    const group = await Group.start()
    group.canPrune = false
    group.write()
    await group.clock.advance(2 * EVERY)
    expect(group.running.get(group.maker)?.stats().state).toBe('failing')
    group.canPrune = true
    await group.clock.advance(EVERY)
    expect([group.made.length, group.states]).toEqual([2, ['current']])
  })

  it.each([false, true])('dates a failure once, while its alarm goes on (reports of 0.8.0: %s)', async isOld => {
    const group = await Group.start()
    group.isOld = isOld
    group.lostFiles.add('file 0')
    await group.clock.advance(2 * EVERY)
    expect(group.warnedAt).toHaveLength(1)
    for (const member of group.running.values()) expect(member.stats().lastFailure?.at).toBe(group.warnedAt[0])
  })

  it('has the time of the last attempt that failed after a repair, also on a member that hears of it later', async () => {
    const group = await Group.start(['a', 'b'])
    group.canList = false
    group.broken.add('a').add('b')
    await group.writeFor(2 * EVERY)
    group.canList = true
    group.broken.clear()
    await group.clock.advance(EVERY)
    group.open('c', false)
    await group.clock.advance(MINUTE)
    expect(group.states).toEqual(['current'])
    for (const member of group.running.values()) expect(member.stats().lastFailure?.at).toBe(group.warnedAt.at(-1))
  })

  it.each([false, true])('takes over a failed pruning only when its member stops (reports of 0.8.0: %s)', async isOld => {
    const group = await Group.start()
    group.isOld = isOld
    group.canPrune = false
    group.write()
    await group.clock.advance(2 * EVERY)
    for (const member of group.running.values()) expect(member.stats().lastFailure?.peer).toBe(group.maker)
    group.stop(group.maker)
    await group.clock.advance(EVERY)
    expect(group.states).toEqual(['failing'])
    group.canPrune = true
    await group.clock.advance(EVERY)
    expect([group.made.length, group.states]).toEqual([2, ['current']])
  })

  it('replaces the backup of a member that has left at once', async () => {
    const group = await Group.start()
    group.members = group.members.filter(peer => peer !== group.maker)
    group.stop(group.maker)
    expect(group.states).toEqual(['pending'])
    for (const schedule of group.running.values()) schedule.onMembers()
    await group.clock.advance(1_000)
    expect([group.made.length, group.states]).toEqual([2, ['current']])
  })

  it('answers a request with one backup under writes, and with none if nothing has changed', async () => {
    const group = await Group.start()
    const ask = (request: number): boolean[] => [...group.running.values()].map(schedule => schedule.request(request).isDone)
    group.write()
    expect(ask(7)).toEqual([false, false, false])
    await group.clock.advance(50)
    group.write()
    await group.clock.advance(10_000)
    expect([ask(7), group.made.length]).toEqual([[true, true, true], 2])
    for (const request of [8, 9]) {
      ask(request)
      await group.clock.advance(10_000)
      expect([ask(request), group.made.length]).toEqual([[true, true, true], 3])
    }
  })

  it('fails a request on every member if the target is dead', async () => {
    const group = await Group.start()
    for (const peer of group.members) group.broken.add(peer)
    group.write()
    for (const schedule of group.running.values()) schedule.request(7)
    await group.clock.advance(1_000)
    for (const schedule of group.running.values()) expect(schedule.request(7)).toEqual({ isDone: false, failure: 'the bucket is gone' })
  })
})

describe('the alarms of a place', () => {
  it('show a rivalry on all members of an unchanged group whose maker is down, until a minute after its end', async () => {
    const group = await Group.start(['a', 'b'])
    group.stop(group.maker)
    group.rivalled.add('a').add('b')
    await group.clock.advance(EVERY)
    expect([group.states, group.running.get('c')?.stats().rivalry]).toEqual([['failing'], 'a drill has backups too'])
    group.rivalled.clear()
    await group.clock.advance(MINUTE)
    expect([group.states, group.made.length]).toEqual([['current'], 1])
  })

  it('show on all members of an unchanged group that the place is out of reach', async () => {
    const group = await Group.start()
    group.canList = false
    await group.clock.advance(EVERY)
    expect(group.states).toEqual(['failing'])
    group.canList = true
    await group.clock.advance(EVERY)
    expect(group.states).toEqual(['current'])
  })

  it('end when the only member that has seen the rival is gone', async () => {
    const group = await Group.start()
    group.rivalled.add('a')
    await group.clock.advance(EVERY)
    expect(group.states).toEqual(['failing'])
    group.stop('a')
    await group.clock.advance(MINUTE)
    expect(group.states).toEqual(['current'])
  })

  it('show a lost backup on all members for a period, although a new one was made', async () => {
    const group = await Group.start()
    group.lostFiles.add(group.made[0].path)
    await group.clock.advance(1.5 * EVERY)
    expect([group.states, group.made.length]).toEqual([['failing'], 2])
    await group.clock.advance(EVERY)
    expect(group.states).toEqual(['current'])
  })
})
