import { describe, expect, it } from 'vitest'
import { CodecError } from '../../../src/base/codec.js'
import { hasGoneOn } from '../../../src/recovery/lineage/recovery.js'
import { joinUptimes, MAX_SPANS, noUptime } from '../../../src/recovery/lineage/uptime.js'
import { GroupUptime } from '../../../src/recovery/merge/group-uptime.js'
import { decodeUptime, encodeUptime } from '../../../src/requests/protocol/uptime-codec.js'
import { encodeKvCommand } from '../../../src/kv/index.js'
import { isUpkeep } from '../../../src/kv/definitions/kv-command.js'
import { ManualClock } from '../../node/support/manual-clock.js'
import type { KvCommand } from '../../../src/kv/commands/kv-types.js'
import type { Clock } from '../../../src/base/async/clock.js'
import type { Span } from '../../../src/recovery/lineage/uptime.js'

/** A member with an election timeout of a second. */
function member (now: number, wall = 0, pauses: Span[] = []): { uptime: GroupUptime, at: (time: number) => GroupUptime } {
  const uptime = new GroupUptime({ clock: { now: () => now, wall: () => wall + now } as Clock, pauses: { list: pauses } }, 1_000)
  const at = (time: number): GroupUptime => {
    now = time
    return uptime
  }
  return { uptime, at }
}

describe('the uptime of a group', () => {
  it('goes on through an election, and ends with an outage', () => {
    const { at } = member(0)
    at(0).follow(true)
    at(10_000).follow(false)
    at(11_500).follow(true)
    at(20_000).follow(false)
    expect([at(21_000).isWorking, at(23_000).isWorking]).toEqual([true, false])
    at(30_000).follow(true)
    expect(at(40_000).record.spans).toEqual([{ from: 0, to: 19_000 }, { from: 30_000, to: 40_000 }])
  })

  it('leaves out a pause of the process, unless another member had a leader in that time', () => {
    const [paused, other] = [member(0, 0, [{ from: 5_000, to: 15_000 }]), member(500_000)]
    paused.uptime.follow(true)
    other.at(501_000).follow(true)
    expect(paused.at(20_000).record.spans).toEqual([{ from: 0, to: 5_000 }, { from: 15_000, to: 20_000 }])
    paused.uptime.addResponse(other.at(520_000).encode(), 20_000)
    expect(paused.uptime.record.spans).toEqual([{ from: 0, to: 20_000 }])
  })

  it.each([[10_000, 7, true], [10_000, 3, false], [100_000, 2, true], [3_600_000, 1, false]])(
    'shows whether a process that blocks for %i ms before each of %i writes has gone on', (blockMs, writes, goneOn) => {
      const { uptime, at } = member(0, 0, Array.from({ length: writes }, (_, i) => ({ from: i * blockMs, to: (i + 1) * blockMs })))
      uptime.follow(true)
      at(writes * blockMs).add({ ...noUptime, wroteAt: writes * blockMs })
      const claimant = { facts: { absorbed: ['old'] }, recovery: { from: 'old', founder: 'c', index: 1, at: -1_000 } }
      expect(hasGoneOn({ clusterId: 'old', absorbed: [] }, uptime.record, [claimant])).toBe(goneOn)
    })

  it('takes only the certain part of a slow response, and nothing of a late one', () => {
    const bytes = encodeUptime({ ...noUptime, spans: [{ from: 0, to: 10_000 }] }, 20_000)
    const { uptime, at } = member(40_000)
    uptime.follow(true)
    at(40_000).addResponse(bytes, 20_000)
    expect([uptime.lacksPast, uptime.record.spans]).toEqual([true, [{ from: 40_000, to: 40_000 }]])
    at(42_000).addResponse(bytes, 40_000)
    expect([uptime.lacksPast, uptime.record.spans[0]]).toEqual([false, { from: 22_000, to: 30_000 }])
  })

  it('forgets the shortest outages first', () => {
    const spans = Array.from({ length: MAX_SPANS + 1 }, (_, i) => ({ from: 100 * i, to: 100 * i + (i === 7 ? 99 : 50) }))
    expect(joinUptimes(noUptime, { ...noUptime, spans }).spans).toEqual([...spans.slice(0, 7), { from: 700, to: 850 }, ...spans.slice(9)])
  })

  it('is loaded only for the same group, and never lies in the future', async () => {
    let stored: Uint8Array | undefined
    const storage = (id: number): Parameters<GroupUptime['load']>[0] => ({
      namespace: '/raft/t',
      identity: { clusterId: new Uint8Array(32).fill(id), incarnation: '1' },
      getStable: async () => stored,
      putStable: (_ops, _name, value) => { stored = value }
    })
    const first = member(0, 1_000_000)
    first.uptime.follow(true)
    first.at(5_000).store([], storage(1))
    const loaded = async (id: number, wall: number): Promise<readonly Span[]> => {
      const { uptime } = member(0, wall)
      await uptime.load(storage(id))
      return uptime.record.spans
    }
    expect([await loaded(1, 1_060_000), await loaded(2, 1_060_000), await loaded(1, 0)]).toEqual([[{ from: -60_000, to: -55_000 }], [], [{ from: -5_000, to: 0 }]])
  })

  it('has a fixed encoding, and refuses every truncation of it but the record of 0.3.0', () => {
    const uptime = { spans: [{ from: 1, to: 8 }], removals: [['p', 7] as const], recoveredAt: 0, wroteAt: 4 }
    const bytes = encodeUptime(uptime, 10)
    expect(Buffer.from(bytes).toString('hex')).toBe('01' + '0000000000000009' + '0000000000000002' + '01' + '0000000170' + '0000000000000003' + '01' + '000000000000000a' +
      '01' + '0000000000000006')
    expect(decodeUptime(bytes, { from: 10, to: 10 })).toEqual(uptime)
    for (let length = 0; length < bytes.length; length++) {
      const decode = (): unknown => decodeUptime(bytes.subarray(0, length), { from: 10, to: 10 })
      // A record of 0.3.0 has no time of the last write, so the end of its last span counts as one.
      if (length === bytes.length - 9) expect(decode()).toEqual({ ...uptime, wroteAt: 8 })
      else expect(decode).toThrow(CodecError)
    }
  })
})

describe('the last write of a group', () => {
  it('is no command that a leader appends by itself, with or without a stamp', () => {
    const stamp = { now: 2 ** 40, wall: 128, term: 0 }
    const kinds = (command: KvCommand): boolean[] => {
      const bytes = encodeKvCommand(command)
      return [isUpkeep(bytes), isUpkeep(encodeKvCommand({ type: 'stamped', stamp, command: bytes }))]
    }
    for (const command of [{ type: 'tick' }, { type: 'revoke', leases: [1], expired: true, noted: true }, { type: 'compact', revision: 1 }] as const) {
      expect(kinds(command)).toEqual([true, true])
    }
    for (const command of [{ type: 'grant', ttl: 5_000 }, { type: 'put', key: Uint8Array.of(65), value: Uint8Array.of(65) }] as const) {
      expect(kinds(command)).toEqual([false, false])
    }
  })

  it('is dated by its entry if it is applied late', async () => {
    const clock = new ManualClock()
    const uptime = new GroupUptime({ clock, pauses: undefined }, 1_000)
    const entry = { time: clock.wall() }
    await clock.advance(30_000)
    uptime.noteWork(entry, false, () => {})
    expect(uptime.record.wroteAt).toBe(clock.now() - 30_000)
    uptime.noteWork(entry, true, () => {})
    expect(uptime.record.wroteAt).toBe(clock.now())
  })

  it.each([
    ['', [], [0, 5, 10]],
    [', and after an outage until the group has had its minute', [{ from: -9e6, to: -8e6 }], Array.from({ length: 13 }, (_, i) => 5 * i)]
  ])('is stored at once, then every few seconds%s', async (_, spans, seconds) => {
    const clock = new ManualClock()
    const uptime = new GroupUptime({ clock, pauses: undefined }, 1_000)
    const [start, saves] = [clock.now(), [] as number[]]
    const save = (): void => { saves.push(Math.floor((clock.now() - start) / 1_000)) }
    uptime.add({ ...noUptime, spans })
    uptime.follow(true)
    for (let i = 0; i < 8; i++) {
      uptime.noteWork({ time: 0 }, true, save)
      await clock.advance(1_000)
    }
    await clock.advance(600_000)
    expect(saves).toEqual(seconds)
  })
})
